package chain

import (
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// stepOnly is the warmup of gradient-free kernels, which have no metric. Their step size, if any, is a factor near 1
// that a leapfrog step says nothing about, so there is no initial search.
func stepOnly() warmupOf[adapt.State] {
	w := stepAndMetric()
	steer := w.trace
	w.trace = func(t *tracer, target bundle.Target) (*tracedWarmup[adapt.State], error) {
		s, err := steer(t, target)
		a := s.Adapter.(adapter)
		s.tuneInputs = s.tuneInputs[:1] // only the event
		s.tune = func(_ rng.Key, _ bundle.Env, _ kernels.Point, x adapt.State, in []tensor.Value) (adapt.State, []tensor.Value) {
			return a.applyEvent(x, in[0]), nil
		}
		return s, err
	}
	return w
}

// lateAdjusted is stepAndMetric for a kernel that runs unadjusted for as long as the metric adapts. In pooled warmup
// that is until the chains agree.
func lateAdjusted() warmupOf[adapt.State] {
	w := stepAndMetric()
	steer := w.trace
	w.trace = func(t *tracer, target bundle.Target) (*tracedWarmup[adapt.State], error) {
		s, err := steer(t, target)
		s.early = func(phase tensor.Value) tensor.Value {
			early := tensor.In(phase, false)
			for kind := adapt.WindowFast; kind <= adapt.WindowPooled; kind++ {
				// Without pooling, the last WindowFast must be adjusted.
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
