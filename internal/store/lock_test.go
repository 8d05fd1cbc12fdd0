//go:build unix

package store

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// pausingFS calls pause just before its nth change.
type pausingFS struct {
	noSync
	n     int
	pause func()
}

func (f *pausingFS) step() noSync {
	if f.n--; f.n == 0 {
		f.pause()
	}
	return f.noSync
}

func (f *pausingFS) Create(path string) (File, error) { return f.step().Create(path) }
func (f *pausingFS) Rename(from, to string) error     { return f.step().Rename(from, to) }
func (f *pausingFS) Remove(path string) error         { return f.step().Remove(path) }

// expire lets the next writer take over at once: a holder on this machine seems to have ended if the lock file is free.
func expire(t *testing.T, dir string) {
	t.Helper()
	if err := os.Remove(filepath.Join(dir, lockFile)); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, lockFile), "")
}

func runContents(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	for _, name := range matching(t, dir, "*") {
		text, err := fs.ReadFile(os.DirFS(dir), name)
		if err != nil {
			t.Fatal(err)
		}
		files[name] = string(text)
	}
	return files
}

// TestDeposedAtEveryOperation pauses a writer that replaces, stores and consolidates a run. Another replaces that run
// meanwhile, and the first must then change nothing.
func TestDeposedAtEveryOperation(t *testing.T) {
	sample := func(dir string, fsys FS, finish func(*BlockWriter) error) error {
		b, err := CreateBlocks(dir, blockRun(), nil, blockPacks, true, Options{FS: fsys})
		if err != nil {
			return err
		}
		if err = sinkRun(b, 0); err == nil {
			err = finish(b)
		}
		return errors.Join(err, b.Close())
	}
	dir, noticed := t.TempDir(), 0
	for n := 1; ; n++ {
		var want map[string]string
		err := sample(dir, &pausingFS{n: n, pause: func() {
			expire(t, dir)
			if err := sample(dir, noSync{}, (*BlockWriter).Close); err != nil {
				t.Fatalf("operation %d: the successor: %v", n, err)
			}
			want = runContents(t, dir)
		}}, gatherAll)
		if want == nil {
			break
		}
		if errors.Is(err, dirlock.ErrLost) {
			noticed++
		}
		if !maps.Equal(runContents(t, dir), want) {
			t.Fatalf("operation %d: the deposed writer has changed the run (%v)", n, err)
		}
	}
	if noticed < 60 {
		t.Errorf("only %d writers reported the loss of their lock", noticed)
	}
}

// TestDeposedWithOpenLogs: writes to files that are still open do not reach the successor's.
func TestDeposedWithOpenLogs(t *testing.T) {
	for _, name := range []string{logFile, OutcomeFile} {
		dir := t.TempDir()
		old, err := CreateBlocks(dir, blockRun(), nil, blockPacks, false, Options{FS: noSync{}})
		if err != nil {
			t.Fatal(err)
		}
		write(t, filepath.Join(dir, name), "before")
		f, err := dirlock.Fence(old.LeaseDir()).OpenFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		expire(t, dir)
		next, err := OpenBlocks(dir, blockPacks, Options{FS: noSync{}})
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(f.Truncate(1), f.Close(), old.Close(), next.Close()); err != nil {
			t.Fatal(err)
		}
		if got := runContents(t, dir)[name]; got != "before" {
			t.Errorf("%s has %q", name, got)
		}
	}
}
