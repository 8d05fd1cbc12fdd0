package laplace

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"gonum.org/v1/gonum/mat"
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
		check("exp", x, exp(x), math.Exp(x))
		check("log", x, log(x), math.Log(x))
	}
	for epsilon := 0.01; epsilon < 2; epsilon += 0.01 {
		tangent, sine := rotation(epsilon)
		check("tan", epsilon/2, tangent, math.Tan(epsilon/2))
		check("sin", epsilon, sine, math.Sin(epsilon))
	}
}

// TestRegression plants three terms in noisy vectors. They must be found, with the coefficients that gonum's weighted
// least squares gives.
func TestRegression(t *testing.T) {
	const points, size = 90, 4
	g := generator{rand.New(rand.NewPCG(1, 2))}
	features := linearFeatures(make([]float64, 3), []float64{1, 1, 1})
	truth := expansion{size, []term{{}, {0, 0, 1}, {0, 1, 3}}, [][]float64{g.normals(size, 1), g.normals(size, 2), g.normals(size, 1)}}
	var values, ys [][]float64
	for range points {
		v, _ := featureValues(features, g.normals(3, 1))
		values, ys = append(values, v), append(ys, plus(expansions{truth}.at(v), 1, g.normals(size, 0.01)))
	}
	weights := each(g.normals(points, 0.3), exp)
	got := fitExpansion(features, values, weights, ys, ys, 0.01)
	for _, want := range truth.terms {
		if !slices.Contains(got.terms, want) || len(got.terms) > len(truth.terms)+1 {
			t.Fatalf("the terms are %v, want %v", got.terms, truth.terms)
		}
	}
	design, responses := mat.NewDense(points, len(got.terms), nil), mat.NewDense(points, size, nil)
	for i, w := range weights {
		for j, t := range got.terms {
			design.Set(i, j, w*t.at(values[i]))
		}
		responses.SetRow(i, scale(slices.Clone(ys[i]), w))
	}
	var want mat.Dense
	if err := want.Solve(design, responses); err != nil {
		t.Fatal(err)
	}
	if !mat.EqualApprox(mat.NewDense(len(got.terms), size, slices.Concat(got.coefficients...)), &want, 1e-10) {
		t.Errorf("the coefficients are %v, want %v", got.coefficients, want.RawMatrix().Data)
	}
}
