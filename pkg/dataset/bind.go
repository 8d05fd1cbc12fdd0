package dataset

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Data maps column names to values: a number, a bool, a string, a nested slice of them, an Array, a *tensor.Array or a
// Column. An error value marks an unusable column and is reported only if the model uses that column.
type Data map[string]any

// Bound holds data that are bound to the fields of a model.
type Bound struct {
	Fields  []Field
	Columns []Column            // in field order, omitting fields without data
	Statics map[string]int      // the values of Counts
	Groups  map[string][]string // factor levels by column name and by shared name; indices of missing elements by MissingRow
	Notes   []string            // notices for the user about how the data were read, such as unused columns
	parts   *partly             // supplies the elements of data that are read in parts; otherwise nil

	findings *Findings
}

// Bind validates data against a model's fields, which must have passed Check, and converts them. float is the model's
// float type. Extra columns are allowed, and names may differ in case. The error joins all problems: missing or
// misspelt columns, elements that are NaN or do not fit, and indices out of range.
func Bind(fields []Field, data Data, float tensor.DType) (*Bound, error) {
	return bind(fields, data, float, forWhole)
}

// purpose says what the data of bind stand for, and so which notes on their levels apply.
type purpose int

const (
	forWhole purpose = iota // themselves
	forTable                // a table, of whose columns they are excerpts of any length
	forPart                 // a part of a table that has its notes already
)

func bind(fields []Field, data Data, float tensor.DType, use purpose) (*Bound, error) {
	data, lacking := data.split()
	excused := slices.DeleteFunc(slices.Clone(fields), func(f Field) bool { return !lacking[f.Name] })
	data, notes, misspelt := matchNames(wanted(fields, data), data, wanted(excused, data)...)
	problems := append(checkMissing(fields, data, lacking), misspelt...)
	if len(problems) > 0 {
		for _, note := range notes { // an unused column may be the missing one
			problems = append(problems, errors.New(note))
		}
	}
	b := &Bound{Fields: fields, Notes: notes, Statics: map[string]int{}, Groups: map[string][]string{}}
	for _, f := range matrices(fields) {
		data = f.joined(data)
		b.Groups[f.Name] = f.Columns
	}
	for _, f := range fields {
		if x, ok := data[f.Name]; ok && f.Kind == Count {
			n, err := readStatic(f.Name, x)
			problems = append(problems, err)
			if err == nil {
				b.Statics[f.Name] = n
			}
		}
	}
	raws := map[string]*raw{}
	for _, f := range fields {
		x, ok := data[f.Name]
		if !ok || f.Kind == Count {
			continue
		}
		r, note, err := f.read(x)
		if err != nil {
			problems = append(problems, err)
			continue
		}
		if raws[f.Name] = r; note != "" {
			b.Notes = append(b.Notes, note)
		}
	}
	problems = append(problems, b.number(raws, use))
	firstDay := firstDay(fields, raws)
	for _, f := range fields {
		if f.Kind == Count {
			b.Statics[f.Name] += 0 // an optional one without data is 0
		} else if r := raws[f.Name]; r != nil {
			c, err := b.column(f, r, float, firstDay)
			problems = append(problems, err)
			b.Columns = append(b.Columns, c)
			if err == nil && r.dateFormat != "" {
				b.Notes = append(b.Notes, dateNote(f.Name, r.dateFormat, c.Transform))
			}
		}
	}
	return b, withAbout(errors.Join(problems...), data)
}

// number encodes the categorical columns and sets the int fields that count their levels.
func (b *Bound) number(raws map[string]*raw, use purpose) error {
	var problems []error
	for _, set := range groupSets(b.Fields, raws, b.Statics) {
		names, err := set.number()
		if err != nil {
			problems = append(problems, err)
			for _, c := range set.columns {
				delete(raws, c.name)
			}
			continue
		}
		b.Groups[set.name] = names
		if use != forPart {
			b.noteLevels(set, names, raws, use)
		}
		for _, c := range set.columns {
			b.Groups[c.name] = names
		}
		if slices.ContainsFunc(b.Fields, func(f Field) bool { return f.Kind == Count && f.Name == set.name }) {
			b.Statics[set.name] = len(names)
		}
	}
	return errors.Join(problems...)
}

// noteLevels adds notes on likely mistakes in the levels of a set.
func (b *Bound) noteLevels(set groupSet, names []string, raws map[string]*raw, use purpose) {
	var notes []string
	first := set.columns[0]
	if !set.levelsInTag() {
		notes = append(notes, alikeNote(first.name, names))
	}
	notes = append(notes, equalNumbersNote(first.name, names), first.raw.declared.sharedLabelNote(first.name, names))
	if use == forWhole {
		notes = append(notes, orderNote(set, names, b.Fields, raws))
	}
	b.Notes = append(b.Notes, slices.DeleteFunc(notes, func(note string) bool { return note == "" })...)
}

func (b *Bound) column(f Field, r *raw, float tensor.DType, firstDay float64) (Column, error) {
	r, done, err := f.Scaling.apply(f.Name, r, firstDay)
	if err != nil {
		return Column{}, err
	}
	if f.Kind == Partial && r.texts == nil {
		r = r.canonical()
		if missing := missingIn(r); missing != nil {
			b.Groups[MissingRow(f.Name)] = missing
		}
	}
	c, err := encoder{name: f.Name, dtype: f.Elements(float), infinite: f.Infinite, missing: f.Kind == Partial, tagged: f.Tagged}.column(r)
	if c.Transform = done; err != nil || f.IndexOf() == "" {
		return c, err
	}
	if c.Groups, c.ordered, c.Declared = b.Groups[f.Name], f.Levels != nil, f.Declared; c.Groups != nil {
		return c, nil
	}
	return c, b.checkIndex(f, r)
}

// checkIndex rejects out-of-range indices. A gather would clamp them and silently give a wrong posterior.
func (b *Bound) checkIndex(f Field, r *raw) error {
	n := f.limit(b.Statics)
	bad, lowest, highest := -1, r.at(0), r.at(0)
	for i := range r.size() {
		x := r.at(i)
		lowest, highest = min(lowest, x), max(highest, x)
		if bad < 0 && (x < 0 || x >= float64(n)) {
			bad = i
		}
	}
	if bad < 0 {
		return nil
	}
	hint := ""
	if lowest == 1 && highest == float64(n) {
		hint = "; the indices seem to count from 1: subtract 1"
	}
	return fmt.Errorf("data %q: %s = %v is outside 0 … %d (index=%s)%s",
		f.Name, r.where(f.Name, bad), r.at(bad), n-1, f.IndexOf(), hint)
}

func readStatic(name string, x any) (int, error) {
	r, err := readRaw(name, x)
	if err != nil {
		return 0, err
	}
	if r.size() != 1 { // R writes a single number as an array of one
		return 0, fmt.Errorf("data %q has shape %v, want one integer", name, r.shape)
	}
	if r.texts != nil {
		return 0, fmt.Errorf("data %q is the text %q, want one integer", name, r.texts[0])
	}
	bits, problem := encoder{name: name, dtype: tensor.I32}.element(r, 0)
	if problem != "" {
		return 0, fmt.Errorf("data %q: %s %s", name, r.where(name, 0), problem)
	}
	return int(int32(uint32(bits))), nil
}

// checkMissing reports required columns that the data lack. A number of groups may be omitted, since it can be counted.
func checkMissing(fields []Field, data Data, lacking map[string]bool) (problems []error) {
	counted := func(f Field) bool {
		return f.Kind == Count && slices.ContainsFunc(fields, func(g Field) bool { return g.IndexOf() == f.Name && data[g.Name] != nil })
	}
	for _, f := range fields {
		missing := f.missing(data)
		if len(missing) == 0 || f.Optional && len(missing) == max(1, len(f.Columns)) || counted(f) || lacking[f.Name] {
			continue
		}
		for _, name := range missing {
			problems = append(problems, &message.Error{Kind: message.MissingColumn, Err: fmt.Errorf("data %q is missing", name)})
		}
	}
	return problems
}

// has reports whether the data have the column of a field.
func (b *Bound) has(f Field) bool {
	return slices.ContainsFunc(b.Columns, func(c Column) bool { return c.Name == f.Name })
}

// Indexed reports whether name is an index column or the dimension that one indexes.
func (b *Bound) Indexed(name string) bool {
	return slices.ContainsFunc(b.Fields, func(f Field) bool {
		return f.IndexOf() != "" && (f.Name == name || f.IndexOf() == name) && b.has(f)
	})
}

// Param returns the program parameter for a column, annotated with what is known about its elements.
func (b *Bound) Param(c Column) tensor.Param {
	p := c.Param()
	p.Below, p.Index = c.Below(), c.DType.IsInt() && b.Indexed(c.Name)
	p.Finite = slices.ContainsFunc(b.Fields, func(f Field) bool { return f.Name == c.Name && !f.Infinite }) && b.Groups[MissingRow(c.Name)] == nil
	return p
}

// Lacking returns the names of the required and the optional columns that the data lack. Only new rows for predictions
// can lack required ones.
func (b *Bound) Lacking() (wanted, optional []string) {
	for _, f := range b.Fields {
		switch {
		case f.Kind == Count || b.has(f):
		case f.Optional:
			optional = append(optional, f.Name)
		default:
			wanted = append(wanted, f.Name)
		}
	}
	return wanted, optional
}
