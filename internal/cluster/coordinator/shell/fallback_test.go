package shell_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestFallback checks where a run ends up after a GPU worker could not compile it. The other workers join while it
// compiles.
func TestFallback(t *testing.T) {
	const gpu, cpu, why = "xla:cuda v1", "wasm v1", "xla:cuda cannot compile it: ptxas refuses"
	for name, x := range map[string]struct {
		others  []string
		classes []string
		madeBy  int
		fails   bool
	}{
		"a CPU worker":            {others: []string{cpu}, madeBy: 2},
		"a larger GPU":            {others: []string{cpu, gpu}},
		"mixed engines":           {others: []string{cpu}, classes: []string{cpu, gpu}},
		"no other worker":         {fails: true},
		"one of another version":  {others: []string{"wasm v0"}, fails: true},
		"one that it won't admit": {others: []string{cpu}, classes: []string{gpu}, fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				c.version = "v1"
				c.start()
				defer c.stop()
				m := smallRun()
				m.Classes = x.classes
				run := c.submit(m)
				c.work(shelltest.WorkerConfig{Class: gpu, Beat: time.Second, Fail: transport.NotCompiled + why, Block: 3 * time.Second})
				c.until(run, "leased", func(s *transport.RunStatus) bool {
					return slices.ContainsFunc(s.Leases, func(l transport.LeaseStatus) bool { return l.Worker != "" })
				})
				for _, class := range x.others {
					c.work(shelltest.WorkerConfig{Class: class, Beat: time.Second})
				}
				if x.fails {
					s := c.until(run, "failed", func(s *transport.RunStatus) bool { return s.Error != "" })
					if !strings.HasPrefix(s.Error, "no wasm worker") || !strings.Contains(s.Error, why) {
						t.Errorf("the run failed with %q", s.Error)
					}
					return
				}
				c.until(run, "explained", func(s *transport.RunStatus) bool { return strings.Contains(s.Notice, why) })
				c.ended(run)
				c.check(run, m, m.Draws)
				if r, err := store.ReadRun(c.path(run)); err != nil || len(r.MadeBy) != x.madeBy {
					t.Errorf("made by %+v, %v", r.MadeBy, err)
				}
			})
		})
	}
}
