package lower

import (
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// sumsBy returns the sums of terms by a form.
func sumsBy(t *testing.T, form func(rows, idx tensor.Value, targets int) tensor.Value, terms, index []float64, targets int) []float64 {
	t.Helper()
	shape := []int{len(terms)}
	params := []tensor.Param{{Name: "rows", DType: tensor.F64, Shape: shape}, {Name: "idx", DType: tensor.I32, Shape: shape}}
	f := mustTrace(t, params, func(v []tensor.Value) []tensor.Value { return []tensor.Value{form(v[0], v[1], targets)} })
	return mustRun(t, f, tensor.ArrayOf(tensor.F64, shape, terms), tensor.ArrayOf(tensor.I32, shape, index))[0]
}

// TestFixedPointAccuracy compares with exact sums, for targets whose terms differ in size by 560 orders of magnitude. Half of
// the targets have terms that are all just below a power of two, which come closest to an overflow.
func TestFixedPointAccuracy(t *testing.T) {
	const targets = 57
	r := rand.New(rand.NewPCG(6, 0))
	var terms, index, want, allowed []float64
	for target := range targets {
		count, size := 1<<(target%8)-target%3%2, math.Ldexp(1, 33*(target-targets/2))
		exact, largest := new(big.Float).SetPrec(4096), 0.0
		for range count {
			x := size * r.NormFloat64()
			if target%2 == 0 {
				x = math.Nextafter(size, 0)
			}
			terms, index = append(terms, x), append(index, float64(target))
			exact.Add(exact, big.NewFloat(x))
			largest = max(largest, math.Abs(x))
		}
		sum, _ := exact.Float64()
		unit := 0x1p-60 * float64(count) * largest
		want = append(want, sum)
		allowed = append(allowed, float64(count)*unit/2+0x1p-52*math.Abs(sum))
	}
	got := sumsBy(t, fixedPointSums, terms, index, targets)
	for i := range want {
		if !(math.Abs(got[i]-want[i]) <= allowed[i]) {
			t.Errorf("target %d: %v, want %v ± %v", i, got[i], want[i], allowed[i])
		}
	}
	slices.Reverse(terms)
	slices.Reverse(index)
	if again := sumsBy(t, fixedPointSums, terms, index, targets); !slices.Equal(again, got) {
		t.Errorf("in reverse order the sums are %v, and before %v", again, got)
	}
}

// TestNonFiniteSums: each form gives what floating point gives, and only to the target that has the term.
func TestNonFiniteSums(t *testing.T) {
	inf, nan, most := math.Inf(1), math.NaN(), math.MaxFloat64
	cases := [][]float64{{1, 2}, {1, -inf}, {inf, -3, inf}, {inf, -inf}, {nan, 1}, {-inf, -inf}, {most, most}, {most, -most}, {0, 0}, {}, {0x1p-1022}}
	var terms, index []float64
	for target, list := range cases {
		terms = append(terms, list...)
		index = append(index, slices.Repeat([]float64{float64(target)}, len(list))...)
	}
	terms, index = append(terms, nan, inf), append(index, -1, float64(len(cases))) // which are dropped
	for _, form := range []func(rows, idx tensor.Value, targets int) tensor.Value{oneHotSums, fixedPointSums} {
		for target, got := range sumsBy(t, form, terms, index, len(cases)) {
			want := 0.0
			for _, x := range cases[target] {
				want += x
			}
			if got != want && !(math.IsNaN(got) && math.IsNaN(want)) {
				t.Errorf("the sum of %v is %v, want %v", cases[target], got, want)
			}
		}
	}
}

// TestGatheredScatter: the last of equal indices wins and those out of range are dropped, also where each lane has its own.
func TestGatheredScatter(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 0))
	for _, lanes := range [][]int{{}, {3}} {
		shape, rows, indices := []int{2, 6, 3}, []int{2, 9, 3}, append([]int{9}, lanes...)
		params := []tensor.Param{
			{Name: "x", DType: tensor.F64, Shape: shape}, {Name: "idx", DType: tensor.I32, Shape: indices}, {Name: "rows", DType: tensor.F64, Shape: rows},
		}
		f := mustTrace(t, params, func(v []tensor.Value) []tensor.Value { return []tensor.Value{v[0].Scatter(1, v[1].Sub(1), v[2])} })
		g := mustLower(t, CUDA, f)
		for range 20 {
			in := []*tensor.Array{random(r, tensor.F64, 0, shape...), random(r, tensor.I32, 8, indices...), random(r, tensor.F64, 0, rows...)}
			if got, want := mustRun(t, g, in...), mustRun(t, f, in...); !slices.Equal(got[0], want[0]) {
				t.Errorf("lanes %v: %v, want %v", lanes, got, want)
			}
		}
	}
}
