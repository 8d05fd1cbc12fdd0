package sink

import (
	"math"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/cluster/pace"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Here is the progress of a local run, read from its directory.
type Here struct {
	Run       *store.Run
	State     transport.RunState
	Committed uint64  // draws over all chains
	Target    uint64  // draws over all chains
	Progress  float64 // completed fraction of warmup or, after warmup, of the draws; NaN if they cannot be read

	// As in transport.RunStatus, for an active run that calls WriteStatus.
	Phase       string
	Expected    uint64
	SecondsLeft float64
}

// Look returns the progress of the run in dir.
func Look(dir string) (*Here, error) {
	run, err := store.ReadRun(dir)
	if err != nil {
		return nil, err
	}
	s := &run.Settings
	out := &Here{Run: run, State: transport.Stopped, Target: uint64(s.Chains) * uint64(s.Draws), Progress: math.NaN(), SecondsLeft: math.NaN()}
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
	if !out.State.Ended() {
		out.readStatus(dir)
	}
	return out, nil
}

// WriteStatus stores the part of an active local run's progress that Look cannot derive from its draws.
func WriteStatus(dir string, s *transport.RunStatus) error {
	text, err := transport.Encode(&transport.RunStatus{
		Run: s.Run, State: s.State, Committed: s.Committed, Phase: s.Phase, Expected: s.Expected, SecondsLeft: s.SecondsLeft,
	})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, store.StatusFile), text, 0o644)
}

// readStatus adds what WriteStatus has stored. A file that is being written fails its checksum, and is ignored.
func (h *Here) readStatus(dir string) {
	text, err := os.ReadFile(filepath.Join(dir, store.StatusFile))
	if err != nil {
		return
	}
	m, _ := transport.Decode(text)
	s, ok := m.(*transport.RunStatus)
	if !ok || s.State.Ended() {
		return
	}
	h.Phase, h.Expected, h.SecondsLeft = s.Phase, s.Expected, s.SecondsLeft
	if s.State == transport.Sampling { // the directory may lag behind
		h.State = s.State
		h.Progress = pace.Drawn(s.Committed, s.Expected, h.Target)
	}
}
