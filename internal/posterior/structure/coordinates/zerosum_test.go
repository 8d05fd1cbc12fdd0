package coordinates

import (
	"fmt"
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// helmert is Stan's transform of a sum_to_zero_vector, for each row of u, if shift is 0.
func helmert(u tensor.Value, shift float64) tensor.Value {
	i := tensor.In(u, tensor.Iota(tensor.F64, 0, u.Dim(1))).Add(1.0)
	w, zero := u.Div(i.Mul(i.Add(1.0)).Sqrt()), tensor.Zeros(tensor.F64, u.Dim(0), 1)
	return tensor.Concat(1, w.ReverseCumsum(1), zero).Sub(tensor.Concat(1, zero, w.Mul(i.Add(shift))))
}

// Whatever the model's basis, its vectors must become those of dist.ZeroSumTransform.
func TestZeroSums(t *testing.T) {
	for name, basis := range map[string]func(x tensor.Value) tensor.Value{
		"Helmert":  func(x tensor.Value) tensor.Value { return helmert(x, 0) },
		"appended": func(x tensor.Value) tensor.Value { return tensor.Concat(1, x, x.Sum(1).Neg().ExpandDims(1)) },
		"assigned, by column": func(x tensor.Value) tensor.Value {
			n, columns := x.Dim(1), x.Transpose()
			out := tensor.Zeros(tensor.F64, n+1, x.Dim(0)).Set(columns, tensor.Span{To: n})
			return out.Set(columns.Sum(0).Mul(-1.0), n).Transpose()
		},
	} {
		for _, shape := range [][]int{{2, 1}, {1, 2}, {2, 3}, {1, 12}, {3, 12}} {
			t.Run(fmt.Sprint(name, shape), func(t *testing.T) {
				states := func(p parameters) tensor.Value { return basis(p.z.Reshape(shape...)) }
				p := newProblem(t, shape[0]*shape[1], states)
				s := p.search()
				c := s.run(p.density)
				if c == nil {
					t.Fatal("no change of variables")
				}
				p.check(t, c)
				difference := trace(p.density, "difference", func(args values) values {
					z := func(x tensor.Value) tensor.Value { return x.Slice(0, globals, x.Size()).Reshape(shape...) }
					got := basis(z(c.forward.ApplyWith(nil, args...)[0]))
					return values{got.Sub(dist.ZeroSumTransform(1).Forward(z(args[0]))).Abs().MaxOver()}
				})
				if d := p.evaluate(s, difference, p.randomPoint(3))[0][0]; !(math.Abs(d) < 1e-13) {
					t.Errorf("the vectors differ from those of the Householder basis by %v", d)
				}
			})
		}
	}
}

func TestOtherSumsAreLeftAlone(t *testing.T) {
	for name, states := range map[string]func(p parameters) tensor.Value{
		"Householder":     func(p parameters) tensor.Value { return dist.ZeroSumTransform(1).Forward(p.z) },
		"soft constraint": func(p parameters) tensor.Value { return p.z.Sub(p.z.Sum().Square()) },
		"positive sum":    func(p parameters) tensor.Value { return tensor.Concat(0, p.z, p.z.Sum().Reshape(1)) },
		"nearly Helmert":  func(p parameters) tensor.Value { return helmert(p.z.Reshape(1, -1), 1e-9) },
		"scaled Helmert":  func(p parameters) tensor.Value { return helmert(p.z.Reshape(1, -1).Mul(2.0), 0) },
	} {
		p := newProblem(t, 12, states)
		if c := p.search().zeroSums(p.density); c != nil {
			t.Errorf("%s: found\n%s", name, c.forward)
		}
	}
}

func TestZeroSumBesideWalk(t *testing.T) {
	p := newProblem(t, 20, func(p parameters) tensor.Value {
		x := p.z.Slice(0, 0, 9)
		return tensor.Concat(0, tensor.Concat(0, x, x.Sum().Neg().Reshape(1)), p.z.Slice(0, 9, 20).Mul(p.sigma).Cumsum(0))
	})
	s := p.search()
	c := s.run(p.density)
	if c == nil {
		t.Fatal("no change of variables")
	}
	p.check(t, c)
	v := p.randomPoint(2)
	if got, want := p.evaluate(s, c.forward, v)[1][0], -math.Log(10)/2-11*v[1]; math.Abs(got-want) > 1e-12 {
		t.Errorf("log determinant %v, want %v", got, want)
	}
}
