//go:build unix

package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// inLockstep has a warmup that lasts long enough for a fault.
var inLockstep = schools{seed: 51, draws: 4, chains: 32, warmup: -1, of: []string{"radon", "--kernel", "lockstep"}}

// driverOf waits until a worker drives a warmup that all others have joined, and returns its index.
func driverOf(t *testing.T, workers []*process) (driver int) {
	t.Helper()
	await(t, "the workers have joined the warmup", func() bool {
		driver = slices.IndexFunc(workers, func(w *process) bool {
			return strings.Count(w.out.String(), "peer joined the warmup") >= len(workers)-1
		})
		return driver >= 0
	})
	return driver
}

// startWorkers starts three workers, and waits until the coordinator knows them.
func startWorkers(t *testing.T, u user, worker func() *process) []*process {
	workers := []*process{worker(), worker(), worker()}
	await(t, "the workers are there", func() bool { return strings.Count(u.must(t, "workers", "--json"), `"worker"`) == len(workers) })
	return workers
}

// TestLockstep: the rounds of a warmup run on three workers, of which one may be killed. The draws are those of one machine.
func TestLockstep(t *testing.T) {
	for name, c := range map[string]struct{ batch, killed int }{ // killed counts from the driver
		"packs of 5": {5, -1}, "peer killed": {1, 1}, "driver killed": {1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			u, worker, _ := open(t)
			workers, s := startWorkers(t, u, worker), inLockstep
			s.batch = c.batch
			run := s.submit(t, u)
			driver := driverOf(t, workers)
			if c.killed >= 0 {
				workers[(driver+c.killed)%len(workers)].kill()
			}
			s.check(t, u, run)
			if peer := workers[(driver+2)%len(workers)]; c.killed != 0 {
				peer.says(t, "running warmup tasks for a peer")
			}
		})
	}
}

// TestLockstepStopped: a run that is stopped in its warmup, resumed and extended has the draws of a longer one.
func TestLockstepStopped(t *testing.T) {
	u, worker, _ := open(t)
	workers, s := startWorkers(t, u, worker), inLockstep
	s.draws--
	run := s.submit(t, u)
	driverOf(t, workers)
	if _, _, err := u.run(t, "stop", run); err == nil && u.state(t, run) == transport.Stopped {
		u.must(t, "resume", run)
	}
	u.must(t, "watch", run)
	u.must(t, "extend", run, "--draws", "1")
	inLockstep.check(t, u, run)
}

// TestLockstepLeaderKilled: the leader of three coordinators is killed during the rounds.
func TestLockstepLeaderKilled(t *testing.T) {
	g := openGroup(t)
	workers := startWorkers(t, g.user, func() *process { return g.worker(t) })
	leader := g.leader(t)
	run := inLockstep.submit(t, g.user)
	driverOf(t, workers)
	g.lose(t, leader)
	inLockstep.check(t, g.user, run)
}

// TestLockstepModes: the modes that a worker's warmup finds reach the audit when the run is fetched.
func TestLockstepModes(t *testing.T) {
	const text = `parameters { real m; vector[30] z; }
		model { target += normal_lpdf(abs(m) | 1, 0.05) + normal_lpdf(z | 0, m > 0 ? 0.0002 : 0.1); }`
	u, worker, _ := open(t)
	worker()
	program, dir := filepath.Join(t.TempDir(), "two.stan"), filepath.Join(t.TempDir(), "run")
	if err := os.WriteFile(program, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	id := strings.TrimSpace(u.must(t, "submit", program, "--kernel=lockstep", "--chains=16", "--draws=20", "--seed=1"))
	u.must(t, "watch", id)
	u.must(t, "pull", id, dir)
	run, err := store.ReadRun(dir)
	if err != nil {
		t.Fatal(err)
	}
	if search := run.ModeSearch; len(run.Warmup.Modes) < 2 || search.Warmup != store.WarmupModesConsidered || len(search.Others) == 0 {
		t.Errorf("warmup %+v, search %+v", run.Warmup, search)
	}
}
