package shell_test

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestRemovedRun checks that a removed run leaves no status, directory, log or object, except those that another run
// needs, and that late worker messages recreate none. An active run is removed only by force. Other runs continue.
func TestRemovedRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		inputs := c.client.Objects(transport.Inputs)
		put := func(text string) transport.Object {
			t.Helper()
			digest, err := inputs.Put(t.Context(), []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			return transport.Object{Digest: digest, Size: uint64(len(text))}
		}
		has := func(x transport.Object) bool {
			_, err := inputs.Get(t.Context(), x.Digest, 100)
			return err == nil
		}
		shared, own, others := put("shared"), put("own"), put("others")
		m, other := smallRun(), smallRun()
		m.Columns, other.Columns = []transport.Object{shared, own}, []transport.Object{shared, others}
		first := c.submit(m)
		c.work(shelltest.WorkerConfig{})
		c.work(shelltest.WorkerConfig{})
		c.ended(first)
		second := c.submit(other)
		remove := func(run transport.RunID, force bool) error {
			_, err := ask[*transport.Done](c, &transport.Remove{Command: c.next(), Run: run, Force: force})
			return err
		}
		gone := func(run transport.RunID) {
			t.Helper()
			if _, err := ask[*transport.RunStatus](c, &transport.Status{Command: c.next(), Run: run}); transport.KindOf(err) != transport.NotFound || err == nil {
				t.Errorf("the status of a run that was removed: %v", err)
			}
			if _, err := os.Stat(c.path(run)); !os.IsNotExist(err) {
				t.Errorf("its directory: %v", err)
			}
		}
		for range 2 { // the second time it is gone already
			if err := remove(first, false); err != nil {
				t.Fatal(err)
			}
			gone(first)
		}
		if has(own) || !has(shared) || !has(others) {
			t.Errorf("objects: own %v, shared %v, of the other run %v", has(own), has(shared), has(others))
		}
		log, err := c.client.Subscribe(t.Context(), transport.Filter{Channel: transport.Events, Run: first})
		if err != nil {
			t.Fatal(err)
		}
		if n := log.(transport.Backlog).Left(); n > 0 {
			t.Errorf("%d lines of its log", n)
		}
		c.within(second, 5)
		if err := remove(second, false); err == nil || !strings.Contains(err.Error(), "stop it first") {
			t.Errorf("a run that goes on was removed, or %v", err)
		}
		if err := remove("nobody", true); transport.KindOf(err) != transport.NotFound || err == nil {
			t.Errorf("a run that there is not: %v", err)
		}
		if err := remove(second, true); err != nil {
			t.Fatal(err)
		}
		third := c.submit(smallRun())
		c.ended(third)
		gone(second)
		if has(shared) || has(others) {
			t.Error("objects of runs that were removed are there")
		}
		c.check(third, smallRun(), 95)
	})
}

// TestRemovalGoesOn checks that a coordinator that dies just after removing a run from the state machine finishes the
// clean-up on restart.
func TestRemovalGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		run := c.submit(smallRun())
		c.work(shelltest.WorkerConfig{})
		c.ended(run)
		c.end()
		c.disk = append(c.disk, coordinator.EncodeCommand(&coordinator.Remove{Run: coordinator.RunID(run)}))
		c.start()
		time.Sleep(time.Second)
		if _, err := os.Stat(c.path(run)); !os.IsNotExist(err) {
			t.Errorf("its directory: %v", err)
		}
		c.replay()
		if left := c.journal.machine.Due(); len(left) > 0 {
			t.Errorf("due is %v", left)
		}
	})
}
