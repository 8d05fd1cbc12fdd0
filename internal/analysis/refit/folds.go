package refit

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	defaultFolds = 10    // as in brms and loo
	rowOrder     = "row" // the Time of rows that are in time order, unless a column has that name
)

// column holds the values that assign rows to folds. They are numbers or labels.
type column struct {
	numbers []float64
	labels  []string
}

func (c *column) len() int { return len(c.numbers) + len(c.labels) }

// findColumn returns the column By or Time from Data or File, or else from the model's data. It is remembered, so
// that in a comparison only the first model has to read it. dropped are the rows that the model lacks, or nil.
func (v *Validation) findColumn(m modeldata.Model, dropped *store.DroppedRows, rows int) (*column, error) {
	name := cmp.Or(v.By, v.Time)
	if v.column != nil {
		return v.column, nil
	}
	if v.File != "" {
		var err error
		if v.Data, err = datafile.Read(v.File); err != nil {
			return nil, fitted.Invalidf("--data: %w", err)
		}
	}
	var names []string
	for i := range v.Data {
		c := &v.Data[i]
		if names = append(names, c.Name); c.Name != name {
			continue
		}
		var err error
		v.column, err = readColumn(c, v.Data, dropped)
		return v.column, fitted.Invalid(err)
	}
	for _, c := range m.Columns {
		if names = append(names, c.Name); c.Name == name {
			v.column = columnOf(c)
			return v.column, nil
		}
	}
	if v.Time == rowOrder {
		c := &column{numbers: make([]float64, rows)}
		for i := range c.numbers {
			c.numbers[i] = float64(i)
		}
		return c, nil
	}
	if v.Data != nil {
		return nil, fitted.Invalidf("--data has no column %q%s", name, spelling.DidYouMean(name, names))
	}
	return nil, fitted.Invalidf("the run has no column %q, since it keeps only those that its model reads: pass the data file with --data FILE%s",
		name, spelling.DidYouMean(name, names))
}

// readColumn returns a column of a table, without the rows that the fit has dropped if the table still has them.
func readColumn(c *datafile.Column, table datafile.Columns, dropped *store.DroppedRows) (_ *column, err error) {
	known := c.Known()
	if known.Err != nil {
		return nil, known.Err
	}
	keep := slices.Repeat([]bool{true}, known.Len())
	if dropped != nil && len(keep) == dropped.Of {
		if err := markDropped(keep, table, dropped); err != nil {
			return nil, fmt.Errorf("%s has %d values, but the fit %s, and %w: give the table that the run was fitted to, or remove those rows",
				c.Name, len(keep), (*model.DroppedRows)(dropped).Note(), err)
		}
	}
	if c.Err != nil { // values may be missing in the dropped rows
		complete := slices.Clone(keep)
		shards.ArrayOf(known).MarkMissing(complete)
		if !slices.Equal(complete, keep) {
			return nil, c.Err
		}
	}
	if known.IsDates() {
		known.ToText()
	}
	if known.Strings != nil {
		return &column{labels: where(keep, known.Strings)}, nil
	}
	numbers, err := known.Float64s()
	return &column{numbers: where(keep, numbers)}, err
}

// markDropped clears keep for the rows of a table that the fit has dropped. A run records only in which columns they have
// missing values.
func markDropped(keep []bool, table datafile.Columns, dropped *store.DroppedRows) error {
	for _, name := range dropped.Columns {
		c := table.Get(name)
		for i := 0; c == nil && i < len(table); i++ {
			if formula.NormalisedName(table[i].Name) == formula.NormalisedName(name) {
				c = &table[i]
			}
		}
		if c == nil || c.Known().Err != nil || c.Known().Len() != len(keep) {
			return fmt.Errorf("the table has no column %s that shows which", name)
		}
		shards.ArrayOf(c.Known()).MarkMissing(keep)
	}
	if incomplete := len(keep) - len(where(keep, keep)); incomplete != dropped.Count {
		return fmt.Errorf("the table has %d such rows", incomplete)
	}
	return nil
}

// where returns the elements of x for which keep is true.
func where[T any](keep []bool, x []T) (out []T) {
	for i, element := range x {
		if keep[i] {
			out = append(out, element)
		}
	}
	return out
}

func columnOf(c model.Column) *column {
	values := fitted.Values(c)
	if c.Groups == nil {
		return &column{numbers: values}
	}
	return &column{labels: fitted.Texts(len(values), func(i int) string { return c.Groups[int(values[i])] })}
}

// groups returns a number for each row that is equal within groups.
func (c *column) groups() []float64 {
	if c.labels == nil {
		return c.numbers
	}
	out, codes := make([]float64, len(c.labels)), map[string]int{}
	for i, label := range c.labels {
		if _, ok := codes[label]; !ok {
			codes[label] = len(codes)
		}
		out[i] = float64(codes[label])
	}
	return out
}

// times returns the time of each row. Labels must be numbers or dates.
func (c *column) times(name string) ([]float64, error) {
	if c.labels == nil {
		return c.numbers, nil
	}
	out, format := make([]float64, len(c.labels)), dates.SurveyOf(c.labels).Format()
	for i, label := range c.labels {
		var err error
		if out[i], err = strconv.ParseFloat(label, 64); err == nil {
			continue
		}
		var ok bool
		if out[i], ok = format.Parse(label); !ok {
			if meanings := dates.Meanings(label); len(meanings) > 1 {
				return nil, fitted.Invalidf("--time %s: %q can be %s or %s: write the year first", name, label, meanings[0], meanings[1])
			}
			return nil, fitted.Invalidf("--time %s: %q is neither a number nor a date; for rows in time order, use --time row", name, label)
		}
	}
	return out, nil
}

// keys returns the group or the time of each observation. A row may have several observations.
func (v *Validation) keys(m modeldata.Model, dropped *store.DroppedRows, e *loo.Estimate) ([]float64, error) {
	name, size, rows := cmp.Or(v.By, v.Time), tensor.NumElements(e.Rows()), 1
	if len(e.Rows()) > 0 {
		rows = e.Rows()[0]
	}
	c, err := v.findColumn(m, dropped, rows)
	if err != nil {
		return nil, err
	}
	if n := c.len(); n != rows && n != size {
		return nil, fitted.Invalidf("%s has %d values, and %s has %d rows: want one for each", name, n, e.Site.Name, rows)
	}
	values := c.groups()
	if v.Time != "" {
		if values, err = c.times(name); err != nil {
			return nil, err
		}
	}
	if e.Groups != nil {
		if values, err = perGroup(values, e.Groups, name); err != nil {
			return nil, err
		}
		size = len(values)
	}
	out := make([]float64, len(e.Elements))
	for k, at := range e.Elements {
		if out[k] = values[at/(size/len(values))]; math.IsNaN(out[k]) {
			return nil, fitted.Invalidf("%s is missing for %s: every observation needs a value", name, e.Labels()[k])
		}
	}
	return out, nil
}

// perGroup returns the value that the rows of each group have in the named column.
func perGroup(values []float64, g *loo.Groups, name string) (out []float64, _ error) {
	for row, group := range g.Of {
		if group == len(out) { // groups are numbered by their first rows
			out = append(out, values[row])
		} else if cmp.Compare(out[group], values[row]) != 0 {
			return nil, fitted.Invalidf("--by %s: it varies within %s = %q, whose rows are correlated and are held out together: "+
				"use --by %[2]s, or --time for later rows", name, g.Column, g.Labels[group])
		}
	}
	return out, nil
}

// assign returns the fold of each observation, and the number of folds.
func (v *Validation) assign(m modeldata.Model, dropped *store.DroppedRows, e *loo.Estimate) (fold []int, folds int, err error) {
	n := len(e.Elements)
	if v.By == "" && v.Time == "" {
		if folds = cmp.Or(v.Folds, min(defaultFolds, n)); folds > n {
			return nil, 0, fitted.Invalidf("--folds %d: there are only %d observations", folds, n)
		}
		return deal(n, folds, v.Seed), folds, nil
	}
	keys, err := v.keys(m, dropped, e)
	if err != nil {
		return nil, 0, err
	}
	if v.Time != "" {
		return v.timeFolds(keys)
	}
	return v.groupFolds(keys)
}

// deal shuffles n items into folds whose sizes differ by at most 1.
func deal(n, folds int, seed uint64) []int {
	order, out := make([]int, n), make([]int, n)
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(Hash(seed, a), Hash(seed, b)) })
	for place, i := range order {
		out[i] = place % folds
	}
	return out
}

// groupFolds puts each group into one fold. Groups are numbered by their first rows, so the folds do not depend on how
// a model codes them.
func (v *Validation) groupFolds(keys []float64) (fold []int, folds int, _ error) {
	groups := map[float64]int{}
	for _, key := range keys {
		if _, ok := groups[key]; !ok {
			groups[key] = len(groups)
		}
		fold = append(fold, groups[key])
	}
	switch folds = cmp.Or(v.Folds, len(groups)); {
	case len(groups) < 2:
		return nil, 0, fitted.Invalidf("--by %s: there is only one group, and no other to predict it from", v.By)
	case folds > len(groups):
		return nil, 0, fitted.Invalidf("--folds %d: %s has only %d groups", folds, v.By, len(groups))
	case folds < len(groups):
		ofGroup := deal(len(groups), folds, v.Seed)
		for k := range fold {
			fold[k] = ofGroup[fold[k]]
		}
	}
	return fold, folds, nil
}

// timeFolds divides the time points after the initial ones into consecutive folds. The initial ones get -1.
func (v *Validation) timeFolds(keys []float64) (fold []int, folds int, _ error) {
	times := slices.Compact(slices.Sorted(slices.Values(keys)))
	initial := cmp.Or(v.Initial, max(1, len(times)/2))
	later := len(times) - initial
	switch folds = cmp.Or(v.Folds, later); {
	case len(times) < 2:
		return nil, 0, fitted.Invalidf("--time %s: there is only one time point, and no later one to predict", v.Time)
	case later < 1:
		return nil, 0, fitted.Invalidf("--initial %d: %s has only %d time points, so none is left to predict", initial, v.Time, len(times))
	case folds > later:
		return nil, 0, fitted.Invalidf("--folds %d: only %d time points follow the initial %d", folds, later, initial)
	}
	fold = slices.Repeat([]int{-1}, len(keys))
	for k, key := range keys {
		if at, _ := slices.BinarySearch(times, key); at >= initial {
			fold[k] = (at - initial) * folds / later
		}
	}
	return fold, folds, nil
}
