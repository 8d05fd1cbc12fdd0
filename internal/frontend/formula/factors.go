package formula

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/regress"
)

// The contrasts of a factor, named after the functions of package regress that apply them.
const (
	treatment  = "Treatment"
	sumToZero  = "Sum"
	helmert    = "Helmert"
	polynomial = "Polynomial"
	fileMatrix = "Contrasts" // the matrix in the column's declaration
	cellMeans  = ""          // no contrasts: one coefficient per level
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
	case fileMatrix:
		return c.matrixLabels()
	case polynomial: // R's names
		labels := []string{"L", "Q", "C"}
		for len(labels) < len(c.levels)-1 {
			labels = append(labels, "^"+strconv.Itoa(len(labels)+1))
		}
		return labels[:len(c.levels)-1]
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
	case c.contrast == polynomial:
		for level, weight := range regress.PolynomialContrasts(len(c.levels))[j] {
			f(level, weight)
		}
	case c.contrast == fileMatrix:
		for level, weight := range c.data.Declared.Contrasts.Columns[j] {
			if weight != 0 {
				f(level, weight)
			}
		}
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
	if c := b.computedFactor(n); c != nil {
		return factor{c, c.field.Name, treatment, 0}, true
	}
	if !n.isCall(factorCalls...) || n.isCall("mo") {
		return factor{}, false
	}
	x, a := unwrapFactor(n)
	c := factor{b.asFactor(x), "", treatment, 0}
	if c.name = c.field.Name; a["levels"] != nil && x.op != "column" {
		c.column = b.reordered(c.column, a["levels"])
	}
	if given := a["labels"]; given != nil {
		labelled := *c.column
		labelled.levels, labelled.computed, labelled.ordered = labelsOf(given, len(c.levels)), c.expr(), true
		c.column = &labelled
	}
	if how := a["contrast"]; how != nil {
		b.setContrast(&c, how)
	} else if a.boolean("ordered") && len(c.levels) > 2 {
		b.noteOrdered(n.String(), x.String())
	}
	if ref := a["ref"]; ref != nil && c.contrast != treatment {
		fail(ref.at, "only treatment contrasts have a reference level")
	} else if ref != nil {
		c.reference = b.referenceLevel(c.column, ref, x != n.args[0])
	}
	return c, true
}

// unwrapFactor returns the expression inside nested factorCalls, such as relevel(factor(w), ref = "3"), and their
// other arguments. The outermost call wins.
func unwrapFactor(n *node) (x *node, all arguments) {
	all = arguments{}
	for x = n; x.isCall(factorCalls...) && (x == n || !x.isCall("mo")); {
		names := []string{"x", "contrast", "ref", "levels", "ordered", "labels", "contr"}
		if x.isCall("T", "relevel") {
			names[1], names[2] = names[2], names[1]
		} else if x.isCall("factor", "ordered") && len(x.args) > 1 && len(x.args[1].elements()) > 1 { // R's order
			names = []string{"x", "levels", "labels", "ordered", "contrast", "ref"}
		}
		a := x.arguments(1, names...)
		if a["contrast"] = cmp.Or(a["contrast"], a["contr"]); x.isCall("S") {
			a["contrast"] = &node{op: "column", name: "sum", at: x.at}
		} else if x.isCall("ordered", "as.ordered") {
			a["ordered"] = &node{op: "column", name: "TRUE", at: x.at}
		}
		for name, value := range a {
			all[name] = cmp.Or(all[name], value)
		}
		x = a["x"]
	}
	return x, all
}

// reordered returns a factor with its levels in the given order. Those that do not occur are dropped.
func (b *builder) reordered(c *column, given *node) *column {
	order, places := given.words(), make([]float64, len(c.levels))
	for i, level := range c.levels {
		if places[i] = float64(slices.Index(order, level)); places[i] < 0 {
			fail(given.at, "%s has the level %q, which levels lacks", c.field.Name, level)
		}
	}
	label := func(place float64) string { return order[int(place)] }
	return b.occurringLevels(categorical{c.field.Name, call("tensor.Lift", places).then("At", c.expr()), label, true}, given)
}

// maxPolynomialLevels is the number of levels up to which regress.PolynomialContrasts is accurate.
const maxPolynomialLevels = 20

// setContrast applies the contrast argument of C(): sum, contr.sum, contr.sum(3) or Treatment("b").
func (b *builder) setContrast(c *factor, how *node) {
	switch word := strings.TrimPrefix(strings.ToLower(how.name), "contr."); word {
	case "treatment":
		if c.contrast = treatment; how.op == "call" && len(how.args) == 1 && how.args[0].op == "text" {
			c.reference = b.level(c.column, how.args[0])
		} else if i := slices.IndexFunc(how.args, func(a *node) bool { return a.key == "base" }); i >= 0 {
			c.reference = arguments{"base": how.args[i]}.integer("base", 1, 1, len(c.levels)) - 1
		}
	case "sas":
		c.reference = len(c.levels) - 1
	case "sum", "helmert":
		c.contrast = camel(word)
	case "poly":
		if requireOrdered(c.column, how.at, "contr.poly"); len(c.levels) > maxPolynomialLevels || len(how.args) > 1 {
			fail(how.at, "polynomial contrasts take at most %d equally spaced levels: use poly(%s, 3) for numbers",
				maxPolynomialLevels, c.name)
		}
		c.contrast = polynomial
	default:
		fail(how.at, "the contrast %s is not supported: the contrasts are treatment, SAS, sum, helmert and poly", how.word())
	}
}

// referenceLevel returns the index of the level that ref names. As in R's relevel(factor(w), 2), a number is the
// position of the level if it applies to a call, or if no level has that name.
func (b *builder) referenceLevel(c *column, ref *node, ofCall bool) int {
	if ref.op != "number" || !ofCall && slices.Contains(c.levels, ref.word()) {
		return b.level(c, ref)
	}
	if ref.value < 1 || ref.value > float64(len(c.levels)) || !counts.contains(ref.value) {
		fail(ref.at, "ref = %s is a position among the %d levels of %s; a level's name needs quotes", ref, len(c.levels), c.field.Name)
	}
	return int(ref.value) - 1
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
	inTable := func() derivation { return b.interactionDerivation(by) }
	return b.withField(b.derived(dataset.Field{Name: name, Kind: dataset.Groups}, b.interaction(names), inTable))
}

// fixedLevels is groupingFactor for a factor with fixed effects: new data cannot add levels to it.
func (b *builder) fixedLevels(n *node) *column {
	c := b.groupingFactor(n)
	c.closeLevels()
	return c
}

// closeLevels keeps new data from adding levels to a factor.
func (c *column) closeLevels() { c.field.Levels, c.field.OpenLevels = c.levels, false }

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
	if !c.ordinal() && !c.hasCustomOrder() && !c.data.Declared.Is(dataset.DeclaredLabelled) &&
		!increasing(c.levels) && len(c.levels) > 2 {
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
	f := covariate{name: name, values: b.compute(matrix, n), expr: b.standsFor(b.defineOnce(name+" basis", matrix), matrix)}
	for k := range len(f.values) / b.rows {
		f.labels = append(f.labels, strconv.Itoa(k+1))
	}
	return f
}

// sortedValues returns x, the argument of the basis function in, with its values in increasing order. It fails if
// fewer than minDistinct of them are distinct. A sample is extended by the extremes of all rows, and by all their
// values if it has too few.
func (b *builder) sortedValues(x, in *node, minDistinct int) (e expr, sorted []float64) {
	e = b.number(x)
	sorted = slices.Sorted(slices.Values(b.compute(e, x)))
	if b.needsPass(e) {
		sorted = slices.Sorted(slices.Values(append(sorted, b.extremes(e, nil)...)))
		sorted = b.withAtLeast(minDistinct, e, sorted)
	}
	if n := len(slices.Compact(slices.Clone(sorted))); n < minDistinct {
		fail(in.at, "%s needs %d distinct values of %s, which has %d", in, minDistinct, x, n)
	}
	return e, sorted
}

// withAtLeast returns sorted values of e, to which it adds those of all rows if fewer than n are distinct.
func (b *builder) withAtLeast(n int, e expr, sorted []float64) []float64 {
	if !b.needsPass(e) || len(slices.Compact(slices.Clone(sorted))) >= n {
		return sorted
	}
	return slices.Sorted(slices.Values(append(sorted, b.distinct(e, nil, maxDerivedLevels)...)))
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
	centres, squares := b.recurrence(x, b.compute(x, n), degree)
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
		knots, inner = append(knots, b.constants(given)...), 0
	}
	probabilities := make([]float64, inner)
	for k := range inner {
		probabilities[k] = float64(k+1) / float64(inner+1)
	}
	knots = append(knots, b.quantiles(x, sorted, probabilities)...)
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
	n.arguments(1, "x", "levels")
	x, _ := unwrapFactor(n)
	x.column("mo")
	c, name := b.fixedLevels(x), "mo("+x.name+")"
	if requireOrdered(c, n.at, name); len(c.levels) < 3 {
		fail(n.at, "%s has %s, but mo() needs at least 3: use the column itself", n.args[0], phrase.Count(len(c.levels), "level"))
	}
	site := p.prefix + "steps_" + name
	steps := call("regress.Monotonic", rootContext(), site, c.expr())
	if b.defined[steps.String()] == nil {
		b.summaries = append(b.summaries,
			priorSummary{site, "Dirichlet(1, …)", "each step's share of the total effect", nil, false})
	}
	effect := b.standsFor(b.defineOnce(name+" steps", steps), method(c.expr(), "Float"))
	return covariate{name: name, expr: effect, values: c.numbers}
}

// measurementError returns me(x, sdx), the latent true values of a covariate with known measurement error.
func (b *builder) measurementError(n *node) covariate {
	b.needsAllRows(n.at, n.String())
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
