package reduce_test

import (
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// turn is a sum over rows in which the first elements of the position move, with the result of HoistFixed, or of
// HoistSums if all move.
type turn struct {
	plain, before, rest *tensor.Func // the first and the last with gradients
	moving              int
}

// turnOf traces a sum of a position and data. Its before is nil if nothing was hoisted.
func turnOf(t *testing.T, moving, dim int, data []*tensor.Array, sum func(v []tensor.Value) tensor.Value) turn {
	t.Helper()
	params := []tensor.Param{{Name: "position", DType: tensor.F64, Shape: []int{dim}}}
	for _, a := range data {
		params = append(params, tensor.Param{DType: a.DType, Shape: a.Shape})
	}
	f, err := tensor.Trace("sum", tensor.F64, params, func(v []tensor.Value) []tensor.Value { return []tensor.Value{sum(v)} })
	if err != nil {
		t.Fatal(err)
	}
	out := turn{moving: moving}
	if moving == dim {
		out.before, out.rest, err = reduce.HoistSums(f)
	} else {
		out.before, out.rest, err = reduce.HoistFixed(f, slices.Concat(slices.Repeat([]bool{true}, moving), make([]bool, dim-moving)))
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, f)
	}
	if out.before == nil {
		return out
	}
	if out.plain, err = grad.ValueAndGrad(f, 0); err == nil {
		out.rest, err = grad.ValueAndGrad(simplify.Run(out.rest), 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// at returns the sum and its gradient at a position, both from statistics computed at another position and from the
// rows.
func (u turn) at(t *testing.T, from, to []float64, data []*tensor.Array) (got, want []float64) {
	t.Helper()
	with := func(x []float64) []*tensor.Array {
		return append([]*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(x)}, x)}, data...)
	}
	flat := func(out []*tensor.Array) []float64 { return append(out[0].Float64s(), out[1].Float64s()[:u.moving]...) }
	return flat(run(t, u.rest, append(with(to), run(t, u.before, with(from)...)...)...)), flat(run(t, u.plain, with(to)...))
}

// readsRows reports whether the gradient computes any per-row value other than zeros.
func (u turn) readsRows(rows int) bool {
	f, _ := tensor.TraceLike(u.rest, func(v []tensor.Value) []tensor.Value { return u.rest.ApplyWith(nil, v...)[:1] })
	return slices.ContainsFunc(simplify.Run(f).Body.Nodes, func(n *tensor.Node) bool { return n.Op != tensor.OpParam && tensor.NumElements(n.Shape) >= rows })
}

// TestHoistFixedExpressions compares random sums over rows, and their gradients, before and after HoistFixed, with
// labels, a per-row value and a shared value held fixed. One label has no rows, and some labels are out of range.
func TestHoistFixedExpressions(t *testing.T) {
	const rows, groups, moving = 256, 3, 4 + 3
	rng := rand.New(rand.NewPCG(40, 3))
	summed := 0
	for trial := range 1000 {
		few, many, pair, from := make([]float64, rows), make([]float64, rows), make([]float64, rows), make([]float64, moving+1+2*rows)
		for i := range from {
			from[i] = rng.NormFloat64()
		}
		for i := range rows {
			few[i], many[i], pair[i], from[moving+1+rows+i] = float64(rng.IntN(3)), rng.NormFloat64(), float64(rng.IntN(2)), []float64{-1, 0, 2, 5}[rng.IntN(4)]
		}
		n := []int{rows}
		data := []*tensor.Array{tensor.ArrayOf(tensor.F64, n, few), tensor.ArrayOf(tensor.F64, n, many), tensor.ArrayOf(tensor.I32, n, pair)}
		u := turnOf(t, moving, len(from), data, func(v []tensor.Value) tensor.Value {
			at := func(i int) tensor.Value { return v[0].Slice(0, i, i+1).Reshape().BroadcastTo(rows) }
			own, label := v[0].Slice(0, moving+1, moving+1+rows), v[0].Slice(0, moving+1+rows, len(from)).Convert(tensor.I32)
			leaves := []tensor.Value{v[1], v[2], own, at(moving), at(0), at(1), v[0].Slice(0, 2, 4).At(v[3]), v[0].Slice(0, 4, 4+groups).At(label)}
			x := expression(rng, &leaves, 1+trial%4)
			if trial%2 == 0 { // the square of a sum, with weights of either sign
				x = x.Add(leaves[4+trial/2%4].Mul(own)).Sub(v[2]).Square().Mul(expression(rng, &leaves, trial%3))
			}
			return x.Sum()
		})
		if u.before == nil {
			continue
		}
		if !u.readsRows(rows) {
			summed++
		}
		to := slices.Clone(from)
		for i := range moving {
			to[i] = rng.NormFloat64()
		}
		got, want := u.at(t, from, to, data)
		size := 1.0
		for _, x := range want {
			if !math.IsNaN(x) {
				size = max(size, math.Abs(x))
			}
		}
		for i := range want { // the original's gradient may be NaN in masked rows
			if !(math.Abs(got[i]-want[i]) <= 1e-10*size) && !(i > 0 && math.IsNaN(want[i])) {
				t.Fatalf("trial %d: %v, from rows %v\n%s", trial, got, want, u.plain)
			}
		}
	}
	if summed < 500 {
		t.Errorf("%d sums read no row", summed)
	}
}

// TestHoistFixedPrecision checks a weighted regression on a year and a duplicated column, whose outcome is 10⁹ standard
// deviations from 0. Near the solution, the error is at most a few times the original's; XᵀX would lose all precision.
func TestHoistFixedPrecision(t *testing.T) {
	const rows, moving = 1000, 4
	rng := rand.New(rand.NewPCG(40, 4))
	fit := []float64{1e9, 3, 1, 1}
	x, y, from := make([]float64, rows*moving), make([]float64, rows), append(slices.Clone(fit), make([]float64, rows)...)
	for i := range rows {
		year, twice := 1e6+rng.NormFloat64(), rng.NormFloat64()
		copy(x[i*moving:], []float64{1, year, twice, twice})
		from[moving+i] = math.Exp(rng.NormFloat64())
		y[i] = 1e9 + 3*year + 2*twice + from[moving+i]*rng.NormFloat64()
	}
	data := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{rows, moving}, x), tensor.ArrayOf(tensor.F64, []int{rows}, y)}
	u := turnOf(t, moving, len(from), data, func(v []tensor.Value) tensor.Value {
		return v[2].Sub(v[1].Dot(v[0].Slice(0, 0, moving))).Div(v[0].Slice(0, moving, len(from))).Square().Sum()
	})
	if u.before == nil || u.readsRows(rows) {
		t.Fatal("the rows stay")
	}
	ofSums, ofRows := make([]float64, 1+moving), make([]float64, 1+moving)
	for range 20 {
		to, along, apart := slices.Clone(from), 0.02*rng.NormFloat64(), 10*rng.NormFloat64()
		to[0], to[1], to[2], to[3] = to[0]-1e6*along+0.02*rng.NormFloat64(), to[1]+along, to[2]+apart, to[3]-apart
		got, plain := u.at(t, from, to, data)
		for k, want := range exactSquares(x, y, to) {
			ofSums[k], ofRows[k] = ofSums[k]+math.Abs(got[k]-want), ofRows[k]+math.Abs(plain[k]-want)
		}
		from = to
	}
	for k := range ofSums {
		if !(ofSums[k] <= 3*ofRows[k]) {
			t.Errorf("figure %d is off by %.3g, and by %.3g from the rows", k, ofSums[k], ofRows[k])
		}
	}
}

// TestHoistSumsPrecision is TestHoistFixedPrecision for uncentred statistics. Their error is equivalent to rounding
// each outcome a few more times in the same direction.
func TestHoistSumsPrecision(t *testing.T) {
	const rows, moving, level = 100, 4, 1e9
	rng := rand.New(rand.NewPCG(49, 4))
	x, y := make([]float64, rows*moving), make([]float64, rows)
	for i := range rows {
		year, twice := 1e6+rng.NormFloat64(), rng.NormFloat64()
		copy(x[i*moving:], []float64{1, year, twice, twice})
		y[i] = level + 3*year + 2*twice + rng.NormFloat64()
	}
	data := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{rows, moving}, x), tensor.ArrayOf(tensor.F64, []int{rows}, y)}
	u := turnOf(t, moving, moving, data, func(v []tensor.Value) tensor.Value { return v[2].Sub(v[1].Dot(v[0])).Square().Sum() })
	if u.before == nil || u.readsRows(rows) {
		t.Fatal("the rows stay")
	}
	nowhere := slices.Repeat([]float64{math.NaN()}, moving)
	for range 20 {
		along, apart := 0.1*rng.NormFloat64(), 10*rng.NormFloat64()
		to := []float64{level - 1e6*along + 0.1*rng.NormFloat64(), 3 + along, 1 + apart, 1 - apart}
		got, _ := u.at(t, nowhere, to, data)
		for k, want := range exactSquares(x, y, slices.Concat(to, slices.Repeat([]float64{1}, rows))) {
			if size := []float64{1, 1, 1e6, 1, 1}[k]; !(math.Abs(got[k]-want) <= 4*0x1p-52*level*rows*size) {
				t.Errorf("figure %d is %v, want %v", k, got[k], want)
			}
		}
	}
}

// TestHoistSumsFewRows checks that small sums are left alone, and that in larger ones some or all masked rows may be
// NaN.
func TestHoistSumsFewRows(t *testing.T) {
	for _, rows := range []int{0, 1, 2, 3, 8, 9} {
		for _, seen := range []int{0, 1, 2, 3, rows} {
			y := make([]float64, rows)
			for i := range y {
				y[i] = math.Sqrt(float64(seen - 1 - i))
			}
			data, at := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{rows}, y)}, []float64{0.3}
			u := turnOf(t, 1, 1, data, func(v []tensor.Value) tensor.Value {
				return tensor.Select(v[1].IsNaN(), 0.0, tensor.Select(v[1].IsNaN(), 0.0, v[1]).Sub(v[0].Reshape()).Square()).Sum()
			})
			if (u.before == nil) != (rows < 8) {
				t.Fatalf("%d rows stay: %t", rows, u.before == nil)
			}
			if u.before == nil {
				continue
			}
			if got, want := u.at(t, at, at, data); !slices.EqualFunc(got, want, func(x, y float64) bool { return math.Abs(x-y) < 1e-13 }) {
				t.Errorf("%d of %d rows: %v, from rows %v", seen, rows, got, want)
			}
		}
	}
}

// exactSquares returns Σ ((y - x·b) / s)² and its gradient by b, with 200 bits. The position has b and then s.
func exactSquares(x, y, position []float64) []float64 {
	wide := func(v float64) *big.Float { return big.NewFloat(v).SetPrec(200) }
	n := len(x) / len(y)
	sums := make([]*big.Float, 1+n)
	for k := range sums {
		sums[k] = wide(0)
	}
	for i := range y {
		r, s := wide(y[i]), wide(position[n+i])
		for k := range n {
			r.Sub(r, wide(0).Mul(wide(x[i*n+k]), wide(position[k])))
		}
		weighted := wide(0).Quo(r, s.Mul(s, s))
		sums[0].Add(sums[0], wide(0).Mul(r, weighted))
		for k := range n {
			sums[1+k].Add(sums[1+k], wide(0).Mul(wide(-2*x[i*n+k]), weighted))
		}
	}
	out := make([]float64, len(sums))
	for k, s := range sums {
		out[k], _ = s.Float64()
	}
	return out
}

// TestHoistFixedEmptyGroups checks that the values of empty groups, and masked data, may be NaN.
func TestHoistFixedEmptyGroups(t *testing.T) {
	const rows, moving = 300, 3
	y, position := make([]float64, rows), append([]float64{2, -1, 0.5}, make([]float64, rows)...)
	for i := range y {
		y[i], position[moving+i] = math.Sqrt(float64(i%7-1)), float64(i%2*2)
	}
	data := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{rows}, y)}
	u := turnOf(t, moving, len(position), data, func(v []tensor.Value) tensor.Value {
		own := v[0].Slice(0, 0, moving).At(v[0].Slice(0, moving, moving+rows).Convert(tensor.I32)).Log()
		return tensor.Select(v[1].IsNaN(), 0.0, v[1].Sub(own).Square().Add(own)).Sum()
	})
	got, want := u.at(t, position, position, data)
	if !(math.Abs(got[0]-want[0]) < 1e-12*want[0]) || got[2] != 0 || slices.ContainsFunc(got, math.IsNaN) {
		t.Errorf("%v, from rows %v", got, want)
	}
}
