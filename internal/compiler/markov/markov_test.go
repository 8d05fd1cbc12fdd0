package markov_test

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/markov"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// chain has the numbers of two chains, states first.
type chain struct {
	states, steps, rows int // rows of moves: 1 or steps-1
	first, moves, at    []float64
}

func newChain(r *rand.Rand, states, steps, rows int, impossible bool) *chain {
	numbers := func(n int) []float64 {
		out := make([]float64, n)
		for i := range out {
			out[i] = 3 * r.NormFloat64()
		}
		return out
	}
	c := &chain{states, steps, rows, numbers(2 * states), numbers(rows * 2 * states * states), numbers((steps - 1) * states)} // weights are the same for both
	if impossible {
		for i := range c.moves {
			if i/(2*rows)%states > 0 && i%3 == 0 {
				c.moves[i] = math.Inf(-1)
			}
		}
	}
	return c
}

// sums returns the sum over all paths of a chain with its derivatives by first, moves and at, and the best path.
func (c *chain) sums(b int) (sum float64, first, moves, at []float64, best []int) {
	k := c.states
	first, moves, at = make([]float64, k), make([]float64, c.rows*k*k), make([]float64, len(c.at))
	path, most := make([]int, c.steps), math.Inf(-1)
	for more := true; more; {
		w := c.first[path[0]*2+b]
		for t := 1; t < c.steps; t++ {
			w += c.moves[((path[t-1]*k+path[t])*c.rows+(t-1)%c.rows)*2+b] + c.at[path[t]*(c.steps-1)+t-1]
		}
		if w > most {
			most, best = w, append([]int(nil), path...)
		}
		p := math.Exp(w)
		sum += p
		first[path[0]] += p
		for t := 1; t < c.steps; t++ {
			moves[(path[t-1]*k+path[t])*c.rows+(t-1)%c.rows] += p
			at[path[t]*(c.steps-1)+t-1] += p
		}
		more = false
		for i := range path {
			if path[i]++; path[i] < k {
				more = true
				break
			}
			path[i] = 0
		}
	}
	for _, d := range [][]float64{first, moves, at} {
		for i := range d {
			d[i] /= sum
		}
	}
	return math.Log(sum), first, moves, at, best
}

// TestAgainstAllPaths compares sums, derivatives and best paths with those of all paths written out.
func TestAgainstAllPaths(t *testing.T) {
	const seed = 1
	r := rand.New(rand.NewPCG(seed, 0))
	for _, x := range []struct {
		states, steps int
		fixed         bool
		impossible    bool
	}{{1, 3, true, false}, {2, 2, true, false}, {3, 5, true, false}, {3, 5, false, false}, {3, 5, true, true}, {3, 5, false, true}, {8, 4, true, false}, {8, 3, false, true}} {
		rows := x.steps - 1
		if x.fixed {
			rows = 1
		}
		c := newChain(r, x.states, x.steps, rows, x.impossible)
		in := []tensor.Param{
			{Name: "first", DType: tensor.F64, Shape: []int{c.states, 2}}, {Name: "moves", DType: tensor.F64, Shape: []int{c.states, c.states, rows, 2}},
			{Name: "at", DType: tensor.F64, Shape: []int{c.states, c.steps - 1, 1}},
		}
		args := []*tensor.Array{tensor.ArrayOf(tensor.F64, in[0].Shape, c.first), tensor.ArrayOf(tensor.F64, in[1].Shape, c.moves), tensor.ArrayOf(tensor.F64, in[2].Shape, c.at)}
		of := func(v []tensor.Value) markov.Chain {
			return markov.Chain{First: v[0], Moves: v[1], At: v[2], Steps: c.steps}
		}
		f := traced(t, in, func(v []tensor.Value) []tensor.Value { s := of(v).Sum(); return []tensor.Value{s.Sum(), s} })
		g, err := grad.ValueAndGrad(f, 0, 1, 2)
		if err != nil {
			t.Fatal(err)
		}
		got := run(t, g, args)
		abreast, err := markov.Abreast(g)
		if err != nil {
			t.Fatal(err)
		}
		if text := simplify.Run(abreast).String(); strings.Contains(text, "call(") || strings.Contains(text, "scan(") {
			t.Errorf("steps are left one after another:\n%s", text)
		}
		for i, v := range run(t, abreast, args) {
			near(t, x, "steps abreast", v.Float64s(), got[i].Float64s())
		}
		path := run(t, traced(t, in, func(v []tensor.Value) []tensor.Value {
			return []tensor.Value{of(v).Max(), of(v).Path(true, func(w tensor.Value) tensor.Value { return w.ArgMax(-1) })}
		}), args)
		at := make([]float64, len(c.at))
		for b := range 2 {
			sum, first, moves, byAt, best := c.sums(b)
			near(t, x, "sum", got[1].Float64s()[b:b+1], []float64{sum})
			near(t, x, "derivatives by first", of2(got[2], b), first)
			near(t, x, "derivatives by moves", of2(got[3], b), moves)
			for i, d := range byAt {
				at[i] += d
			}
			for s, z := range best {
				if got := path[1].Float64s()[2*s+b]; int(got) != z {
					t.Errorf("%+v: the best path has %v at step %d, want %v", x, got, s, z)
				}
			}
		}
		near(t, x, "derivatives by at", got[4].Float64s(), at)
	}
}

// TestSecondDerivatives compares the Hessian with differences of gradients.
func TestSecondDerivatives(t *testing.T) {
	const states, steps, n = 2, 3, 2 + 4 + 4
	f := traced(t, []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{n}}}, func(v []tensor.Value) []tensor.Value {
		x := v[0]
		return []tensor.Value{markov.Chain{First: x.Slice(0, 0, 2), Moves: x.Slice(0, 2, 6).Reshape(2, 2, 1), At: x.Slice(0, 6, 10).Reshape(2, 2), Steps: steps}.Sum()}
	})
	g, err := grad.ValueAndGrad(f, 0)
	if err != nil {
		t.Fatal(err)
	}
	h, err := grad.Hessian(f, 0)
	if err != nil {
		t.Fatal(err)
	}
	twice, err := grad.ValueAndGrad(traced(t, g.In, func(v []tensor.Value) []tensor.Value { // of the sum of the gradient's squares
		d := g.Apply(v[0])[1]
		return []tensor.Value{d.Square().Sum()}
	}), 0)
	if err != nil {
		t.Fatal(err)
	}
	x := []float64{0.3, -0.2, 1, -1, 0.5, 0.1, 2, 0, -1, 0.4}
	at := func(x []float64) []*tensor.Array { return []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{n}, x)} }
	hessian, gradient := run(t, h, at(x))[2].Float64s(), run(t, g, at(x))[1].Float64s()
	product := make([]float64, n)
	for i := range x {
		const step = 1e-5
		up, down := append([]float64(nil), x...), append([]float64(nil), x...)
		up[i], down[i] = x[i]+step, x[i]-step
		a, b := run(t, g, at(up))[1].Float64s(), run(t, g, at(down))[1].Float64s()
		for j := range x {
			want := (a[j] - b[j]) / (2 * step)
			if math.Abs(hessian[i*n+j]-want) > 1e-8 {
				t.Errorf("second derivative %d, %d is %v, want %v", i, j, hessian[i*n+j], want)
			}
			product[i] += 2 * want * gradient[j]
		}
	}
	for i, got := range run(t, twice, at(x))[1].Float64s() {
		if math.Abs(got-product[i]) > 1e-8 {
			t.Errorf("derivative %d of the gradient's squares is %v, want %v", i, got, product[i])
		}
	}
}

// of2 returns the elements that belong to one of the two chains.
func of2(a *tensor.Array, b int) []float64 {
	var out []float64
	for i, v := range a.Float64s() {
		if i%2 == b {
			out = append(out, v)
		}
	}
	return out
}

func traced(t *testing.T, in []tensor.Param, fn func(v []tensor.Value) []tensor.Value) *tensor.Func {
	t.Helper()
	f, err := tensor.Trace("chain", tensor.F64, in, fn)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func run(t *testing.T, f *tensor.Func, in []*tensor.Array) []*tensor.Array {
	t.Helper()
	out, err := eval.Run(f, in)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func near(t *testing.T, of any, what string, got, want []float64) {
	t.Helper()
	for i, w := range want {
		if !(math.Abs(got[i]-w) < 1e-12*math.Max(1, math.Abs(w))) {
			t.Errorf("%+v: %s: element %d is %v, want %v", of, what, i, got[i], w)
		}
	}
}
