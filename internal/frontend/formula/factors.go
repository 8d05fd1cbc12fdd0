package formula

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/regress"
)

// Contrasts say what the coefficients of a factor are, by the functions of package regress.
const (
	treatment = "Treatment"
	sumToZero = "Sum"
	helmert   = "Helmert"
	cellMeans = "" // has a coefficient
)

// factor is a factor of a term that has names.
type factor struct {
	*column
	name      string
	contrast  string
	reference int
}

// labels returns what the coefficients are called.
func (c factor) labels() []string {
	switch c.contrast {
	case cellMeans:
		return c.levels
	case sumToZero:
		return c.levels[:len(c.levels)-1]
	}
	return slices.Delete(slices.Clone(c.levels), c.reference, c.reference+1)
}

// weights calls f for each level that the j-th coefficient counts for, with how much it does.
func (c factor) weights(j int, f func(level int, weight float64)) {
	switch {
	case c.contrast == sumToZero:
		f(j, 1)
		f(len(c.levels)-1, -1)
	case c.contrast == helmert:
		for level := range j + 1 {
			f(level, -1)
		}
		f(j+1, float64(j+1))
	case c.contrast == treatment && j >= c.reference:
		f(j+1, 1)
	default:
		f(j, 1)
	}
}

// contrastColumn returns those weights for all levels.
func (c factor) contrastColumn(j int) []float64 {
	weights := make([]float64, len(c.levels))
	c.weights(j, func(level int, w float64) { weights[level] = w })
	return weights
}

// covariate is a factor of a term that has a number for each row, or several: the columns of a basis.
type covariate struct {
	name, code string
	labels     []string  // of a basis; nil for one number
	values     []float64 // in the run's data, row by row; typical ones where they are inferred
}

// factor returns a factor that has names; ok is false for numbers.
func (b *builder) factor(n *node) (_ factor, ok bool) {
	if n.op == "column" && b.column(n.name) != nil && b.column(n.name).levels != nil {
		return factor{b.fixedLevels(n), n.name, treatment, 0}, true
	}
	if !n.isCall(factorCalls...) || n.isCall("mo") {
		return factor{}, false
	}
	names := []string{"x", "contrast", "ref", "levels", "ordered"}
	if n.isCall("T", "relevel") {
		names[1], names[2] = names[2], names[1]
	}
	a := n.arguments(1, names...)
	c := factor{b.fixedLevels(a["x"]), a["x"].name, treatment, 0}
	c.name = c.field.Name
	if how := a["contrast"]; how != nil {
		word := strings.TrimPrefix(strings.ToLower(how.name), "contr.")
		if c.contrast = camel(word); !slices.Contains([]string{treatment, sumToZero, helmert}, c.contrast) {
			fail(how.at, "there is no contrast %s: there are treatment, sum and helmert", how.word())
		}
		if how.op == "call" && c.contrast == treatment && len(how.args) == 1 && how.args[0].op == "text" {
			a["ref"] = how.args[0]
		}
	}
	if n.isCall("S") {
		c.contrast = sumToZero
	}
	if ref := a["ref"]; ref != nil && c.contrast != treatment {
		fail(ref.at, "only treatment contrasts have a reference level")
	} else if ref != nil {
		c.reference = b.level(c.column, ref)
	}
	return c, true
}

// groupingFactor returns some columns as one of names. Numbers that other terms calculate with get a second column for it.
func (b *builder) groupingFactor(by ...*node) *column {
	var names []string
	for _, n := range by {
		names = append(names, n.column("this"))
	}
	name := strings.Join(names, ":")
	if c := b.column(name); len(by) == 1 && c != nil && c.levels != nil {
		return c
	} else if len(by) == 1 {
		name = "factor(" + name + ")"
	}
	return b.withField(b.derived(dataset.Field{Name: name, Kind: dataset.Groups}, b.interaction(names)))
}

// fixedLevels is groups for a column whose levels are compared: other rows can't have new ones.
func (b *builder) fixedLevels(n *node) *column {
	c := b.groupingFactor(n)
	c.field.Levels = c.levels
	return c
}

// level returns the place of a name among those of a column.
func (b *builder) level(c *column, n *node) int {
	i := slices.Index(c.levels, n.word())
	if i < 0 {
		fail(n.at, "%s has no level %q: it has %s", c.field.Name, n.word(), phrase.Names(c.levels))
	}
	return i
}

// requireOrdered fails for names that stand in the order of their letters, where the order means something.
func requireOrdered(c *column, at int, what string) {
	if !c.ordinal() && !c.hasCustomOrder() && !increasing(c.levels) && len(c.levels) > 2 {
		fail(at, "%s needs the order of the names in %s, the lowest first: say it as in --levels '%[2]s=%s'", what, c.field.Name, strings.Join(c.levels[:min(len(c.levels), 7)], "|"))
	}
}

// covariate returns a factor that has numbers.
func (b *builder) covariate(n *node, p *linearPredictor) covariate {
	f := covariate{name: n.String()}
	switch {
	case n.isCall("mo"):
		return b.monotonic(n, p)
	case n.isCall("me"):
		return b.measurementError(n)
	case n.isCall("mi"):
		x := b.column(n.soleArgument().name)
		f.code, f.values = b.imputed[x], slices.Clone(x.numbers)
		if f.code == "" {
			fail(n.at, "%s can't be inferred from what is inferred from it", x.field.Name)
		}
		mean := momentsOf(f.values).mean
		for i, v := range f.values {
			if v != v {
				f.values[i] = mean
			}
		}
		return f
	case n.isCall("poly"):
		f.code = b.polynomial(n)
	case n.isCall("bs", "ns"):
		f.code = b.spline(n)
	default:
		f.code = b.number(n)
		f.values = b.compute(f.code, n)
		return f
	}
	return b.basis(n.name+"("+n.args[0].String()+")", f.code, n)
}

// basis returns the factor of a matrix.
func (b *builder) basis(name, code string, n *node) covariate {
	f := covariate{name: name, values: b.compute(code, n), code: b.defineOnce(name+" basis", code)}
	for k := range len(f.values) / b.rows {
		f.labels = append(f.labels, strconv.Itoa(k+1))
	}
	return f
}

// sortedValues returns the Go of what a basis is made of, and its numbers in their order, of which at least some have to differ.
func (b *builder) sortedValues(x, of *node, least int) (code string, sorted []float64) {
	code = b.number(x)
	sorted = slices.Sorted(slices.Values(b.compute(code, x)))
	if n := len(slices.Compact(slices.Clone(sorted))); n < least {
		fail(of.at, "%s needs %d different values of %s, which has %d", of, least, x, n)
	}
	return code, sorted
}

// maxBasisSize is how many a basis may have.
const maxBasisSize = 100

func (b *builder) polynomial(n *node) string {
	a := n.arguments(1, "x", "degree", "raw")
	degree := a.integer("degree", 1, 1, 20)
	x, _ := b.sortedValues(a["x"], n, degree+1)
	if a.boolean("raw") {
		return fmt.Sprintf("regress.Powers(%s, %d)", x, degree)
	}
	centres, squares := regress.Recurrence(b.compute(x, n), degree)
	return fmt.Sprintf("regress.Poly(%s, %s, %s)", x, slice(centres), slice(squares))
}

// spline returns the Go of bs() or ns(). Knots are at quantiles of the column, as in R.
func (b *builder) spline(n *node) string {
	names, degree := []string{"x", "df", "knots", "degree", "intercept"}, 3
	if n.isCall("ns") {
		names, degree = names[:3], 1 // for the count of knots
	}
	a := n.arguments(1, names...)
	degree = a.integer("degree", degree, 1, 10)
	least := degree
	if a.boolean("intercept") {
		least++
	}
	x, sorted := b.sortedValues(a["x"], n, 2)
	knots, inner := []float64{sorted[0], sorted[len(sorted)-1]}, a.integer("df", least, least, maxBasisSize)-least
	if given := a["knots"]; given != nil {
		for _, k := range given.elements() {
			knots = append(knots, k.constant())
		}
		inner = 0
	}
	for k := range inner {
		place := float64(k+1) / float64(inner+1) * float64(len(sorted)-1)
		i := int(place)
		knots = append(knots, sorted[i]+float64((place-float64(i))*(sorted[i+1]-sorted[i])))
	}
	if slices.Sort(knots); knots[1] <= sorted[0] || knots[len(knots)-2] >= sorted[len(sorted)-1] {
		fail(n.at, "the knots of %s have to lie between %v and %v, the ends of %s: give fewer, or others with knots = c(…)", n, sorted[0], sorted[len(sorted)-1], a["x"])
	}
	if n.isCall("ns") {
		return fmt.Sprintf("regress.NaturalSpline(%s, %s)", x, slice(knots))
	}
	code := fmt.Sprintf("regress.BSpline(%s, %d, %s)", x, degree, slice(knots))
	if least == degree {
		code += fmt.Sprintf(".Slice(1, 1, %d)", len(knots)+degree-1)
	}
	return code
}

func (b *builder) monotonic(n *node, p *linearPredictor) covariate {
	c := b.fixedLevels(n.arguments(1, "x", "levels")["x"])
	name := "mo(" + n.args[0].name + ")"
	if requireOrdered(c, n.at, name); len(c.levels) < 3 {
		fail(n.at, "%s has %s, and mo() needs 3: take the column itself", n.args[0], count(len(c.levels), "level"))
	}
	site := p.prefix + "steps_" + name
	code := fmt.Sprintf("regress.Monotonic(c, %q, %s)", site, c.expr())
	if b.defined[code] == "" {
		b.summaries = append(b.summaries, priorSummary{site, "Dirichlet(1, …)", "each step's share of the whole effect", ""})
	}
	return covariate{name: name, code: b.defineOnce(name+" steps", code), values: c.numbers}
}

func (b *builder) measurementError(n *node) covariate {
	a := n.arguments(2, "x", "sdx")
	x, errors := b.number(a["x"]), b.number(a["sdx"])
	f := covariate{name: "me(" + a["x"].String() + ")", values: b.compute(x, a["x"])}
	b.require(errors, a["sdx"], positive, "the standard deviation of an error")
	if f.code = b.defined[f.name]; f.code != "" {
		return f
	}
	m := momentsOf(f.values)
	if m.sd == 0 {
		fail(n.at, "%s is %v in all rows", a["x"], m.mean)
	}
	width := formatNumber(b.rounded(priorWidth * m.sd))
	mean := b.declare(parameter{name: "mean_" + f.name, prior: fmt.Sprintf("dist.Normal(%s, %s)", formatNumber(b.roundToWidth(m.mean, m.sd)), width), description: "the mean of the true values", intercept: true})
	sd := b.declare(parameter{name: "sd_" + f.name, prior: "dist.HalfNormal(" + width + ")", description: "their standard deviation", support: positive, unit: m.sd})
	f.code = b.define("true "+a["x"].String(), "regress.Measured(c, %q, %s, %s, %s, %s)", "true_"+a["x"].String(), x, errors, mean, sd)
	b.defined[f.name] = f.code
	return f
}
