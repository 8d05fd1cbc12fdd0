package marginal

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/sparse"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
)

// Problem is a posterior with its structure.
type Problem struct {
	*Density
	vec.Random
	Order  []int32 // the index in the position of each element of θ, then of x
	Layout *sparse.Layout
	Groups []int // the offsets in x of its groups of similar elements, then its length
	// Transformed marks the elements of θ that are constrained in the model. They are on a log or logit scale, where a
	// step of 1 is large whatever the units of the data.
	Transformed []bool
	// Z is the point of the fit. The bound and its gradient use Noise instead, a standard normal draw, because ±1 has too
	// little kurtosis to weigh a skewed conditional against a normal one.
	Z, Noise  []float64
	Quadratic bool // the log density is quadratic in x, so one point gives the mean gradient and Hessian
	Diagonal  bool // the Hessian in x is never measured: see WithoutHessians
	field     bool // see structure.Structure.HasField
	// Tighten scales the tolerance of conjugate gradients: see Polish.
	Tighten float64
	// Standard is nil unless the problem is in coordinates that need no local map.
	Standard *standardisation
}

// NeedsLocalMap reports whether x has a distribution that must be fitted.
func (p *Problem) NeedsLocalMap() bool { return len(p.Z) > 0 && p.Standard == nil }

// NewProblem orders x by group, and analyses the pattern of its Hessian.
func NewProblem(model *Density, manifest *bundle.Manifest, s *structure.Structure) *Problem {
	byGroup := vec.Indices(len(s.Local))
	slices.SortStableFunc(byGroup, func(i, j int) int { return cmp.Compare(s.Group[i], s.Group[j]) })
	p := &Problem{Density: model, Random: vec.Random{Stream: rng.NewStream(0, 0, 0, rng.PurposeMomentum, 0)}, Order: slices.Clone(s.Global)}
	p.Tighten = 1
	p.field = s.HasField()
	groups := make([]int32, len(byGroup))
	for i, old := range byGroup {
		p.Order, groups[i] = append(p.Order, s.Local[old]), s.Group[old]
		if i == 0 || groups[i] != groups[i-1] {
			p.Groups = append(p.Groups, i)
		}
	}
	p.Groups, p.Z, p.Noise = append(p.Groups, len(byGroup)), p.Signs(len(byGroup)), p.Normals(len(byGroup))
	p.Layout = sparse.Analyse(reorder(s.Graph, byGroup), groups)
	for _, element := range s.Global {
		p.Transformed = append(p.Transformed, IsTransformed(manifest, int(element)))
	}
	p.Quadratic = len(p.Z) > 0 && p.isQuadratic(vec.Scale(p.Normals(len(s.Global)), 0.01))
	return p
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

// IsTransformed reports whether an element of the position belongs to a constrained site.
func IsTransformed(m *bundle.Manifest, element int) bool {
	for _, s := range m.Sites {
		if s.IsLatent() && element >= s.Offset && element < s.Offset+s.UnconstrainedSize {
			return s.Constraint != "" && !s.IsReal()
		}
	}
	return false
}

// WithLocal returns the structure in which each set of global elements is a new group of local ones, which meet all others.
func WithLocal(s *structure.Structure, groups ...[]int32) *structure.Structure {
	elements := slices.Concat(groups...)
	if len(elements) == 0 {
		return s
	}
	t := moveToLocal(s, groups)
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
	return t
}

// moveToLocal is WithLocal, but leaves the graph to the caller.
func moveToLocal(s *structure.Structure, groups [][]int32) *structure.Structure {
	t := *s
	moved := make([]bool, len(s.Global)+len(s.Local))
	for _, group := range groups {
		var number int32
		if len(t.Group) > 0 {
			number = slices.Max(t.Group) + 1
		}
		t.Local = slices.Concat(t.Local, group)
		t.Group = slices.Concat(t.Group, slices.Repeat([]int32{number}, len(group)))
		for _, element := range group {
			moved[element] = true
		}
	}
	t.Global = slices.DeleteFunc(slices.Clone(s.Global), func(element int32) bool { return moved[element] })
	return &t
}

// Strays returns the global elements of sites that are mostly local, such as the last elements of a short sum-to-zero
// vector. Each is multiplied by a scale, so among the global parameters they would form a funnel.
func Strays(manifest *bundle.Manifest, s *structure.Structure) (elements []int32) {
	for _, site := range manifest.Sites {
		if global := s.GlobalIn(site.Offset, site.UnconstrainedSize); site.IsLatent() && 2*len(global) < site.UnconstrainedSize {
			elements = append(elements, global...)
		}
	}
	return elements
}

// Translate returns a guess for p from the mode of another arrangement of the same model.
func (p *Problem) Translate(other *Problem, m *Mode) *Normal {
	rearranged := func(values []float64) []float64 {
		return vec.Permuted(other.Joined(values, nil), p.Order)
	}
	k := len(p.Transformed)
	values := rearranged(slices.Concat(m.Theta, m.Mean))
	sd := rearranged(slices.Concat(vec.Scale(slices.Clone(m.Deviation), 0.1), m.SD))
	return &Normal{Theta: values[:k], Mean: values[k:], Lower: make([]float64, len(p.Layout.Row)), SD: sd[k:]}
}

// MaxGlobal bounds the global parameters, whose dense Hessian takes a gradient for each of them.
const MaxGlobal = 200

// Joined returns θ and x in the order of the position.
func (p *Problem) Joined(theta, x []float64) []float64 {
	all := make([]float64, len(p.Order))
	for i, value := range slices.Concat(theta, x) {
		all[p.Order[i]] = value
	}
	return all
}
