package laplace

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/sparse"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
)

// problem is a posterior with its structure.
type problem struct {
	*density
	random
	order  []int32 // the index in the position of each element of θ, then of x
	layout *sparse.Layout
	groups []int // the offsets in x of its groups of similar elements, then its length
	// transformed marks the elements of θ that are constrained in the model. They are on a log or logit scale, where a
	// step of 1 is large whatever the units of the data.
	transformed []bool
	// z is the point of the fit. The bound and its gradient use noise instead, a standard normal draw, because ±1 has too
	// little kurtosis to weigh a skewed conditional against a normal one.
	z, noise  []float64
	quadratic bool // the log density is quadratic in x, so one point gives the mean gradient and Hessian
	// tighten scales the tolerance of conjugate gradients: see polish.
	tighten float64
	// standard is nil unless the problem is in coordinates that need no local map.
	standard *standardisation
}

// needsLocalMap reports whether x has a distribution that must be fitted.
func (p *problem) needsLocalMap() bool { return len(p.z) > 0 && p.standard == nil }

// newProblem orders x by group, and analyses the pattern of its Hessian.
func newProblem(model *density, manifest *bundle.Manifest, s *structure.Structure) *problem {
	byGroup := indices(len(s.Local))
	slices.SortStableFunc(byGroup, func(i, j int) int { return cmp.Compare(s.Group[i], s.Group[j]) })
	p := &problem{density: model, random: random{rng.NewStream(0, 0, 0, rng.PurposeMomentum, 0)}, order: slices.Clone(s.Global)}
	p.tighten = 1
	groups := make([]int32, len(byGroup))
	for i, old := range byGroup {
		p.order, groups[i] = append(p.order, s.Local[old]), s.Group[old]
		if i == 0 || groups[i] != groups[i-1] {
			p.groups = append(p.groups, i)
		}
	}
	p.groups, p.z, p.noise = append(p.groups, len(byGroup)), p.signs(len(byGroup)), p.normals(len(byGroup))
	p.layout = sparse.Analyse(reorder(s.Graph, byGroup), groups)
	for _, element := range s.Global {
		p.transformed = append(p.transformed, isTransformed(manifest, int(element)))
	}
	p.quadratic = len(p.z) > 0 && p.isQuadratic(scale(p.normals(len(s.Global)), 0.01))
	return p
}

// fewLevels is the size of a group below which its scale is poorly determined, whatever the data.
const fewLevels = 30

// smallGroups counts the groups with fewer elements than that.
func (p *problem) smallGroups() (count int) {
	for i, end := range p.groups[1:] {
		if end-p.groups[i] < fewLevels {
			count++
		}
	}
	return count
}

// reorder returns the graph whose node i is node order[i] of g.
func reorder(g sparse.Graph, order []int) sparse.Graph {
	if len(order) > 0 && slices.IsSorted(order) {
		return g
	}
	now := make([]int32, len(order))
	for i, old := range order {
		now[old] = int32(i)
	}
	b := sparse.NewBuilder(len(order))
	for old := range order {
		for _, neighbour := range g.Neighbours(old) {
			b.Add(now[old], now[neighbour])
		}
	}
	return b.Graph()
}

// isTransformed reports whether an element of the position belongs to a constrained site.
func isTransformed(m *bundle.Manifest, element int) bool {
	for _, s := range m.Sites {
		if s.IsLatent() && element >= s.Offset && element < s.Offset+s.UnconstrainedSize {
			return s.Constraint != "" && !s.IsReal()
		}
	}
	return false
}

// withLocal returns the structure in which some global elements are a new group of local ones, which meet all others.
func withLocal(s *structure.Structure, elements []int32) *structure.Structure {
	if len(elements) == 0 {
		return s
	}
	t := *s
	t.Global = slices.DeleteFunc(slices.Clone(s.Global), func(e int32) bool { return slices.Contains(elements, e) })
	t.Local, t.Group = slices.Concat(s.Local, elements), slices.Concat(s.Group, slices.Repeat([]int32{slices.Max(s.Group) + 1}, len(elements)))
	b := sparse.NewBuilder(len(t.Local))
	for i := range t.Local {
		for j := len(s.Local); j < len(t.Local); j++ {
			b.Add(int32(i), int32(j))
		}
		if i < len(s.Local) {
			for _, j := range s.Graph.Neighbours(i) {
				b.Add(int32(i), j)
			}
		}
	}
	t.Graph = b.Graph()
	return &t
}

// strays returns the global elements of sites that are mostly local, such as the last elements of a short sum-to-zero
// vector. Each is multiplied by a scale, so among the global parameters they would form a funnel.
func strays(manifest *bundle.Manifest, s *structure.Structure) (elements []int32) {
	for _, site := range manifest.Sites {
		if global := s.GlobalIn(site.Offset, site.UnconstrainedSize); site.IsLatent() && 2*len(global) < site.UnconstrainedSize {
			elements = append(elements, global...)
		}
	}
	return elements
}

// maxAbsorbed bounds the entries that absorb adds to the factor.
const maxAbsorbed = 30_000

// absorb returns the problem in which the coefficients are local parameters, and its mode; nil if that is not worthwhile.
// Where a scale is wide, the shrinkage of each effect depends on it, and so the mean of x has a term for every product of
// a coefficient and a feature. As rows of the factor, all coefficients share their terms, and their own sd follows the scale.
func (p *problem) absorb(manifest *bundle.Manifest, s *structure.Structure, m *mode) (*problem, *mode) {
	if len(m.wide) == 0 || len(s.Local) == 0 || !p.exact() {
		return nil, nil
	}
	var coefficients []int32
	for _, k := range m.narrow {
		if !p.transformed[k] && !(p.quadratic && slices.Contains(m.tangent.logSD[0].terms, term{1 + k})) {
			coefficients = append(coefficients, s.Global[k])
		}
	}
	if len(coefficients) == 0 || len(coefficients)*len(s.Local) > maxAbsorbed {
		return nil, nil
	}
	q := newProblem(p.density, manifest, withLocal(s, coefficients))
	if !q.exact() {
		return nil, nil
	}
	found := q.climb(q.translate(p, m), nil)
	if found == nil {
		return nil, nil
	}
	q.classify(found)
	return q, found
}

// translate returns a guess for p from the mode of another arrangement of the same model.
func (p *problem) translate(other *problem, m *mode) *normal {
	rearranged := func(values []float64) []float64 {
		return permuted(other.joined(values, nil), p.order)
	}
	k := len(p.transformed)
	values := rearranged(slices.Concat(m.theta, m.mean))
	sd := rearranged(slices.Concat(scale(slices.Clone(m.deviation), 0.1), m.sd))
	return &normal{theta: values[:k], mean: values[k:], lower: make([]float64, len(p.layout.Row)), sd: sd[k:]}
}
