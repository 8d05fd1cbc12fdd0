package reduce_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// indicatorDesign is a model matrix of an intercept, covariates and factors.
type indicatorDesign struct {
	rows, covariates int
	levels           []int
	dropsFirst       bool // treatment contrasts
	isCentred        bool
	hasSlopes        bool // the last factor's indicators are multiplied by a covariate
}

func (d indicatorDesign) matrix(rng *rand.Rand) *tensor.Array {
	columns := [][]float64{slices.Repeat([]float64{1}, d.rows)}
	for range d.covariates {
		x := make([]float64, d.rows)
		for i := range x {
			x[i] = rng.NormFloat64()
		}
		columns = append(columns, x)
	}
	for k, levels := range d.levels {
		factor := make([][]float64, levels)
		for j := range factor {
			factor[j] = make([]float64, d.rows)
		}
		for i := range d.rows {
			x := 1.0
			if d.hasSlopes && k == len(d.levels)-1 {
				x = rng.ExpFloat64()
			}
			factor[rng.IntN(levels)][i] = x
		}
		if d.dropsFirst {
			factor = factor[1:]
		}
		columns = append(columns, factor...)
	}
	x := make([]float64, d.rows*len(columns))
	for k, column := range columns {
		mean := 0.0
		if d.isCentred && k > 0 {
			for _, v := range column {
				mean += v / float64(d.rows)
			}
		}
		for i, v := range column {
			x[i*len(columns)+k] = v - mean
		}
	}
	return tensor.ArrayOf(tensor.F64, []int{d.rows, len(columns)}, x)
}

// designProducts are the ways to write the product of a matrix x with a position of twice its columns.
var designProducts = map[string]func(x, b tensor.Value) tensor.Value{
	"matrix times vector": func(x, b tensor.Value) tensor.Value { return x.MatMul(b.Reshape(2, -1).At(0)) },
	"vector times matrix": func(x, b tensor.Value) tensor.Value { return b.Reshape(2, -1).At(1).MatMul(x.Transpose()) },
	"sum of products":     func(x, b tensor.Value) tensor.Value { return x.Mul(b.Reshape(2, -1).At(0)).Sum(1) },
	"two outcomes":        func(x, b tensor.Value) tensor.Value { return x.MatMul(b.Reshape(-1, 2)).Mul([]float64{1, -2}).Sum(1) },
	"outcomes first": func(x, b tensor.Value) tensor.Value {
		return b.Reshape(2, -1).MatMul(x.Transpose()).Transpose().Mul([]float64{1, -2}).Sum(1)
	},
}

// reducedRegression reduces a regression on the matrix x, and compares its density and gradient with the plain ones. It returns
// the result, and the size of the largest array that this reads.
func reducedRegression(t *testing.T, rng *rand.Rand, x *tensor.Array, product func(x, b tensor.Value) tensor.Value, isNormal bool) (*reduce.Result, int) {
	t.Helper()
	random := func(n int) *tensor.Array {
		v := make([]float64, n)
		for i := range v {
			v[i] = rng.NormFloat64()
		}
		return tensor.ArrayOf(tensor.F64, []int{n}, v)
	}
	in := []*tensor.Array{random(2 * x.Shape[1]), x, random(x.Shape[0])}
	var params []tensor.Param
	for i, a := range in {
		params = append(params, tensor.Param{Name: fmt.Sprint("x", i), DType: a.DType, Shape: a.Shape})
	}
	f, err := tensor.Trace("regression", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
		residual := product(v[1], v[0]).Sub(v[2])
		if isNormal {
			return []tensor.Value{residual.Square().Sum()}
		}
		return []tensor.Value{residual.Softplus().Sum()}
	})
	if err != nil {
		t.Fatal(err)
	}
	r, err := reduce.Run(simplify.Run(f), func(param int) *tensor.Array { return in[param] })
	if err != nil {
		t.Fatal(err)
	}
	if r == nil {
		return nil, len(x.Bits)
	}
	want, all := valueAndGradient(t, f, in), slices.Concat(in, r.Data)
	for i, got := range valueAndGradient(t, r.Func, all) {
		if !(math.Abs(got-want[i]) <= 1e-10*max(1, math.Abs(want[i]))) {
			t.Fatalf("result %d is %v, want %v", i, got, want[i])
		}
	}
	largest := 0
	_, read := simplify.Used(r.Func, 1)
	for _, param := range read {
		largest = max(largest, len(all[param].Bits))
	}
	return r, largest
}

func TestIndicatorsBecomeLookups(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 8))
	for i := range 8 {
		d := indicatorDesign{
			rows: 300 + rng.IntN(400), covariates: rng.IntN(3), levels: []int{60 + rng.IntN(40), 30 + rng.IntN(20)}[:1+rng.IntN(2)],
			dropsFirst: i&1 > 0, isCentred: i&2 > 0, hasSlopes: i&4 > 0,
		}
		x := d.matrix(rng)
		for name, product := range designProducts {
			if _, largest := reducedRegression(t, rng, x, product, false); largest > 4*d.rows {
				t.Errorf("%s, %+v: the density reads an array of %d elements", name, d, largest)
			}
		}
	}
}

func TestLookupsFollowCosts(t *testing.T) {
	rng := rand.New(rand.NewPCG(9, 10))
	product := designProducts["matrix times vector"]
	for name, d := range map[string]indicatorDesign{
		"covariates":     {rows: 500, covariates: 30},
		"a small factor": {rows: 2000, levels: []int{5}},
		"few rows":       {rows: 50, levels: []int{40}},
	} {
		if r, _ := reducedRegression(t, rng, d.matrix(rng), product, false); r != nil {
			t.Errorf("%s: the density is rewritten", name)
		}
	}

	// Crossed factors have sufficient statistics only as a matrix.
	tall := indicatorDesign{rows: 5000, levels: []int{30, 30}}
	if r, largest := reducedRegression(t, rng, tall.matrix(rng), product, true); r == nil || len(r.Sums) != 1 || largest >= tall.rows {
		t.Errorf("a tall normal regression reads an array of %d elements", largest)
	}
	wide := indicatorDesign{rows: 1000, levels: []int{300, 200}}
	if _, largest := reducedRegression(t, rng, wide.matrix(rng), product, true); largest > wide.rows {
		t.Errorf("a wide normal regression reads an array of %d elements", largest)
	}

	// A single factor gives statistics for each level. Its index is an added column, so By names none of the model's.
	single := indicatorDesign{rows: 2000, levels: []int{200}}
	if r, _ := reducedRegression(t, rng, single.matrix(rng), product, true); r == nil || len(r.Sums) != 1 || r.Sums[0].Groups < 200 || len(r.Sums[0].By) > 0 {
		t.Error("a normal regression on one factor is not reduced by level")
	}
}

// TestLookupsKeepDigits has a column whose usual value is so large that subtracting it would erase the others.
func TestLookupsKeepDigits(t *testing.T) {
	rng := rand.New(rand.NewPCG(11, 12))
	d := indicatorDesign{rows: 400, levels: []int{60}}
	x := d.matrix(rng).Float64s()
	for row := range d.rows {
		if x[row*61] = -1e18; row%20 == 0 {
			x[row*61] = rng.NormFloat64()
		}
	}
	usualRowsAreFlat := func(x, b tensor.Value) tensor.Value { return x.MatMul(b.Reshape(2, -1).At(0).Abs()) }
	if _, largest := reducedRegression(t, rng, tensor.ArrayOf(tensor.F64, []int{d.rows, 61}, x), usualRowsAreFlat, false); largest > d.rows {
		t.Errorf("the density reads an array of %d elements", largest)
	}
}
