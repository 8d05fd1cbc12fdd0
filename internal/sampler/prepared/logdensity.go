package prepared

import (
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// LogDensity evaluates the posterior's log density without its gradient.
type LogDensity struct {
	*density.Values
	// Seconds is a static bound on the CPU time of one evaluation, without that of reading streamed rows.
	Seconds float64
}

// OpenLogDensity compiles the density of Posterior, and fails where that does. The caller closes it.
//
// Streamed rows are replaced by the run's Taylor expansion if it has one, and only the other terms are then exact.
// Otherwise each evaluation is a pass over them, as each of the run's gradients was.
func (p *Sampler) OpenLogDensity() (*LogDensity, error) {
	d, err := p.Posterior()
	if err != nil {
		return nil, err
	}
	if d.Tall == nil {
		return p.compileLogDensity(d.Run.LogDensity, d.Run.Columns)
	}
	if run := p.unmapped; p.Model.Rows != nil && run.Surrogate != nil && run.Surrogate.Expansion != nil {
		f, err := density.PromoteFunc(run.LogDensity, len(run.Columns))
		if err != nil {
			return nil, err
		}
		return p.compileLogDensity(f, run.Columns)
	}
	return &LogDensity{Values: d.ByPasses(), Seconds: d.Weight * p.Facts.Loops.Estimate(d.Model.LogDensity).Seconds}, nil
}

func (p *Sampler) compileLogDensity(f *tensor.Func, columns []dataset.Column) (*LogDensity, error) {
	values, err := density.OpenValues(p.Engines.For(engines.Checks), f, columns)
	if err != nil {
		return nil, err
	}
	return &LogDensity{Values: values, Seconds: p.Facts.Loops.Estimate(values.Program).Seconds}, nil
}
