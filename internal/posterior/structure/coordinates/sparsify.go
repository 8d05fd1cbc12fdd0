// Package coordinates finds changes of variables that make the Hessian of a log density sparse.
//
// A non-centred time series computes its states from innovations, by a cumulative sum or a recurrence. Each state then
// depends on all earlier innovations, and the Hessian is dense. With the states as coordinates it is banded. Likewise,
// a sum-to-zero vector in the Helmert basis has a dense Hessian, whereas in the Householder basis its elements are
// coupled by a single sum.
//
// Each change is derived from the program and is a bijection for all parameter values. What cannot be proved is left
// unchanged.
package coordinates

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// minimum holds the sizes below which nothing is changed.
type minimum struct {
	length int // of a series or sum-to-zero vector: a short one is a small dense block, which is cheap
	site   int // likewise; package structure may also make a smaller site global, where centring creates a funnel
}

var defaultMinimum = minimum{length: 8, site: 33}

// Sparsify finds changes of variables that make the Hessian sparse. It returns nil, nil, nil if there is none.
//
// density maps (position, columns…) to the log density, and data returns the value of its parameter param ≥ 1. forward
// maps (v, columns…) to the position and log |det ∂position/∂v|, without a sequential loop over the states. rewritten
// maps (v, columns…) to the log density of v, Jacobian included; it reads the states from v directly, so that index
// analysis sees the sparsity. Both are valid only for the given data. v differs from the position only in the elements
// of the changed sites.
func Sparsify(density *tensor.Func, data func(param int) *tensor.Array, m *bundle.Manifest) (
	forward, rewritten *tensor.Func, err error) {
	defer func() {
		if r := recover(); r != nil { // the search is optional, so no program may end the run here
			forward, rewritten, err = nil, nil, fmt.Errorf("coordinates: %v", r)
		}
	}()
	c := newSearch(data, m, defaultMinimum).run(density)
	if c == nil {
		return nil, nil, nil
	}
	return c.forward, c.rewritten, nil
}

// change is a change of variables.
type change struct {
	forward, rewritten *tensor.Func // as Sparsify returns them
	inverse            func(position []float64) (v []float64)
}

// search holds what all passes share.
type search struct {
	data    func(param int) *tensor.Array
	columns map[int]*tensor.Array // the results of data so far
	sites   []bundle.SiteInfo
	minimum minimum
}

func newSearch(data func(int) *tensor.Array, m *bundle.Manifest, least minimum) *search {
	return &search{data: data, columns: map[int]*tensor.Array{}, sites: m.Sites, minimum: least}
}

func (s *search) column(param int) *tensor.Array {
	if s.columns[param] == nil {
		s.columns[param] = s.data(param)
	}
	return s.columns[param]
}

// siteSizes returns, for each element of the position, the size of its site, or 0 if that is small or discrete.
func (s *search) siteSizes(dimension int) []int32 {
	sizes := make([]int32, dimension)
	for _, site := range s.sites {
		if tensor.ParseDType(site.DType).IsFloat() && site.UnconstrainedSize >= s.minimum.site {
			for i := range site.UnconstrainedSize {
				sizes[site.Offset+i] = int32(site.UnconstrainedSize)
			}
		}
	}
	return sizes
}

// run returns the composition of all changes of variables, or nil. Sums to zero come first, because the Helmert basis
// contains a cumulative sum.
func (s *search) run(density *tensor.Func) *change {
	c := s.zeroSums(density)
	if c == nil {
		c = s.recurrences(density)
	} else if inner := s.recurrences(c.rewritten); inner != nil {
		c = compose(c, inner)
	}
	if c == nil || !s.agrees(density, c) {
		return nil
	}
	if _, err := grad.VJP(c.forward, 0); err != nil { // an opaque value may lack a reverse-mode derivative
		return nil
	}
	return c
}

// compose returns the change that applies inner.forward, then outer.forward.
func compose(outer, inner *change) *change {
	forward := trace(inner.forward, "coordinates", func(args []tensor.Value) []tensor.Value {
		first := inner.forward.ApplyWith(nil, args...)
		second := outer.forward.ApplyWith(nil, withPosition(first[0], args)...)
		return []tensor.Value{second[0], first[1].Add(second[1])}
	})
	inverse := func(position []float64) []float64 { return inner.inverse(outer.inverse(position)) }
	return &change{forward, inner.rewritten, inverse}
}

// trace returns a simplified program with the parameters of like. It panics on an error, which Sparsify returns.
func trace(like *tensor.Func, name string, body func(args []tensor.Value) []tensor.Value) *tensor.Func {
	f, err := tensor.Trace(name, like.Float, like.In, body)
	if err != nil {
		panic(err)
	}
	return simplify.Run(f)
}

func withPosition(position tensor.Value, args []tensor.Value) []tensor.Value {
	return slices.Concat([]tensor.Value{position}, args[1:])
}

// The numerical check is a second line of defence, after the proof from the program.
const (
	checkPoints = 2
	checkWidth  = 0.8 // of the cube of points around 0: an unconstrained AR(2) process is stationary within it
	// Relative tolerances. The density recomputes the states from the innovations, which accumulates rounding errors.
	toleranceF64 = 1e-7
	toleranceF32 = 1e-3
)

// agrees reports whether rewritten(v) = density(forward(v)) + log determinant at a few fixed points, at least one of
// which has a finite density.
func (s *search) agrees(density *tensor.Func, c *change) bool {
	tolerance := toleranceF64
	if density.Float == tensor.F32 {
		tolerance = toleranceF32
	}
	finite := false
	for k := range checkPoints {
		v := checkPoint(density.In[0], k)
		mapped := s.evaluate(c.forward, v)
		logDet := mapped[1].Float64s()[0]
		original := s.evaluate(density, mapped[0])[0].Float64s()[0]
		got := s.evaluate(c.rewritten, v)[0].Float64s()[0]
		if !numeric.IsFinite(got) && !numeric.IsFinite(original) && numeric.IsFinite(logDet) {
			continue
		}
		scale := 1 + math.Abs(original) + math.Abs(logDet)
		if !numeric.IsFinite(scale) || !(math.Abs(got-original-logDet) <= tolerance*scale) {
			return false
		}
		finite = true
	}
	return finite
}

// checkPoint returns point k. Its elements follow the golden-ratio sequence, so that no two are equal.
func checkPoint(position tensor.Param, k int) *tensor.Array {
	x := make([]float64, position.Shape[0])
	for i := range x {
		_, fraction := math.Modf(float64(float64((i+1)*(k+1)) * math.Phi))
		x[i] = (fraction - 0.5) * checkWidth
	}
	return tensor.ArrayOf(position.DType, position.Shape, x)
}

func (s *search) evaluate(f *tensor.Func, position *tensor.Array) []*tensor.Array {
	args := []*tensor.Array{position}
	for param := 1; param < len(f.In); param++ {
		args = append(args, s.column(param))
	}
	out, err := eval.Run(f, args)
	if err != nil {
		panic(err)
	}
	return out
}
