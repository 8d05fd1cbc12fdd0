package sink_test

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// given are the inputs of a run, by the names of their copies.
var given = map[string]string{store.DataFile: "columns", store.InitFile: `{"theta": 1}`}

// give adds copies of inputs to a group's manifest. The first is not stored until store is called.
func (g *trio) give() (put func()) {
	g.t.Helper()
	var about store.Run
	if err := json.Unmarshal(g.manifest.About, &about); err != nil {
		g.t.Fatal(err)
	}
	inputs := g.bus.Connect().Objects(transport.Inputs)
	file := func(name string) []transport.File {
		files, err := transport.PutFile(g.t.Context(), inputs, name, func(w io.Writer) error { _, err := io.WriteString(w, given[name]); return err })
		if err != nil {
			g.t.Fatal(err)
		}
		return files
	}
	for _, name := range []string{store.DataFile, store.InitFile} {
		about.Files = append(about.Files, store.Input{Role: "data", Name: name, Source: "mine", SHA256: "12"})
		g.manifest.Files = append(g.manifest.Files, file(name)...)
	}
	text, err := json.Marshal(about)
	if err != nil {
		g.t.Fatal(err)
	}
	g.manifest.About = text
	if err := inputs.Delete(g.t.Context(), g.manifest.Files[1].Object.Digest); err != nil {
		g.t.Fatal(err)
	}
	return func() { file(store.InitFile) }
}

// collect has a coordinator collect copies; the returned function stops it.
func (g *trio) collect(s *sink.Sink) func() {
	return g.run(func(ctx context.Context) error { s.CopyInputs(ctx, g); return nil })
}

// has compares the copies in a directory with the expected ones.
func (g *trio) has(dir string, names ...string) {
	g.t.Helper()
	run, err := store.ReadRun(dir)
	if err != nil || len(run.Files) != len(names) {
		g.t.Errorf("%s: copies %+v, %v, want %v\n%s", dir, run, err, names, g.log.String())
		return
	}
	for i, name := range names {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil || string(text) != given[name] || run.Files[i].Name != name || run.Files[i].Source != "mine" {
			g.t.Errorf("%s: %q, %v in %+v", dir, text, err, run.Files[i])
		}
	}
}

// TestInputs checks that every coordinator keeps copies of a run's inputs, even one that arrives after the run has
// ended, that draws do not wait for them, and that downloads include them.
func TestInputs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTrio(t, 5, 40)
		put := g.give()
		a, b := g.open("a"), g.open("b")
		defer g.keep(a)()
		defer g.run(func(ctx context.Context) error { return a.Serve(ctx, g.bus.Connect(), g) })()
		defer g.collect(a)()
		defer g.keep(b)()
		end := g.collect(b)
		g.publish(g.blocks)
		time.Sleep(10 * time.Second)
		if n := g.committed(); n != len(g.blocks) {
			t.Errorf("%d blocks count, while a copy is not there, of %d", n, len(g.blocks))
		}
		g.has(g.path("a"), store.DataFile)
		g.has(g.path("b"), store.DataFile)
		end()
		put()
		time.Sleep(2 * time.Minute)
		g.has(g.path("a"), store.DataFile, store.InitFile)
		g.has(g.path("b"), store.DataFile)
		g.end()
		time.Sleep(2 * time.Minute)
		defer g.collect(b)()
		c := g.open("c")
		defer g.keep(c)()
		defer g.collect(c)()
		time.Sleep(2 * time.Minute)
		g.check("a", "b", "c")
		g.has(g.path("b"), store.DataFile, store.InitFile)
		g.has(g.path("c"), store.DataFile, store.InitFile)
		pulled, from := t.TempDir(), &downloading{trio: g, leader: c, view: g}
		if err := from.client().Pull(t.Context(), run, nil, pulled); err != nil {
			t.Fatal(err)
		}
		g.has(pulled, store.DataFile, store.InitFile)
		if r, err := store.ReadRun(pulled); err != nil || r.Cluster != string(run) {
			t.Errorf("the run's id at the cluster is %q, %v", r.Cluster, err)
		}
	})
}

// TestInputsThatAreNone checks that a manifest is rejected if its files differ from those in its description.
func TestInputsThatAreNone(t *testing.T) {
	g := newTrio(t, 5, 40)
	g.give()
	if err := sink.Check(g.manifest); err != nil {
		t.Fatal(err)
	}
	files := g.manifest.Files
	for _, name := range []string{"run.json", "../data.arrow", store.ProgramFile, store.DataFile} {
		g.manifest.Files = append(files[:2:2], transport.File{Name: name})
		if err := sink.Check(g.manifest); transport.KindOf(err) != transport.Invalid || err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("a file %s: %v", name, err)
		}
	}
}

// TestExtendedRun checks that run.json has the current target number of draws and the elapsed time, even if the run was
// extended and ended again unobserved.
func TestExtendedRun(t *testing.T) {
	g := newTrio(t, 5, 40)
	g.lineages = make([][]transport.Digest, len(g.lineages))
	s := g.open("a")
	defer s.Close()
	for _, step := range []struct {
		state store.State
		draws uint64
		total store.Float
	}{{"", 40, 0}, {store.Done, 40, 1}, {store.Done, 60, 3}, {"", 80, 3}, {store.Done, 80, 4}} {
		g.manifest.Draws, g.ending.State, g.ending.Seconds.Total = step.draws, step.state, step.total
		if err := s.Note(t.Context(), g, run); err != nil {
			t.Fatal(err)
		}
		want := step.state
		if want == "" {
			want = store.Running
		}
		r, err := store.ReadRun(g.path("a"))
		if err != nil || r.State != want || r.Settings.Draws != int(step.draws) || want == store.Done && r.Seconds.Total != step.total {
			t.Errorf("after %+v: %+v, %v", step, r, err)
		}
	}
}
