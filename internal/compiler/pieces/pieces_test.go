package pieces

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/prologue"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// program is a Func under construction, with its arguments.
type program struct {
	*rand.Rand
	params []tensor.Param
	args   []*tensor.Array
	fixed  []int
}

func newProgram(seed int) *program { return &program{Rand: rand.New(rand.NewPCG(uint64(seed), 0))} }

// add appends a parameter whose elements come from draw, and returns its index.
func (p *program) add(isFixed bool, d tensor.DType, draw func() float64, shape ...int) int {
	x := make([]float64, tensor.NumElements(shape))
	for i := range x {
		x[i] = draw()
	}
	if isFixed {
		p.fixed = append(p.fixed, len(p.params))
	}
	p.params, p.args = append(p.params, tensor.Param{DType: d, Shape: shape}), append(p.args, tensor.ArrayOf(d, shape, x))
	return len(p.params) - 1
}

// index appends a fixed index whose levels are very unequal. One row in 20 is out of range, on either side.
func (p *program) index(rows, levels int) int {
	return p.add(true, tensor.I32, func() float64 {
		if p.IntN(20) == 0 {
			return []float64{-1, -7, float64(levels), math.MaxInt32, math.MinInt32}[p.IntN(5)]
		}
		return float64((int(math.Pow(p.Float64(), 4)*float64(levels)) + levels/2) % levels)
	}, rows)
}

func (p *program) trace(t *testing.T, fn func(v []tensor.Value) []tensor.Value) *tensor.Func {
	t.Helper()
	f, err := tensor.Trace("f", tensor.F64, p.params, fn)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// check compares f with its form by pieces, which it returns. The tolerance is for sums of terms of an order of one.
func (p *program) check(t *testing.T, f *tensor.Func, tolerance float64) *tensor.Func {
	t.Helper()
	g, changed, err := rewrite(simplify.Exact(f), p.fixed, 1)
	if err != nil || !changed {
		t.Fatalf("rewritten: %v, %v", changed, err)
	}
	g = simplify.Exact(g)
	want, err := eval.Run(f, p.args)
	if err != nil {
		t.Fatal(err)
	}
	got, err := eval.Run(g, p.args)
	if err != nil {
		t.Fatal(err)
	}
	for k := range want {
		if got[k].DType != want[k].DType || !slices.Equal(got[k].Shape, want[k].Shape) {
			t.Fatalf("result %d has the shape %v, want %v", k, got[k].Shape, want[k].Shape)
		}
		x := got[k].Float64s()
		for i, w := range want[k].Float64s() {
			isClose := !math.IsInf(w, 0) && math.Abs(x[i]-w) <= tolerance*(1+math.Abs(w))
			if !isClose && x[i] != w && !(math.IsNaN(w) && math.IsNaN(x[i])) {
				t.Fatalf("element %d of result %d is %v, want %v", i, k, x[i], w)
			}
		}
	}
	return g
}

// countIn returns the number of instructions in all regions that have a property.
func countIn(r *tensor.Region, has func(n *tensor.Node) bool) (count int) {
	for _, n := range r.Nodes {
		if has(n) {
			count++
		}
		for _, inner := range n.Regions {
			count += countIn(inner, has)
		}
	}
	return count
}

func isFloatScatter(n *tensor.Node) bool { return n.Op == tensor.OpScatterAdd && n.DType.IsFloat() }

// TestLevels sums whole numbers, which is exact in any order, for every length of a piece and depth of the tree. A few terms are
// not finite.
func TestLevels(t *testing.T) {
	for seed, size := range [][2]int{{2, 1}, {17, 1}, {40, 20}, {255, 3}, {256, 6}, {700, 100}, {4200, 2}, {4200, 900}, {70_000, 5}} {
		rows, levels := size[0], size[1]
		for _, nonFinite := range []int{0, 4} {
			p := newProgram(seed)
			p.index(rows, levels)
			p.add(false, tensor.F64, func() float64 {
				if p.IntN(rows) < nonFinite {
					return []float64{math.Inf(1), math.Inf(-1), math.NaN()}[p.IntN(3)]
				}
				return float64(p.IntN(2000) - 1000)
			}, rows)
			p.add(false, tensor.F64, func() float64 { return float64(p.IntN(9)) }, levels)
			g := p.check(t, p.trace(t, func(v []tensor.Value) []tensor.Value { return []tensor.Value{v[2].ScatterAdd(0, v[0], v[1])} }), 0)
			if countIn(g.Body, isFloatScatter) > 0 {
				t.Errorf("%d rows, %d levels: a scatter is left", rows, levels)
			}
		}
	}
}

// TestAxes scatters along each axis of arrays whose other axes are unrolled, lanes, or too long for either.
func TestAxes(t *testing.T) {
	const rows, levels = 60, 5
	for _, others := range [][]int{{1, 1}, {3, 4}, {4, 4}, {9, 2}} {
		for axis := range 3 {
			p := newProgram(axis)
			p.index(rows, levels)
			p.add(false, tensor.F32, p.NormFloat64, slices.Insert(slices.Clone(others), axis, rows)...)
			p.add(false, tensor.F32, p.NormFloat64, slices.Insert(slices.Clone(others), axis, levels)...)
			p.check(t, p.trace(t, func(v []tensor.Value) []tensor.Value {
				// The totals must include the rows that are out of range, for which the look-up clamps.
				terms := v[2].Take(v[0], axis).Sin()
				return []tensor.Value{v[2].ScatterAdd(axis, v[0], terms), terms.Sum(axis), terms.Sum()}
			}), 1e-4)
			p.check(t, p.trace(t, func(v []tensor.Value) []tensor.Value {
				return []tensor.Value{v[2].ScatterAdd(axis, v[0], v[1].Sin().Mul(2.0))}
			}), 1e-4)
		}
	}
}

// randomModel returns a function of a vector of parameters for each row, and appends its data to p.
func randomModel(p *program, rows int) (size int, model func(v []tensor.Value) tensor.Value) {
	type part = func(v []tensor.Value) tensor.Value
	take := func(shape ...int) part {
		from := size
		size += tensor.NumElements(shape)
		return func(v []tensor.Value) tensor.Value {
			return v[0].Slice(0, from, from+tensor.NumElements(shape)).Reshape(shape...)
		}
	}
	choose := func(list ...int) int { return list[p.IntN(len(list))] }
	var parts []part
	for i := range 1 + p.IntN(4) {
		levels, k := choose(1, 2, 3, 7, rows/4), choose(1, 2, 3, 4, 9)
		index, x, z := p.index(rows, levels), p.add(true, tensor.F64, p.NormFloat64, rows), p.add(true, tensor.F64, p.NormFloat64, rows, k)
		one, many, slopes := take(levels), take(levels, k), take(k)
		kinds := []part{
			func(v []tensor.Value) tensor.Value { return one(v).At(v[index]) },
			func(v []tensor.Value) tensor.Value { return many(v).At(v[index]).Mul(v[z]).Sum(1) },
			func(v []tensor.Value) tensor.Value { return many(v).Transpose().Take(v[index], 1).LogSumExp(0) },
			func(v []tensor.Value) tensor.Value { // a spline, whose index is computed
				knot := v[x].Abs().Mul(2.0).Floor()
				at, t := knot.Convert(tensor.I32), v[x].Abs().Mul(2.0).Sub(knot)
				return many(v).Take(0, 1).At(at).Mul(t).Add(one(v).At(at))
			},
			func(v []tensor.Value) tensor.Value {
				wide := tensor.Concat(1, v[z], many(v).At(v[index])).Pad(0.5, []int{0, 1}, []int{0, 1}).Reverse(1)
				return wide.SliceStep([]int{0, 1}, []int{rows, wide.Dim(1)}, []int{1, 2}).Tanh().Sum(1)
			},
			func(v []tensor.Value) tensor.Value { // rows depend on other rows
				return one(v).At(v[index]).Reverse(0).Mul(one(v).At(v[index]).Mean())
			},
			func(v []tensor.Value) tensor.Value { return v[z].MatMul(slopes(v)) },
			func(v []tensor.Value) tensor.Value { return v[x].Exp().Mul(slopes(v).At(0)).Tanh() },
		}
		if i == 0 { // it has a look-up
			kinds = kinds[:6]
		}
		parts = append(parts, kinds[p.IntN(len(kinds))])
	}
	y, family := p.add(true, tensor.I32, func() float64 { return float64(p.IntN(2)) }, rows), p.IntN(3)
	return size, func(v []tensor.Value) tensor.Value {
		eta := parts[0](v)
		for _, part := range parts[1:] {
			eta = eta.Add(part(v))
		}
		switch response := v[y].Convert(tensor.F64); family {
		case 0:
			return response.Sub(eta).Square()
		case 1:
			return response.Mul(eta).Sub(eta.Softplus())
		default:
			return eta.Softplus().Add(response).Add(0.5).Lgamma()
		}
	}
}

// gradientOf returns the value and gradient of the sum of a model over the rows before a limit, for some lanes or none. The
// first two parameters of p are for its point and for that limit.
func gradientOf(t *testing.T, p *program, rows, size, lanes int, model func(v []tensor.Value) tensor.Value) *tensor.Func {
	t.Helper()
	p.params[0].Shape = []int{size}
	f, err := grad.ValueAndGrad(p.trace(t, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{tensor.Select(v[1].Gt(tensor.Iota(tensor.I32, 0, rows)), model(v), 0.0).Sum()}
	}), 0)
	if err == nil && lanes > 0 {
		batched := make([]bool, len(f.In))
		batched[0] = true
		f, err = vmap.Of(simplify.Run(f), lanes, batched)
	}
	if err != nil {
		t.Fatal(err)
	}
	p.params[0] = f.In[0]
	p.args[0] = p.args[p.add(false, tensor.F64, p.NormFloat64, f.In[0].Shape...)]
	p.params, p.args = p.params[:len(f.In)], p.args[:len(f.In)]
	return simplify.Run(f)
}

func newModel(seed, rows int) *program {
	p := newProgram(seed)
	p.add(false, tensor.F64, p.NormFloat64)
	p.add(false, tensor.I32, func() float64 { return float64(rows - 3) })
	return p
}

func TestRandomGradients(t *testing.T) {
	for seed := range 120 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rows := 50 + seed
			p := newModel(seed, rows)
			size, model := randomModel(p, rows)
			g := p.check(t, gradientOf(t, p, rows, size, []int{0, 1, 3, 4, 10}[seed%5], model), 1e-11)
			if countIn(g.Body, isFloatScatter) > 0 {
				t.Error("a scatter is left")
			}
		})
	}
}

// TestNoRowsByLanes checks a multilevel model in two branches of a loop. Its two small factors share a layout, the branches
// share both layouts, and nothing that varies has the rows in their own order.
func TestNoRowsByLanes(t *testing.T) {
	const rows, lanes, shops = 5200, 3, 40
	p := newModel(1, rows)
	shop, channel, region := p.index(rows, shops), p.index(rows, 3), p.index(rows, 2)
	x := p.add(true, tensor.F64, p.NormFloat64, rows, 2)
	gradient := gradientOf(t, p, rows, 2*shops+7, lanes, func(v []tensor.Value) tensor.Value {
		rest := v[0].Slice(0, 7, v[0].Size()).Reshape(shops, 2).At(v[shop]).Mul(v[x]).Sum(1)
		small := v[0].Slice(0, 0, 3).At(v[channel]).Add(v[0].Slice(0, 3, 5).At(v[region]))
		return rest.Add(small).Add(v[x].MatMul(v[0].Slice(0, 5, 7))).Softplus()
	})
	g := p.check(t, p.trace(t, func(v []tensor.Value) []tensor.Value {
		return tensor.WhileN([]tensor.Value{v[0], tensor.In(v[0], 0)}, func(c []tensor.Value) tensor.Value { return c[1].Lt(3) }, func(c []tensor.Value) []tensor.Value {
			point := c[0]
			for turn := range 2 {
				step := func() tensor.Value {
					out := gradient.ApplyWith(nil, slices.Concat([]tensor.Value{point}, v[1:])...)
					return point.Sub(out[1].Add(out[0]).Mul(1e-4))
				}
				point = tensor.Cond(c[1].Ne(turn), step, func() tensor.Value { return point })
			}
			return []tensor.Value{point, c[1].Add(1)}
		})
	}), 1e-11)
	if sorts := countIn(g.Body, func(n *tensor.Node) bool { return n.Op == tensor.OpCumsum }); sorts != 2 {
		t.Errorf("%d sorts, want 2", sorts)
	}
	fixed := prologue.Find(g, p.fixed)
	hasRows := func(n *tensor.Node) bool {
		return n.DType.IsFloat() && slices.Contains(n.Shape, rows) && !fixed.Has(n.Results()[0])
	}
	if count := countIn(g.Body, hasRows); count > 0 {
		t.Errorf("%d instructions have the rows in their own order", count)
	}
}

// TestCostlyRowsAreStored checks that two factors don't compute a gamma function twice.
func TestCostlyRowsAreStored(t *testing.T) {
	const rows, levels = 200, 20
	p := newModel(2, rows)
	a, b := p.index(rows, levels), p.index(rows, levels)
	g := p.check(t, gradientOf(t, p, rows, levels, 4, func(v []tensor.Value) tensor.Value {
		mean := v[0].At(v[a]).Sub(v[0].At(v[b])).Exp()
		return mean.Add(2.0).Lgamma().Sub(mean.Add(0.5).Lgamma())
	}), 1e-11)
	if count := countIn(g.Body, func(n *tensor.Node) bool { return n.Op == tensor.OpDigamma }); count != 2 {
		t.Errorf("%d digamma functions, want the model's 2", count)
	}
}

// TestUnsuitableScatters checks that an index that is not fixed, levels of about one row, and few rows are left alone.
func TestUnsuitableScatters(t *testing.T) {
	const rows = prologue.LeastElements
	for _, c := range []struct {
		rows, levels, fixed int
		want                bool
	}{{rows, 5, 0, true}, {rows, 5, 2, false}, {rows, rows, 0, false}, {rows - 1, 5, 0, false}} {
		p := newProgram(3)
		p.index(c.rows, c.levels)
		p.add(false, tensor.F64, p.NormFloat64, c.rows)
		p.add(false, tensor.F64, p.NormFloat64, c.levels)
		f := p.trace(t, func(v []tensor.Value) []tensor.Value { return []tensor.Value{v[2].ScatterAdd(0, v[0], v[1])} })
		if _, changed, err := Rewrite(f, []int{c.fixed}); changed != c.want || err != nil {
			t.Errorf("%+v: rewritten: %v, %v", c, changed, err)
		}
	}
}
