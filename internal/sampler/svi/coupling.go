package svi

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Coupling is a normalising flow of affine coupling layers, designed for multilevel models. It generates the
// coordinates in stages, shifting and scaling each stage as a function of the earlier ones: Dinh, Sohl-Dickstein &
// Bengio (2017), "Density estimation using Real NVP".
//
// The shift and scale are those of a product of two normal densities, like the conditional of a site with a normal
// prior and a normal likelihood. Each density's mean and log scale are linear in the earlier values. Unlike a neural
// network, the flow can therefore be exact all the way down the neck of a funnel, even beyond the region where it was
// fitted.
type Coupling struct {
	Order  []int // the coordinates in stage order
	Stages []int // the size of each stage
	Terms  int   // per coordinate: plainTerms or allTerms
}

const (
	// maxInputs bounds how many leading coordinates a stage depends on. Fitting time is quadratic in it.
	maxInputs = 12
	// maxStages keeps the program short.
	maxStages = 8
	// A coordinate's terms are the two means and the two log scales. An optional fifth term adds to the first mean in
	// units of its scale. It is needed for a non-centred model with informative data, where the likelihood's mean and
	// scale for the noise are both divided by the site's scale.
	plainTerms, allTerms = 4, 5
)

// couplingOf returns a flow with one stage per site. Small sites come first, because hyperparameters are fewer than the
// parameters that depend on them and need not be declared first. If there are too many sites, the smallest share a
// stage.
func couplingOf(m *bundle.Manifest, terms int) Coupling {
	g := Coupling{Terms: terms}
	sites := slices.DeleteFunc(slices.Clone(m.Sites), func(s bundle.SiteInfo) bool { return s.UnconstrainedSize == 0 })
	slices.SortStableFunc(sites, func(a, b bundle.SiteInfo) int { return a.UnconstrainedSize - b.UnconstrainedSize })
	for i, s := range sites {
		for k := range s.UnconstrainedSize {
			g.Order = append(g.Order, s.Offset+k)
		}
		if i > 0 && i <= len(sites)-maxStages {
			g.Stages[0] += s.UnconstrainedSize
		} else {
			g.Stages = append(g.Stages, s.UnconstrainedSize)
		}
	}
	return g
}

// layer is a stage of a Coupling.
type layer struct {
	first, size, seen, terms int
	// paired says that each coordinate also depends on the matching coordinate of the previous stage, as a horseshoe
	// coefficient depends on its local scale.
	paired bool
}

func (g Coupling) layers() (out []layer) {
	first := 0
	for i, n := range g.Stages {
		l := layer{first: first, size: n, seen: min(first, maxInputs), terms: g.Terms}
		if l.paired = n > 1 && i > 0 && g.Stages[i-1] == n; l.paired {
			l.seen = min(first-n, maxInputs)
		}
		out, first = append(out, l), first+n
	}
	return out
}

// inputs returns the number of regressors of a term: an intercept, the leading coordinates, and the partner if the
// stage is paired.
func (l layer) inputs() int {
	if l.paired {
		return l.seen + 2
	}
	return l.seen + 1
}

// Size returns the number of parameters: a centre and a unit for each coordinate, in Order, then each stage's weights,
// f[size, terms, inputs].
func (g Coupling) Size() int {
	n := 2 * len(g.Order)
	for _, l := range g.layers() {
		n += l.size * l.terms * l.inputs()
	}
	return n
}

func (g Coupling) parts(params tensor.Value) (centre, unit tensor.Value, weights []tensor.Value) {
	r := reader{from: params}
	centre, unit = r.next(len(g.Order)), r.next(len(g.Order))
	for _, l := range g.layers() {
		weights = append(weights, r.next(l.size, l.terms, l.inputs()))
	}
	return centre, unit, weights
}

// diagonal returns the parameters of independent normals with the given means and scales, f[D]. Each factor of a
// product is √2 times as wide as the result.
func (g Coupling) diagonal(mean, scale tensor.Value) tensor.Value {
	return ravel(elements(mean, g.Order), elements(scale, g.Order).Mul(filled(mean, 2).Sqrt()), filled(mean, 0, g.Size()-2*len(g.Order)))
}

// of selects the stage's columns, f[N, size], from draws f[N, D].
func (l layer) of(x tensor.Value) tensor.Value { return x.Slice(1, l.first, l.first+l.size) }

// shared returns the regressors common to all coordinates of the stage, f[N, seen+1]. x must contain at least the
// earlier stages.
func (l layer) shared(x tensor.Value) tensor.Value {
	if l.seen == 0 {
		return filled(x, 1, x.Dim(0), 1)
	}
	return tensor.Concat(1, filled(x, 1, x.Dim(0), 1), x.Slice(1, 0, l.seen))
}

// partners returns the columns of the stage that precedes a paired one, f[N, size].
func (l layer) partners(x tensor.Value) tensor.Value { return x.Slice(1, l.first-l.size, l.first) }

// given returns the stage's conditional distributions for the draws x, f[N, size] in each field.
func (l layer) given(weights, x tensor.Value) product {
	n := x.Dim(0)
	all := l.shared(x).MatMul(weights.Slice(2, 0, l.seen+1).SwapAxes(0, 2).Reshape(l.seen+1, -1)).Reshape(n, l.terms, l.size)
	if l.paired {
		all = all.Add(l.partners(x).ExpandDims(1).Mul(weights.Slice(2, l.seen+1, l.seen+2).Squeeze(2).Transpose()))
	}
	return productOf(all.SwapAxes(0, 1))
}

// product is the product of two normal densities, itself normal with a shift and a log scale. share is the second
// factor's fraction of the precision, and apart is its mean minus the first's. lifted is the fifth term's contribution
// to the shift: lift times that term.
type product struct{ shift, logScale, share, apart, lift, lifted tensor.Value }

// productOf reads the terms along the first axis: the mean and log scale of the first density, those of the second, and
// the optional fifth term.
func productOf(all tensor.Value) product {
	term := func(i int) tensor.Value { return all.Slice(0, i, i+1).Squeeze(0) }
	odds := term(1).Sub(term(3)).Mul(2)
	share, apart := odds.Sigmoid(), term(2).Sub(term(0))
	narrower := odds.Softplus()
	p := product{shift: term(0).Add(apart.Mul(share)), logScale: term(1).Sub(narrower.Mul(0.5)), share: share, apart: apart}
	if all.Dim(0) == allTerms {
		p.lift = term(1).Sub(narrower).Exp()
		p.lifted = p.lift.Mul(term(plainTerms))
		p.shift = p.shift.Add(p.lifted)
	}
	return p
}

// Draw pushes the noise through all stages.
func (g Coupling) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	centre, unit, weights := g.parts(params)
	logDensity, noise = stdNormalLogDensity(noise).Sub(unit.Log().Sum()), noise.ExpandDims(0)
	x := noise // the first stage ignores it
	for i, l := range g.layers() {
		p := l.given(weights[i], x)
		stage := p.shift.Add(p.logScale.Exp().Mul(l.of(noise)))
		if logDensity = logDensity.Sub(p.logScale.Sum()); i > 0 {
			stage = tensor.Concat(1, x, stage)
		}
		x = stage
	}
	from := make([]int, len(g.Order))
	for i, at := range g.Order {
		from[at] = i
	}
	return elements(centre.Add(unit.Mul(x.Squeeze(0))), from), logDensity
}

// noiseOf inverts Draw: it returns the noise f[D] that maps to a position.
func (g Coupling) noiseOf(params, position tensor.Value) tensor.Value {
	centre, unit, weights := g.parts(params)
	x := elements(position, g.Order).Sub(centre).Div(unit).ExpandDims(0)
	var stages []tensor.Value
	for i, l := range g.layers() {
		p := l.given(weights[i], x)
		stages = append(stages, l.of(x).Sub(p.shift).Div(p.logScale.Exp()))
	}
	return ravel(stages...)
}
