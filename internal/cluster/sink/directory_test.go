package sink_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/pkg/store"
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
		if _, err := store.CreateBlocks(dir, about, nil, 1, false, store.Options{FS: noRename{}}); err == nil || store.Vacant(dir) {
			t.Fatalf("the interrupted creation left nothing behind: %v", err)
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
