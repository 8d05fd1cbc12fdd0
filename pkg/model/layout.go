package model

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// slot is a latent site's segment of the position.
type slot struct {
	offset int
	steps  []int // of the Scans that the site is in
	shape  []int // at one step, on unconstrained space

	drawn          bool // the site is discrete
	lowest, values int  // see SiteInfo
}

func (l slot) whole() []int { return slices.Concat(l.steps, l.shape) }
func (l slot) size() int    { return tensor.NumElements(l.whole()) }

// layout maps latent sites to segments of the position.
type layout struct {
	slots    map[string]slot
	dim      int
	replaced map[string]bool // sites replaced by an auxiliary site in slots
	discrete discretes       // marginalised sites, which have no slot
	drawn    map[string]bool // Model.drawn
}

// bijector returns the map from unconstrained space to the support of a latent site.
func (s *Site) bijector() dist.Bijector {
	if s.coordinates != nil {
		return s.coordinates
	}
	if s.Dist.Support().Discrete() {
		return rounding{dist.IdentityTransform, s.Dist.Support()}
	}
	b, err := dist.BijectTo(s.Dist.Support())
	if err != nil {
		s.fail("%v", err)
	}
	return b
}

// wanted reports whether inference must supply the site's value.
func (s *Site) wanted() bool {
	return (s.Kind == Latent || s.Kind == Auxiliary) && !s.Value.IsValid()
}

// unconstrain sets the site to the constrained image of the unconstrained value u.
func (s *Site) unconstrain(b dist.Bijector, u tensor.Value, jacobian bool) {
	x := b.Forward(u)
	s.give(x)
	if !jacobian {
		return
	}
	s.jacobian = b.LogAbsDetJacobian(u, x)
}

// laying assigns slots to the latent sites while it evaluates the model at the origin of unconstrained space, or at
// another constant point.
type laying struct {
	passive
	layout *layout
	anchor tensor.Value // any Value of the trace
	float  tensor.DType
	at     float64 // the value of every unconstrained coordinate
}

func (h laying) Process(s *Site) {
	if !s.wanted() {
		return
	}
	if s.isDiscrete() && !h.layout.draws(s) {
		h.layout.discrete.add(s, h.anchor)
		return
	}
	b := s.bijector()
	l := slot{offset: h.layout.dim, steps: s.steps(), shape: b.UnconstrainedShape(s.shape())}
	if s.isDiscrete() {
		l.list(s)
	}
	if s.gaps != nil {
		l.steps, l.shape = nil, []int{s.gaps.count}
	}
	if old, ok := h.layout.slots[s.Name]; !ok || !s.branched() {
		h.layout.slots[s.Name] = l
		h.layout.dim += l.size()
	} else if !slices.Equal(old.whole(), l.whole()) {
		s.fail("has %v unconstrained coordinates here, but %v in the other branch", l.whole(), old.whole())
	}
	if s.stands != nil {
		h.layout.replaced[s.stands.Name] = true
	}
	s.unconstrain(b, s.part("position", tensor.In(h.anchor, tensor.Lift(tensor.ArrayOf(h.float, nil, []float64{h.at})).BroadcastTo(l.whole()...)), len(l.shape)), false)
}

// shape returns the shape of a random site's values.
func (s *Site) shape() []int {
	return append(append([]int(nil), s.Batch...), s.Dist.Event()...)
}

// positioned gives the latent sites their values from a position on unconstrained space.
type positioned struct {
	passive
	layout    *layout
	position  tensor.Value
	jacobians bool
	modes     []string // sites without a Jacobian even if jacobians is set
}

func (h positioned) Process(s *Site) {
	if s.Kind == Collapsed && !s.Value.IsValid() {
		s.hold(h.position)
	}
	if !s.wanted() {
		return
	}
	if h.layout.sums(s) {
		s.give(s.placeholder(h.position))
		return
	}
	l := h.layout.at(s)
	u := h.position.Slice(0, l.offset, l.offset+l.size()).Reshape(l.whole()...)
	scale := 1.0
	for _, p := range s.Plates {
		if p.index.IsValid() {
			u, scale = u.Take(p.index, len(s.Batch)+p.Dim), scale*p.scale()
		}
	}
	jacobian := h.jacobians && !s.isPoint() && !slices.Contains(h.modes, s.Name)
	s.unconstrain(s.bijector(), s.part("position", u, len(l.shape)), jacobian)
	if scale != 1 && jacobian {
		s.jacobian = s.jacobian.Mul(scale)
	}
}

func (l *layout) at(s *Site) slot {
	sl, ok := l.slots[s.Name]
	if !ok {
		s.fail("appears in one execution of the model but not in another: a model must declare the same sites each time")
	}
	return sl
}

// allRows turns subsampling off and records the original plates.
type allRows struct {
	passive
	found *[]PlateInfo // nil: not collected
}

func (h allRows) Process(s *Site) {
	if s.Kind != PlateSite {
		return
	}
	if h.found != nil {
		*h.found = append(*h.found, PlateInfo{Name: s.Name, Size: s.plate.Size, Rows: s.plate.Rows})
	}
	s.plate.Rows = s.plate.Size
}

// givenRows gives subsampled plates their indices.
type givenRows struct {
	passive
	index, weights map[string]tensor.Value // weights: of the rows that are observed; nil for none
	latent         bool                    // Options.LatentRows
	layout         *layout
}

func (h givenRows) Process(s *Site) {
	if s.Kind == PlateSite && s.plate.Rows < s.plate.Size {
		s.Value = h.index[s.Name]
	}
	for _, p := range s.Plates {
		if w := h.weights[p.Name]; w.IsValid() && (s.Kind == Observed || s.Kind == FactorSite) {
			scaling{w.Reshape(append([]int{p.Rows}, slices.Repeat([]int{1}, -1-p.Dim)...)...)}.Process(s)
		}
	}
	if s.wanted() && (!h.latent || h.layout.sums(s) || s.inner != nil || s.gaps != nil) {
		for _, p := range s.Plates {
			if p.Rows < p.Size {
				s.fail("is a latent variable in the subsampled plate %q; only observations can be subsampled", p.Name)
			}
		}
	}
}
