// Package berkeley is a multilevel binomial regression of the 1973 admissions to six Berkeley departments, by sex.
package berkeley

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Admissions has two rows for each department.
type Admissions struct {
	Dept         model.Groups `drey:"dept"`
	Male         tensor.Value `drey:"male"` // 0 or 1
	Applications tensor.Value `drey:"applications"`
	Admitted     tensor.Value `drey:"admit,optional"`
}

// Berkeley gives each department a random intercept and a correlated random slope for male applicants.
func Berkeley(c *model.Context, d Admissions) {
	mean := c.Sample("mean", dist.Normal(0, []float64{4, 1}), model.Dims("term"))
	spread := c.Sample("spread", dist.Expand(dist.HalfNormal(1), 2), model.Dims("term"))
	correlation := c.Sample("correlation", dist.LKJCholesky(2, 2))
	z := c.Plate("dept", d.Dept.Len()).Sample("z", dist.ToEvent(dist.Expand(dist.Normal(0, 1), d.Dept.Len(), 2), 1))
	terms := mean.Add(z.MatMul(correlation.Transpose()).Mul(spread)) // a row for each department
	level, advantage := terms.Slice(1, 0, 1).Squeeze(1), terms.Slice(1, 1, 2).Squeeze(1)
	c.Plate("dept", d.Dept.Len()).Deterministic("advantage", advantage)
	logits := level.At(d.Dept).Add(advantage.At(d.Dept).Mul(d.Male))
	c.Plate("row", d.Male.Dim(0)).Observe("admit", dist.BinomialLogits(d.Applications, logits), d.Admitted)
}

//go:embed berkeley.json
var rows []byte

// Data returns the admissions; the JSON file cites the source.
func Data() (drey.Data, error) { return drey.ParseData("berkeley.json", rows) }
