package formula

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// smooth is s(x) or t2(x, z).
type smooth struct {
	of    []*node
	by    []category // the factor whose levels have a curve each, if any
	times *node      // the number that the curve is multiplied by, nil for none
	k     int
}

// smooth reads one. As in mgcv, by is a factor or a number.
func (b *builder) smooth(n *node) smooth {
	of, named := n.split("k", "by")
	if len(of) > 2 {
		fail(n.at, "%s() takes one column or two", n.name)
	}
	s := smooth{of: of, k: named.whole("k", []int{10, 5}[len(of)-1], 4, mostColumns/len(of)/len(of))} // as mgcv has them
	if g := named["by"]; g != nil && b.unversioned {
		s.by = []category{{b.names(g), g.name, eachLevel, 0}}
	} else if g != nil {
		if c, ok := b.category(g); ok {
			s.by = []category{{c.column, c.name, eachLevel, 0}}
		} else {
			s.times = g
		}
	}
	return s
}

// part returns the effect that is the product of some factors with the smooth's by.
func (b *builder) part(s smooth, at int, factors ...numeric) *effect {
	e := &effect{names: s.by, at: at}
	if s.times != nil {
		code := b.number(s.times)
		factors = append(slices.Clone(factors), numeric{name: s.times.String(), code: code, values: b.compute(code, s.times)})
	}
	var names []string
	for _, f := range factors {
		names = append(names, f.name)
		b.times(e, f)
	}
	if s.by != nil {
		names = append(names, s.by[0].name)
	}
	e.name = strings.Join(names, ":")
	return e
}

// withStraightPart adds the slopes of a smooth to some effects, unless the formula has them: its penalty leaves straight lines free. A curve that multiplies a
// number is not centred, so that number has a coefficient too.
func (b *builder) withStraightPart(effects []*effect, p *predictor, n *node) []*effect {
	if n.is("gp") {
		return effects
	}
	s := b.smooth(n)
	lines := list{{s.of[0]}}
	if len(s.of) == 2 {
		lines = list{{s.of[0]}, {s.of[1]}, s.of}
	}
	if s.times != nil {
		lines = append(list{nil}, lines...)
	}
	for _, t := range lines {
		var factors []numeric
		for _, x := range t {
			factors = append(factors, b.centred(x, n))
		}
		e := b.part(s, n.at, factors...)
		if t != nil {
			e.name = "line_" + e.name
		}
		if s.times != nil {
			t = t.times(term{s.times})
		}
		if !slices.ContainsFunc(effects, func(other *effect) bool { return other.name == e.name }) && (s.by != nil || !p.common.has(t)) {
			effects = append(effects, b.measure(e))
		}
	}
	return effects
}

// centred returns a column of a smooth less its mean.
func (b *builder) centred(x, of *node) numeric {
	code, sorted := b.spread(x, of, 4)
	m := momentsOf(sorted)
	code += ".Sub(" + exact(b.near(m.mean, m.sd)) + ")"
	return numeric{name: x.String(), code: code, values: b.compute(code, x)}
}

// bentPart declares the rest of a smooth. That of two columns has a part for the bends along each, for how these change along the other, and for both.
func (b *builder) bentPart(p *predictor, n *node) {
	s := b.smooth(n)
	of, k := s.of, s.k
	var bases, lines []numeric
	for _, x := range of {
		code, sorted := b.spread(x, n, 4)
		bases = append(bases, b.basis("s("+x.String()+")", fmt.Sprintf("regress.Smooth(%s, %s, %s, %d)", code, exact(sorted[0]), exact(sorted[len(sorted)-1]), k), n))
		lines = append(lines, numeric{name: x.String(), code: b.number(&node{op: "call", name: "scale", args: []*node{x}})})
	}
	parts := [][]numeric{{bases[0]}}
	if len(of) == 2 {
		parts = [][]numeric{{bases[0]}, {bases[1]}, {bases[0], lines[1]}, {lines[0], bases[1]}, bases}
	}
	for _, factors := range parts {
		e := b.part(s, n.at, factors...)
		name, unit := p.prefix+e.name, p.rules.unit
		if s.times != nil {
			unit /= cmp.Or(momentsOf(e.numbers[len(e.numbers)-1].values).rms(), 1)
		}
		sd := b.declare(parameter{name: "sd_" + name, also: []string{"sds"}, prior: halfT(b.rounded(wide * unit)), about: "how much the curve bends", takes: positive, unit: unit})
		weights := b.let(name+" weights", "%s.Sample(%q, dist.Normal(0, 1))", e.plates(), name)
		p.parts = append(p.parts, e.ofRows(weights+".Mul("+sd+")"))
	}
}

// process declares a Gaussian process with a squared exponential kernel, by basis functions (Riutort-Mayol et al. 2023).
func (b *builder) process(p *predictor, n *node) {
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
		code, sorted := b.spread(x, n, 4)
		span := sorted[len(sorted)-1] - sorted[0]
		margin := float64(span * (beyond - 1) / 2)
		codes, names, longest = append(codes, code), append(names, x.String()), max(longest, span)
		low, high = append(low, b.near(sorted[0]-margin, margin)), append(high, b.near(sorted[len(sorted)-1]+margin, margin))
	}
	name, x := p.prefix+"gp("+strings.Join(names, ":")+")", codes[0]
	if len(of) > 1 {
		x = "tensor.Stack(1, " + strings.Join(codes, ", ") + ")"
	}
	sd := b.declare(parameter{name: "sd_" + name, prior: halfT(b.rounded(p.rules.unit)), about: "how far the curve goes up and down", takes: positive, unit: p.rules.unit})
	length := b.declare(parameter{
		name: "length_" + name, prior: "dist.InverseGamma(3, " + exact(b.rounded(longest/2)) + ")", about: "over what distance it changes", takes: positive, unit: longest / 4,
	})
	k := named.whole("k", []int{30, 12}[len(of)-1], 2, mostColumns/len(of)/len(of))
	p.parts = append(p.parts, b.let(name, "gp.HilbertSpace(c, %q, gp.SquaredExponential(%s).Scale(%s), %s, gp.Within(%s, %s, %d))", name, length, sd, x, slice(low), slice(high), k))
}
