package surrogate

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type observed struct {
	Y tensor.Value `drey:"y"`
}

// TestStartChoosesMode checks that the expansion is about the start's mode, even if the subset of shards lacks it.
func TestStartChoosesMode(t *testing.T) {
	location := func(c *model.Context, d observed) {
		c.Plate("row", d.Y.Dim(0)).Observe("y", dist.Cauchy(c.Sample("mu", dist.Normal(0, 100)), 1), d.Y)
	}
	for _, shard := range []int{100, pass.ShardRows} {
		y := make([]float64, 9*shard)
		for i := range y {
			if i < 4*shard || i >= 7*shard || i%100 == 0 {
				y[i] = 20
			}
		}
		for _, start := range []float64{0, 20} { // the other rows move each mode by about 0.1
			if at := expansion(t, location, model.Data{"y": y}, start); math.Abs(at.Centre[0]-start) > 0.5 {
				t.Errorf("%d rows, from %v: the centre is %v", len(y), start, at.Centre)
			}
		}
	}
}

// TestStartKeepsPenalty starts where a logit without successes has no curvature left.
func TestStartKeepsPenalty(t *testing.T) {
	logit := func(c *model.Context, d observed) {
		c.Plate("row", d.Y.Dim(0)).Observe("y", dist.BernoulliLogits(c.Sample("a", dist.Normal(0, 1000))), d.Y)
	}
	data := model.Data{"y": make([]float64, 50)}
	want, got := expansion(t, logit, data).Centre[0], expansion(t, logit, data, -15).Centre[0]
	if math.Abs(got-want) > 2*math.Sqrt(tolerance/maxPenalty) {
		t.Errorf("the centre is %v, and %v from the origin", got, want)
	}
}

// TestImpossibleStart checks that the origin replaces a start that some row rules out.
func TestImpossibleStart(t *testing.T) {
	rate := func(c *model.Context, d observed) {
		c.Plate("row", d.Y.Dim(0)).Observe("y", dist.Poisson(c.Sample("a", dist.Normal(0, 10)).Add(d.Y)), d.Y)
	}
	if at := expansion(t, rate, model.Data{"y": []float64{1, 5, 6}}, -2); math.Abs(at.Centre[0]) > 0.1 {
		t.Errorf("the centre is %v, want 0", at.Centre)
	}
}
