package chain

import (
	"github.com/drey-sampler/drey/pkg/kernels"
)

func init() { register(mixedHMC()) }

// mixedHMC implements MixedHMC, which is plain HMC if no discrete site is sampled.
func mixedHMC() implementation {
	r := implement(MixedHMC, stepAndMetric(), hmcOf)
	plain := r.trace
	r.trace = func(t *tracer) (*traced, error) {
		k, spans, _ := t.cfg.discrete(&t.bundle.Manifest)
		if len(spans) == 0 {
			return plain(t)
		}
		mixed := kernels.MixedHMC{HMC: hmcOf(t.cfg.Kernels), Discrete: k, Spans: spans, Updates: t.cfg.DiscreteUpdates}
		blocks, err := t.cfg.GibbsBlocks(t.bundle)
		if err != nil {
			return nil, err
		}
		if blocks = blocks[1:]; len(blocks) == 0 { // drop the block of the discrete sites
			return traceWith(t, erase(mixed), stepAndMetric())
		}
		g, err := composeGibbs(t, erase(mixed), blocks)
		if err != nil {
			return nil, err
		}
		g.Mixed = spans
		return traceWith(t, erase(g), stepAndMetric())
	}
	return r
}
