package sink_test

import (
	"context"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/transport"
)

// monitored returns a sink that checks the run, and is closed with the test.
func (r *ruled) monitored() *sink.Sink {
	r.t.Helper()
	s, err := sink.New(sink.Config{
		Path:    func(transport.RunID) string { return r.path },
		Files:   store.Options{FS: shelltest.Unsynced{}},
		Log:     slog.New(slog.DiscardHandler),
		Figures: true,
	})
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { s.Close() })
	return s
}

// statusOnce returns the first status whose verdict meets a condition, and closes the sink that made it.
func (r *ruled) statusOnce(l sink.View, holds func(verdict.Verdict) bool) (*transport.RunStatus, verdict.Verdict) {
	r.t.Helper()
	s := r.monitored()
	defer s.Close()
	for end := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		status := &transport.RunStatus{State: transport.Sampling, Committed: uint64(len(r.drawn[0]) * len(r.drawn[0][0]))}
		if r.ending.State != "" {
			status.State = transport.Complete
		}
		if err := s.Describe(r.t.Context(), l, run, status.Committed > 0, status); err != nil {
			r.t.Fatal(err)
		}
		if v := verdict.OfStatus(status); holds(v) {
			return status, v
		} else if time.Now().After(end) {
			r.t.Fatalf("the verdict is still %+v", v)
		}
	}
}

func hasDraws(v verdict.Verdict) bool { return v.Draws > 0 }

func isFinal(v verdict.Verdict) bool { return v.Final }

// stored returns the verdict in the run's directory.
func (r *ruled) stored() (verdict.Verdict, bool) {
	r.t.Helper()
	about, err := store.ReadRun(r.path)
	if err != nil {
		r.t.Fatal(err)
	}
	return verdict.Stored(about)
}

func (r *ruled) end(seconds store.Float) {
	r.ending = sink.Ending{State: store.Done, Seconds: store.Seconds{Total: seconds}}
}

// soundRun returns a run of 16 chains that has converged.
func soundRun(t *testing.T) *ruled {
	r, random := newRuledWith(t, 16, transport.StopRule{}), rand.New(rand.NewPCG(testseed.Shift(1), 2))
	for range 10 {
		r.block(func(_, _, _ int) float64 { return random.NormFloat64() })
	}
	return r
}

// TestStatusIsExact has a chain that is stuck at the mean of one parameter, which means and variances don't reveal.
func TestStatusIsExact(t *testing.T) {
	r, random := newRuledWith(t, 16, transport.StopRule{}), rand.New(rand.NewPCG(1, 2))
	for range 10 {
		r.block(func(parameter, chain, _ int) float64 {
			if parameter == 1 && chain == 3 {
				return 0
			}
			return random.NormFloat64()
		})
	}
	live, early := r.statusOnce(r, hasDraws)
	r.end(1)
	final, last := r.statusOnce(r, isFinal)
	for _, v := range []verdict.Verdict{early, last} {
		if rhat, _ := v.Worst(); !math.IsInf(rhat, 1) || !v.Has(verdict.RHat) {
			t.Errorf("the verdict is %v, with R-hat %v", v, rhat)
		}
	}
	w := diag.Workspace{Columns: shelltest.Parameters}
	for i, draws := range r.drawn {
		want := w.Summarise(draws, 0.9)
		if got := live.Parameters[i]; got.RHat != want.RHat || got.ESS != want.ESSBulk {
			t.Errorf("a live status has %+v, and the summary %+v", got, want)
		}
		if got := final.Parameters[i]; got.RHat != want.RHat || got.ESS != min(want.ESSBulk, want.ESSTail) {
			t.Errorf("the last status has %+v, and the summary %+v", got, want)
		}
	}
}

// TestFinalVerdictIsStored follows a run through its end, an extension and a change of leader.
func TestFinalVerdictIsStored(t *testing.T) {
	r := soundRun(t)
	if _, v := r.statusOnce(r, hasDraws); v.State() != verdict.Converged || v.Final {
		t.Errorf("the live verdict is %+v", v)
	}
	r.end(1)
	if _, v := r.statusOnce(r, isFinal); v.Pending != verdict.Unreviewed || v.Label() != verdict.LabelConverged {
		t.Errorf("without a review, the final verdict is %+v", v)
	}
	want := r.verdict()
	want.Pending = verdict.Unreviewed
	if v, ok := r.stored(); !ok || !reflect.DeepEqual(v, want) {
		t.Errorf("the stored verdict is %+v (%v), want %+v", v, ok, want)
	}

	r.ending = sink.Ending{}
	r.block(func(_, chain, _ int) float64 { return 100 * float64(chain) })
	if _, v := r.statusOnce(r, hasDraws); v.Final || v.State() != verdict.NotConverged {
		t.Errorf("the verdict during an extension is %+v", v)
	}
	if v, ok := r.stored(); ok {
		t.Errorf("an extended run keeps its verdict %v", v)
	}
	r.end(2)
	_, extended := r.statusOnce(r, isFinal)
	want = r.verdict()
	want.Pending = verdict.Unreviewed
	if extended.Draws != 110 || !reflect.DeepEqual(extended, want) {
		t.Errorf("the verdict after an extension is %+v, want %+v", extended, want)
	}

	segments, _ := filepath.Glob(filepath.Join(r.path, "segment-*"))
	for _, name := range segments {
		if err := os.Remove(name); err != nil {
			t.Fatal(err)
		}
	}
	if v := listed(t, r.monitored(), r); len(segments) == 0 || !reflect.DeepEqual(v, extended) {
		t.Errorf("without the draws, another process lists %+v", v)
	}
}

// listed returns the run's verdict in a list, once its draws have been checked.
func listed(t *testing.T, s *sink.Sink, l sink.View) verdict.Verdict {
	for {
		if v := s.Verdicts(t.Context(), l, []transport.RunID{run})[0]; v.Pending != verdict.BeingChecked {
			return v
		}
		time.Sleep(time.Millisecond)
	}
}

// reviewed is a run that workers check. Their checks are nil until they have.
type reviewed struct {
	*ruled
	checks *store.Run
}

func (r *reviewed) Review(context.Context, transport.RunID) (*store.Run, bool, error) {
	return r.checks, r.checks == nil, nil
}

// TestVerdictAwaitsTheReview checks that a run whose tails will fail never looks converged after its end.
func TestVerdictAwaitsTheReview(t *testing.T) {
	r := &reviewed{ruled: soundRun(t)}
	r.end(1)
	s := r.monitored()
	if v := listed(t, s, r); v.State() != verdict.NotChecked || v.Label() != verdict.LabelConverged {
		t.Errorf("before the review: %+v", v)
	}
	r.checks = &store.Run{TailCheck: &store.TailCheck{Draws: 100, MissedMass: 0.1}, ChecksNotMade: &store.ChecksNotMade{Draws: 100}}
	v := listed(t, s, r)
	if v.String() != "not converged: unexplored tails" || v.Label() != verdict.LabelConverged || !reflect.DeepEqual(v, r.verdict()) {
		t.Errorf("after the review: %+v; the summary has %+v", v, r.verdict())
	}
	r.checks = nil // the directory has them
	if again := listed(t, r.monitored(), r); !reflect.DeepEqual(again, v) {
		t.Errorf("another process lists %+v", again)
	}
}

func TestSecondModeIsKnownBeforeAnyDraw(t *testing.T) {
	r := newRuled(t)
	about, err := store.ParseDescription(r.manifest.About)
	if err != nil {
		t.Fatal(err)
	}
	about.ModeSearch = &store.ModeSearch{Others: []store.OtherMode{{Parameters: []store.ModeParameter{{Site: "theta", Label: "theta[0]", Value: 6}}}}}
	if r.manifest.About, err = about.Description(); err != nil {
		t.Fatal(err)
	}
	_, v := r.statusOnce(r, func(verdict.Verdict) bool { return true })
	if v.String() != "not converged: missed mode" || !strings.Contains(v.Reasons[0].Text, "theta[0] is near 6 instead of 0, with about 50 %") {
		t.Errorf("%+v", v)
	}
}
