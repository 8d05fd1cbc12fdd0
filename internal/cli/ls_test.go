package cli

import (
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestListsFitTerminals checks that lists of runs and workers fit a terminal's 80 columns, and show every field when
// the width is unlimited.
func TestListsFitTerminals(t *testing.T) {
	now := time.Now().UTC()
	long := runLine{
		Run: "eight-schools-centred-0123456789", Model: "eight-schools-centred", State: transport.Sampling.String(), Chains: 1000, Progress: 0.437,
		RHat: 1.002, ESS: 1500, Workers: 100, Bytes: 123_456_789, Submitted: now.Add(-3 * time.Hour).Format(time.RFC3339),
	}
	short := long
	short.Run, short.Model, short.Submitted, short.State = "eight-schools-0123456789", "eight-schools", now.Add(-2*time.Minute).Format(time.RFC3339), transport.Complete.String()
	local := short
	local.Run, local.State = "runs/eight-schools-20261221T172422Z-4294967295", transport.Stopped.String()
	stopped := short
	stopped.State, stopped.Progress = transport.Stopped.String(), 1
	unmixed := short
	unmixed.Committed = 4000
	unmixed.setVerdict(verdict.Verdict{Final: true, Draws: 1000, Reasons: []verdict.Reason{{Kind: verdict.RHat}}, Figures: &verdict.Figures{RHat: 1.6, ESSBulk: 13.2}})
	hers, his := short, short
	hers.By, his.By, his.State, his.Place = "ann", "bob@laptop", transport.Waiting.String(), 2
	workers := []transport.WorkerSummary{
		{Worker: "worker-abcdefgh", Host: strings.Repeat("host", 10), Class: "wasm 0123456789abcdef v0.1.0", Slots: 2, Packs: 2, LeapfrogRate: 123456789},
		{Worker: "worker-ijklmnop", SinceMillis: 130_000, Packs: 1, Draining: true}, {Worker: "worker-qrstuvwx", Draining: true, SinceMillis: 900}, {Worker: "w", Note: "left out: the disk is full"}, {Worker: "v"},
		{Worker: "worker-stuvwxyz", Draining: true, SinceMillis: 60_000},
	}
	pods := []transport.WorkerSummary{{Worker: "worker-a", Host: "drey-worker-6d8f7c9b5-x2k4q", Node: "pool-1-node-7", Class: "wasm"}, {Worker: "worker-b", Host: "laptop"}}
	sums := progress.Reducers([]transport.HeldRows{{Worker: "v", Rate: 2}, {Worker: "v"}, {Worker: "w", Held: 3}})
	for _, c := range []struct {
		name        string
		print       func(b *strings.Builder, most int) error
		narrow, all []string
	}{
		{
			"long", func(b *strings.Builder, most int) error { return listRuns(b, []runLine{long, short}, false, most) },
			[]string{"sampling 43 % 1.002  3h   1000     100 123 MB", "done          1.002  2m"}, []string{"  eight-schools-centred  "},
		}, {
			"short", func(b *strings.Builder, most int) error { return listRuns(b, []runLine{short}, false, most) },
			[]string{"eight-schools-0123456789  done   1.002 1500"}, []string{"  eight-schools  done"},
		}, {
			"unmixed", func(b *strings.Builder, most int) error { return listRuns(b, []runLine{unmixed}, false, most) },
			[]string{"done, not converged  high R-hat 1.600"}, []string{"1.600  13"},
		}, {
			"stopped", func(b *strings.Builder, most int) error { return listRuns(b, []runLine{stopped}, false, most) },
			[]string{"stopped 1.002"}, nil,
		}, {
			"people", func(b *strings.Builder, most int) error { return listRuns(b, []runLine{hers, his}, false, most) },
			[]string{"  ann         done  ", "  bob@laptop  waiting, after 1"}, []string{"  eight-schools  ann "},
		}, {
			"local", func(b *strings.Builder, most int) error { return listRuns(b, []runLine{local}, true, most) },
			[]string{local.Run + "  stopped 43 % 1.002  2m 123 MB"}, []string{"  eight-schools  "},
		}, {
			"workers", func(b *strings.Builder, most int) error { return listWorkers(b, workers, sums, most) },
			[]string{"worker-abcdefgh  busy", "worker-ijklmnop  lost 2m", "worker-stuvwxyz  ended 1m", "worker-qrstuvwx  draining", "w                idle", "v                busy", "w is left out: the disk is full"}, []string{"host", "wasm 0123456789abcdef v0.1.0"},
		}, {
			"pods", func(b *strings.Builder, most int) error { return listWorkers(b, pods, nil, most) },
			[]string{"node", "pool-1-node-7", "laptop"}, []string{"pool-1-node-7  drey-worker-6d8f7c9b5-x2k4q"},
		},
	} {
		var narrow, wide strings.Builder
		if err := c.print(&narrow, 80); err != nil {
			t.Fatal(err)
		}
		if err := c.print(&wide, 0); err != nil {
			t.Fatal(err)
		}
		for _, line := range strings.Split(narrow.String(), "\n") {
			if n := utf8.RuneCountInString(line); n > 80 {
				t.Errorf("%s: a line of %d characters: %s", c.name, n, line)
			}
		}
		for _, text := range c.narrow {
			if !strings.Contains(narrow.String(), text) {
				t.Errorf("%s: no %q in\n%s", c.name, text, &narrow)
			}
		}
		for _, text := range c.all {
			if !strings.Contains(wide.String(), text) {
				t.Errorf("%s: no %q in\n%s", c.name, text, &wide)
			}
		}
	}
}

// TestUnits checks that ages are shown in a single unit.
func TestUnits(t *testing.T) {
	for d, want := range map[time.Duration]string{
		-time.Second: "0s", 0: "0s", 59900 * time.Millisecond: "59s", 2 * time.Minute: "2m", 3 * time.Hour: "3h", 47 * time.Hour: "47h", 5 * 24 * time.Hour: "5d",
	} {
		if got := age(d); got != want {
			t.Errorf("%v is %s old, want %s", d, got, want)
		}
	}
}

// TestRunsOfEarlierCoordinators checks that the list shows what it can if an older coordinator sends no details.
func TestRunsOfEarlierCoordinators(t *testing.T) {
	all := clusterRuns(&transport.RunList{Runs: []transport.RunSummary{{Run: "r-1", Name: "r", State: transport.Sampling, Chains: 4, Committed: 10, Target: 40}}})
	if len(all) != 1 || all[0].status() != "sampling, not checked yet" || all[0].Model != "r" || float64(all[0].Progress) == float64(store.Float(0)) {
		t.Errorf("%+v", all)
	}
}

// TestVerdictsOfRuns checks that no run without a verdict is listed like one that has converged, whatever the coordinator's
// version, and that JSON keeps its one word.
func TestVerdictsOfRuns(t *testing.T) {
	done := transport.RunSummary{Run: "r", State: transport.Complete, Chains: 4, Committed: 4000, Target: 4000}
	listOf := func(v verdict.Verdict) *transport.RunList {
		list := &transport.RunList{Runs: []transport.RunSummary{done}}
		verdict.SetList(list, []verdict.Verdict{v})
		return list
	}
	earlier := func(label string) *transport.RunList {
		return &transport.RunList{Runs: []transport.RunSummary{done}, Convergence: []transport.RunConvergence{{RHat: 1, ESS: 4000, Verdict: label}}}
	}
	for _, c := range []struct {
		list                   *transport.RunList
		status, problem, label string
	}{
		{listOf(verdict.Verdict{Final: true, Draws: 1000}), "done, converged", "", "converged"},
		{listOf(verdict.Verdict{Pending: verdict.BeingChecked}), "done, being checked", "", ""},
		{listOf(verdict.Verdict{Final: true, Draws: 1000, Pending: verdict.BeingReviewed}), "done, being checked", "", "converged"},
		{listOf(verdict.Verdict{Final: true, Draws: 1000, Reasons: []verdict.Reason{{Kind: verdict.Tails}}}), "done, not converged", "unexplored tails", "converged"},
		{listOf(verdict.Verdict{Final: true, Draws: 1000, Pending: verdict.Unreviewed}), "done, tails not checked", "", "converged"},
		{earlier(""), "done, not checked yet", "", ""},
		{earlier("converged"), "done, tails not checked", "", "converged"},
		{earlier("approximate"), "done, approximate", "", "approximate"},
		{earlier("divergences"), "done, not converged", "divergences", "divergences"},
	} {
		if r := clusterRuns(c.list)[0]; r.status() != c.status || r.problem() != c.problem || r.Convergence != c.label {
			t.Errorf("got %q, %q and %q; want %q, %q and %q", r.status(), r.problem(), r.Convergence, c.status, c.problem, c.label)
		}
	}
}

// TestStalledRuns checks that the list says what stalled runs are waiting for, once for runs that wait for the same.
func TestStalledRuns(t *testing.T) {
	const notice = "no worker is registered"
	list := &transport.RunList{
		Runs:   []transport.RunSummary{{Run: "a"}, {Run: "moves"}, {Run: "b"}},
		Stalls: []transport.RunStall{{Run: "a", Notice: notice}, {Run: "b", Notice: notice}},
	}
	var b strings.Builder
	if err := listRuns(&b, clusterRuns(list), false, 120); err != nil || !strings.HasSuffix(b.String(), "\na, b: "+notice+"\n") {
		t.Errorf("%v\n%s", err, b.String())
	}
}

// TestRunWithoutVerdictIsCheckedOnce checks that a local run of an earlier release is listed with its summary's verdict.
func TestRunWithoutVerdictIsCheckedOnce(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "run")
	args := []string{"run", "--draws=20", "--out", dir}
	if status := goProgram(1, 0, 1).Run(t.Context(), args, Streams{Out: io.Discard, Err: io.Discard}); status != 0 {
		t.Fatalf("status %d", status)
	}
	want := localRun(dir)
	if err := store.SaveVerdict(dir, nil); err != nil {
		t.Fatal(err)
	}
	runs := []runLine{localRun(dir)}
	if want.Convergence == "" || runs[0].Convergence != "" {
		t.Fatalf("the summary stored %q, and %q is left of it", want.Convergence, runs[0].Convergence)
	}
	checkOnce(t.Context(), runs, time.Hour)
	for _, got := range []runLine{runs[0], localRun(dir)} {
		if got.status() != want.status() || got.Convergence != want.Convergence || got.ESS != want.ESS || got.RHat != want.RHat {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
