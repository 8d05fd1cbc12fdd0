package formula

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/pkg/dataset"
)

// The contrasts that a factor has in its file, from R's contrasts<-.

// withFileContrasts gives c, the factor that n stands for, the contrasts of its file. As in R, they are lost by factor()
// and relevel(), and if a level has no rows.
func (b *builder) withFileContrasts(c factor, n *node) factor {
	d := c.data.Declared
	switch {
	case !keepsLevels(n) || !d.Is(dataset.DeclaredFactor):
		return c
	case d.Contrasts == nil:
		if c.data.Ordinal && !c.ordered && len(c.levels) > 2 {
			b.noteOrdered(c.name, c.name)
		}
		return c
	}
	if indices := d.Indices(c.levels); len(indices) != len(d.Levels) || !slices.IsSorted(indices) {
		b.note(fmt.Sprintf("%s has treatment contrasts: as in R, those of its file are dropped, since its levels are not all used, "+
			"or are in another order", c.name))
		return c
	}
	c.rely()
	name := d.Contrasts.Function
	if d.Contrasts.Columns != nil {
		c, name = c.withMatrix(d.Contrasts.Columns)
	} else if standard, ok := c.standardContrasts()[name]; ok {
		c = standard
	} else {
		fail(n.at, "the file gives %s %s, which is not supported: assign a plain matrix in R, or choose others with C(%[1]s, sum)",
			c.name, cmp.Or(name, "a kind of contrasts"))
	}
	b.note(fmt.Sprintf("%s has the contrasts that its file gives it: %s", c.name, name))
	return c
}

// noteOrdered points out that an ordered factor has other contrasts than in R. x is the column of the term.
func (b *builder) noteOrdered(term, x string) {
	b.note(fmt.Sprintf("%s has treatment contrasts; C(%s, poly) gives the polynomial ones that R would use", term, x))
}

// standardContrasts returns the factor with each of the contrasts that R names.
func (c factor) standardContrasts() map[string]factor {
	with := func(contrast string, reference int) factor { return factor{c.column, c.name, contrast, reference} }
	all := map[string]factor{
		"contr.treatment": with(treatment, 0), "contr.SAS": with(treatment, len(c.levels)-1),
		"contr.sum": with(sumToZero, 0), "contr.helmert": with(helmert, 0),
	}
	if len(c.levels) <= maxPolynomialLevels {
		all["contr.poly"] = with(polynomial, 0)
	}
	return all
}

// withMatrix returns the factor with a contrast matrix, and the name of that. A standard matrix is recognised, so that
// its coefficients have the names that C() gives them.
func (c factor) withMatrix(columns [][]float64) (factor, string) {
	candidates := c.standardContrasts()
	for level := range c.levels {
		if !slices.ContainsFunc(columns, func(weights []float64) bool { return weights[level] != 0 }) {
			candidates["contr.treatment"] = factor{c.column, c.name, treatment, level}
		}
	}
	near := func(a, b float64) bool { return math.Abs(a-b) < 1e-9 } // R computes contr.poly by a QR decomposition
	for _, name := range []string{"contr.treatment", "contr.sum", "contr.helmert", "contr.poly"} {
		standard, same := candidates[name]
		same = same && len(columns) == len(c.levels)-1
		for j := 0; same && j < len(columns); j++ {
			same = slices.EqualFunc(columns[j], standard.contrastColumn(j), near)
		}
		if same {
			return standard, name
		}
	}
	c.contrast = fileMatrix
	return c, "a matrix"
}

// matrixLabels returns the names of the columns of the file's contrast matrix, or their numbers if the names do not tell
// them apart.
func (c factor) matrixLabels() []string {
	m := c.data.Declared.Contrasts
	numbers, names := make([]string, len(m.Columns)), slices.Clone(m.Names)
	for j := range numbers {
		if numbers[j] = strconv.Itoa(j + 1); names != nil {
			names[j] = cmp.Or(oneLine(names[j]), numbers[j])
		}
	}
	if len(slices.Compact(slices.Sorted(slices.Values(names)))) < len(numbers) {
		return numbers
	}
	return names
}
