package devicebench

import (
	"errors"
	"math"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The size of the logistic regression.
const rows, columns = 5000, 10

// models returns one model whose steps are nearly all bookkeeping, and one whose steps are nearly all gradient.
func models() ([]modeldata.Model, error) {
	small, err := model.New("eight schools", tensor.F64, eightSchools, model.Data{ // Rubin (1981)
		"y": []float64{28, 8, -3, 7, -1, 1, 18, 12}, "sigma": []float64{15, 10, 16, 11, 9, 11, 10, 18},
	})
	large, other := model.New("logistic regression", tensor.F64, logisticRegression, simulated())
	return []modeldata.Model{{Model: small}, {Model: large}}, errors.Join(err, other)
}

type schools struct {
	Y     tensor.Value `drey:"y"`
	Sigma tensor.Value `drey:"sigma"`
}

// eightSchools is the non-centred model, with a prior on tau whose light tail gives its SD a reliable standard error.
func eightSchools(c *model.Context, d schools) {
	mu, tau := c.Sample("mu", dist.Normal(0, 5)), c.Sample("tau", dist.HalfNormal(5))
	school := c.Plate("school", d.Sigma.Dim(0))
	school.Observe("obs", dist.Normal(school.Sample("z", dist.Normal(0, 1)).Mul(tau).Add(mu), d.Sigma), d.Y)
}

type table struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y"`
}

func logisticRegression(c *model.Context, d table) {
	beta := c.Plate("column", columns).Sample("beta", dist.Normal(0, 1))
	c.Plate("row", rows).Observe("obs", dist.BernoulliLogits(d.X.MatMul(beta)), d.Y)
}

// simulated returns data of the logistic regression, with coefficients from −0.5 to 0.4.
func simulated() model.Data {
	random := rng.NewStream(1, 0, 0, rng.PurposeSimulate, 0)
	x, y := make([][]float64, rows), make([]int, rows)
	for i := range x {
		eta := 0.0
		for j := range columns {
			x[i] = append(x[i], float64(4*random.Float64())-2)
			eta += float64(x[i][j] * (float64(j)/columns - 0.5))
		}
		if random.Float64()*(1+math.Exp(-eta)) < 1 {
			y[i] = 1
		}
	}
	return model.Data{"x": x, "y": y}
}
