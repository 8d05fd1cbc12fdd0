package coordinates

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type values = []tensor.Value

// scan returns the states h[t] = step(h[t−1], z[t]).
func scan(init any, z tensor.Value, step func(h, z tensor.Value) tensor.Value) tensor.Value {
	_, h := tensor.Scan(tensor.In(z, init), z, func(h, z tensor.Value) (_, _ tensor.Value) {
		h = step(h, z)
		return h, h
	})
	return h
}

// jaxScan is scan as JAX exports it.
func jaxScan(z tensor.Value, reverse bool, step func(h, z tensor.Value) tensor.Value) tensor.Value {
	steps := z.Dim(0)
	return tensor.WhileN(values{tensor.In(z, 0), tensor.In(z, 0.0), tensor.ZerosLike(z)},
		func(c values) tensor.Value { return c[0].Lt(steps) },
		func(c values) values {
			at := c[0]
			if reverse {
				at = at.Neg().Add(steps - 1)
			}
			h := step(c[1], z.Row(at))
			return values{c[0].Add(1), h, c[2].SetRow(at, h)}
		})[2]
}

func (p parameters) ar1(h, z tensor.Value) tensor.Value { return h.Mul(p.phi).Add(z.Mul(p.sigma)) }

// times returns 1, 2, …, one for each element of z.
func (p parameters) times() tensor.Value {
	return tensor.In(p.z, tensor.Iota(tensor.F64, 0, p.z.Size())).Add(1.0)
}

var invertible = []struct {
	name       string
	series     int // elements of z per step
	neighbours int // in the Hessian, at most
	states     func(p parameters) tensor.Value
}{
	{"walk with drift", 1, 2, func(p parameters) tensor.Value { return p.z.Mul(p.sigma).Add(p.mu).Cumsum(0) }},
	{"scaled afterwards", 1, 2, func(p parameters) tensor.Value { return p.z.ReverseCumsum(0).Mul(p.mu) }},
	{"first from another site", 1, 2, func(p parameters) tensor.Value {
		return tensor.Concat(0, p.mu.Reshape(1), p.z.Mul(p.sigma.Neg())).Cumsum(0)
	}},
	{"second order", 1, 4, func(p parameters) tensor.Value { return p.z.Mul(p.sigma).Cumsum(0).Add(p.mu).Cumsum(0) }},
	{"columns", 3, 2, func(p parameters) tensor.Value { return p.z.Reshape(-1, 3).Mul(p.sigma).Cumsum(0) }},
	{"rows", 3, 2, func(p parameters) tensor.Value { return p.z.Reshape(3, -1).Mul(p.sigma).Cumsum(1) }},
	{"both axes", 3, 8, func(p parameters) tensor.Value { return p.z.Reshape(3, -1).Mul(p.sigma).Cumsum(1).Cumsum(0) }},
	{"uneven times", 1, 2, func(p parameters) tensor.Value { return p.z.Mul(p.times().Sqrt().Mul(p.sigma)).Cumsum(0) }},
	{"Ornstein-Uhlenbeck scale", 1, 2, func(p parameters) tensor.Value {
		return p.z.Mul(p.times().Mul(p.sigma).Neg().Exp().Neg().Add(1.0).Sqrt()).Cumsum(0)
	}},
	{"volatility from a walk", 2, 6, func(p parameters) tensor.Value {
		z := p.z.Reshape(2, -1)
		return z.At(0).Mul(p.sigma).Cumsum(0).Exp().Mul(z.At(1)).Cumsum(0)
	}},
	{"covariates", 1, 2, func(p parameters) tensor.Value {
		x := tensor.In(p.z, tensor.Iota(tensor.F64, 0, p.z.Size(), 100)).Mul(0.001)
		return p.z.Add(x.MatMul(p.mu.BroadcastTo(100))).Cumsum(0)
	}},
	{"AR(1)", 1, 2, func(p parameters) tensor.Value { return scan(p.mu, p.z, p.ar1) }},
	{"root guarded at 0", 1, 2, func(p parameters) tensor.Value {
		return p.z.Mul(tensor.Select(p.sigma.Eq(0.0), 0.0, p.sigma).Sqrt()).Cumsum(0)
	}},
	{"stationary AR(1)", 2, 2, func(p parameters) tensor.Value {
		first := p.z.At(0).Mul(p.sigma).Div(p.phi.Square().Neg().Add(1.0).Sqrt())
		return scan(first, p.z.Slice(0, 1, p.z.Size()), p.ar1)
	}},
	{"independent series", 3, 2, func(p parameters) tensor.Value {
		return scan([]float64{0, 1, 2}, p.z.Reshape(-1, 3), p.ar1)
	}},
	{"nonlinear", 1, 2, func(p parameters) tensor.Value {
		return scan(0.5, p.z, func(h, z tensor.Value) tensor.Value {
			return h.Sin().Mul(p.mu).Sub(z.Div(h.Square().Add(p.sigma)))
		})
	}},
	{"AR(2)", 1, 4, func(p parameters) tensor.Value {
		return scan([]float64{0, 1}, p.z, func(h, z tensor.Value) tensor.Value {
			return tensor.Stack(0, h.At(1), h.Dot(tensor.Stack(0, p.mu, p.phi)).Add(z.Mul(p.sigma)))
		}).Take(1, 1)
	}},
	{"correlated innovations", 2, 5, func(p parameters) tensor.Value {
		factor := tensor.Stack(0, p.sigma, tensor.In(p.z, 0.0), p.mu, p.sigma).Reshape(2, 2)
		return scan([]float64{0, 1}, p.z.Reshape(-1, 2), func(h, z tensor.Value) tensor.Value {
			return h.Reverse(0).Mul(p.phi).Add(factor.MatMul(z))
		})
	}},
	{"level without noise", 1, 4, func(p parameters) tensor.Value {
		return scan([]float64{0, 1}, p.z, func(h, z tensor.Value) tensor.Value {
			return tensor.Stack(0, h.At(0).Add(h.At(1)), p.ar1(h.At(1), z))
		}).Take(0, 1)
	}},
	{"unrolled and stacked", 1, 2, func(p parameters) tensor.Value {
		h, all := p.mu, []any{}
		for t := range p.z.Size() {
			h = p.ar1(h, p.z.At(t))
			all = append(all, h)
		}
		return tensor.Stack(0, all...)
	}},
	{"unrolled in place", 3, 2, func(p parameters) tensor.Value {
		h := p.z.Reshape(-1, 3).Mul(p.sigma)
		h = h.Set(h.At(0).Add(p.mu), 0)
		for t := 1; t < h.Dim(0); t++ {
			h = h.Set(h.At(t).Add(h.At(t-1).Mul(p.phi)), t)
		}
		return h
	}},
	{"scan in place", 3, 2, func(p parameters) tensor.Value {
		h := p.z.Reshape(-1, 3).Mul(p.sigma)
		tensor.For(1, h.Dim(0)-1, func(t tensor.Value) { h = h.SetRow(t, h.Row(t).Add(h.Row(t.Sub(1)).Mul(p.phi))) }, &h)
		return h
	}},
	{"JAX scan", 1, 2, func(p parameters) tensor.Value { return jaxScan(p.z, false, p.ar1).Mul(p.times()) }},
	{"JAX reverse scan", 1, 2, func(p parameters) tensor.Value { return jaxScan(p.z, true, p.ar1).Mul(p.times()) }},
}

func TestRecurrences(t *testing.T) {
	for _, test := range invertible {
		for _, length := range []int{1, 2, 3, 12} {
			t.Run(fmt.Sprint(test.name, "/", length), func(t *testing.T) {
				p := newProblem(t, length*test.series, test.states)
				c := p.search().run(p.density)
				if c == nil && length <= 2 { // there may be nothing to change
					return
				}
				if c == nil {
					t.Fatal("no change of variables")
				}
				p.check(t, c)
				if length < 12 {
					return
				}
				if got := p.neighbours(t, c.rewritten, globals); got == 0 || got > test.neighbours {
					t.Errorf("%d neighbours in the Hessian, want 1 to %d", got, test.neighbours)
				}
			})
		}
	}
}

// The proof must refuse these: the numerical check does not run, and would pass many of them.
func TestRefusals(t *testing.T) {
	scaled := func(scale func(p parameters) any) func(parameters) tensor.Value {
		return func(p parameters) tensor.Value { return p.z.Mul(scale(p)).Cumsum(0) }
	}
	stepping := func(step func(p parameters, h, z tensor.Value) tensor.Value) func(parameters) tensor.Value {
		return func(p parameters) tensor.Value {
			return scan(1.0, p.z, func(h, z tensor.Value) tensor.Value { return step(p, h, z) })
		}
	}
	for name, states := range map[string]func(p parameters) tensor.Value{
		"real scale":       scaled(func(p parameters) any { return p.mu.Add(100.0) }),
		"correlation":      scaled(func(p parameters) any { return p.phi }),
		"square":           scaled(func(p parameters) any { return p.mu.Square() }),
		"clamped":          scaled(func(p parameters) any { return p.mu.Add(5.0).Max(0.0) }),
		"partly undefined": scaled(func(p parameters) any { return p.mu.Square().Neg().Add(1.0).Rsqrt() }),
		"zeros":            scaled(func(p parameters) any { return p.times().Sub(9.0).Max(0.0) }),
		"own scale":        scaled(func(p parameters) any { return p.z.Exp() }),
		"scale from all":   scaled(func(p parameters) any { return p.z.MaxOver().Exp() }),
		"ordered":          func(p parameters) tensor.Value { return p.z.Exp().Cumsum(0) },
		"mean removed":     func(p parameters) tensor.Value { return p.z.Sub(p.z.Mean()).Cumsum(0) },
		"cancelled":        func(p parameters) tensor.Value { return p.z.Mul(p.sigma).Sub(p.z).Cumsum(0) },
		"moving average": func(p parameters) tensor.Value {
			return p.z.Slice(0, 1, 12).Add(p.z.Slice(0, 0, 11).Mul(p.phi)).Cumsum(0)
		},
		"independent steps": func(p parameters) tensor.Value {
			h := p.z
			tensor.For(0, 11, func(t tensor.Value) { h = h.SetRow(t, h.Row(t).Mul(p.sigma)) }, &h)
			return h
		},
		"state as scale": stepping(func(_ parameters, h, z tensor.Value) tensor.Value { return h.Add(h.Mul(z)) }),
		"reflected":      stepping(func(_ parameters, h, z tensor.Value) tensor.Value { return h.Add(z).Abs() }),
		"log of state":   stepping(func(_ parameters, h, z tensor.Value) tensor.Value { return h.Add(9.0).Log().Add(z) }),
		"branch on z": stepping(func(_ parameters, h, z tensor.Value) tensor.Value {
			return h.Add(tensor.Select(z.Gt(3.0), z.Neg(), z))
		}),
	} {
		p := newProblem(t, 12, states)
		if c := p.search().recurrences(p.density); c != nil {
			t.Errorf("%s: found\n%s", name, c.forward)
		}
	}
}

// The states of a reverse scan become coordinates, and only the running sum beside them stays in a loop.
func TestAccumulator(t *testing.T) {
	p := newProblem(t, 12, func(p parameters) tensor.Value {
		last, _ := tensor.ScanN(values{p.mu, p.phi}, values{p.z}, 12, true, func(c, z values) (_, _ values) {
			h := p.ar1(c[0], z[0])
			return values{h, c[1].Mul(0.9).Add(h.Cos())}, nil
		})
		return last[1].Add(last[0])
	})
	c := p.search().run(p.density)
	if c == nil {
		t.Fatal("no change of variables")
	}
	p.check(t, c)
	nodes := c.rewritten.Body.Nodes
	i := slices.IndexFunc(nodes, func(n *tensor.Node) bool { return n.Op == tensor.OpScan })
	if i < 0 || nodes[i].Attr.Index != 1 {
		t.Errorf("want a scan with one carry:\n%s", c.rewritten)
	}
}

// An innovation whose scale is zero cannot be recovered from the states, and stays a coordinate.
func TestZeroScaleAtOneStep(t *testing.T) {
	const at = 4
	p := newProblem(t, 12, func(p parameters) tensor.Value { return p.z.Mul(p.times().Sub(at + 1.0)).Cumsum(0) })
	s := p.search()
	c := s.run(p.density)
	if c == nil {
		t.Fatal("no change of variables")
	}
	p.check(t, c)
	v := p.randomPoint(1)
	if x := p.evaluate(s, c.forward, v)[0]; x[globals+at] != v[globals+at] {
		t.Errorf("the innovation changed from %v to %v", v[globals+at], x[globals+at])
	}
}

// randomExpression combines the leaves with operations of which some can vanish or are not affine.
func randomExpression(r *rand.Rand, depth int, leaves ...tensor.Value) tensor.Value {
	if depth == 0 {
		return leaves[r.IntN(len(leaves))]
	}
	x, y := randomExpression(r, depth-1, leaves...), randomExpression(r, r.IntN(depth), leaves...)
	return values{x.Add(y), x.Sub(y), x.Mul(y).Tanh(), x.Div(y.Square().Add(1.0)), x.Sin(), x.Sigmoid(), x.Tanh().Exp(),
		x.Sigmoid().Neg(), x.Max(y), tensor.Select(y.Gt(0.1), x, y)}[r.IntN(10)]
}

func TestRandomRecurrences(t *testing.T) {
	const trials = 60
	found := 0
	for seed := range uint64(trials) {
		r := rand.New(rand.NewPCG(seed, 4))
		p := newProblem(t, 12, func(p parameters) tensor.Value {
			return scan([]float64{0.3, -0.2}, p.z.Reshape(6, 2), func(h, z tensor.Value) tensor.Value {
				leaves := values{p.mu, p.sigma, p.phi, h.At(0), h.At(1)}
				var next []any
				for i := range 2 {
					if r.IntN(4) == 0 {
						leaves = append(leaves, z.At(r.IntN(2)))
					}
					next = append(next, randomExpression(r, 2, leaves...).Add(randomExpression(r, 2, leaves...).Mul(z.At(i))))
				}
				return tensor.Stack(0, next...)
			})
		})
		if c := p.search().recurrences(p.density); c != nil {
			found++
			t.Run(fmt.Sprint(seed), func(t *testing.T) { p.check(t, c) })
		}
	}
	if found < trials/4 || found == trials {
		t.Errorf("%d of %d recurrences were inverted, want a mix", found, trials)
	}
}

func volatility(t *testing.T, float tensor.DType, steps int) problem {
	type data struct {
		Y tensor.Value `drey:"y"`
	}
	y := make([]float64, steps)
	for i := range y {
		y[i] = math.Sin(float64(i))
	}
	m, err := model.New("volatility", float, func(c *model.Context, d data) {
		p := parameters{phi: c.Sample("phi", dist.Uniform(-1, 1)), sigma: c.Sample("sigma", dist.HalfNormal(1))}
		model.Scan(c, "day", steps, tensor.Lift(0.0), func(c *model.Context, h, _ tensor.Value) tensor.Value {
			h = p.ar1(h, c.Sample("z", dist.Normal(0, 1)))
			c.Observe("y", dist.Normal(0, h.Mul(0.5).Exp()), d.Y)
			return h
		})
	}, model.Data{"y": y})
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return problem{b.Density, &b.Manifest, []*tensor.Array{m.Columns[0].Array()}}
}

func TestSparsify(t *testing.T) {
	p := volatility(t, tensor.F64, 40)
	forward, rewritten, err := Sparsify(p.density, p.data, p.manifest)
	if forward == nil {
		t.Fatalf("no change of variables: %v", err)
	}
	p.check(t, &change{forward, rewritten, func(position []float64) []float64 {
		points, err := Invert(p.density, p.data, p.manifest, [][]float64{position})
		if err != nil {
			t.Fatal(err)
		}
		return points[0]
	}})
	if before, after := p.neighbours(t, p.density, 2), p.neighbours(t, rewritten, 2); before != 39 || after != 2 {
		t.Errorf("%d neighbours in the Hessian become %d, want 39 and 2", before, after)
	}
	noData := func(int) *tensor.Array { return nil }
	if forward, _, err := Sparsify(p.density, noData, p.manifest); forward != nil || err == nil {
		t.Errorf("without data: found %t, error %v; want only an error", forward != nil, err)
	}

	discrete := &bundle.Manifest{Sites: slices.Clone(p.manifest.Sites)}
	discrete.Sites[2].DType = "i32"
	for name, test := range map[string]struct {
		problem
		want bool
	}{
		"single precision": {volatility(t, tensor.F32, 40), true},
		"small site":       {volatility(t, tensor.F64, 32), false},
		"discrete site":    {problem{p.density, discrete, p.columns}, false},
	} {
		if forward, _, err := Sparsify(test.density, test.data, test.manifest); (forward != nil) != test.want || err != nil {
			t.Errorf("%s: found %t, error %v; want %t", name, forward != nil, err, test.want)
		}
	}
}

// The steps of an unrolled loop must share their instructions.
func TestUnrolledLoopIsVectorised(t *testing.T) {
	p := newProblem(t, 200, func(p parameters) tensor.Value {
		all := []any{p.mu}
		for t := range p.z.Size() {
			all = append(all, p.ar1(all[t].(tensor.Value), p.z.At(t)))
		}
		return tensor.Stack(0, all...)
	})
	forward, _, err := Sparsify(p.density, p.data, p.manifest)
	if forward == nil || len(forward.Body.Nodes) > 50 {
		t.Errorf("want a short program, got error %v and\n%v", err, forward)
	}
}

func TestNumericalCheck(t *testing.T) {
	walk := func(scale float64) problem {
		return newProblem(t, 12, func(p parameters) tensor.Value { return p.z.Mul(scale).Cumsum(0) })
	}
	p, other := walk(1), walk(1.001)
	s := p.search()
	if c := s.recurrences(p.density); !s.agrees(p.density, c) || s.agrees(other.density, c) {
		t.Error("want the change to agree with its own density, and with no other")
	}
}
