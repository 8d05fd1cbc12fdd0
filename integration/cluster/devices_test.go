//go:build unix

package cluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/executable"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine/xla"
)

// deviceWorker starts a worker with some of the CPU plugin's virtual devices, and waits until it has registered.
func deviceWorker(t *testing.T, u user, devices string) *process {
	t.Helper()
	path, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	before := strings.Count(u.must(t, "workers"), "xla:cpu")
	cmd := exec.Command(path, "worker", "--nats", u.cluster, "--engine", "xla:cpu")
	cmd.Env = append(os.Environ(), xla.VirtualVariable+"="+devices)
	p := begin(t, cmd)
	await(t, "the worker registers", func() bool { return strings.Count(u.must(t, "workers"), "xla:cpu") > before })
	return p
}

// TestXLADevicesKilled kills a worker with three devices while it samples a pack on each. A worker with two takes over,
// and the draws are those of one process without virtual devices.
func TestXLADevicesKilled(t *testing.T) {
	require.SlowXLA(t)
	u, _, _ := open(t)
	first := deviceWorker(t, u, "3")
	s := schools{seed: 31, draws: 3000, warmup: 100, chains: 6, of: []string{"eight-schools", "--kernel", "nuts", "--engine", "xla:cpu", "--batch", "2"}}
	run := strings.TrimSpace(u.must(t, append([]string{"submit", "--lease", "3s"}, s.args()...)...))
	u.reaches(t, run, 300)
	first.kill()
	deviceWorker(t, u, "2")
	s.check(t, u, run)
	expired := regexp.MustCompile(`lease expired pack=(\d+)`).FindAllString(u.must(t, "logs", run), -1)
	if len(expired) < 3 {
		t.Errorf("the killed worker should have held a pack for each device: %q", expired)
	}
}

// TestXLAMixedEngines runs one model on a wasm worker and a device worker, and kills the latter, whose chains then
// continue on wasm.
func TestXLAMixedEngines(t *testing.T) {
	require.SlowXLA(t)
	u, worker, _ := open(t)
	device, cpu := deviceWorker(t, u, "2"), worker()
	await(t, "the wasm worker registers", func() bool { return strings.Contains(u.must(t, "workers"), "wasm") })
	s := schools{seed: 32, draws: 3000, warmup: 200, chains: 16, batch: 2}
	run := s.submit(t, u, "--mix-engines")
	device.leasesPack(t)
	cpu.leasesPack(t)
	u.reaches(t, run, 300)
	device.kill()
	u.must(t, "watch", run)
	dir := filepath.Join(t.TempDir(), "pulled")
	u.must(t, "pull", run, dir)
	summary := user{}.must(t, "summary", dir, "--json")
	if !regexp.MustCompile(`"timing_dependent": ?true`).MatchString(summary) || strings.Contains(summary, "deadline") || strings.Contains(summary, "R-hat") {
		t.Errorf("want a converged run that is marked as timing dependent:\n%s", summary)
	}
	if got := strings.Count(export(t, dir), "\n"); got != 1+s.chains*s.draws {
		t.Errorf("%d lines of draws", got)
	}
}

// TestXLAWorkerIsRecorded checks that a default run on an XLA worker has a transport map, and names that worker's engine. It
// has the planner's timings, the reviewer's, and the worker's use of its device.
func TestXLAWorkerIsRecorded(t *testing.T) {
	require.SlowXLA(t)
	u, _, _ := open(t)
	deviceWorker(t, u, "1")
	summary := u.must(t, "run", "eight-schools", "--cluster", u.cluster, "--seed", "1", "--json", "--out", filepath.Join(t.TempDir(), "run"))
	for _, want := range []string{`"engine": ?"xla:cpu"`, `"kernel": ?"split"`, `"map":`, `"checks": ?[0-9]`, `"summary": ?[0-9]`, `"calls": ?[1-9]`} {
		if !regexp.MustCompile(want).MatchString(summary) {
			t.Errorf("the summary lacks %s:\n%s", want, summary)
		}
	}
}

// TestXLAWorkersShareTable has the devices of two workers hold a table that fits in neither, and kills one of them. If it fits
// in each, they share nothing, and the other takes the chains over. The draws are those of one worker.
func TestXLAWorkersShareTable(t *testing.T) {
	require.SlowXLA(t)
	for devices, isShared := range map[string]bool{"1x20MB": true, "1x400MB": false} {
		t.Run(devices, func(t *testing.T) {
			u, _, _ := open(t)
			args := []string{"submit", "rating-curve", "--data", gaugings(t, 70_000), "--stream-rows", "yes", "--engine", "xla:cpu", "--seed", "1",
				"--kernel", "nuts", "--max-tree-depth", "2", "--chains", "2", "--warmup", "0", "--step-size", "0.0005", "--draws", "150", "--lease", "3s"}
			drawsOf := func(run string) string {
				dir := filepath.Join(t.TempDir(), "pulled")
				u.must(t, "watch", run)
				u.must(t, "pull", run, dir)
				u.must(t, "rm", run, "--yes")
				return export(t, dir)
			}
			workers := []*process{deviceWorker(t, u, devices)}
			alone := drawsOf(strings.TrimSpace(u.must(t, args...)))

			workers = append(workers, deviceWorker(t, u, devices))
			run := strings.TrimSpace(u.must(t, args...))
			u.reaches(t, run, 20)
			shares := func(w *process) bool { return w.shares("passes over the rows", run) }
			if slices.ContainsFunc(workers, shares) != isShared {
				t.Errorf("the workers share the passes: %t", !isShared)
			}
			holder := slices.IndexFunc(workers, func(w *process) bool { return regexp.MustCompile(`leased.*` + run).MatchString(w.out.String()) })
			workers[max(0, holder)].kill()
			if drawsOf(run) != alone {
				t.Error("the draws differ from those of one worker")
			}
		})
	}
}
