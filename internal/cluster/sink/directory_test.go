package sink_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// noRename is the file system of a process that is killed before its first file is in place.
type noRename struct{ store.OS }

func (noRename) Rename(string, string) error { return errors.New("killed") }
func (noRename) Remove(string) error         { return errors.New("killed") }

// TestKilledWhileCreating checks that a directory whose run.json was never completed is created again, unless it has
// files with draws.
func TestKilledWhileCreating(t *testing.T) {
	for _, hasDraws := range []bool{false, true} {
		g := newTrio(t, 5, 40)
		about, err := store.ParseDescription(g.manifest.About)
		if err != nil {
			t.Fatal(err)
		}
		dir := g.path("a")
		if _, err := store.CreateBlocks(dir, about, nil, 1, false, store.Options{FS: noRename{}}); err == nil {
			t.Fatal("the creation was not interrupted")
		}
		if err := os.WriteFile(filepath.Join(dir, "run.json.tmp"), nil, 0o600); err != nil { // as earlier versions leave it
			t.Fatal(err)
		}
		if hasDraws {
			if err := os.WriteFile(filepath.Join(dir, "states-000000"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		s := g.open("a")
		if err := s.Note(t.Context(), g, run); (err != nil) != hasDraws || store.Exists(dir) == hasDraws {
			t.Errorf("with draws: %v: error %v, and run.json exists: %v", hasDraws, err, store.Exists(dir))
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}

// interrupted is a directory that calls before ahead of each write.
type interrupted struct {
	*store.BlockWriter
	before func()
}

func (x interrupted) Needs(pack uint32, index uint64, digest [sha256.Size]byte) bool {
	x.before()
	return x.BlockWriter.Needs(pack, index, digest)
}

// TestEndedWhileWriting checks that it is no fault if a run ends, as by its stop rule, while one of its blocks is stored.
func TestEndedWhileWriting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTrio(t, 5, 40)
		if first := g.open("a"); errors.Join(first.Note(t.Context(), g, run), first.Close()) != nil {
			t.Fatal("the directory was not created")
		}
		var s *sink.Sink
		end := sync.OnceFunc(func() {
			if g.end(); s.Note(t.Context(), g, run) != nil {
				t.Error("the end was not recorded")
			}
		})
		s, err := sink.New(sink.Config{
			Path: func(transport.RunID) string { return g.path("a") }, Log: g.logger,
			Faulty: func(_ transport.RunID, err error) { t.Error(err) },
			Open: func(_ transport.RunID, m *transport.Manifest) (sink.Blocks, error) {
				w, err := store.OpenBlocks(g.path("a"), int(m.Packs()), store.Options{})
				return interrupted{w, end}, err
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		stop := g.run(func(ctx context.Context) error { return s.Serve(ctx, g.bus.Connect(), g) })
		g.publish(g.blocks[:1])
		time.Sleep(time.Minute)
		if stop(); s.Close() != nil || g.committed() != 1 {
			t.Errorf("%d blocks were committed:\n%s", g.committed(), &g.log)
		}
	})
}
