package chain

import (
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// stepAlone is the warmup of kernels without gradients whose step size, if they have one, is a factor near 1: no leapfrog step could tell it, so
// there is no search. They have no metric.
func stepAlone() warmupOf[adapt.State] {
	w := stepAndMetric()
	steer := w.steer
	w.steer = func(t *tracer, target bundle.Target) (*steering[adapt.State], error) {
		s, err := steer(t, target)
		a := s.Adapter.(adapter)
		s.tune = func(_ rng.Key, _ bundle.Env, _ kernels.Point, x adapt.State, in []tensor.Value) (adapt.State, []tensor.Value) {
			return a.settle(x, in[0]), nil
		}
		return s, err
	}
	return w
}

// lateAdjusted is stepAndMetric for a kernel that is on its way to the posterior for as long as the metric adapts: where chains adapt together, until they agree.
func lateAdjusted() warmupOf[adapt.State] {
	w := stepAndMetric()
	steer := w.steer
	w.steer = func(t *tracer, target bundle.Target) (*steering[adapt.State], error) {
		s, err := steer(t, target)
		s.early = func(phase tensor.Value) tensor.Value {
			early := tensor.In(phase, false)
			for kind := adapt.WindowFast; kind <= adapt.WindowPooled; kind++ {
				// Chains on their own end with a WindowFast.
				if kind.AdaptsMetric() || kind.Barrier() || kind == adapt.WindowFast && t.cfg.Pooled {
					early = early.Or(phase.Eq(int(kind)))
				}
			}
			return early
		}
		return s, err
	}
	return w
}
