package formula

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/dataset"
)

// Deciding whether a column is numeric or categorical when its file leaves doubt, and reporting the decision.

// manyValues is a number of distinct values that rating scales do not exceed.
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

// countDistinct counts the distinct strings that satisfy a condition and those that do not. Empty strings are missing
// values and are skipped.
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

// typeNote says how a column was read if its type was guessed, and returns "" otherwise.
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

// hasCustomOrder reports whether the file lists the column's categories in an order other than alphabetical.
func (c *column) hasCustomOrder() bool {
	return c.data.Categories != nil && !slices.IsSorted(c.data.Categories)
}

// increasing reports whether levels are numbers in increasing order. A file may list 10 before 2.
func increasing(levels []string) bool {
	sorted := slices.Clone(levels)
	dataset.SortGroups(sorted, nil)
	return areNumbers(levels) && slices.Equal(levels, sorted)
}

// spelledRows restricts a column's Spelled function to some rows.
func spelledRows(spelled func() ([]string, error), rows []int) func() ([]string, error) {
	if spelled == nil {
		return nil
	}
	return func() ([]string, error) {
		all, err := spelled()
		return gather(all, rows), err
	}
}

// groupsIn returns the column of new data as a factor whose levels are named as in the fitted data. New data alone
// cannot tell whether 1.10 differs from a 1.1, and a run's copy of a numeric column keeps no spellings.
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
