package formula

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/numeral"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// Deciding whether a column is numeric or categorical when its file leaves doubt, and reporting the decision.

// manyValues is a number of distinct values that rating scales do not exceed.
const manyValues = 10

// declaredCategorical reports whether a column is a factor because its file says so. Labelled numbers are one if all
// have a label, as after haven's as_factor(), unless the formula only computes with them. Text that looks like numbers
// or dates is one, as in R, if it is a variable of a term and its values repeat or are codes.
func declaredCategorical(u *columnUse, a dataset.Array) bool {
	switch d := a.Declared; {
	case a.Groups != nil: // a run's copy
		return true
	case d.Is(dataset.DeclaredLabelled):
		return allLabelled(a) && (u.asNumber < u.count || hasNumericLabels(d))
	case d.Is(dataset.DeclaredText):
		distinct, _ := countDistinct(a.Names(), func(string) bool { return true })
		return u.isTerm && (distinct <= max(manyValues, u.rows/2) || (u.keepsCodes && hasCodes(a)))
	}
	return a.Categories != nil
}

// codesLine is in the stored formula of a surveyed run in which declared text with codes is a factor. A stored run without
// it took such text as numbers if few values repeated, and keeps doing so.
const codesLine = "codes as factors"

// hasCodes reports whether declared text has an integer with leading zeros, such as 01010, and only numbers otherwise.
func hasCodes(a dataset.Array) bool {
	return a.Declared.Is(dataset.DeclaredText) && slices.ContainsFunc(a.Called, numeral.IsCode)
}

// notingCodes returns the formula with codesLine, if a run with these columns needs it.
func (f *Formula) notingCodes(columns []*column) *Formula {
	if f.stored || f.textCodes || !slices.ContainsFunc(columns, func(c *column) bool { return c.levels != nil && hasCodes(c.data) }) {
		return f
	}
	noted := *f
	noted.Text += "\n" + codesLine
	return &noted
}

// allLabelled reports whether every value of a labelled column has a label.
func allLabelled(a dataset.Array) bool {
	labelled := map[string]bool{"": true}
	for i, label := range a.Declared.Labels {
		labelled[a.Declared.Levels[i]] = label != ""
	}
	return !slices.ContainsFunc(a.Called, func(name string) bool { return !labelled[name] })
}

// withoutStrayLabels drops the labels of a partly labelled column that factor() takes, so that its levels are all named
// by their values, as in R.
func withoutStrayLabels(u *columnUse, a dataset.Array) dataset.Array {
	if a.Declared.Is(dataset.DeclaredLabelled) && u.byValue && u.levels == nil && !allLabelled(a) {
		a.Called, a.Categories, a.Declared = nil, nil, nil
	}
	return a
}

// WithVectors returns data in which each matrix of one column, such as R's scale() returns, is a vector.
func WithVectors(data model.Data) model.Data {
	data = maps.Clone(data)
	isColumn := func(a dataset.Array) bool { return len(a.Shape) == 2 && a.Shape[1] == 1 }
	for name, x := range data {
		if a, ok := x.(dataset.Array); ok && isColumn(a) {
			a.Shape = a.Shape[:1]
			data[name] = a
		} else if gaps, ok := x.(*dataset.MissingError); ok && isColumn(gaps.Known) {
			vector := *gaps
			vector.Known.Shape = gaps.Known.Shape[:1]
			data[name] = &vector
		}
	}
	return data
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
	a, isFactor := c.data, c.field.Kind == dataset.Groups
	isText := a.Declared.Is(dataset.DeclaredText) && u.isTerm && (a.Called != nil || c.dates != nil)
	if note := dateNote(u, c); note != "" {
		return note
	}
	switch {
	case u.asFactor == u.count || u.levels != nil:
	case isText && isFactor:
		return fmt.Sprintf("%s is text in its file, and so a factor; as.numeric(%[1]s) takes its values as numbers", u.name)
	case isText:
		return fmt.Sprintf("%s is text in its file, but few of its values repeat, and it is taken as numeric; factor(%[1]s) makes it a factor", u.name)
	case c.field.Scaling.Date:
	case !isFactor && a.Declared.Is(dataset.DeclaredLabelled) && allLabelled(a):
		return valuesNote(u.name, a.Declared)
	case !isFactor && a.Declared.Is(dataset.DeclaredLabelled):
		return fmt.Sprintf("%s has value labels for only some of its values, and is taken as numeric; as_factor(%[1]s) makes it a factor", u.name)
	case !isFactor:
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

// groupsIn returns the column of new data as a factor whose levels are named as in the fitted data. New data alone
// cannot tell whether 1.10 differs from a 1.1, and a run's copy of a numeric column keeps no spellings.
func (c *column) groupsIn(data dataset.Data) (dataset.Array, bool) {
	x, _ := lookUp(data, c.field.Name)
	if a, ok := x.(dataset.Array); ok {
		a = a.NamedAs(c.levels)
		if a.Categories = c.levels; c.levels == nil && !c.field.Scaling.Date {
			a.Called, a.Spelled = nil, nil
		}
		data = dataset.Data{c.field.Name: a}
	}
	return bindColumn(data, dataset.Field{Name: c.field.Name, Kind: dataset.Groups})
}
