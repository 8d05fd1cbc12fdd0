// Package covtype is NumPyro's large-data example: it predicts from 54 features whether each of 581,012 forest plots
// has the most common cover type.
package covtype

import (
	"github.com/drey-sampler/drey"
	logisticregression "github.com/drey-sampler/drey/examples/logistic-regression"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Forest has one row per plot.
type Forest struct {
	Features tensor.Value `drey:"X"`          // [rows, columns], standardised, a column of ones included
	Cover    tensor.Value `drey:"y,optional"` // 1 for the most common cover type
}

// Covtype is a logistic regression.
func Covtype(c *model.Context, d Forest) {
	coefs := c.Plate("column", d.Features.Dim(1)).Sample("coefs", dist.Normal(0, 1))
	c.Plate("row", d.Features.Dim(0)).Observe("obs", dist.BernoulliLogits(d.Features.MatMul(coefs)), d.Cover)
}

// Rows is the size of the data set.
const Rows = 581_012

// Data returns simulated rows with the dimensions of the real data set, which drey does not include.
func Data() (drey.Data, error) { return logisticregression.Generate(Rows), nil }
