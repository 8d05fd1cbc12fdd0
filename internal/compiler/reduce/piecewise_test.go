package reduce

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// truncatedPowers returns the basis max(x - knot, 0)^degree.
func truncatedPowers(x tensor.Value, degree int, knots ...float64) tensor.Value {
	above := x.ExpandDims(1).Sub(knots).Max(0.0)
	basis := above
	for range degree - 1 {
		basis = basis.Mul(above)
	}
	return basis
}

// traceBasis returns a program of two columns from -2 to 6, and its arguments.
func traceBasis(t *testing.T, float tensor.DType, rows int, basis func(x, z tensor.Value) tensor.Value) (*tensor.Func, []*tensor.Array) {
	numbers := make([]float64, rows)
	for i := range numbers {
		numbers[i] = float64(i%65)/8 - 2
	}
	column := tensor.ArrayOf(float, []int{rows}, numbers)
	in := []tensor.Param{{Name: "position", DType: float}, {Name: "x", DType: float, Shape: column.Shape}, {Name: "z", DType: float, Shape: column.Shape}}
	f, err := tensor.Trace("basis", float, in, func(v []tensor.Value) []tensor.Value { return []tensor.Value{basis(v[1], v[2])} })
	if err != nil {
		t.Fatal(err)
	}
	return f, []*tensor.Array{tensor.NewArray(float, nil), column, column}
}

func TestPiecesOfBases(t *testing.T) {
	knots := []float64{0, 1, 3}
	for _, c := range []struct {
		name   string
		pieces int // 0 if the basis must stay a product
		basis  func(x, z tensor.Value) tensor.Value
	}{
		{"cubic", 4, func(x, _ tensor.Value) tensor.Value { return truncatedPowers(x, 3, knots...) }},
		{"falling", 4, func(x, _ tensor.Value) tensor.Value { return tensor.Sub(knots, x.ExpandDims(1)).Max(0.0) }},
		{"of a function", 4, func(x, z tensor.Value) tensor.Value { return truncatedPowers(x.Sin().Add(z), 2, knots...) }},
		{"one knot", 2, func(x, _ tensor.Value) tensor.Value { return tensor.Stack(1, x, x.Min(1.0)) }},
		{"no knot", 0, func(x, _ tensor.Value) tensor.Value { return tensor.Stack(1, x, x.Mul(x)) }},
		{"high degree", 0, func(x, _ tensor.Value) tensor.Value { return truncatedPowers(x, maxDegree+1, knots...) }},
		{"steps", 0, func(x, _ tensor.Value) tensor.Value { return x.ExpandDims(1).Ge(knots).Float() }},
		{"holes at the knots", 0, func(x, _ tensor.Value) tensor.Value {
			return x.ExpandDims(1).Lt(knots).Or(x.ExpandDims(1).Gt(knots)).Float()
		}},
		{"two covariates", 0, func(x, z tensor.Value) tensor.Value { return truncatedPowers(x, 1, knots...).Mul(z.ExpandDims(1)) }},
		{"knots from the data", 0, func(x, z tensor.Value) tensor.Value { return x.ExpandDims(1).Sub(z.Slice(0, 0, 3)).Max(0.0) }},
		{"rational", 0, func(x, _ tensor.Value) tensor.Value { return truncatedPowers(x, 1, knots...).Div(x.ExpandDims(1)) }},
		{"curved boundary", 0, func(x, _ tensor.Value) tensor.Value { return x.ExpandDims(1).Square().Max(knots) }},
	} {
		for _, float := range []tensor.DType{tensor.F32, tensor.F64} {
			f, _ := traceBasis(t, float, 65, c.basis)
			pieces := 0
			if p := newSource(f, nil).piecewiseOf(f.Body.Results[0]); p != nil {
				pieces = p.pieces()
			}
			if pieces != c.pieces {
				t.Errorf("%s, %s: %d pieces, want %d", c.name, float, pieces, c.pieces)
			}
		}
	}
}

// TestDistinctRowsOfLongBasis has rows that are told apart by a spline's covariate, and a basis only for the distinct ones.
func TestDistinctRowsOfLongBasis(t *testing.T) {
	basis, args := traceBasis(t, tensor.F64, minHornerRows, func(x, _ tensor.Value) tensor.Value { return truncatedPowers(x, 2, -3, 0, 1) })
	f, err := tensor.Trace("density", tensor.F64, basis.In, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{basis.ApplyWith(nil, v...)[0].Dot(v[0].Mul([]float64{1, -2, 3})).Sin().Sum()}
	})
	if err != nil {
		t.Fatal(err)
	}
	args[0] = tensor.ArrayOf(tensor.F64, nil, []float64{0.01})
	r, err := Run(f, func(param int) *tensor.Array { return args[param] })
	if err != nil || r == nil || r.Sums[0].Kinds != 65 {
		t.Fatalf("got %+v and %v, want 65 distinct rows", r, err)
	}
	want, err := eval.Run(f, args)
	if err != nil {
		t.Fatal(err)
	}
	got, err := eval.Run(r.Func, append(args, r.Data...))
	if err != nil {
		t.Fatal(err)
	}
	if a, b := got[0].Float64s()[0], want[0].Float64s()[0]; !(math.Abs(a-b) <= minHornerRows*0x1p-52*math.Abs(b)) {
		t.Errorf("the sum is %v, want %v", a, b)
	}
}

// TestLookupInSingles has knots that are uneven by less than the resolution of f32 at their distance from 0.
func TestLookupInSingles(t *testing.T) {
	const rows, far = 65, 1 << 16
	basis, args := traceBasis(t, tensor.F32, rows, func(x, _ tensor.Value) tensor.Value {
		return truncatedPowers(x.Add(float64(far)), 3, far, far+2+1.0/32, far+4)
	})
	in := slices.Clone(basis.In)
	in[0].Shape = []int{3}
	f, err := tensor.Trace("density", tensor.F32, in, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{basis.ApplyWith(nil, v[0].At(0), v[1], v[2])[0].Dot(v[0]).Sum()}
	})
	if err != nil {
		t.Fatal(err)
	}
	args[0] = tensor.ArrayOf(tensor.F32, []int{3}, []float64{1, 2, 3})
	c, err := CutRows(f, func(param int) *tensor.Array { return args[param] }, 0)
	if err != nil {
		t.Fatal(err)
	}
	sum, err := c.Sum(rows)
	if err != nil || !sum.Body.Contains(tensor.OpTake) {
		t.Fatalf("no lookup: %v", err)
	}
	got, err := eval.Run(sum, append([]*tensor.Array{args[0], tensor.ArrayOf(tensor.I32, nil, []float64{rows})}, c.Columns...))
	if err != nil {
		t.Fatal(err)
	}
	want, err := eval.Run(f, args)
	if err != nil {
		t.Fatal(err)
	}
	if a, b := got[0].Float64s()[0], want[0].Float64s()[0]; !(math.Abs(a-b) <= rows*0x1p-23*b) {
		t.Errorf("the sum is %v, want %v", a, b)
	}
}

func TestLongBasisFromPieces(t *testing.T) {
	for float, tolerance := range map[tensor.DType]float64{tensor.F32: 1e-6, tensor.F64: 1e-14} {
		f, args := traceBasis(t, float, minHornerRows, func(x, _ tensor.Value) tensor.Value { return truncatedPowers(x.Div(3.0), 3, 0, 0.7, 1) })
		want, err := eval.Run(f, args)
		if err != nil {
			t.Fatal(err)
		}
		got := newSource(f, func(param int) *tensor.Array { return args[param] }).array(f.Body.Results[0]).Float64s()
		for i, x := range want[0].Float64s() {
			if !(math.Abs(got[i]-x) <= tolerance*(1+x)) {
				t.Fatalf("%s: element %d is %v, want %v", float, i, got[i], x)
			}
		}
	}
}
