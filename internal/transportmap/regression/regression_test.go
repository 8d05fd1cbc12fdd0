package regression

import (
	"slices"
	"testing"

	"gonum.org/v1/gonum/mat"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

// TestRegression plants three terms in noisy vectors. They must be found, with the coefficients that gonum's weighted
// least squares gives.
func TestRegression(t *testing.T) {
	const points, size = 90, 4
	g := testmodels.NewGenerator(1)
	features := marginal.LinearFeatures(make([]float64, 3), []float64{1, 1, 1})
	truth := marginal.Expansion{Size: size, Terms: []marginal.Term{{}, {0, 0, 1}, {0, 1, 3}}, Coefficients: [][]float64{g.Normals(size, 1), g.Normals(size, 2), g.Normals(size, 1)}}
	exact := &marginal.LocalMap{Features: features, Mean: marginal.Expansions{truth}}
	var values, ys [][]float64
	for range points {
		theta := g.Normals(3, 1)
		v, _ := marginal.FeatureValues(features, theta)
		values, ys = append(values, v), append(ys, vec.Plus(exact.At(theta).Mean, 1, g.Normals(size, 0.01)))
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
