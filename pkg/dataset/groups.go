package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// groupSet is a set of columns that share one coding: a Groups column, or those with the same groups= or index=.
type groupSet struct {
	name    string   // the column's, that of groups=, or the int field that index= names
	size    int      // number of groups; -1 means as many as occur
	levels  []string // the levels in order, if the model declares them
	open    bool     // new groups may follow levels
	tagged  bool     // see Field.Tagged
	columns []groupColumn
}

// levelsInTag reports whether the author of a Go model listed the levels. Those of other front ends come from the data.
func (s groupSet) levelsInTag() bool { return s.levels != nil && s.tagged }

type groupColumn struct {
	name  string
	raw   *raw
	found *occurrences // empty until distinct is called
}

// occurrences describes the distinct values of a column, numbered in order of first appearance.
type occurrences struct {
	first []int   // by value, its first row
	of    []int64 // by row, its value's number
}

// distinct finds the column's distinct values, once: with a million rows, hashing them is most of the time of binding.
func (c groupColumn) distinct() *occurrences {
	switch r := c.raw; {
	case c.found.of != nil:
	case r.texts != nil: // maps with plain keys are several times faster
		*c.found = occurrencesOf(r.size(), func(i int) string { return r.texts[i] })
	case r.ints != nil && r.spelled == nil:
		*c.found = occurrencesOf(r.size(), func(i int) int64 { return r.ints[i] })
	default:
		*c.found = occurrencesOf(r.size(), r.key)
	}
	return c.found
}

func occurrencesOf[K comparable](rows int, key func(row int) K) occurrences {
	o, numbers := occurrences{of: make([]int64, rows)}, map[K]int64{}
	for i := range o.of {
		k := key(i)
		n, ok := numbers[k]
		if !ok {
			n, o.first = int64(len(o.first)), append(o.first, i)
			numbers[k] = n
		}
		o.of[i] = n
	}
	return o
}

// groupSets returns the sets that need encoding: Groups, string columns, and index columns whose number of groups the
// data omit. Other columns with index= already hold zero-based codes.
func groupSets(fields []Field, raws map[string]*raw, statics map[string]int) []groupSet {
	var all []groupSet
	named := map[string]bool{}
	for _, f := range fields {
		r := raws[f.Name]
		if r == nil || f.IndexOf() == "" {
			continue
		}
		name := f.IndexOf()
		if _, err := strconv.Atoi(name); err == nil {
			name = f.Name // columns of equal size need not share levels
		}
		i := slices.IndexFunc(all, func(s groupSet) bool { return s.name == name })
		if i < 0 {
			i, all = len(all), append(all, groupSet{name: name, size: f.limit(statics), open: true, tagged: f.Tagged})
		}
		all[i].columns = append(all[i].columns, groupColumn{f.Name, r, new(occurrences)})
		if f.Levels != nil {
			all[i].levels, all[i].open = f.Levels, all[i].open && f.OpenLevels
		}
		if f.Kind == Groups || r.texts != nil || r.groups != nil {
			named[name] = true
		}
	}
	return slices.DeleteFunc(all, func(s groupSet) bool { return !named[s.name] && s.size >= 0 })
}

// number replaces the labels in the set's columns with codes, and returns the levels in order.
func (s groupSet) number() ([]string, error) {
	s.nameBySpelling()
	names, err := s.names()
	if err == nil && s.size >= 0 && s.size != len(names) {
		err = fmt.Errorf("data %q has %d different names (%s), want %d of them", s.columns[0].name, len(names), phrase.Names(names), s.size)
	}
	if err != nil {
		return nil, err
	}
	if err := s.lookUp(names); err != nil {
		return nil, s.withRemedy(err)
	}
	return names, nil
}

// withRemedy adds advice to the error for an unknown label.
func (s groupSet) withRemedy(err error) error {
	isFitted := slices.ContainsFunc(s.columns, func(c groupColumn) bool { return c.raw.groups != nil && c.raw.texts != nil })
	switch {
	case s.levels == nil || isFitted && s.open:
		err = message.Errorf("%w; predictions can draw new ones from the model (--new-groups)", err)
		return &message.Error{Kind: message.NewGroup, Err: err}
	case isFitted && !s.tagged:
		err = message.Errorf("%w; this column is not just a grouping factor, so it can't have new levels: "+
			"remove those rows, or add the new ones to --levels and fit again", err)
		return &message.Error{Kind: message.UnknownLevel, Err: err}
	}
	return &message.Error{Kind: message.UnknownLevel, Err: err, GoRemedy: ": levels= of the model's field has them all"}
}

// nameBySpelling labels the set's numeric columns as written in the file, where that matters.
func (s groupSet) nameBySpelling() {
	var raws []*raw
	for _, c := range s.columns {
		raws = append(raws, c.raw)
	}
	matters := spellingMatters(raws...)
	for _, r := range raws {
		r.nameBySpelling(slices.Concat(s.levels, r.categories), matters, false)
	}
}

// sorted returns the levels in the order of the files' categories, or else sorted, numerically if all are numbers.
func (s groupSet) sorted(labels map[groupKey]string) []string {
	var categories []string
	text, bytewise := false, false
	for _, c := range s.columns {
		text, bytewise = text || c.raw.texts != nil, bytewise || c.raw.bytewise
		categories = append(categories, c.raw.categories...)
	}
	keys := slices.Collect(maps.Keys(labels))
	if !text {
		slices.SortFunc(keys, func(a, b groupKey) int {
			return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.integer, b.integer))
		})
	}
	names := make([]string, len(keys))
	for i, key := range keys {
		names[i] = labels[key]
	}
	if text && bytewise {
		slices.Sort(names)
	} else if text || len(categories) > 0 {
		SortGroups(names, categories)
	}
	return slices.Compact(names) // the string "1" and the number 1 are one level
}

// names returns the levels in order: those of the model or a stored run, or else those found in the columns.
func (s groupSet) names() ([]string, error) {
	grows := slices.ContainsFunc(s.columns, func(c groupColumn) bool { return c.raw.grows })
	if s.levels != nil && !(s.open && grows) {
		return s.levels, nil
	}
	var first []string
	for _, c := range s.columns {
		if c.raw.groups != nil && !c.raw.grows {
			return c.raw.groups, nil
		}
		if c.raw.groups != nil {
			first = c.raw.groups
		}
	}
	labels := map[groupKey]string{}
	for _, c := range s.columns {
		for _, i := range c.distinct().first {
			key := c.raw.key(i)
			if key.number != key.number {
				return nil, fmt.Errorf("data %q: %s is NaN (a missing value?), which is no group", c.name, c.raw.where(c.name, i))
			}
			if _, ok := labels[key]; !ok {
				labels[key] = c.raw.label(i)
			}
		}
	}
	known := codesOf(first)
	keepsZeros := slices.ContainsFunc(first, func(name string) bool { return withoutLeadingZeros(name) != name })
	others := slices.DeleteFunc(s.sorted(labels), func(name string) bool {
		if !keepsZeros && known.has(withoutLeadingZeros(name)) {
			return true
		}
		return known.has(name)
	})
	return slices.Concat(first, others), nil
}

// lookUp replaces the columns' elements with their indices in names. A column that carries its own levels is already
// coded.
func (s groupSet) lookUp(names []string) error {
	places := codesOf(names)
	for i, name := range names {
		if s.levels != nil { // a model may list them as the file does
			places[printable(name)] = int64(i)
		}
	}
	var problems []error
	for _, c := range s.columns {
		if c.raw.groups == nil || c.raw.texts != nil || s.levels != nil && !slices.Equal(c.raw.groups, names) {
			problems = append(problems, c.lookUp(places, names))
		}
	}
	return errors.Join(problems...)
}

func (c groupColumn) lookUp(places levelCodes, names []string) error {
	found := c.distinct()
	codes := make([]int64, len(found.first))
	var others []string
	first := 0 // row of the first unknown label
	for n, i := range found.first {
		label := c.raw.label(i)
		k, ok := places[label]
		if !ok { // older runs dropped leading zeros
			k, ok = places[withoutLeadingZeros(label)]
		}
		if !ok && label == "0" && c.raw.texts == nil { // and could label this group -0
			k, ok = places["-0"]
		}
		if !ok {
			if len(others) == 0 {
				first = i
			}
			others = append(others, strconv.Quote(label))
		}
		codes[n] = k
	}
	if len(others) > 0 {
		near := ""
		if label := c.raw.label(first); len(others) == 1 && len(label) > 2 && !strings.ContainsAny(label, "0123456789") { // 2025 is not 2024 misspelt
			if near = spelling.Nearest(label, names); near != "" {
				near = fmt.Sprintf("; did you mean %q?", near)
			}
		}
		return fmt.Errorf("data %q: %s: no group is called %s%s (groups: %s)",
			c.name, c.raw.where(c.name, first), phrase.Names(others), near, phrase.Names(names))
	}
	for i, n := range found.of {
		found.of[i] = codes[n]
	}
	c.raw.ints, c.raw.floats, c.raw.texts, *c.found = found.of, nil, nil, occurrences{}
	return nil
}

// groupKey identifies a level.
type groupKey struct {
	text    string
	number  float64
	integer int64 // for integers beyond float64 precision
}

func (r *raw) key(i int) groupKey {
	switch {
	case r.texts != nil:
		return groupKey{text: r.texts[i]}
	case r.spelled != nil:
		return groupKey{text: r.spelled[i], number: r.at(i)}
	case r.ints != nil:
		return groupKey{number: float64(r.ints[i]), integer: r.ints[i]}
	}
	x := r.floats[i]
	if k := int64(x); x < 1<<63 && float64(k) == x { // arm64 converts 2⁶³ to the integer below it
		return groupKey{number: x, integer: k}
	}
	return groupKey{number: x}
}

// label returns element i as a group label. Control characters are escaped as in Go: \n.
func (r *raw) label(i int) string {
	switch {
	case r.texts != nil:
		return printable(r.texts[i])
	case r.groups != nil:
		return r.groups[r.ints[i]]
	case r.words != nil && r.words[int(r.at(i))] != "":
		return printable(r.words[int(r.at(i))])
	case r.words != nil:
		return strconv.FormatBool(r.ints[i] != 0)
	case r.ints != nil:
		return strconv.FormatInt(r.ints[i], 10)
	case r.floats[i] == 0: // -0 too, which has the same key
		return "0"
	}
	return strconv.FormatFloat(r.floats[i], 'f', -1, 64)
}

// labels returns the group label of every element.
func (r *raw) labels() []string {
	out := make([]string, r.size())
	for i := range out {
		out[i] = r.label(i)
	}
	return out
}

func printable(text string) string {
	if strings.IndexFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) < 0 {
		return strings.Clone(text)
	}
	var b strings.Builder
	for _, r := range text {
		if unicode.IsPrint(r) || r == '\u00a0' {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}

// checkPlaces returns an error if a code is not a valid index into the accompanying levels.
func (r *raw) checkPlaces(column string) error {
	if r.groups == nil || r.texts != nil {
		return nil
	}
	if r.ints == nil {
		return fmt.Errorf("data %q: places among names of groups are no integers", column)
	}
	for i, k := range r.ints {
		if k < 0 || k >= int64(len(r.groups)) {
			return fmt.Errorf("data %q: %s is %d, and there are names of %d groups", column, r.where(column, i), k, len(r.groups))
		}
	}
	return nil
}

// textsOf flattens x, a string or nested slices of strings. It returns nil if the first element is not a string.
func textsOf(x any, shape []int) ([]string, error) {
	first := indirect(reflect.ValueOf(x))
	for range shape {
		first = indirect(first.Index(0))
	}
	if !isText(first) {
		return nil, nil
	}
	out := make([]string, 0, tensor.NumElements(shape))
	err := appendTexts(&out, reflect.ValueOf(x), shape)
	return out, err
}

// isText reports whether v is a plain string, which json.Number is not.
func isText(v reflect.Value) bool { return v.IsValid() && v.Type() == reflect.TypeFor[string]() }

func appendTexts(out *[]string, v reflect.Value, shape []int) error {
	v = indirect(v)
	if len(shape) == 0 {
		if !isText(v) {
			return errors.New("a number, or nothing, among texts")
		}
		*out = append(*out, v.String())
		return nil
	}
	if !v.IsValid() || v.Kind() != reflect.Slice && v.Kind() != reflect.Array || v.Len() != shape[0] {
		return fmt.Errorf("want a row of %d texts", shape[0])
	}
	for i := range v.Len() {
		if err := appendTexts(out, v.Index(i), shape[1:]); err != nil {
			return err
		}
	}
	return nil
}
