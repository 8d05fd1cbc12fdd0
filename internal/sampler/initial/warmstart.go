package initial

import (
	"errors"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/warmstart"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/model"
)

// warmStartWarmup is the shortest pooled warmup with 40 transitions to reach the new posterior, followed by two rounds
// for the step size.
const warmStartWarmup = 60

// WarmStart returns the configuration for a warm start. The chains start at draws of an earlier run of the model, and use
// the covariance of its draws as the metric. Unless the user chose a metric, this one stays fixed. Warmup then only
// adapts the step size, and is short unless its length was given.
func WarmStart(c plan.Config, m modeldata.Model, e warmstart.PreviousRun) (plan.Config, error) {
	b, err := m.Compile(c, c.ModelOptions(nil))
	if err != nil {
		return c, err
	}
	if b.Unconstrain == nil {
		return c, errors.New("the model's program file cannot map site values to unconstrained space")
	}
	sites, err := e.Sites(&b.Manifest)
	if err != nil {
		return c, err
	}
	if plan.HasMap(e.Run) && (c.Traits().FitsMap || c.Kernel == plan.KernelAuto && c.StepSize == 0) { // a mass matrix would rule it out
		if m.Notice != nil {
			m.Notice("no warm start: the earlier run used a transport map, and fitting a new one is faster")
		}
		return c, nil
	}
	positions, init, err := e.Starts(b.Unconstrain, sites, m.Columns, c.SeparateChains())
	if err != nil {
		return c, err
	}
	c.Like, c.Init.Text = e.Run.ID, init
	return withMetricOf(c, sites, positions)
}

// withMetricOf returns the configuration with the metric estimated from some positions.
func withMetricOf(c plan.Config, sites []model.SiteInfo, positions [][]float64) (plan.Config, error) {
	if k := c.Traits(); k.Lacks("metric") || k.Tempers() {
		return c, nil // population kernels need their full warmup
	}
	stays := c.Metric == plan.MetricAuto
	if stays {
		c.Metric = string(adapt.MetricUnit)
		if !c.WarmupGiven && c.Adapt != plan.AdaptPerChain {
			c.Warmup, c.Adapt = warmStartWarmup, plan.AdaptPooled
		}
	}
	var err error
	c.InverseMassMatrix.Text, err = warmstart.InverseMassMatrix(sites, positions, stays)
	return c, err
}
