package dashboard

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// agreesWithSummary checks that the tiles and the end of the chart have the ESS and ESS/s of a run's summary.
func agreesWithSummary(t *testing.T, dir string, v *runView) {
	t.Helper()
	d, err := results.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	s, err := results.Summarise(d, interval)
	if err != nil {
		t.Fatal(err)
	}
	chart := v.History.ESS[len(v.History.ESS)-1]
	if float64(v.ESS) != s.MinESS() || chart != v.ESS || float64(v.ESSRate) != s.MinESS()/float64(v.Sampling) {
		t.Errorf("the tiles have ESS %v and %v a second, the chart %v; the summary has %v in %v s", v.ESS, v.ESSRate, chart, s.MinESS(), v.Sampling)
	}
}

// TestEndedOnCluster: once a cluster's run has ended, nothing on the dashboard is left of the live estimates.
func TestEndedOnCluster(t *testing.T) {
	dir := sampled(t, t.TempDir(), 200)
	c, f := &Cluster{path: func(transport.RunID) string { return dir }, life: t.Context()}, &clusterRun{}
	live := &transport.RunStatus{
		State: transport.Complete, Committed: 600, Sampling: 2, ESSRate: 5000, Parameters: []transport.ParameterStatus{{Name: "mu", ESS: 10000, RHat: 1}},
	}
	f.history.Record(live, 3)
	d := &RunDetail{Status: live, Chains: 3, History: &f.history, Age: time.Second}
	c.diagnose("run", f, d)
	c.work.Wait()
	c.diagnose("run", f, d)
	agreesWithSummary(t, dir, viewOf(d))
}

// TestNoSummaryBeforeReplication checks that a coordinator that lacks the last draws of a run does not show a summary
// of the others as final, and shows the right one once it has them.
func TestNoSummaryBeforeReplication(t *testing.T) {
	whole, unextended, active := sampled(t, t.TempDir(), 200), sampled(t, t.TempDir(), 100), sampled(t, t.TempDir(), 200)
	description := filepath.Join(active, "run.json")
	text, err := os.ReadFile(description)
	if err == nil {
		err = os.WriteFile(description, bytes.Replace(text, []byte(`"done"`), []byte(`"running"`), 1), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	f := &clusterRun{}
	for _, dir := range []string{unextended, active, whole} {
		c := &Cluster{path: func(transport.RunID) string { return dir }, life: t.Context()}
		d := &RunDetail{Status: &transport.RunStatus{State: transport.Complete, Committed: 600, Sampling: 2}, Chains: 3, History: &f.history}
		c.diagnose("run", f, d)
		c.work.Wait()
		if c.diagnose("run", f, d); d.Final != (dir == whole) {
			t.Fatalf("%s: final is %v", dir, d.Final)
		}
		if d.Final {
			agreesWithSummary(t, dir, viewOf(d))
		}
	}
}

// TestPrefixes checks that the prefixes of a long run ascend, and have fewer draws in all than the run.
func TestPrefixes(t *testing.T) {
	if got, want := prefixes(100_000, 4), []int{3125, 6250, 12_500, 25_000, 50_000}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

// TestSummaryUsesStoredChecks: the advice and the verdict of a run change when the checks of its tails arrive.
func TestSummaryUsesStoredChecks(t *testing.T) {
	dir := sampled(t, t.TempDir(), 200)
	c, f := &Cluster{path: func(transport.RunID) string { return dir }, life: t.Context()}, &clusterRun{}
	folder := NewFolder(dir)
	defer folder.Close()
	const finding = "beyond all draws"
	for _, want := range []bool{false, true} {
		if want {
			if err := store.SaveTailCheck(dir, &store.TailCheck{Draws: 200, MissedMass: 0.05, Parameter: "mu"}); err != nil {
				t.Fatal(err)
			}
		}
		d := &RunDetail{Status: &transport.RunStatus{State: transport.Complete, Committed: 600}, Chains: 3, History: &f.history}
		c.diagnose("run", f, d)
		c.work.Wait()
		if c.diagnose("run", f, d); !d.Final || strings.Contains(strings.Join(d.Advice, " "), finding) != want {
			t.Errorf("with a failed check: %v; the advice is %q", want, d.Advice)
		}
		if got := checkedRun(t, folder).Assessment; strings.Contains(strings.Join(got.Lines, " "), finding) != want || (want && got.Tone != "bad") {
			t.Errorf("with a failed check: %v; the list has %+v", want, got)
		}
	}
}

// checkedRun returns the only run of a folder, once it has its final verdict.
func checkedRun(t *testing.T, f *Folder) Run {
	t.Helper()
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		o, err := f.Overview(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if o.Runs[0].Assessment.Final {
			return o.Runs[0]
		}
	}
	t.Fatal("the run gets no verdict")
	return Run{}
}

// TestTones: only a run that has converged is green, also if a coordinator of an earlier version sends good figures.
func TestTones(t *testing.T) {
	early := []verdict.Reason{{Kind: verdict.LowESS}}
	for want, v := range map[string]verdict.Verdict{
		"unchecked": {Draws: 9, Final: true, Pending: verdict.BeingReviewed},
		"doubtful":  {Draws: 9, Reasons: early},
		"bad":       {Draws: 9, Final: true, Reasons: early},
		"good":      {Draws: 9, Final: true},
		"":          {Draws: 9, Final: true, Approximate: true},
	} {
		if got := Assess(v).Tone; got != want {
			t.Errorf("%+v is %q, want %q", v, got, want)
		}
	}
	old := &transport.RunStatus{State: transport.Complete, Committed: 4000, Parameters: []transport.ParameterStatus{{Name: "mu", ESS: 4000, RHat: 1}}}
	if v := viewOf(&RunDetail{Status: old, Chains: 4, History: new(History)}); v.Assessment.Tone != "unchecked" || v.Verdict != "" {
		t.Errorf("without a verdict: %+v", v.Assessment)
	}
}
