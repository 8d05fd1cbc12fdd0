package sink

import (
	"math"

	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Here is the progress of a local run, read from its directory.
type Here struct {
	Run       *store.Run
	State     transport.RunState
	Committed uint64  // draws over all chains
	Target    uint64  // draws over all chains
	Progress  float64 // completed fraction of warmup or, after warmup, of the draws; NaN if they cannot be read
}

// Look returns the progress of the run in dir.
func Look(dir string) (*Here, error) {
	run, err := store.ReadRun(dir)
	if err != nil {
		return nil, err
	}
	s := &run.Settings
	out := &Here{Run: run, State: transport.Stopped, Target: uint64(s.Chains) * uint64(s.Draws), Progress: math.NaN()}
	if run.State == store.Done {
		out.State, out.Committed, out.Progress = transport.Complete, out.Target, 1
		return out, nil
	}
	r, err := store.Open(dir)
	if err != nil {
		return out, err
	}
	defer r.Close()
	for _, n := range r.Lengths(store.Sampling) {
		out.Committed += uint64(n)
	}
	out.Progress = float64(out.Committed) / float64(max(1, out.Target))
	warming := out.Committed == 0 && s.Warmup > 0 && run.Warmup == nil
	if warming {
		out.Progress = float64(r.Warmed()) / float64(s.Warmup)
	}
	switch {
	case run.State == store.Failed:
		out.State = transport.Failed
	case run.State == store.Running && r.Live() && warming:
		out.State = transport.Warming
	case run.State == store.Running && r.Live():
		out.State = transport.Sampling
	}
	return out, nil
}
