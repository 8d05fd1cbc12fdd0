package shell_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestSweep checks that unreferenced objects are deleted after a day, as are the client copies of a restarted
// coordinator. Objects that a run or a data set needs are kept however long it is idle, including mid-warmup reports
// that await a decision.
func TestSweep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		put := func(text string) transport.Object {
			t.Helper()
			digest, err := c.client.Objects(transport.Inputs).Put(t.Context(), []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			return transport.Object{Digest: digest, Size: uint64(len(text))}
		}
		has := func(b transport.Bucket, x transport.Object) bool {
			return transport.There(t.Context(), c.client.Objects(b), x) == nil
		}
		left, ofSet, ofRun := put("of a submission that was broken off"), put("of a data set"), put("of a run")
		m := smallRun()
		m.Columns = []transport.Object{ofRun}
		run := c.submit(m)
		data := &transport.PutData{Command: c.next(), Name: "set", Time: 1, Files: []transport.File{{Name: "rows.csv", Object: ofSet}}}
		if _, err := ask[*transport.Done](c, data); err != nil {
			t.Fatal(err)
		}
		_, kill := c.work(shelltest.WorkerConfig{Slots: 1})
		for reported := false; !reported; time.Sleep(100 * time.Millisecond) {
			c.journal.View(func(machine *coordinator.Machine) { reported = machine.Reports(coordinator.RunID(run))[0] != nil })
		}
		kill()
		text := []byte("checkpoints that a client has fetched")
		fetched := transport.Object{Digest: transport.DigestOf(text), Size: uint64(len(text))}
		if _, err := c.client.Objects(transport.Outcome).Put(t.Context(), text); err != nil {
			t.Fatal(err)
		}
		c.end()
		c.start()
		time.Sleep(7 * time.Hour)
		if has(transport.Outcome, fetched) {
			t.Error("the copies that a client fetched are there after seven hours")
		}
		if !has(transport.Inputs, left) {
			t.Error("data are gone after seven hours whose run may still be submitted")
		}
		time.Sleep(18 * time.Hour)
		if has(transport.Inputs, left) || !has(transport.Inputs, ofSet) || !has(transport.Inputs, ofRun) {
			t.Errorf("left are %v of a broken submission, %v of a data set, %v of a run", has(transport.Inputs, left), has(transport.Inputs, ofSet), has(transport.Inputs, ofRun))
		}
		c.work(shelltest.WorkerConfig{})
		c.ended(run)
		c.check(run, m, 95)
	})
}

// TestReportsGo checks that the reports of a warmup window are deleted soon after its decision, not only when the run
// is removed.
func TestReportsGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		run := c.submit(smallRun())
		c.work(shelltest.WorkerConfig{})
		objects := func() int {
			list, err := transport.Idle(t.Context(), c.client, transport.Outcome, time.Now().Add(time.Hour))
			if err != nil {
				t.Fatal(err)
			}
			return len(list)
		}
		c.ended(run)
		if n := objects(); n < 3 {
			t.Errorf("%d objects, want the large reports of three packs", n)
		}
		time.Sleep(3 * time.Minute)
		if n := objects(); n > 0 {
			t.Errorf("%d objects are left of a run's warmup", n)
		}
	})
}
