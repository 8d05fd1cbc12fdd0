package laplace

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"gonum.org/v1/gonum/mat"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/marginal"
	"github.com/drey-sampler/drey/internal/sampler/transportmap"
	"github.com/drey-sampler/drey/internal/sampler/vec"
)

func TestElementaryFunctions(t *testing.T) {
	check := func(name string, x, got, want float64) {
		t.Helper()
		if got != want && !(math.Abs(got-want) <= 1e-15*math.Abs(want)) && !(math.IsNaN(got) && math.IsNaN(want)) {
			t.Errorf("%s(%v) = %v, want %v", name, x, got, want)
		}
	}
	random := rand.New(rand.NewPCG(1, 2))
	xs := []float64{0, 1, -1, 1 + 1e-12, 1e-300, 1e300, -1e300, 699, -699, math.Inf(1), math.Inf(-1), math.NaN()}
	for range 10_000 {
		xs = append(xs, random.NormFloat64()*math.Exp(4*random.Float64()))
	}
	for _, x := range xs {
		check("exp", x, numeric.Exp(x), math.Exp(x))
		check("log", x, numeric.Log(x), math.Log(x))
	}
	for epsilon := 0.01; epsilon < 2; epsilon += 0.01 {
		tangent, sine := transportmap.rotation(epsilon)
		check("tan", epsilon/2, tangent, math.Tan(epsilon/2))
		check("sin", epsilon, sine, math.Sin(epsilon))
	}
}

// TestRegression plants three terms in noisy vectors. They must be found, with the coefficients that gonum's weighted
// least squares gives.
func TestRegression(t *testing.T) {
	const points, size = 90, 4
	g := testmodels.Generator{rand.New(rand.NewPCG(1, 2))}
	features := marginal.LinearFeatures(make([]float64, 3), []float64{1, 1, 1})
	truth := marginal.Expansion{size, []marginal.Term{{}, {0, 0, 1}, {0, 1, 3}}, [][]float64{g.Normals(size, 1), g.Normals(size, 2), g.Normals(size, 1)}}
	var values, ys [][]float64
	for range points {
		v, _ := marginal.FeatureValues(features, g.Normals(3, 1))
		values, ys = append(values, v), append(ys, vec.Plus(marginal.Expansions{truth}.at(v), 1, g.Normals(size, 0.01)))
	}
	weights := vec.Each(g.Normals(points, 0.3), numeric.Exp)
	got := fitExpansion(features, values, weights, ys, ys, 0.01)
	for _, want := range truth.Terms {
		if !slices.Contains(got.Terms, want) || len(got.Terms) > len(truth.Terms)+1 {
			t.Fatalf("the terms are %v, want %v", got.Terms, truth.Terms)
		}
	}
	design, responses := mat.NewDense(points, len(got.Terms), nil), mat.NewDense(points, size, nil)
	for i, w := range weights {
		for j, t := range got.Terms {
			design.Set(i, j, w*t.At(values[i]))
		}
		responses.SetRow(i, vec.Scale(slices.Clone(ys[i]), w))
	}
	var want mat.Dense
	if err := want.Solve(design, responses); err != nil {
		t.Fatal(err)
	}
	if !mat.EqualApprox(mat.NewDense(len(got.Terms), size, slices.Concat(got.Coefficients...)), &want, 1e-10) {
		t.Errorf("the coefficients are %v, want %v", got.Coefficients, want.RawMatrix().Data)
	}
}
