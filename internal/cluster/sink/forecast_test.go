package sink_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/pkg/transport"
)

// TestExpectedDraws checks the forecast on independent draws, whose ESS is their number. An ESS from 640 draws has a
// relative error of about 10 %, and the next check is up to a quarter later.
func TestExpectedDraws(t *testing.T) {
	const chains, ess, target = 16, 4000, 16_000
	r := newRuledWith(t, chains, transport.StopRule{Every: 1, RHat: 1.1, ESS: ess})
	random := rand.New(rand.NewPCG(1, 2))
	for range 4 {
		r.block(func(_, _, _ int) float64 { return random.NormFloat64() })
	}
	s := r.sink()
	defer s.Close()
	if holds, _, err := s.CheckStopRule(t.Context(), r, run, 40); holds || err != nil {
		t.Fatal(holds, err)
	}
	status := &transport.RunStatus{Run: run, State: transport.Sampling, Committed: 40 * chains, Target: target}
	if got := s.ExpectedDraws(r.manifest, status); got < 0.7*ess || got > 2.2*ess {
		t.Errorf("%d draws are expected for an ESS of %d", got, ess)
	}
	status.Parameters = []transport.ParameterStatus{{ESS: 1e-300, RHat: math.Inf(1)}}
	if got := s.ExpectedDraws(r.manifest, status); got != target {
		t.Errorf("%d draws are expected of stuck chains, want all %d", got, target)
	}
	status.State = transport.Complete
	if got := s.ExpectedDraws(r.manifest, status); got != 0 {
		t.Errorf("%d draws are expected after the end", got)
	}
}
