package shell_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/store"
)

// TestUpgrade checks that a run stays on workers of its original version while there is one, then moves to workers of
// the coordinator's version, but never to another engine. Its directory records which version made what.
func TestUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.version = "v2"
		c.start()
		defer c.stop()
		m := smallRun()
		run := c.submit(m)
		beat := 2 * time.Second
		_, killFirst := c.work(shelltest.WorkerConfig{Class: "abacus v1", Beat: beat, Slots: 1})
		_, killSecond := c.work(shelltest.WorkerConfig{Class: "abacus v1", Beat: beat, Slots: 1})
		c.within(run, 2)
		c.work(shelltest.WorkerConfig{Class: "rule v2", Beat: beat})
		c.work(shelltest.WorkerConfig{Class: "abacus v3", Beat: beat})
		c.work(shelltest.WorkerConfig{Name: "new", Class: "abacus v2", Beat: beat, Slots: 8})
		killFirst()
		time.Sleep(20 * time.Second)
		for _, l := range c.status(run).Leases {
			if l.Worker == "new" {
				t.Error("a run whose workers are there went over to another version")
			}
		}
		killSecond()
		c.ended(run)
		c.check(run, m, m.Draws)
		r, err := store.ReadRun(c.path(run))
		if err != nil || len(r.MadeBy) != 2 || r.MadeBy[0].Class != "abacus v1" || r.MadeBy[1].Class != "abacus v2" || len(r.MadeBy[0].Until) != 2 || r.Format != 2 {
			t.Errorf("format %d, made by %+v, %v", r.Format, r.MadeBy, err)
		}
	})
}
