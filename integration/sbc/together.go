package sbc

import (
	"time"

	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/internal/sampler/chain"
)

// together returns draws of chains that adapt together, one after another, Thin times as many as are ranked. The chains have numbers of
// their own in each simulation.
func (s *simulator) together(i int, out *Calibration) ([][]float64, error) {
	n := (ranked*s.c.Thin + s.c.Chains - 1) / s.c.Chains
	chains, sinks := make([]*chain.Chain, s.c.Chains), make(sampling.Sinks, s.c.Chains)
	for k := range chains {
		var err error
		if sinks[k], err = sampling.NewSink(s.program.Sites(), s.c.Quantities); err != nil {
			return nil, err
		}
		chains[k] = s.program.NewChain(i*s.c.Chains+k, s.start)
	}
	if err := s.worker.Complete(chains, 1, s.c.Chain.Pooling(len(chains)), chain.Goal{Draws: n, Slice: time.Hour}, sinks); err != nil {
		return nil, err
	}
	leapfrogs := make([]int64, len(chains))
	for k, c := range chains {
		out.count(c, n)
		leapfrogs[k] = c.Totals().Leapfrogs
	}
	late := make([]bool, len(chains))
	if s.c.Late != nil {
		late = s.c.Late(leapfrogs)
	}
	draws := make([][]float64, len(s.c.Quantities))
	for k := range chains {
		for q := range draws {
			if !late[k] {
				draws[q] = append(draws[q], sinks[k].Draws[q]...)
			}
		}
	}
	return draws, nil
}
