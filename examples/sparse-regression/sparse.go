// Package sparseregression finds sparse main effects and pairwise interactions without sampling a coefficient for each
// pair: Agrawal et al. (2019), "The Kernel Interaction Trick".
package sparseregression

import (
	_ "embed"
	"math"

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

// expected is the prior guess at the number of relevant predictors.
const expected = 3.0

// SparseRegression marginalises out the coefficients, so y is multivariate normal with the covariance implied by all
// main effects and pairwise interactions. beta and pair are the posterior means of those effects, given a draw's
// scales.
func SparseRegression(c *model.Context, d Rows) {
	rows, columns := float64(d.X.Dim(0)), float64(d.X.Dim(1))
	sigma := c.Sample("sigma", dist.HalfNormal(3))
	single := c.Sample("eta", dist.HalfCauchy(sigma.Mul(expected/math.Sqrt(rows)/(columns-expected))))
	slab := c.Sample("slab", dist.InverseGamma(3, 1)) // squared scale of the largest effects
	xi := c.Sample("xi", dist.InverseGamma(3, 1))
	double := single.Square().Mul(xi.Sqrt()).Div(slab)
	lambda := c.Plate("column", d.X.Dim(1)).Sample("lambda", dist.HalfCauchy(1))
	kappa := slab.Sqrt().Mul(lambda).Div(slab.Add(single.Mul(lambda).Square()).Sqrt())

	covariance := kernel(d.X.Mul(kappa), single, double).Add(tensor.Eye(d.X.Dim(0)).Mul(sigma.Square().Add(jitter)))
	y := c.Observe("y", dist.MultivariateNormal(0, covariance), d.Y)
	factor := covariance.Cholesky()
	weighted := d.X.Mul(factor.TriangularSolve(factor.TriangularSolve(y, true, false), true, true).ExpandDims(1))
	c.Deterministic("beta", single.Mul(kappa).Square().Mul(weighted.Sum(0)))
	scale := kappa.Mul(double.Sqrt())
	c.Deterministic("pair", scale.Mul(scale.ExpandDims(1)).Square().Mul(weighted.Transpose().MatMul(d.X)).Tril(-1))
}

const jitter = 1e-4

// kernel returns the covariance of a regression on an intercept, the columns of x and their pairwise products, whose
// coefficients have prior scales 1, single and double.
func kernel(x, single, double tensor.Value) tensor.Value {
	dot := x.MatMul(x.Transpose())
	products := dot.Square().Sub(x.Square().MatMul(x.Square().Transpose())).Mul(0.5)
	return dot.Mul(single.Square()).Add(products.Mul(double.Square())).Add(1)
}

//go:embed sparse.json
var rows []byte

// Data returns 40 rows of 8 predictors, with 3 main effects and one interaction, simulated by ../testdata/reference.py.
func Data() (drey.Data, error) { return drey.ParseData("sparse.json", rows) }
