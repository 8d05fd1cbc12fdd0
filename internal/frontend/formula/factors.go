package formula

import (
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/regress"
)

// The contrasts of a factor, named after the functions of package regress that apply them.
const (
	treatment = "Treatment"
	sumToZero = "Sum"
	helmert   = "Helmert"
	cellMeans = "" // no contrasts: one coefficient per level
)

// factor is a categorical variable of a term, with its contrasts.
type factor struct {
	*column
	name      string
	contrast  string
	reference int
}

// labels returns the names of the factor's coefficients.
func (c factor) labels() []string {
	switch c.contrast {
	case cellMeans:
		return c.levels
	case sumToZero:
		return c.levels[:len(c.levels)-1]
	}
	return slices.Delete(slices.Clone(c.levels), c.reference, c.reference+1)
}

// weights calls f for each nonzero element in column j of the contrast matrix.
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

// contrastColumn returns column j of the contrast matrix.
func (c factor) contrastColumn(j int) []float64 {
	weights := make([]float64, len(c.levels))
	c.weights(j, func(level int, w float64) { weights[level] = w })
	return weights
}

// covariate is a numeric variable of a term: one column, or the several columns of a basis.
type covariate struct {
	name   string
	expr   expr
	labels []string  // of a basis; nil for a single column
	values []float64 // in the model frame, row-major; typical values if they are latent
}

// factor interprets n as a categorical variable; ok is false if it is numeric.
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
			fail(how.at, "unknown contrast %s: the contrasts are treatment, sum and helmert", how.word())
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

// groupingFactor returns the interaction of some columns as a factor. A column that other terms use as a number gets a
// categorical copy.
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

// fixedLevels is groupingFactor for a factor with fixed effects: new data cannot add levels to it.
func (b *builder) fixedLevels(n *node) *column {
	c := b.groupingFactor(n)
	c.field.Levels = c.levels
	return c
}

// level returns the index of a named level of a column.
func (b *builder) level(c *column, n *node) int {
	i := slices.Index(c.levels, n.word())
	if i < 0 {
		fail(n.at, "%s has no level %q: it has %s", c.field.Name, n.word(), phrase.Names(c.levels))
	}
	return i
}

// requireOrdered fails if the order of a factor's levels matters but is merely alphabetical.
func requireOrdered(c *column, at int, what string) {
	if !c.ordinal() && !c.hasCustomOrder() && !increasing(c.levels) && len(c.levels) > 2 {
		fail(at, "%s needs the order of the levels of %s, lowest first, as in --levels '%[2]s=%s'", what, c.field.Name,
			strings.Join(c.levels[:min(len(c.levels), 7)], "|"))
	}
}

// covariate interprets n as a numeric variable.
func (b *builder) covariate(n *node, p *linearPredictor) covariate {
	f := covariate{name: n.String()}
	switch {
	case n.isCall("mo"):
		return b.monotonic(n, p)
	case n.isCall("me"):
		return b.measurementError(n)
	case n.isCall("mi"):
		x := b.column(n.soleArgument().name)
		f.expr, f.values = b.imputed[x], slices.Clone(x.numbers)
		if f.expr == nil {
			fail(n.at, "the imputation model of %s is circular", x.field.Name)
		}
		mean := momentsOf(f.values).mean
		for i, v := range f.values {
			if v != v {
				f.values[i] = mean
			}
		}
		return f
	case n.isCall("poly"):
		f.expr = b.polynomial(n)
	case n.isCall("bs", "ns"):
		f.expr = b.spline(n)
	default:
		f.expr = b.number(n)
		f.values = b.compute(f.expr, n)
		return f
	}
	return b.basis(n.name+"("+n.args[0].String()+")", f.expr, n)
}

// basis returns the covariate whose columns are those of a matrix.
func (b *builder) basis(name string, matrix expr, n *node) covariate {
	f := covariate{name: name, values: b.compute(matrix, n), expr: b.defineOnce(name+" basis", matrix)}
	for k := range len(f.values) / b.rows {
		f.labels = append(f.labels, strconv.Itoa(k+1))
	}
	return f
}

// sortedValues returns x, the argument of the basis function in, with its values in increasing order. It fails if
// fewer than minDistinct of them are distinct.
func (b *builder) sortedValues(x, in *node, minDistinct int) (e expr, sorted []float64) {
	e = b.number(x)
	sorted = slices.Sorted(slices.Values(b.compute(e, x)))
	if n := len(slices.Compact(slices.Clone(sorted))); n < minDistinct {
		fail(in.at, "%s needs %d distinct values of %s, which has %d", in, minDistinct, x, n)
	}
	return e, sorted
}

// maxBasisSize limits the number of columns of a basis.
const maxBasisSize = 100

func (b *builder) polynomial(n *node) expr {
	a := n.arguments(1, "x", "degree", "raw")
	degree := a.integer("degree", 1, 1, 20)
	x, _ := b.sortedValues(a["x"], n, degree+1)
	if a.boolean("raw") {
		return call("regress.Powers", x, degree)
	}
	centres, squares := regress.Recurrence(b.compute(x, n), degree)
	return call("regress.Poly", x, centres, squares)
}

// spline returns the basis of bs() or ns(). As in R, the default knots are at quantiles of the column.
func (b *builder) spline(n *node) expr {
	names, degree := []string{"x", "df", "knots", "degree", "intercept"}, 3
	if n.isCall("ns") {
		names, degree = names[:3], 1 // only used to count the knots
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
		fail(n.at, "the knots of %s must lie between %v and %v, the range of %s: use fewer, or set knots = c(…)", n,
			sorted[0], sorted[len(sorted)-1], a["x"])
	}
	if n.isCall("ns") {
		return call("regress.NaturalSpline", x, knots)
	}
	basis := call("regress.BSpline", x, degree, knots)
	if least == degree {
		return basis.then("Slice", 1, 1, len(knots)+degree-1)
	}
	return basis
}

// monotonic returns mo(x), a monotonic effect of an ordered factor (Bürkner & Charpentier 2020).
func (b *builder) monotonic(n *node, p *linearPredictor) covariate {
	c := b.fixedLevels(n.arguments(1, "x", "levels")["x"])
	name := "mo(" + n.args[0].name + ")"
	if requireOrdered(c, n.at, name); len(c.levels) < 3 {
		fail(n.at, "%s has %s, but mo() needs at least 3: use the column itself", n.args[0], count(len(c.levels), "level"))
	}
	site := p.prefix + "steps_" + name
	steps := call("regress.Monotonic", rootContext(), site, c.expr())
	if b.defined[steps.String()] == nil {
		b.summaries = append(b.summaries,
			priorSummary{site, "Dirichlet(1, …)", "each step's share of the total effect", nil})
	}
	return covariate{name: name, expr: b.defineOnce(name+" steps", steps), values: c.numbers}
}

// measurementError returns me(x, sdx), the latent true values of a covariate with known measurement error.
func (b *builder) measurementError(n *node) covariate {
	a := n.arguments(2, "x", "sdx")
	x, errors := b.number(a["x"]), b.number(a["sdx"])
	f := covariate{name: "me(" + a["x"].String() + ")", values: b.compute(x, a["x"])}
	b.require(errors, a["sdx"], positive, "the standard deviation of a measurement error")
	if f.expr = b.defined[f.name]; f.expr != nil {
		return f
	}
	m := momentsOf(f.values)
	if m.sd == 0 {
		fail(n.at, "%s is %v in all rows", a["x"], m.mean)
	}
	width := b.rounded(priorWidth * m.sd)
	mean := b.declare(parameter{
		name: "mean_" + f.name, prior: call("dist.Normal", b.roundToWidth(m.mean, m.sd), width),
		description: "mean of the true values", intercept: true,
	})
	sd := b.declare(parameter{
		name: "sd_" + f.name, prior: call("dist.HalfNormal", width),
		description: "standard deviation of the true values", support: positive, unit: m.sd,
	})
	site := "true_" + a["x"].String()
	f.expr = b.define(site, call("regress.MeasurementError", rootContext(), site, x, errors, mean, sd))
	b.defined[f.name] = f.expr
	return f
}
