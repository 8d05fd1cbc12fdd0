// Package horseshoe is sparse linear regression with a regularised horseshoe prior.
package horseshoe

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Rows has one column of X per candidate predictor.
type Rows struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y,optional"`
}

// largest is the slab scale: roughly the largest plausible coefficient.
const largest = 2.0

// Horseshoe shrinks coefficients towards 0 unless the data support them. Each has a local scale whose prior has much
// mass near 0 and a heavy tail. The slab regularises that tail, where chains would otherwise mix poorly: Piironen &
// Vehtari (2017), "Sparsity information and regularization in the horseshoe and other shrinkage priors".
func Horseshoe(c *model.Context, d Rows) {
	tau := c.Sample("tau", dist.HalfCauchy(0.1))
	column := c.Plate("column", d.X.Dim(1))
	lambda := column.Sample("lambda", dist.HalfCauchy(1))
	z := column.Sample("z", dist.Normal(0, 1))
	scale := lambda.Mul(tau)
	beta := column.Deterministic("beta", z.Mul(scale).Div(scale.Div(largest).Square().Add(1).Sqrt()))
	sigma := c.Sample("sigma", dist.HalfNormal(1))
	c.Plate("row", d.X.Dim(0)).Observe("y", dist.Normal(d.X.Dot(beta), sigma), d.Y)
}

//go:embed horseshoe.json
var rows []byte

// Data returns 50 rows of 20 predictors, 3 of them relevant, simulated by ../testdata/reference.py.
func Data() (drey.Data, error) { return drey.ParseData("horseshoe.json", rows) }
