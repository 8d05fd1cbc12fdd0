package formula

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

const lookupRows = 300

// lookupData has a covariate with ties at its knots, one that is far from 0, and a skewed one.
func lookupData(r *rand.Rand) model.Data {
	var y, tied, far, skewed, w []float64
	var g, wide []string
	for i := range lookupRows {
		y, w = append(y, float64(r.IntN(2))), append(w, r.NormFloat64())
		tied, far, skewed = append(tied, float64(i%41)), append(far, 1e5+100*r.Float64()), append(skewed, r.ExpFloat64()/100)
		g, wide = append(g, fmt.Sprint("g", r.IntN(3))), append(wide, fmt.Sprint("level", i%30))
	}
	return model.Data{"y": y, "tied": tied, "far": far, "skewed": skewed, "w": w, "g": g, "wide": wide}
}

// randomSpline returns a term with a spline of one covariate.
func randomSpline(r *rand.Rand, kind int, x string) string {
	k := 5 + r.IntN(8)
	by := []string{"", ", by = g", ", by = w"}[r.IntN(3)]
	times := []string{"", ":g", ":w"}[r.IntN(3)]
	return []string{
		fmt.Sprintf("s(%s, k = %d%s)", x, k, by),
		fmt.Sprintf(`s(%s, bs = "cr", k = %d%s)`, x, k, by),
		fmt.Sprintf(`s(%s, bs = "cc", k = %d%s)`, x, k, by),
		fmt.Sprintf(`s(%s, bs = "cr", k = %d)`, x, 15+k), // more knots than are compared one by one
		fmt.Sprintf("te(%s, k = %d)", x, k),
		fmt.Sprintf("ns(%s, df = %d)%s", x, k-2, times),
		fmt.Sprintf("bs(%s, df = %d, degree = %d)%s", x, k+1, 1+r.IntN(5), times),
	}[kind%7]
}

// TestLookups compares the sum over a shard, which looks splines and factors up, with the rows' products with their bases.
func TestLookups(t *testing.T) {
	for seed := range 14 {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		covariates := []string{"tied", "far", "skewed", "log(skewed)"}
		r.Shuffle(len(covariates), func(i, j int) { covariates[i], covariates[j] = covariates[j], covariates[i] })
		terms := []string{randomSpline(r, seed, covariates[0]), randomSpline(r, r.IntN(7), covariates[1])}
		terms = append(terms, []string{"w", "wide", "wide:w", "(1 | wide)"}[r.IntN(4)])
		text := "y ~ " + strings.Join(terms, " + ") + "; family bernoulli"
		t.Run(text, func(t *testing.T) {
			m := must(must(Read(text)).New(model.F64, "m", lookupData(r)))
			b := must(model.Compile(m, model.Options{Chains: true}))
			run := m.Whole(b)
			if seed%2 == 1 { // its bases are columns
				run = must(m.Reduce(b))
			}
			cut := must(run.Cut(""))
			sum := must(cut.Sum(lookupRows))
			if hasMatrixOfRows(sum.Body) {
				t.Fatalf("the sum has a basis or a design matrix:\n%s", sum)
			}
			wantSameSums(t, r, cut, sum)
		})
	}
}

func hasMatrixOfRows(r *tensor.Region) bool {
	return slices.ContainsFunc(r.Nodes, func(n *tensor.Node) bool {
		isMatrix := func(v tensor.Value) bool { return slices.Contains(v.Shape(), lookupRows) && v.Size() > lookupRows }
		return slices.ContainsFunc(n.In, isMatrix) || slices.ContainsFunc(n.Regions, hasMatrixOfRows)
	})
}

// wantSameSums compares the value and the gradient of Cut.Sum with those of Cut.Each, also beyond the outer knots.
func wantSameSums(t *testing.T, r *rand.Rand, cut *reduce.Cut, sum *tensor.Func) {
	each := must(cut.Each(lookupRows))
	plain := must(tensor.TraceLike(sum, func(args []tensor.Value) []tensor.Value {
		return []tensor.Value{each.ApplyWith(nil, args...)[0].Sum()}
	}))
	values := make([]float64, sum.In[0].Shape[0])
	for i := range values {
		values[i] = r.NormFloat64() / 100
	}
	args := []*tensor.Array{tensor.ArrayOf(tensor.F64, sum.In[0].Shape, values), tensor.ArrayOf(tensor.I32, nil, []float64{lookupRows})}
	args = append(args, cut.Shared...)
	for _, a := range cut.Columns {
		if x := a.Float64s(); a.DType.IsFloat() {
			low, high := slices.Min(x), slices.Max(x)
			x[0], x[1] = low-(high-low)/10, high+(high-low)/10
			a = tensor.ArrayOf(a.DType, a.Shape, x)
		}
		args = append(args, a)
	}
	got := must(eval.Run(must(grad.ValueAndGrad(sum, 0)), args))
	want := must(eval.Run(must(grad.ValueAndGrad(plain, 0)), args))
	// A knot near 1e5 is rounded by 1e-11, which is 1e-12 of a piece, and the rows add up.
	isNear := func(a, b float64) bool { return math.Abs(a-b) <= 1e-9*(1+math.Abs(b)) }
	for i, name := range []string{"value", "gradient"} {
		if !slices.EqualFunc(got[i].Float64s(), want[i].Float64s(), isNear) {
			t.Errorf("the %s is %v, want %v", name, got[i].Float64s(), want[i].Float64s())
		}
	}
}

// TestLookupBesideOutlier: the default smooth stays a lookup, unless the precision can't tell its knots apart beside the outlier.
func TestLookupBesideOutlier(t *testing.T) {
	for _, c := range []struct {
		precision model.Precision
		outlier   float64
		isLookup  bool
	}{{model.F64, 1e9, true}, {model.F64, -1e9, true}, {model.F32, 9999, true}, {model.F32, 1e9, false}, {model.F32, -1e9, false}} {
		r := rand.New(rand.NewPCG(1, 1))
		data := lookupData(r)
		data["tied"].([]float64)[5] = c.outlier
		sumIn := func(p model.Precision) (sum *tensor.Func, value float64) {
			m := must(must(Read("y ~ s(tied); family bernoulli")).New(p, "m", data))
			cut := must(m.Whole(must(model.Compile(m, model.Options{Chains: true}))).Cut(""))
			sum = must(cut.Sum(lookupRows))
			values := make([]float64, sum.In[0].Shape[0])
			for i := len(values) - 6; i < len(values); i++ { // the weights that shape the curve among the other rows
				values[i] = 1
			}
			args := []*tensor.Array{tensor.ArrayOf(sum.In[0].DType, sum.In[0].Shape, values), tensor.ArrayOf(tensor.I32, nil, []float64{lookupRows})}
			return sum, must(eval.Run(sum, slices.Concat(args, cut.Shared, cut.Columns)))[0].Float64s()[0]
		}
		sum, got := sumIn(c.precision)
		_, want := sumIn(model.F64)
		// Each row is rounded by about 1e-7 in f32.
		if isLookup := !hasMatrixOfRows(sum.Body); isLookup != c.isLookup || !(math.Abs(got-want) < 1e-6*lookupRows) {
			t.Errorf("%+v: the sum is %v, want %v; it is a lookup: %v", c, got, want, isLookup)
		}
	}
}

// TestBasesAreComputedOnce: a gradient that recomputed the basis of a smooth would take ten times as long.
func TestBasesAreComputedOnce(t *testing.T) {
	data := lookupData(rand.New(rand.NewPCG(1, 1)))
	for _, term := range []string{"s(far)", "s(far, k = 20)", `s(far, bs = "cr")`} {
		m := must(must(Read("y ~ "+term+"; family bernoulli")).New(model.F64, "m", data))
		f := must(model.Compile(m, model.Options{})).LogDensity
		_, hoisted, err := reduce.HoistData(f, func(param int) *tensor.Array { return m.Columns[param-1].Array() })
		if err != nil || !slices.ContainsFunc(hoisted, func(a *tensor.Array) bool { return len(a.Shape) == 2 && a.Shape[1] <= 20 }) {
			t.Errorf("%s: %d arrays are hoisted, and none is the basis: %v", term, len(hoisted), err)
		}
	}
}
