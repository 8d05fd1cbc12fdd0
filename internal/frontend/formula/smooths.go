package formula

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// smooth is s(x) or t2(x, z).
type smooth struct {
	covariates []*node
	by         []factor // the factor whose levels have a curve each, if any
	byNumeric  *node    // the number that the curve is multiplied by, nil for none
	k          int
}

// smooth reads one. As in mgcv, by is a factor or a number.
func (b *builder) smooth(n *node) smooth {
	of, named := n.split("k", "by")
	if len(of) > 2 {
		fail(n.at, "%s() takes one column or two", n.name)
	}
	s := smooth{covariates: of, k: named.integer("k", []int{10, 5}[len(of)-1], 4, maxBasisSize/len(of)/len(of))} // as mgcv has them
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

// smoothTerm returns the effect that is the product of some factors with the smooth's by.
func (b *builder) smoothTerm(s smooth, at int, factors ...covariate) *codedTerm {
	e := &codedTerm{factors: s.by, at: at}
	if s.byNumeric != nil {
		code := b.number(s.byNumeric)
		factors = append(slices.Clone(factors), covariate{name: s.byNumeric.String(), code: code, values: b.compute(code, s.byNumeric)})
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

// withUnpenalisedPart adds the slopes of a smooth to some effects, unless the formula has them: its penalty leaves straight lines free. A curve that multiplies a
// number is not centred, so that number has a coefficient too.
func (b *builder) withUnpenalisedPart(effects []*codedTerm, p *linearPredictor, n *node) []*codedTerm {
	if n.isCall("gp") {
		return effects
	}
	s := b.smooth(n)
	lines := termList{{s.covariates[0]}}
	if len(s.covariates) == 2 {
		lines = termList{{s.covariates[0]}, {s.covariates[1]}, s.covariates}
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

// centred returns a column of a smooth less its mean.
func (b *builder) centred(x, of *node) covariate {
	code, sorted := b.sortedValues(x, of, 4)
	m := momentsOf(sorted)
	code += ".Sub(" + formatNumber(b.roundToWidth(m.mean, m.sd)) + ")"
	return covariate{name: x.String(), code: code, values: b.compute(code, x)}
}

// declarePenalisedPart declares the rest of a smooth. That of two columns has a part for the bends along each, for how these change along the other, and for both.
func (b *builder) declarePenalisedPart(p *linearPredictor, n *node) {
	s := b.smooth(n)
	of, k := s.covariates, s.k
	var bases, lines []covariate
	for _, x := range of {
		code, sorted := b.sortedValues(x, n, 4)
		bases = append(bases, b.basis("s("+x.String()+")", fmt.Sprintf("regress.Smooth(%s, %s, %s, %d)", code, formatNumber(sorted[0]), formatNumber(sorted[len(sorted)-1]), k), n))
		lines = append(lines, covariate{name: x.String(), code: b.number(&node{op: "call", name: "scale", args: []*node{x}})})
	}
	parts := [][]covariate{{bases[0]}}
	if len(of) == 2 {
		parts = [][]covariate{{bases[0]}, {bases[1]}, {bases[0], lines[1]}, {lines[0], bases[1]}, bases}
	}
	for _, factors := range parts {
		e := b.smoothTerm(s, n.at, factors...)
		name, unit := p.prefix+e.name, p.scale.unit
		if s.byNumeric != nil {
			unit /= cmp.Or(momentsOf(e.covariates[len(e.covariates)-1].values).rms(), 1)
		}
		sd := b.declare(parameter{name: "sd_" + name, aliases: []string{"sds"}, prior: halfT(b.rounded(priorWidth * unit)), description: "how much the curve bends", support: positive, unit: unit})
		weights := b.define(name+" weights", "%s.Sample(%q, dist.Normal(0, 1))", e.plates(), name)
		p.summands = append(p.summands, e.contribution(weights+".Mul("+sd+")"))
	}
}

// declareGP declares a Gaussian process with a squared exponential kernel, by basis functions (Riutort-Mayol et al. 2023).
func (b *builder) declareGP(p *linearPredictor, n *node) {
	of, named := n.split("k", "c")
	if len(of) > 2 {
		fail(n.at, "gp() takes one column or two")
	}
	beyond := 2.0 // the domain in ranges of the data: room for long lengths, and for forecasts
	if c := named["c"]; c != nil {
		if beyond = c.constant(); !(beyond > 1) {
			fail(c.at, "c is %v: want more than 1, the domain in ranges of the data", beyond)
		}
	}
	var codes, names []string
	var low, high []float64
	longest := 0.0
	for _, x := range of {
		code, sorted := b.sortedValues(x, n, 4)
		span := sorted[len(sorted)-1] - sorted[0]
		margin := float64(span * (beyond - 1) / 2)
		codes, names, longest = append(codes, code), append(names, x.String()), max(longest, span)
		low, high = append(low, b.roundToWidth(sorted[0]-margin, margin)), append(high, b.roundToWidth(sorted[len(sorted)-1]+margin, margin))
	}
	name, x := p.prefix+"gp("+strings.Join(names, ":")+")", codes[0]
	if len(of) > 1 {
		x = "tensor.Stack(1, " + strings.Join(codes, ", ") + ")"
	}
	sd := b.declare(parameter{name: "sd_" + name, prior: halfT(b.rounded(p.scale.unit)), description: "how far the curve goes up and down", support: positive, unit: p.scale.unit})
	length := b.declare(parameter{
		name: "length_" + name, prior: "dist.InverseGamma(3, " + formatNumber(b.rounded(longest/2)) + ")", description: "over what distance it changes", support: positive, unit: longest / 4,
	})
	k := named.integer("k", []int{30, 12}[len(of)-1], 2, maxBasisSize/len(of)/len(of))
	p.summands = append(p.summands, b.define(name, "gp.HilbertSpace(c, %q, gp.SquaredExponential(%s).Scale(%s), %s, gp.Within(%s, %s, %d))", name, length, sd, x, slice(low), slice(high), k))
}
