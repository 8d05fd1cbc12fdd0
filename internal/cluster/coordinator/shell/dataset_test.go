package shell_test

import (
	"testing"
	"testing/synctest"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestDataSets checks that removing a data set deletes its objects, except those that a run or another data set needs,
// and that removing a run leaves them alone.
func TestDataSets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		synctest.Wait() // until the coordinator is serving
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
		keep := func(name transport.RunID, objects ...transport.Object) error {
			m := &transport.PutData{Command: c.next(), Name: name, Time: 1}
			for _, o := range objects {
				m.Files = append(m.Files, transport.File{Name: "rows.csv", Object: o})
			}
			_, err := ask[*transport.Done](c, m)
			return err
		}
		drop := func(name transport.RunID) error {
			_, err := ask[*transport.Done](c, &transport.DropData{Command: c.next(), Name: name})
			return err
		}
		own, both, ofRun := put("own"), put("both"), put("of a run")
		for name, objects := range map[transport.RunID][]transport.Object{"first": {own, both, ofRun}, "second": {both}} {
			if err := keep(name, objects...); err != nil {
				t.Fatal(err)
			}
		}
		if err := keep("second", both); err != nil {
			t.Errorf("the same data set once more: %v", err)
		}
		if err := keep("second", own); transport.KindOf(err) != transport.Invalid || err == nil {
			t.Errorf("another data set of the same name: %v", err)
		}
		if err := keep("third", transport.Object{Size: 3}); transport.KindOf(err) != transport.NotFound || err == nil {
			t.Errorf("a data set without its objects: %v", err)
		}
		m := smallRun()
		m.Columns = []transport.Object{ofRun, own}
		run := c.submit(m)
		c.work(shelltest.WorkerConfig{})
		c.ended(run)
		list, err := ask[*transport.DataSetList](c, &transport.DataSets{Command: c.next()})
		if err != nil || len(list.Sets) != 2 || list.Sets[0] != (transport.DataSet{Name: "first", Time: 1, Files: 1, Bytes: 15}) {
			t.Errorf("data sets %+v (%v)", list, err)
		}
		files, err := ask[*transport.Pulled](c, &transport.GetData{Command: c.next(), Name: "second"})
		if err != nil || len(files.Files) != 1 || files.Files[0].Object != both {
			t.Errorf("files %+v (%v)", files, err)
		}
		if _, err := ask[*transport.Done](c, &transport.Remove{Command: c.next(), Run: run}); err != nil {
			t.Fatal(err)
		}
		if !has(own) || !has(ofRun) {
			t.Error("a run that was removed took objects of a data set along")
		}
		c.ended(c.submit(m))
		if err := drop("first"); err != nil {
			t.Fatal(err)
		}
		if !has(own) || !has(ofRun) || !has(both) {
			t.Error("a data set that was removed took objects of a run or of another one along")
		}
		if err := drop("second"); err != nil || has(both) {
			t.Errorf("the last data set: %v, its object is there: %v", err, has(both))
		}
		if err := drop("second"); transport.KindOf(err) != transport.NotFound || err == nil {
			t.Errorf("a data set that there is not: %v", err)
		}
	})
}
