package wasm_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// shard is a sum over rows with every kind of term of a multilevel model, in the form that package reduce gives it.
type shard struct {
	float                   tensor.DType
	height, levels, columns int
	family                  string
	masked                  bool // the shard may have fewer rows than its height
}

const splinePieces = 5

var families = map[string]func(y, eta tensor.Value) tensor.Value{
	"bernoulli": func(y, eta tensor.Value) tensor.Value { return y.Mul(eta).Softplus().Neg() },
	"poisson":   func(y, eta tensor.Value) tensor.Value { return y.Mul(eta).Sub(eta.Exp()) },
	"student":   func(y, eta tensor.Value) tensor.Value { return y.Sub(eta).Square().Log1p().Mul(-2.5) },
	"categorical": func(y, eta tensor.Value) tensor.Value {
		logits := tensor.Concat(1, tensor.ZerosLike(y).ExpandDims(1), eta.ExpandDims(1), eta.Mul(y).ExpandDims(1))
		largest := logits.MaxOver(1)
		return eta.Sub(logits.Sub(largest.ExpandDims(1)).Exp().Sum(1).Log()).Sub(largest)
	},
	"gamma": func(y, eta tensor.Value) tensor.Value { return eta.Exp().Add(y.Abs()).Lgamma() },
}

// width returns the number of values: a slope, a basis, a spline, random intercepts, and random intercepts with slopes.
func (s shard) width() int { return 1 + s.columns + 2*splinePieces + 3*s.levels }

// sum is the log likelihood. The columns are F64 whatever the values are.
func (s shard) sum(v []tensor.Value) []tensor.Value {
	values, rows, shop, product := v[0], v[1], v[5], v[6]
	y, x, basis := v[2].Convert(s.float), v[3].Convert(s.float), v[4].Convert(s.float)
	next := func(n int) tensor.Value {
		part := values.Slice(0, 0, n)
		values = values.Slice(0, n, values.Dim(0))
		return part
	}
	eta := next(1).Reshape().Mul(x).Add(basis.MatMul(next(s.columns)))
	place := x.Add(2.5)
	piece, t := place.Floor().Convert(tensor.I32), place.Sub(place.Floor())
	eta = eta.Add(next(splinePieces).At(piece).Mul(t).Add(next(splinePieces).At(piece)))
	eta = eta.Add(next(s.levels).At(shop))
	both := next(2*s.levels).Reshape(s.levels, 2).Take(product, 0)
	eta = eta.Add(both.Slice(1, 0, 1).Squeeze(1)).Add(both.Slice(1, 1, 2).Squeeze(1).Mul(x))
	each := families[s.family](y, eta)
	if s.masked {
		each = tensor.Select(tensor.Iota(tensor.I32, 0, s.height).Lt(rows), each, 0.0)
	}
	return []tensor.Value{each.Sum()}
}

// arguments returns random ones for some lanes, with indices on both sides of their range.
func (s shard) arguments(r *rand.Rand, lanes, rows int) []*tensor.Array {
	values := random(r, s.width(), lanes).Float64s()
	for i := range values {
		values[i] /= 4
	}
	index := func() *tensor.Array {
		a := indices(r, s.height, s.levels+2)
		for i := range a.Bits {
			a.Bits[i] = uint64(uint32(a.Bits[i] - 1))
		}
		return a
	}
	return []*tensor.Array{
		tensor.ArrayOf(s.float, []int{s.width(), lanes}, values), {DType: tensor.I32, Bits: []uint64{uint64(rows)}},
		random(r, s.height), random(r, s.height), random(r, s.height, s.columns), index(), index(),
	}
}

// programs returns the value and gradient for one chain, and for some lanes.
func (s shard) programs(t testing.TB, lanes int) (one, many *tensor.Func) {
	column := func(d tensor.DType, more ...int) tensor.Param {
		return tensor.Param{Name: "column", DType: d, Shape: append([]int{s.height}, more...), Finite: d.IsFloat()}
	}
	in := []tensor.Param{
		{Name: "values", DType: s.float, Shape: []int{s.width()}}, {Name: "rows", DType: tensor.I32},
		column(tensor.F64), column(tensor.F64), column(tensor.F64, s.columns), column(tensor.I32), column(tensor.I32),
	}
	one, err := tensor.Trace("shard", s.float, in, s.sum)
	if err == nil {
		one, err = grad.ValueAndGrad(one, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	one = simplify.Run(one)
	batched := make([]bool, len(in))
	batched[0] = true
	if many, err = vmap.Of(one, lanes, batched); err != nil {
		t.Fatal(err)
	}
	return one, many
}

// check compares the lanes with the evaluator's results for each chain alone. The last lane has a NaN.
func (s shard) check(t *testing.T, r *rand.Rand, lanes int) {
	s.masked = r.IntN(2) == 0
	one, many := s.programs(t, lanes)
	rows := r.IntN(s.height)
	what := fmt.Sprintf("%+v, %d rows, %d lanes", s, rows, lanes)
	args := s.arguments(r, lanes, rows)
	args[0].Bits[len(args[0].Bits)-1] = tensor.EncodeFloat(s.float, math.NaN())
	want := []*tensor.Array{tensor.NewArray(s.float, []int{lanes}), tensor.NewArray(s.float, args[0].Shape)}
	for lane := range lanes {
		alone := append([]*tensor.Array{tensor.NewArray(s.float, []int{s.width()})}, args[1:]...)
		for i := range alone[0].Bits {
			alone[0].Bits[i] = args[0].Bits[i*lanes+lane]
		}
		results, err := eval.Run(one, alone)
		if err != nil {
			t.Fatal(err)
		}
		for k, result := range results {
			for i, bits := range result.Bits {
				want[k].Bits[i*lanes+lane] = bits
			}
		}
		if lane == 0 {
			sameBitsAs(t, what+", one alone", one, alone, results)
		}
	}
	sameBitsAs(t, what, many, args, want)
	defer wasm.WithoutMachineCode()()
	sameBitsAs(t, what+", WebAssembly alone", many, args, want)
}

// TestLanesHaveTheBitsOfLoneChains covers every remainder of the rows in a turn, and bases that need several tiles.
func TestLanesHaveTheBitsOfLoneChains(t *testing.T) {
	r := rand.New(rand.NewPCG(11, 12))
	for _, float := range []tensor.DType{tensor.F64, tensor.F32} {
		shard{float: float, height: 1031, levels: 40, columns: 7, family: "bernoulli"}.check(t, r, 8)
	}
	defer wasm.LowerLimits()()
	for _, float := range []tensor.DType{tensor.F64, tensor.F32} {
		for _, lanes := range []int{4, 8} {
			for i, family := range []string{"bernoulli", "poisson", "student", "gamma", "categorical"} {
				shard{float: float, height: 32*r.IntN(3) + 12 + i, levels: 1 + r.IntN(9), columns: 1 + r.IntN(15), family: family}.check(t, r, lanes)
			}
		}
		shard{float: float, height: 45, levels: 3, columns: 5, family: "poisson"}.check(t, r, 5)
	}
}

// TestLanesMakeOnePass: all that reads rows is one pipeline, in 256-bit code.
func TestLanesMakeOnePass(t *testing.T) {
	if !native.Assembles() {
		t.Skip("skipped: this processor has no AVX2")
	}
	for _, float := range []tensor.DType{tensor.F64, tensor.F32} {
		for _, lanes := range []int{4, 8} {
			memory := func(height int) int {
				_, f := shard{float: float, height: height, levels: 9, columns: 7, family: "categorical", masked: true}.programs(t, lanes)
				pipelines, err := wasm.Pipelines(f)
				if err != nil {
					t.Fatal(err)
				}
				calls, err := wasm.LongLoops(f)
				if err != nil || len(pipelines) != 1 || calls != 1 {
					t.Errorf("%s, %d lanes: pipelines of %v stages, and %d calls of 256-bit code (%v); want one of each", float, lanes, pipelines, calls, err)
				}
				bytes, _ := wasm.Memory(f)
				return bytes
			}
			const columnBytes, indexBytes = 8*(2+7) + 2*4, 4 // of a row; the spline's pieces stay in memory
			if perRow := (memory(8192) - memory(4096)) / 4096; perRow > columnBytes+indexBytes {
				t.Errorf("%s, %d lanes: a row takes %d bytes, of which its columns are %d", float, lanes, perRow, columnBytes)
			}
		}
	}
}

// TestScattersOfRows: rows of any width are added in index order, and those with an index out of range are dropped.
func TestScattersOfRows(t *testing.T) {
	defer wasm.LowerLimits()()
	r := rand.New(rand.NewPCG(13, 14))
	for _, float := range []tensor.DType{tensor.F64, tensor.F32} {
		for i, row := range [][]int{{4}, {8}, {12}, {2, 8}, {3, 4}, {6}} {
			rows, levels := 30+9*i, 4+i%2
			index := indices(r, rows, levels)
			for _, outside := range []int32{-1, int32(levels), math.MinInt32, math.MaxInt32} {
				index.Bits[r.IntN(rows)] = uint64(uint32(outside))
			}
			args := []*tensor.Array{random(r, append([]int{levels}, row...)...), index, random(r, append([]int{rows}, row...)...)}
			f := traceOn(t, args, func(v []tensor.Value) []tensor.Value {
				table, updates := v[0].Convert(float), v[2].Convert(float)
				read := table.Take(v[1], 0).Mul(updates)
				return []tensor.Value{table.ScatterAdd(0, v[1], read), table.ScatterAdd(0, v[1].Sub(1), updates)}
			})
			sameBits(t, fmt.Sprintf("%s, rows of %v", float, row), f, args)
		}
	}
}

// TestStacks: what is written once for each layer of an array [rows, k, lanes] keeps its bits, also the sign of a zero.
func TestStacks(t *testing.T) {
	defer wasm.LowerLimits()()
	r := rand.New(rand.NewPCG(17, 18))
	sum := func(x tensor.Value, from, to int, order tensor.SumOrder) tensor.Value {
		return tensor.Emit(tensor.OpReduceSum, &tensor.Attr{Axis: from, Axis2: to, Order: order}, x)
	}
	for _, shape := range [][]int{{35, 1, 4}, {13, 2, 8}, {42, 3, 4}, {9, 6, 8}} {
		args := []*tensor.Array{random(r, shape...), random(r, 5, shape[1], shape[2]), indices(r, shape[0], 7)}
		f := traceOn(t, args, func(v []tensor.Value) []tensor.Value {
			x := v[1].Take(v[2], 0).Mul(v[0])
			padded := tensor.Emit(tensor.OpPad, &tensor.Attr{Start: []int{0, 1, 0}, Limit: []int{0, 2, 0}}, x, tensor.In(x, 0.5))
			steps := &tensor.Attr{Start: []int{0, 1, 0}, Limit: padded.Shape(), Step: []int{1, 2, 1}}
			out := []tensor.Value{
				v[1].ScatterAdd(0, v[2], x), tensor.Emit(tensor.OpSlice, steps, padded.Neg()),
				x.Prod(1), x.MinOver(1), x.MaxOver(1), x.Gt(0).Any(1), x.Gt(0).All(1), x.MaxOver(0), x.Gt(0).Sum(1),
			}
			for _, order := range []tensor.SumOrder{tensor.SumLanes, tensor.SumIndex} {
				out = append(out, sum(x, 0, 1, order), sum(x, 1, 2, order), sum(x, 0, 2, order), sum(x.Mul(0.0), 1, 2, order))
			}
			return out
		})
		sameBits(t, fmt.Sprint(shape), f, args)
	}
}

// traceOn traces fn with parameters like args.
func traceOn(t *testing.T, args []*tensor.Array, fn func(v []tensor.Value) []tensor.Value) *tensor.Func {
	t.Helper()
	var in []tensor.Param
	for _, a := range args {
		in = append(in, tensor.Param{Name: "p", DType: a.DType, Shape: a.Shape})
	}
	f, err := tensor.Trace("test", tensor.F64, in, fn)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// BenchmarkLanes reports the time of a value and gradient for each row and chain.
func BenchmarkLanes(b *testing.B) {
	for _, float := range []tensor.DType{tensor.F64, tensor.F32} {
		for _, lanes := range []int{4, 8} {
			b.Run(fmt.Sprintf("%s/%d", float, lanes), func(b *testing.B) {
				s := shard{float: float, height: 16384, levels: 3000, columns: 8, family: "bernoulli"}
				_, f := s.programs(b, lanes)
				session := sessionWith(b, wasm.Engine{}, f, s.arguments(rand.New(rand.NewPCG(1, 2)), lanes, s.height))
				for b.Loop() {
					if err := session.Run(); err != nil {
						b.Fatal(err)
					}
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*s.height*lanes), "ns/row")
			})
		}
	}
}
