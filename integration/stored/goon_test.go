package main

import (
	"bufio"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

// TestGoOn: runs of an earlier version go on on one computer, from wherever they were. The draws that there were stay, predictive ones can be
// made, and the run says who made what; it is said once.
func TestGoOn(t *testing.T) {
	runs, want := unpack(t, "runs"), unpack(t, "want")
	for _, r := range []struct {
		name, program string
		more          int // draws to add; 0: resume
		draws         int // that each chain has then
		predict       bool
	}{
		{"done", "wards", 10, 60, true},
		{"file", "drey", 5, 45, true},
		{"warmup", "wards", 0, 50, false},
		{"sampling", "wards", 0, 100, false},
		{"pooled", "drey", 0, 20, false},
	} {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(runs, r.name)
			args := []string{"resume", dir}
			if r.more > 0 {
				args = []string{"extend", dir, "--draws", fmt.Sprint(r.more)}
			}
			if _, said := must(t, r.program, args...); strings.Count(said, "which are kept") != 1 {
				t.Errorf("another version goes on with it, and that is said otherwise than once:\n%s", said)
			}
			stays(t, dir, read(t, filepath.Join(want, r.name+".csv")), r.draws)
			run, err := store.ReadRun(dir)
			if err != nil || run.State != store.Done || len(run.MadeBy) != 2 || run.MadeBy[0].Class != "wasm drey-wasm-2 (devel)" {
				t.Errorf("%s: made by %+v, %v", run.State, run.MadeBy, err)
			}
			if r.predict {
				must(t, r.program, "predict", dir)
			}
		})
	}
	for _, name := range []string{"pulled", "stopped"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			must(t, map[string]string{"pulled": "drey", "stopped": "wards"}[name], "predict", filepath.Join(runs, name))
		})
	}
}

// TestKernelsGoOn: so do runs from before ensembles had axes, particles a reference, and the kernel with the * of Gibbs its own elements.
func TestKernelsGoOn(t *testing.T) {
	runs := unpack(t, "kernels")
	for _, name := range []string{"aies", "ess", "smc", "gibbs", "ensembles"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(runs, name)
			before, _ := must(t, "drey", "export", dir, "--format", "csv")
			must(t, "drey", "extend", dir, "--draws", "30")
			stays(t, dir, before, 40)
		})
	}
}

// stays compares the draws of a run that has gone on with those that there were, and their number.
func stays(t *testing.T, dir, before string, draws int) {
	t.Helper()
	table, _ := must(t, "drey", "export", dir, "--format", "csv")
	now, was := byChain(table), byChain(before)
	if len(now) < 2 {
		t.Errorf("%d chains", len(now))
	}
	for chain, rows := range now {
		if len(rows) != draws || !slices.Equal(rows[:min(len(rows), len(was[chain]))], was[chain]) {
			t.Errorf("chain %s has %d draws, want %d, the first %d of which are those that there were", chain, len(rows), draws, len(was[chain]))
		}
		values := map[string]bool{}
		for _, row := range rows[len(was[chain]):] {
			_, value, _ := strings.Cut(strings.TrimPrefix(row, chain+","), ",")
			values[value] = true
		}
		if n := len(rows) - len(was[chain]); len(values) < n/2 {
			t.Errorf("chain %s stands still: %d places in %d new draws", chain, len(values), n)
		}
	}
}

// byChain returns the rows of an exported table by the chain, their first column.
func byChain(table string) map[string][]string {
	out := map[string][]string{}
	for i, row := range strings.Split(strings.TrimSpace(table), "\n") {
		if chain, _, _ := strings.Cut(row, ","); i > 0 {
			out[chain] = append(out[chain], row)
		}
	}
	return out
}

// TestProgramFile: a program file of an earlier version runs, with other data too.
func TestProgramFile(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "run")
	must(t, "drey", "run", filepath.Join("testdata", "baseball.drey"), "--data", filepath.Join("testdata", "hits.json"), "--seed", "2", "--chains", "2", "--warmup", "100",
		"--draws", "10", "--out", dir)
	must(t, "drey", "predict", dir)
}

// TestCoordinator: a coordinator goes on with the folder of an earlier version. Its runs are pulled, with the draws that they had, extended
// and resumed; one that was under way goes on by itself, once nothing is heard of the workers that it had.
func TestCoordinator(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: processes of a cluster take seconds")
	}
	t.Parallel()
	want, url := unpack(t, "want"), ""
	coordinator := command(t, "drey", "coordinator", "--dir", unpack(t, "cluster"), "--listen", "127.0.0.1:0")
	out, err := coordinator.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	begin(t, coordinator)
	if lines := bufio.NewScanner(out); lines.Scan() {
		url = lines.Text()
	}
	begin(t, command(t, "drey", "worker", "--nats", url, "--slots", "2"))
	on := func(args ...string) string {
		t.Helper()
		out, _ := must(t, "drey", append(args, "--cluster", url)...)
		return out
	}
	ids := map[string]string{}
	for _, line := range strings.Split(on("ls"), "\n") {
		if words := strings.Fields(line); len(words) > 1 {
			ids[words[1]] = words[0]
		}
	}
	dir := t.TempDir()
	pulled := filepath.Join(dir, "before")
	on("pull", ids["baseball"], pulled)
	if table, _ := must(t, "drey", "export", pulled, "--format", "csv"); table != read(t, filepath.Join(want, "pulled.csv")) {
		t.Error("the draws are others")
	}
	if text := on("summary", ids["baseball"]); !strings.Contains(text, "kappa") {
		t.Errorf("the summary is %s", text)
	}
	on("extend", ids["baseball"], "--draws", "10")
	on("resume", ids["wards"])
	for _, r := range []struct {
		name, before string
		draws        int
	}{{"baseball", "pulled", 50}, {"wards", "stopped", 100}, {"eight-schools", "pooled", 20}} {
		on("watch", ids[r.name])
		to := filepath.Join(dir, r.name)
		on("pull", ids[r.name], to)
		stays(t, to, read(t, filepath.Join(want, r.before+".csv")), r.draws)
		if run, err := store.ReadRun(to); err != nil || len(run.MadeBy) != 2 {
			t.Errorf("%s: made by %+v, %v", r.name, run.MadeBy, err)
		}
	}
}

// begin starts a process that ends with the test.
func begin(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
}
