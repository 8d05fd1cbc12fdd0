package verdict

import (
	"bytes"
	"encoding/json"
	"math"
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

func TestStatesAndLabels(t *testing.T) {
	final := func(kinds ...Kind) Verdict {
		v := Verdict{Final: true, Chains: 4, Draws: 1000}
		for _, kind := range kinds {
			v.Add(Reason{kind, "a clause"})
		}
		return v
	}
	for _, c := range []struct {
		verdict     Verdict
		text, label string
	}{
		{Verdict{}, "not checked yet", ""},
		{Verdict{Draws: 10}, "converged", ""},
		{Verdict{Draws: 10, Final: true, Pending: BeingReviewed}, "not checked yet", "converged"},
		{Verdict{Draws: 10, Final: true, Approximate: true}, "approximate", "approximate"},
		{final(), "converged", "converged"},
		{final(LowESS, Divergences, Modes), "not converged: missed mode, divergences, low ESS", "not converged"},
		{final(LowESS, Divergences), "not converged: divergences, low ESS", "divergences"},
		{final(Tails, LowESS), "not converged: low ESS, unexplored tails", "low ESS"},
		{final(Solver), "not converged: solver error", "converged"},
		{final(PriorConflict), "converged, but prior-data conflict", "converged"},
		{final("later"), "not converged: later", "converged"},
	} {
		if text, label := c.verdict.String(), c.verdict.Label(); text != c.text || label != c.label {
			t.Errorf("%+v is %q with the label %q, want %q and %q", c.verdict, text, label, c.text, c.label)
		}
	}
}

func roundTrip[T transport.Message](t *testing.T, m T) T {
	t.Helper()
	text, err := transport.Encode(m)
	if err != nil {
		t.Fatal(err)
	}
	back, err := transport.Decode(text)
	if err != nil || !reflect.DeepEqual(back, transport.Message(m)) {
		t.Fatalf("%+v is decoded as %+v: %v", m, back, err)
	}
	return back.(T)
}

func TestVerdictsTravel(t *testing.T) {
	command := transport.Command{Party: "client"}
	roundTrip(t, &transport.Status{Command: command, Run: "r", Phase: true, Verdict: true})
	roundTrip(t, &transport.Runs{Command: command, Details: true, People: true, Convergence: true, Stalls: true, Phases: true, Verdicts: true})

	v := Verdict{Reasons: []Reason{{Modes, "a clause"}}, Final: true, Chains: 4, Draws: 10, Figures: &Figures{math.MaxFloat64, 7, 5}}
	if got := OfStatus(roundTrip(t, &transport.RunStatus{Run: "r", Verdict: v.Encode()})); !reflect.DeepEqual(got, v) {
		t.Errorf("a status has %+v", got)
	}
	figures, text := v.listed()
	list := roundTrip(t, &transport.RunList{
		Runs:    slices.Repeat([]transport.RunSummary{{Run: "r", Chains: 4, Committed: 40}}, 4),
		Details: make([]transport.RunDetails, 4),
		People:  make([]transport.RunPeople, 4),
		// The others have only their labels.
		Convergence: []transport.RunConvergence{figures, {RHat: 1, ESS: 900, Verdict: "converged"}, {RHat: 1, ESS: 900, Verdict: "not converged"}, {RHat: 1, ESS: 900}},
		Verdicts:    [][]byte{text, nil, nil, nil},
	})
	for i, want := range []string{"not converged: missed mode", "converged", "not converged: see the summary", "not checked yet"} {
		got := OfList(list, i)
		if rhat, _ := got.Worst(); got.String() != want || got.Label() != list.Convergence[i].Verdict || rhat != list.Convergence[i].RHat {
			t.Errorf("run %d of a list has %+v, want %q", i, got, want)
		}
	}
}

// TestStoredSample reads a record of format 1, with the parts of its run.json on which it depends.
func TestStoredSample(t *testing.T) {
	text, err := os.ReadFile("testdata/format1.json")
	if err != nil {
		t.Fatal(err)
	}
	const sample = "not converged: missed mode, high R-hat, low ESS"
	for i, c := range []struct {
		change func(*store.Run)
		want   string // "" for none
	}{
		{func(*store.Run) {}, sample},
		{func(r *store.Run) { r.TailCheck = &store.TailCheck{Draws: 1000, MissedMass: 0.1} }, sample + ", unexplored tails"},
		{func(r *store.Run) { r.TailCheck = &store.TailCheck{Draws: 500, MissedMass: 0.1} }, sample},
		{func(r *store.Run) { r.State = store.Running }, ""},
		{func(r *store.Run) { r.Seconds.Total++ }, ""},
		{func(r *store.Run) { r.ModeSearch.Others = nil }, ""},
		{func(r *store.Run) {
			r.Verdict = bytes.Replace(r.Verdict, []byte(`"format": 1`), []byte(`"format": 2`), 1)
		}, ""},
	} {
		var run store.Run
		if err := json.Unmarshal(text, &run); err != nil {
			t.Fatal(err)
		}
		c.change(&run)
		if v, ok := Stored(&run); ok != (c.want != "") || (ok && v.String() != c.want) {
			t.Errorf("case %d: got %q (%v), want %q", i, v, ok, c.want)
		}
	}
}

// TestMissingChecks: a stored verdict is not converged while a check is missing that the run's summary would make.
func TestMissingChecks(t *testing.T) {
	checked := &store.ChecksNotMade{Draws: 100}
	for i, c := range []struct {
		run     store.Run
		kernel  string
		pending string
	}{
		{store.Run{}, "nuts", Unreviewed},
		{store.Run{ChecksNotMade: &store.ChecksNotMade{Draws: 50}, TailCheck: &store.TailCheck{Draws: 50}}, "nuts", Unreviewed},
		{store.Run{ChecksNotMade: checked}, "nuts", ""},
		{store.Run{TailCheck: &store.TailCheck{Draws: 100}}, "nuts", ""},
		{store.Run{ChecksNotMade: checked}, "smc", Unweighed},
		{store.Run{ChecksNotMade: checked, Evidence: &store.Evidence{Draws: 50}}, "tempering", Unweighed},
		{store.Run{ChecksNotMade: checked, Evidence: &store.Evidence{Draws: 100}}, "tempering", ""},
	} {
		run := &c.run
		run.State, run.Schema.SampleStats, run.Settings.Kernel = store.Done, true, c.kernel
		run.Verdict = Record(run, Verdict{Final: true, Chains: 4, Draws: 100, Pending: Unreviewed})
		v, _ := Stored(run)
		if v.Pending != c.pending || (v.State() == Converged) != (c.pending == "") || v.Label() != LabelConverged {
			t.Errorf("case %d: %+v, want pending %q", i, v, c.pending)
		}
	}
}

// TestListOfUncheckedRun: the zero Verdict is not taken for one that had no room.
func TestListOfUncheckedRun(t *testing.T) {
	list := &transport.RunList{Runs: make([]transport.RunSummary, 1)}
	SetList(list, []Verdict{{}})
	if v := OfList(list, 0); v.Pending != "" || v.State() != NotChecked {
		t.Errorf("got %+v", v)
	}
}

// TestLongList: the runs whose verdicts have no room keep their labels, and do not look converged because of them.
func TestLongList(t *testing.T) {
	const runs = 2048
	list := &transport.RunList{Runs: slices.Repeat([]transport.RunSummary{{Chains: 4, Committed: 4000}}, runs)}
	SetList(list, slices.Repeat([]Verdict{{Final: true, Chains: 4, Draws: 1000, Reasons: []Reason{{Kind: Tails}}}}, runs))
	for i := range runs {
		if v := OfList(list, i); v.State() == Converged || v.Label() != LabelConverged {
			t.Fatalf("run %d has %+v", i, v)
		}
	}
	first, last, size := OfList(list, 0), OfList(list, runs-1), len(bytes.Join(list.Verdicts, nil))
	if first.State() != NotChecked || !last.Has(Tails) || size > listBytes {
		t.Errorf("in %d bytes, the first run has %+v and the last %+v", size, first, last)
	}
}
