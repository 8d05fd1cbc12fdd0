package predict

// Numbers in a text file may be keys: the plots 1.1 and 1.10, or long serial numbers. A prediction table keeps them apart.

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
)

// restoreSpelling gives a column of numbers the cells that its file has.
func (c *Column) restoreSpelling(col *datafile.Column) {
	if col.Spelled == nil || col.F64 == nil {
		return
	}
	spelled, err := col.Spelled()
	if err != nil {
		return
	}
	for i, text := range spelled {
		// A worksheet may display another value, and thousands separators are no part of a number in CSV.
		if text, x := withDecimalPoint(text); x == col.F64[i] {
			c.Cells[i] = text
		}
	}
	c.restoreDigits(col.F64, spelled)
}

// withDecimalPoint returns a number's text without a decimal comma, and its value, which is NaN if it is no number.
func withDecimalPoint(text string) (string, float64) {
	text = strings.Replace(text, ",", ".", 1)
	x, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return text, math.NaN()
	}
	return text, x
}

// restoreDigits makes long identifiers that were read as floats integers again. Those beyond 64 bits become text.
func (c *Column) restoreDigits(values []float64, spelled []string) {
	if !slices.ContainsFunc(values, func(x float64) bool { return math.Abs(x) >= exactIntegers }) {
		return
	}
	cells, fits := slices.Clone(spelled), true
	for i := range cells {
		if math.IsNaN(values[i]) {
			cells[i] = ""
		} else if strings.Trim(cells[i], "+-0123456789") != "" {
			return
		} else if _, err := strconv.ParseInt(cells[i], 10, 64); err != nil {
			fits = false
		}
	}
	if c.Cells, c.integer = cells, fits; !fits {
		c.Text, c.Values = cells, nil
	}
}

// spelledFactors are a model's factors with a level such as 1.10, which a numeric column can't hold. It has their decimal
// marks, by their normalised names.
type spelledFactors map[string]string

func spelledFactorsOf(m modeldata.Model) spelledFactors {
	isSpelled := func(level string) bool {
		text, x := withDecimalPoint(level)
		return math.Abs(x) < exactIntegers && text != strconv.FormatFloat(x, 'f', -1, 64)
	}
	marks := spelledFactors{}
	for _, c := range m.Columns {
		if i := slices.IndexFunc(c.Groups, isSpelled); i >= 0 && strings.Contains(c.Groups[i], ",") {
			marks[formula.NormalisedName(c.Name)] = ","
		} else if i >= 0 {
			marks[formula.NormalisedName(c.Name)] = "."
		}
	}
	return marks
}

// makeText gives a column of such a factor the text of its levels, unless its file declares a type.
func (f spelledFactors) makeText(c *Column) {
	mark, ok := f[formula.NormalisedName(c.Name)]
	if !ok || c.stored != nil || c.Text != nil {
		return
	}
	c.Text, c.Values, c.integer = slices.Clone(c.Cells), nil, false
	for i, cell := range c.Cells {
		if c.Text[i] = strings.Replace(cell, ".", mark, 1); c.Text[i] != cell {
			c.Cells[i] = store.CSVCell(c.Text[i])
		}
	}
}
