package library

import (
	"context"
	"encoding/json"
	"math"
	"os"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/gp"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type surface struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y,optional"`
}

// TestPredictFunctions: new observations of a function follow the old ones, whether it is summed out or sampled, with the mean and the variance
// that scikit-learn has (pkg/gp/testdata/reference.py).
func TestPredictFunctions(t *testing.T) {
	var want struct {
		X, New  [][]float64
		Y       []float64
		Noise   float64
		Kernels map[string]struct {
			Mean       []float64
			Covariance [][]float64
		}
	}
	text, err := os.ReadFile("../../pkg/gp/testdata/reference.json")
	if err == nil {
		err = json.Unmarshal(text, &want)
	}
	if err != nil {
		t.Fatal(err)
	}
	kernel := gp.SquaredExponential([]float64{0.8, 2.5})
	for name, fn := range map[string]func(*model.Context, surface){
		"marginal": func(c *model.Context, d surface) {
			c.Sample("other", dist.Normal(0, 1))
			c.Observe("y", gp.Marginal(kernel, d.X, want.Noise), d.Y)
		},
		"written": func(c *model.Context, d surface) { // as people write it out, without this package
			c.Sample("other", dist.Normal(0, 1))
			apart := d.X.ExpandDims(1).Sub(d.X).Div([]float64{0.8, 2.5}).Square().Sum(-1)
			c.Observe("y", dist.MultivariateNormal(0, apart.Mul(-0.5).Exp().Add(tensor.Eye(d.X.Dim(0)).Mul(want.Noise*want.Noise))), d.Y)
		},
		"latent": func(c *model.Context, d surface) {
			f := gp.Latent(c, "f", kernel, d.X)
			c.Plate("row", d.X.Dim(0)).Observe("y", dist.Normal(f, want.Noise), d.Y)
		},
	} {
		ctx := context.Background()
		p, err := drey.Sample(ctx, fn, drey.Data{"x": want.X, "y": want.Y}, drey.Seed(testseed.Shift(1)), drey.Draws(2000))
		if err != nil {
			t.Fatal(err)
		}
		predicted, err := p.PredictRows(ctx, drey.Data{"x": want.New})
		if err != nil {
			t.Fatal(err)
		}
		for i, m := range want.Kernels["lengths"].Mean {
			sd := math.Sqrt(want.Kernels["lengths"].Covariance[i][i] + want.Noise*want.Noise)
			got, spread := moments(predicted, "y", i)
			if math.Abs(got-m) > 5*sd/math.Sqrt(4000) || math.Abs(spread/sd-1) > 5/math.Sqrt(2*4000) { // 8000 draws, of half as much use at least
				t.Errorf("%s, new row %d: %v ± %v, want %v ± %v", name, i, got, spread, m, sd)
			}
		}
		if name == "written" { // its own rows are drawn anew, as one vector
			continue
		}
		again, err := p.Predict(ctx) // the rows of the run: the function is near the data
		if err != nil {
			t.Fatal(err)
		}
		for i, y := range want.Y {
			if got, sd := moments(again, "y", i); math.Abs(got-y) > 0.3 || sd > 0.5 {
				t.Errorf("%s, row %d: %v ± %v, observed %v", name, i, got, sd, y)
			}
		}
	}
}
