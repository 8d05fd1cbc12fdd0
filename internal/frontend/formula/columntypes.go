package formula

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/dataset"
)

// Whether a column is numeric or categorical, where its file leaves doubt, and the notes that say what was decided.

// manyValues is more distinct values than a rating scale has.
const manyValues = 10

// declaredCategorical reports whether a column is a factor because its file says so. A Stata variable of many numbers
// with a few labels, such as an age with "99 or more", is not.
func declaredCategorical(a dataset.Array) bool {
	if a.Categories == nil {
		return false
	}
	numbers, labels := countDistinct(a.Called, isNumber)
	return labels == 0 || numbers <= max(manyValues, labels)
}

func isNumber(text string) bool { return areNumbers([]string{text}) }

// beginsWithNumber reports whether a text looks like an amount: 250 g, $12k, -3 °C.
func beginsWithNumber(text string) bool {
	text = strings.TrimLeft(text, "+-−$€£¥ ")
	return text != "" && text[0] >= '0' && text[0] <= '9'
}

// countDistinct returns how many distinct texts satisfy a condition, and how many don't. Empty ones are missing.
func countDistinct(texts []string, holds func(string) bool) (yes, no int) {
	seen := map[string]bool{"": true}
	for _, text := range texts {
		switch {
		case seen[text]:
		case holds(text):
			yes++
		default:
			no++
		}
		seen[text] = true
	}
	return yes, no
}

// typeNote says how a column was read whose type is a guess; "" if it isn't.
func typeNote(u *columnUse, c *column) string {
	a := c.data
	switch {
	case u.asFactor == u.count || u.levels != nil || c.field.Scaling.Date:
	case c.field.Kind != dataset.Groups && a.Categories != nil:
		return fmt.Sprintf("%s has value labels for only a few of its numbers, and is taken as numeric", u.name)
	case c.field.Kind != dataset.Groups:
		unit := func(text string) bool { return beginsWithNumber(text) && !isNumber(text) }
		if a.Note != "" && slices.ContainsFunc(a.Called, unit) {
			return fmt.Sprintf("%s is taken as numeric; factor(%[1]s) takes its values as categories", u.name)
		}
	case a.NotNumber != nil && a.Categories == nil:
		numbers, words := countDistinct(a.Text, isNumber)
		amounts, others := countDistinct(a.Text, beginsWithNumber)
		if numbers > words || amounts > max(manyValues, others) {
			return fmt.Sprintf("%s is taken as categorical, with %d levels, though it looks numeric: %v",
				u.name, numbers+words, a.NotNumber)
		}
	}
	return ""
}

// ordinal reports whether the column's levels were declared to be ordered, by the formula or by its file. A run's copy
// of its data counts too: it has the order that the run was fitted with.
func (c *column) ordinal() bool { return c.ordered || c.data.Ordinal || c.data.Groups != nil }

// hasCustomOrder reports whether the column's file has its categories in an order that somebody chose.
func (c *column) hasCustomOrder() bool {
	return c.data.Categories != nil && !slices.IsSorted(c.data.Categories)
}

// increasing reports whether levels are numbers in their order. A file's categories may have 10 before 2.
func increasing(levels []string) bool {
	sorted := slices.Clone(levels)
	dataset.SortGroups(sorted, nil)
	return areNumbers(levels) && slices.Equal(levels, sorted)
}

// spelledRows returns the Spelled of some rows of a column.
func spelledRows(spelled func() ([]string, error), rows []int) func() ([]string, error) {
	if spelled == nil {
		return nil
	}
	return func() ([]string, error) {
		all, err := spelled()
		return gather(all, rows), err
	}
}

// groupsIn returns the column in other rows as groups that are named like those of the run's rows: 1.10 alone says
// nothing of whether there is a 1.1, and a run's copy of a numeric column has no spellings.
func (c *column) groupsIn(data dataset.Data) (dataset.Array, bool) {
	x, _ := lookUp(data, c.field.Name)
	if a, ok := x.(dataset.Array); ok {
		if a.Categories = c.levels; c.levels == nil && !c.field.Scaling.Date {
			a.Called, a.Spelled = nil, nil
		}
		data = dataset.Data{c.field.Name: a}
	}
	return bindColumn(data, dataset.Field{Name: c.field.Name, Kind: dataset.Groups})
}
