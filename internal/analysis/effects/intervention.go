package effects

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// intervention resolves some changes into new values for the columns of a formula's model, which it refers to by index.
//
// A grouping column changes only if the changes name a whole group. So rows never move between nested groups: with (1 |
// feed:tank), a row whose feed is changed stays in its tank.
type intervention struct {
	m         *model.Model
	bundle    *model.Bundle
	changes   int
	cells     int               // of the reference grid, 1 without one; each change is repeated for all of them
	set, add  map[int][]float64 // by column, a number for each change in the model's units; set is NaN where a change adds
	nested    []int             // columns that took the value of a named group
	groupings []grouping
	f         *tensor.Func // model.Expectations, without the effects of the groupings that are zeroed
	outcomes  []outcome
	mediators []outcome // in causal order
	numbers   map[int][]float64
	survivals survivals // the handler that m is under
}

// grouping is a grouping factor of the formula, with all its terms.
type grouping struct {
	name    string
	sites   []string
	columns []int // several of a multi-membership term
	zeroed  bool
}

func newIntervention(m *model.Model, b *model.Bundle, changes []Change, fittedGroups bool) (*intervention, error) {
	in := &intervention{
		m: m, bundle: b, changes: len(changes), cells: 1,
		set: map[int][]float64{}, add: map[int][]float64{}, numbers: map[int][]float64{},
		groupings: groupingsOf(m, &b.Manifest),
	}
	in.record(changes)
	if err := in.trace(); err != nil { // at the population level, to see which columns count there
		return nil, err
	}
	if err := in.resolveGroups(); err != nil {
		return nil, changeError{err}
	}
	if err := in.checkSeries(); err != nil {
		return nil, changeError{err}
	}
	for i := range in.groupings {
		g := &in.groupings[i]
		g.zeroed = !fittedGroups && !slices.ContainsFunc(g.columns, in.isSet)
	}
	if err := in.trace(); err != nil {
		return nil, err
	}
	if err := in.findMediators(); err != nil {
		return nil, changeError{err}
	}
	return in, nil
}

// encode returns each change as the program takes it.
func (in *intervention) encode() (out [][]byte) {
	for i := range in.changes * in.cells {
		var values []float64
		for _, column := range in.changed() {
			step := 0.0
			if in.add[column] != nil {
				step = in.add[column][i]
			}
			values = append(values, in.set[column][i], step)
		}
		out = append(out, engine.Bytes(tensor.ArrayOf(tensor.F64, []int{len(values)}, values)))
	}
	return out
}

// ErrChange matches the errors of changes that make no sense for the model.
var ErrChange = errors.New("invalid change")

type changeError struct{ error }

func (changeError) Is(target error) bool { return target == ErrChange }

func (in *intervention) isSet(column int) bool { return in.set[column] != nil }

func (in *intervention) changed() []int { return slices.Sorted(maps.Keys(in.set)) }

func (in *intervention) name(column int) string { return in.m.Columns[column].Name }

// values returns a column in the model's units.
func (in *intervention) values(column int) []float64 {
	if in.numbers[column] == nil {
		in.numbers[column] = in.m.Columns[column].Array().Float64s()
	}
	return in.numbers[column]
}

// record stores the values that the changes give to columns.
func (in *intervention) record(changes []Change) {
	for column, c := range in.m.Columns {
		origin := 0.0
		if c.Transform != nil { // of a term: dates, which count from the first one
			origin = c.Transform.Back(0, 0)
		}
		for i, change := range changes {
			x, set := change.Set[c.Name]
			step, added := change.Add[c.Name]
			if (set || added) && !in.isSet(column) {
				in.set[column] = slices.Repeat([]float64{math.NaN()}, len(changes))
			}
			if added && in.add[column] == nil {
				in.add[column] = make([]float64, len(changes))
			}
			if added {
				in.add[column][i] = step
			} else if set && c.DType == tensor.F32 { // as the column has it, to be found there
				in.set[column][i] = float64(float32(x - origin))
			} else if set {
				in.set[column][i] = x - origin
			}
		}
	}
}

// groupingsOf finds the grouping factors by the sites that model.Vary declares: r_NAME, in the plate of the groups.
func groupingsOf(m *model.Model, manifest *model.Manifest) (all []grouping) {
	for _, s := range manifest.Sites {
		if !strings.HasPrefix(s.Name, "r_") || len(s.Dims) == 0 || s.Kind == model.Observed {
			continue
		}
		plate := s.Dims[0]
		if i := slices.IndexFunc(all, func(g grouping) bool { return g.name == plate }); i >= 0 {
			all[i].sites = append(all[i].sites, s.Name)
			continue
		}
		g := grouping{name: plate, sites: []string{s.Name}, zeroed: true}
		for column, c := range m.Columns {
			member := strings.HasPrefix(plate, "mm_") && strings.Contains(plate+"_", "_"+c.Name+"_") &&
				slices.Equal(c.Groups, manifest.Coords[plate])
			if c.Groups != nil && (c.Name == plate || member) {
				g.columns = append(g.columns, column)
			}
		}
		if g.columns != nil {
			all = append(all, g)
		}
	}
	return all
}

// groups reports whether a column is that of a grouping factor with a single membership.
func (in *intervention) groups(column int) bool {
	return slices.ContainsFunc(in.groupings, func(g grouping) bool { return slices.Equal(g.columns, []int{column}) })
}

// sources returns the columns that a factor is derived from, as feed:tank and factor(year) are; nil for a column of the data.
func (in *intervention) sources(column int) (out []int) {
	name := in.name(column)
	if in.m.Columns[column].Groups == nil || slices.Contains(in.m.Terms, name) {
		return nil
	}
	for i, c := range in.m.Columns {
		if i != column && slices.Contains(in.m.Terms, c.Name) &&
			(name == "factor("+c.Name+")" || strings.Contains(":"+name+":", ":"+c.Name+":")) {
			out = append(out, i)
		}
	}
	return out
}

// labelsGroups reports whether a column does nothing but label groups, alone or with others.
func (in *intervention) labelsGroups(column int) bool {
	if in.m.Columns[column].Groups == nil || in.used(column) {
		return false
	}
	for other := range in.m.Columns {
		if in.groups(other) && slices.Contains(in.sources(other), column) {
			return true
		}
	}
	return false
}

// resolveGroups changes the derived factors whose sources are all changed, and what is nested around a named group.
func (in *intervention) resolveGroups() error {
	asked := in.changed()
	for before := -1; before != len(in.set); {
		before = len(in.set)
		for column := range in.m.Columns {
			var err error
			if !in.isSet(column) {
				err = in.derive(column)
			} else if !slices.Contains(in.nested, column) && (in.groups(column) || in.labelsGroups(column)) {
				err = in.propagate(column)
			}
			if err != nil {
				return err
			}
		}
	}
	for _, column := range asked {
		if !in.labelsGroups(column) || in.groups(column) {
			continue
		}
		var open []int // the groupings that it is part of
		for other := range in.m.Columns {
			if in.groups(other) && slices.Contains(in.sources(other), column) {
				open = append(open, other)
			}
		}
		if !slices.ContainsFunc(open, in.isSet) {
			others := slices.DeleteFunc(in.sources(open[0]), func(i int) bool { return i == column })
			return message.Errorf("%s names a group of %s only together with %s: give that one of its values too, with --by or --at",
				in.name(column), in.name(open[0]), phrase.Names(in.names(others)))
		}
	}
	return nil
}

// derive sets a derived factor if all its sources are changed. A number that has both a slope and a random intercept,
// year + (1 | year), names no group: its effect is that of the slope.
func (in *intervention) derive(column int) error {
	sources := in.sources(column)
	if sources == nil || slices.ContainsFunc(sources, func(i int) bool { return !in.isSet(i) }) {
		return nil
	}
	factor := slices.ContainsFunc(sources, func(i int) bool { return in.m.Columns[i].Groups != nil })
	stepped := slices.ContainsFunc(sources, func(i int) bool { return in.add[i] != nil })
	if !in.affectsMean(column) && (!factor || stepped) {
		return nil
	}
	if stepped {
		return message.Errorf("the formula has %s, which takes only the values in the data: choose some with --values", in.name(column))
	}
	levels := make([]float64, in.changes)
	for i := range levels {
		row := in.rowWith(sources, i)
		if row < 0 {
			return message.Errorf("no row has %s, so that %s has no such level: choose others with --values or --at",
				in.setting(sources, i), in.name(column))
		}
		levels[i] = in.values(column)[row]
	}
	in.set[column] = levels
	return nil
}

// rowWith returns the first row that has the values which a change gives to some columns, or -1.
func (in *intervention) rowWith(columns []int, change int) int {
	for row := range in.values(columns[0]) {
		if !slices.ContainsFunc(columns, func(i int) bool { return in.values(i)[row] != in.set[i][change] }) {
			return row
		}
	}
	return -1
}

// propagate sets the columns that are constant within the groups of a changed column to the named group's values:
// naming a class also sets its school and its teacher's age.
func (in *intervention) propagate(group int) error {
	first := slices.Repeat([]int{-1}, len(in.m.Columns[group].Groups)) // row of each group
	of := in.values(group)
	for row, g := range slices.Backward(of) {
		first[int(g)] = row
	}
	for column := range in.m.Columns {
		if column == group || !in.used(column) && !in.groups(column) && !in.labelsGroups(column) {
			continue
		}
		x, constant := in.values(column), true
		for row := 0; row < len(x) && constant; row++ {
			constant = x[row] == x[first[int(of[row])]]
		}
		if !constant {
			continue
		}
		own := make([]float64, in.changes)
		for i, g := range in.set[group] {
			if first[int(g)] < 0 {
				return fmt.Errorf("no row has %s", in.setting([]int{group}, i))
			}
			if own[i] = x[first[int(g)]]; in.isSet(column) && in.groups(column) && in.set[column][i] != own[i] {
				return fmt.Errorf("no row has %s: %s is nested in %s", in.setting([]int{group, column}, i), in.name(group), in.name(column))
			}
		}
		if !in.isSet(column) {
			in.set[column], in.nested = own, append(in.nested, column)
		}
	}
	return nil
}

// setting formats the values that a change gives to some columns: feed=new, tank=3.
func (in *intervention) setting(columns []int, change int) string {
	var parts []string
	for _, column := range columns {
		c, x := in.m.Columns[column], in.set[column][change]
		text := fmt.Sprintf("%.7g", x)
		if c.Groups != nil {
			text = c.Groups[int(x)]
		} else if c.Transform != nil {
			text = c.Transform.Original(0, x)
		}
		parts = append(parts, c.Name+"="+text)
	}
	return strings.Join(parts, ", ")
}

func (in *intervention) names(columns []int) (out []string) {
	for _, column := range columns {
		out = append(out, in.name(column))
	}
	return out
}

// describe returns the Averages without outcomes.
func (in *intervention) describe() *Averages {
	out := &Averages{Rows: in.m.Columns[0].Shape[0]}
	out.Nested = in.names(slices.DeleteFunc(slices.Clone(in.nested), func(i int) bool { return in.sources(i) != nil }))
	for _, g := range in.groupings {
		if g.zeroed {
			out.Zeroed = append(out.Zeroed, g.name)
		} else {
			out.Fitted = append(out.Fitted, g.name)
		}
	}
	for _, o := range in.mediators {
		out.Mediators = append(out.Mediators, in.name(o.column))
	}
	return out
}
