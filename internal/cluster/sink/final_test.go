package sink_test

import (
	"errors"
	"log/slog"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestFinalStatusIsExact has a chain that is stuck at the mean of one parameter, which means and variances don't reveal.
func TestFinalStatusIsExact(t *testing.T) {
	r, random := newRuledWith(t, 16, transport.StopRule{}), rand.New(rand.NewPCG(1, 2))
	for range 10 {
		r.block(func(parameter, chain, _ int) float64 {
			if parameter == 1 && chain == 3 {
				return 0
			}
			return random.NormFloat64()
		})
	}
	s, err := sink.New(sink.Config{
		Path:    func(transport.RunID) string { return r.path },
		Files:   store.Options{FS: shelltest.Unsynced{}},
		Log:     slog.New(slog.DiscardHandler),
		Figures: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	live, final := transport.RunStatus{State: transport.Sampling}, transport.RunStatus{State: transport.Complete}
	if err := errors.Join(s.Describe(t.Context(), r, run, &live), s.Describe(t.Context(), r, run, &final), s.Close()); err != nil {
		t.Fatal(err)
	}
	estimate, _ := live.Worst()
	if rhat, _ := final.Worst(); !(estimate < 1.1) || !math.IsInf(rhat, 1) {
		t.Errorf("R-hat is %v while sampling and %v at the end, want about 1 and +Inf", estimate, rhat)
	}
	w := diag.Workspace{Columns: shelltest.Parameters}
	for i, draws := range r.drawn {
		got, want := final.Parameters[i], w.Summarise(draws, 0.9)
		if got.RHat != want.RHat || got.ESS != min(want.ESSBulk, want.ESSTail) {
			t.Errorf("the status has %+v, and the summary %+v", got, want)
		}
	}
}
