package datafile

import (
	"slices"
)

// Numeric text in a table that is read in parts. Whether 1,250 is a number, and which, depends on the other cells of
// its column, but only on which forms occur among them. A part that is read together with one example of each form
// therefore gets the reading of the whole column.

// numberForm is all that Column.numbers considers of a cell, apart from its value. It is zero for other text.
type numberForm struct {
	plain         bool // parseFloat accepts it
	amount        bool // parseAmount accepts it, and its marks fit a number
	mark          byte
	either        bool // its mark could also separate thousands
	unit          string
	parenthesised bool
}

func formOf(cell string) numberForm {
	_, err := parseFloat(cell)
	a, parsed := parseAmount(cell)
	mark, either, valid := a.decimalMark()
	if !parsed || !valid {
		return numberForm{plain: err == nil}
	}
	return numberForm{plain: err == nil, amount: true, mark: mark, either: either, unit: a.unit, parenthesised: a.parenthesised}
}

// example is a cell of any part of a column.
type example struct{ text, place string }

// dependsOnOthers reports whether other parts can change the numbers in a part's text. That is not so if it has none,
// or only unambiguous plain numbers: a part that conflicts with those reports it.
func (c *Column) dependsOnOthers() (depends bool) {
	for _, cell := range c.Strings {
		if cell == "" || isMissingCode(cell) {
			depends = depends || cell != ""
			continue
		}
		form := formOf(cell)
		if form == (numberForm{}) {
			return false
		}
		depends = depends || !form.plain || form.either
	}
	return depends
}

// withExamples returns the column of text followed by its examples.
func (c *Column) withExamples() *Column {
	all, rows := *c, len(c.Strings)
	all.Strings, all.examples = slices.Clip(c.Strings), nil
	for _, e := range c.examples {
		all.Strings = append(all.Strings, e.text)
	}
	all.fullPlace = func(i int) string {
		if i < rows {
			return c.Place(i)
		}
		return c.examples[i-rows].place
	}
	return &all
}

// unitsDiffer reports whether the files of a table give a column different units. A currency may be omitted.
func unitsDiffer(parts []*Column) bool {
	with := slices.IndexFunc(parts, func(c *Column) bool { return c.unit != "" })
	if with < 0 {
		return false
	}
	unit := parts[with].unit
	return slices.ContainsFunc(parts, func(c *Column) bool {
		omitted := c.unit == "" && (isCurrency(unit) || c.allMissing())
		return c.unit != unit && !omitted
	})
}
