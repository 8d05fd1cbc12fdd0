package formula

import (
	"cmp"
	"slices"
	"strings"
)

// smooth is a penalised spline, s(x), t2(x, z) or te(x, z). In its mixed-model form (Wood 2017, section 5.8), the null space of
// the penalty becomes fixed effects and the rest becomes normal coefficients with an unknown standard deviation.
type smooth struct {
	covariates []*node
	by         []factor // a factor whose levels each get a curve, if any
	byNumeric  *node    // a covariate that multiplies the curve, or nil
	bases      []string // of each covariate
	sizes      []int    // k of each covariate
	knots      *node
}

var smoothOptions = []string{"k", "by", "bs", "m", "knots"}

func smoothCovariates(n *node) []*node {
	of, _ := n.split(smoothOptions...)
	return of
}

// setBases sets the basis and its size for each covariate, with mgcv's defaults.
func (s *smooth) setBases(n *node, named arguments) {
	d := len(s.covariates)
	if d > 3 || d == 3 && !n.isCall("te") {
		fail(n.at, "%s() of %d columns is not supported: s() and t2() take one or two, and te() up to three", n.name, d)
	}
	total, sizes := 1, perCovariate(named["k"], d)
	for i, bs := range perCovariate(named["bs"], d) {
		basis, k, least, most := basisOf(bs, n), 5, 3, maxBasisSize
		if d == 1 && !n.isCall("te") {
			k = 10
		}
		if basis == cyclic || basis == defaultSpline && d > 1 {
			least = 4
		}
		if basis == defaultSpline {
			most /= d * d
		}
		if sizes[i] != nil && sizes[i].String() != "-1" {
			k = arguments{"k": sizes[i]}.integer("k", k, least, most)
		}
		if basis == defaultSpline && k == 3 { // regress.Smooth, which stored runs use, has at least 4 functions
			basis = cubicSpline
		}
		s.bases, s.sizes, total = append(s.bases, basis), append(s.sizes, k), total*k
	}
	if total > maxTensorSize {
		fail(n.at, "%s has %d basis functions, and the limit is %d: lower k", n, total, maxTensorSize)
	}
	if m := named["m"]; m != nil && slices.ContainsFunc(m.words(), func(order string) bool { return order != "2" }) {
		fail(m.at, "m = %s is not supported: smooths penalise the second derivative, and rw1(x) the first", m)
	}
	if s.knots != nil && s.bases[0] == defaultSpline {
		fail(s.knots.at, `knots are supported for te() and for bs = "cr" or "cc"`)
	}
}

// unit returns the scale of the prior for the wiggliness of a smooth, whose term is e.
func (s smooth) unit(b *builder, p *linearPredictor, e *codedTerm) float64 {
	if s.byNumeric == nil {
		return p.scale.unit
	}
	return p.scale.unit / cmp.Or(b.estimate(e.covariates[len(e.covariates)-1].values).rms(), 1)
}

// smooth interprets a call of s(), t2() or te(). As in mgcv, the by variable is a factor or numeric.
func (b *builder) smooth(n *node) smooth {
	of, named := n.split(smoothOptions...)
	s := smooth{covariates: of, knots: named["knots"]}
	s.setBases(n, named)
	if g := named["by"]; g != nil && b.unversioned {
		s.by = []factor{{b.fixedLevels(g), g.name, cellMeans, 0}}
	} else if g != nil {
		if c, ok := b.factor(g); ok {
			s.by = []factor{{c.column, c.name, cellMeans, 0}}
		} else {
			s.byNumeric = g
		}
	}
	return s
}

// smoothTerm returns the term that multiplies some covariates with the smooth's by variable.
func (b *builder) smoothTerm(s smooth, at int, factors ...covariate) *codedTerm {
	e := &codedTerm{factors: s.by, at: at}
	if s.byNumeric != nil {
		by := b.number(s.byNumeric)
		factors = append(slices.Clone(factors),
			covariate{name: s.byNumeric.String(), expr: by, values: b.compute(by, s.byNumeric)})
	}
	var names []string
	for _, f := range factors {
		names = append(names, f.name)
		b.multiply(e, f)
	}
	if s.by != nil {
		names = append(names, s.by[0].name)
	}
	e.name = strings.Join(names, ":")
	return e
}

// withUnpenalisedPart appends the linear part of a smooth, which its penalty leaves free, unless the formula already
// has those terms. A smooth with a numeric by variable is not centred, so that variable gets a coefficient too.
func (b *builder) withUnpenalisedPart(effects []*codedTerm, p *linearPredictor, n *node) []*codedTerm {
	if n.isCall("gp") {
		return effects
	}
	s := b.smooth(n)
	var lines termList
	for i, x := range s.covariates {
		if s.bases[i] != cyclic {
			lines = lines.plus(termList{{x}}).plus(lines.times(termList{{x}}))
		}
	}
	if s.byNumeric != nil {
		lines = append(termList{nil}, lines...)
	}
	for _, t := range lines {
		var factors []covariate
		for _, x := range t {
			factors = append(factors, b.centred(x, n))
		}
		e := b.smoothTerm(s, n.at, factors...)
		if t != nil {
			e.name = "line_" + e.name
		}
		if s.byNumeric != nil {
			t = t.times(term{s.byNumeric})
		}
		if !slices.ContainsFunc(effects, func(other *codedTerm) bool { return other.name == e.name }) && (s.by != nil || !p.fixed.has(t)) {
			effects = append(effects, b.withMoments(e))
		}
	}
	return effects
}

// centred returns a covariate of a smooth minus its mean.
func (b *builder) centred(x, in *node) covariate {
	e, sorted := b.sortedValues(x, in, 3)
	m := b.momentsIn(e, sorted)
	e = method(e, "Sub", b.roundToWidth(m.mean, m.sd))
	return covariate{name: x.String(), expr: e, values: b.compute(e, x)}
}

// declarePenalisedPart declares the penalised part of a smooth. A tensor product of two covariates has five components:
// a smooth of each, each smooth times the other covariate, and the product of both smooths.
func (b *builder) declarePenalisedPart(p *linearPredictor, n *node) {
	s := b.smooth(n)
	if s.bases[0] != defaultSpline {
		b.declareTensorSmooth(p, s, n)
		return
	}
	of := s.covariates
	var bases, lines []covariate
	for i, x := range of {
		bases = append(bases, b.basis("s("+x.String()+")", b.defaultBasis(x, n, s.sizes[i]), n))
		lines = append(lines, covariate{name: x.String(),
			expr: b.number(&node{op: "call", name: "scale", args: []*node{x}})})
	}
	parts := [][]covariate{{bases[0]}}
	if len(of) == 2 {
		parts = [][]covariate{{bases[0]}, {bases[1]}, {bases[0], lines[1]}, {lines[0], bases[1]}, bases}
	}
	for _, factors := range parts {
		e := b.smoothTerm(s, n.at, factors...)
		name, unit := p.prefix+e.name, s.unit(b, p, e)
		sd := b.declare(parameter{
			name: "sd_" + name, aliases: []string{"sds"}, prior: halfT(4, b.rounded(priorWidth*unit)),
			description: "wiggliness of the smooth", support: positive, unit: unit,
		})
		b.declareWeights(p, e, sd)
	}
}

// declareGP declares a Gaussian process with a squared exponential kernel, in the Hilbert space approximation
// (Riutort-Mayol et al. 2023).
func (b *builder) declareGP(p *linearPredictor, n *node) {
	of, named := n.split("k", "c")
	if len(of) > 2 {
		fail(n.at, "gp() takes one column or two")
	}
	beyond := 2.0 // the boundary factor c: leaves room for long length scales and for forecasts
	if c := named["c"]; c != nil {
		if beyond = c.constant(); !(beyond > 1) {
			fail(c.at, "c is %v: the boundary factor must be above 1", beyond)
		}
	}
	var inputs []expr
	var names []string
	var low, high []float64
	longest := 0.0
	for _, x := range of {
		e, sorted := b.sortedValues(x, n, 4)
		span := sorted[len(sorted)-1] - sorted[0]
		margin := float64(span * (beyond - 1) / 2)
		inputs, names, longest = append(inputs, e), append(names, x.String()), max(longest, span)
		low, high = append(low, b.roundToWidth(sorted[0]-margin, margin)),
			append(high, b.roundToWidth(sorted[len(sorted)-1]+margin, margin))
	}
	name, x := p.prefix+"gp("+strings.Join(names, ":")+")", inputs[0]
	if len(of) > 1 {
		x = call("tensor.Stack", 1, inputs)
	}
	sd := b.declare(parameter{
		name: "sd_" + name, prior: halfT(4, b.rounded(p.scale.unit)),
		description: "marginal standard deviation of the Gaussian process", support: positive, unit: p.scale.unit,
	})
	length := b.declare(parameter{
		name: "length_" + name, prior: call("dist.InverseGamma", 3, b.rounded(longest/2)),
		description: "length scale of the Gaussian process", support: positive, unit: longest / 4,
	})
	k := named.integer("k", []int{30, 12}[len(of)-1], 2, maxBasisSize/len(of)/len(of))
	kernel := call("gp.SquaredExponential", length).then("Scale", sd)
	process := call("gp.HilbertSpace", rootContext(), name, kernel, x, call("gp.Within", low, high, k))
	p.summands = append(p.summands, b.define(name, process))
}
