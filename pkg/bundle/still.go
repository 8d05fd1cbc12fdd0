package bundle

import (
	"math"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// stillPrefix begins the names of the parameters that take what Still.Sums returns.
const stillPrefix = "still:"

// Still is a log density that uses conditional sufficient statistics, which stay valid while only some elements of the
// position move. An example is a mixture given its labels.
type Still struct {
	before, rest *tensor.Func
}

// StillOf returns the Still of Split's first program, or nil if it has no such statistics or has custom derivatives.
func StillOf(own *tensor.Func, moves []bool) (*Still, error) {
	if hasCall(own.Body) {
		return nil, nil
	}
	f, err := (&Bundle{LogDensity: own}).PlainDensity()
	if err != nil {
		return nil, err
	}
	before, rest, err := reduce.HoistFixed(f, moves)
	if before == nil || err != nil {
		return nil, err
	}
	for i := range before.Out {
		rest.In[len(f.In)+i].Name = stillPrefix + strconv.Itoa(i)
	}
	if rest = simplify.Run(rest); rest.Body.Contains(tensor.OpWhile) {
		return nil, nil // the loop's own derivative is lost, as in Reduced.sums
	}
	if rest, err = WithGradient(rest, false); err != nil {
		return nil, nil
	}
	rest, err = tensor.TraceLike(rest, func(args []tensor.Value) []tensor.Value {
		out := rest.ApplyWith(nil, args...)
		return []tensor.Value{out[0], terms{moves: moves}.gradient(out[1])}
	})
	if err != nil {
		return nil, err
	}
	return &Still{simplify.Run(before), simplify.Run(rest)}, nil
}

// Sums computes, in the current trace, the sufficient statistics given the position's fixed elements.
func (s *Still) Sums(e Env, position tensor.Value) []tensor.Value { return e.Apply(s.before, position) }

// With returns the target given the sufficient statistics.
func (s *Still) With(sums []tensor.Value) Target { return Target{LogDensity: s.rest, still: sums} }

// Agrees reports whether s has the same gradients as own, from which it was derived, for a model's columns. They can
// differ if own uses custom rules that its log density does not reveal.
func (s *Still) Agrees(own *tensor.Func, m *Manifest, columns []dataset.Column) (bool, error) {
	for k := range comparedAt {
		in := []*tensor.Array{tensor.ArrayOf(own.Float, []int{m.Dimension}, m.somewhere(k))}
		for _, c := range columns {
			in = append(in, c.Shared())
		}
		want, err := eval.Run(own, in)
		if err != nil {
			return false, err
		}
		sums, err := eval.Run(s.before, in)
		if err != nil {
			return false, err
		}
		got, err := eval.Run(s.rest, slices.Concat(in, sums))
		if err != nil {
			return false, err
		}
		if x := want[0].Float64s()[0]; !math.IsInf(x, 0) && !math.IsNaN(x) && !near(got[1].Float64s(), want[1].Float64s()) {
			return false, nil
		}
	}
	return true, nil
}

// somewhere returns the k-th test position for comparing gradients: within ±1, except for the values of discrete sites.
func (m *Manifest) somewhere(k int) []float64 {
	at := make([]float64, m.Dimension)
	for i := range at {
		at[i] = float64((i*(2*k+3)+5*k)%17-8) / 8
	}
	for _, s := range m.Sites {
		for i := 0; s.Drawn && i < s.UnconstrainedSize; i++ {
			at[s.Offset+i] = float64(s.Lowest + (i+k)%max(s.Values, 1))
		}
	}
	return at
}
