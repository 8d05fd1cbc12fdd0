package model_test

import (
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type grouped struct {
	Y      tensor.Value `drey:"y"`
	Group  tensor.Value `drey:"group,index=G"`
	Groups int          `drey:"G"`
}

func levels(c *model.Context, d grouped) {
	mu := c.Sample("mu", dist.Normal(0, 1))
	tau := c.Sample("tau", dist.HalfNormal(1))
	z := c.Plate("groups", d.Groups).Sample("z", dist.Normal(0, 1))
	c.Plate("rows", d.Group.Dim(0)).Observe("obs", dist.Normal(mu.Add(tau.Mul(z.At(d.Group))), 1), d.Y)
}

// TestScalarsMeetGroupsBeforeRows checks that mu + tau·z[group] is computed per group: no product or sum with a scalar is
// left between the gather and the data.
func TestScalarsMeetGroupsBeforeRows(t *testing.T) {
	_, b := compile(t, levels, model.Data{
		"y": []float64{1, 2, 3, 4, 5, 6}, "group": []int{0, 1, 1, 0, 1, 0}, "G": 2,
	})
	text := b.LogDensity.String()
	gather := strings.Index(text, "take(")
	if gather < 0 || strings.Count(text, "take(") != 1 {
		t.Fatalf("want one gather:\n%s", text)
	}
	if before := text[:gather]; !strings.Contains(before, "mul(") || strings.Count(text[gather:], "f64[6]") > 6 {
		t.Errorf("row-wise work is left after the gather:\n%s", text)
	}
}

type answers struct {
	Who  tensor.Value `drey:"who,index=2"`
	Said tensor.Value `drey:"said,index=3"`
}

// TestLogsOfWhatIsRead checks that a logarithm is taken of a table's elements, not of a row of it for each row of the data, and that the density is right.
func TestLogsOfWhatIsRead(t *testing.T) {
	data := model.Data{"who": []int{0, 1, 1, 0, 1}, "said": []int{0, 2, 1, 2, 2}}
	_, b := compile(t, func(c *model.Context, d answers) {
		p := c.Plate("person", 2).Sample("p", dist.Dirichlet([]float64{1, 1, 1}))
		sure := tensor.Select(tensor.Iota(tensor.I32, 0, 2).Eq(0).At(d.Who).ExpandDims(-1), p.At(d.Who), []float64{0.2, 0.3, 0.5})
		c.Plate("row", d.Who.Dim(0)).Observe("said", dist.Categorical(sure), d.Said)
	}, data)
	if text := simplify.Run(b.LogDensity).String(); regexp.MustCompile(`log\(%\d+\) f64\[5,3\]`).MatchString(text) {
		t.Errorf("there are logarithms of whole rows:\n%s", text)
	}
	p := [][]float64{{0.2, 0.3, 0.5}, {0.6, 0.1, 0.3}}
	values := tensor.ArrayOf(tensor.F64, []int{2, 3}, slices.Concat(p...))
	who, said := tensor.ArrayOf(tensor.I32, []int{5}, []float64{0, 1, 1, 0, 1}), tensor.ArrayOf(tensor.I32, []int{5}, []float64{0, 2, 1, 2, 2})
	position := runOn(t, b.Unconstrain, values, who, said)[0]
	densities := runOn(t, b.SiteLogDensity, position, who, said)
	want, prior := math.Log(0.2*0.5*0.3*0.5*0.5), 0.0
	for _, x := range densities[0].Float64s() {
		prior += x
	}
	jacobian := 0.0 // of the stick-breaking map: the product of a simplex's elements
	for _, row := range p {
		for _, x := range row {
			jacobian += math.Log(x)
		}
	}
	if got := runOn(t, b.LogDensity, position, who, said)[0].Float64s()[0]; !(math.Abs(got-prior-jacobian-want) < 1e-12) {
		t.Errorf("log density %v, want %v", got, prior+jacobian+want)
	}
}
