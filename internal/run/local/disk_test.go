package local

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/store"
)

// synced is the operating system's file system, recording what is synced.
type synced struct {
	store.OS
	mu    sync.Mutex
	names []string
	err   error
}

func (s *synced) note(path string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.names = append(s.names, filepath.Base(path))
	return s.err
}

func (s *synced) SyncDir(dir string) error { return s.note(dir) }

func (s *synced) Create(path string) (store.File, error) {
	f, err := s.OS.Create(path)
	return syncedFile{f, s, path}, err
}

type syncedFile struct {
	store.File
	fs   *synced
	path string
}

func (f syncedFile) Sync() error { return f.fs.note(f.path) }

// took returns what was synced since the last call: the files in sorted order, then the directories.
func (s *synced) took() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := s.names
	s.names = nil
	if n := len(out) - 2; n > 0 {
		slices.Sort(out[:n])
	}
	return strings.Join(out, " ")
}

// put writes a file the way the store does.
func put(t *testing.T, d *disk, name string) error {
	t.Helper()
	path := filepath.Join(d.dir, name)
	f, err := d.Create(path + ".tmp")
	if err != nil {
		t.Fatal(err)
	}
	return errors.Join(f.Sync(), f.Close(), d.Rename(path+".tmp", path), d.SyncDir(d.dir))
}

// TestDiskWaits checks that a new run's files are synced together, once each and under their final names, after its
// first second or at its end. Later files, and all files of a resumed run, are synced at once.
func TestDiskWaits(t *testing.T) {
	for _, ends := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "parent", "run")
			if err := os.MkdirAll(dir, 0o755); err != nil {
				t.Fatal(err)
			}
			s := new(synced)
			d := newDisk(s, dir)
			d.file = s.note
			check := func(when, want string, err error) {
				t.Helper()
				if got := s.took(); got != want || err != nil {
					t.Errorf("%s: %q is durable, want %q (%v)", when, got, want, err)
				}
			}
			check("room was made", "run", d.SyncDir(dir))
			check("the run begins", "", errors.Join(put(t, d, "a"), put(t, d, "b"), put(t, d, "a")))
			if ends {
				check("the run ends", "a b run parent", d.flush())
			} else {
				time.Sleep(syncDelay)
				synctest.Wait()
				check("the second is over", "a b run parent", nil)
				check("it goes on", "c.tmp run", put(t, d, "c"))
			}
			check("once more", "", d.flush())
		})
	}
}

// TestDiskFails checks that a failed sync keeps being reported.
func TestDiskFails(t *testing.T) {
	s := &synced{err: errors.New("faulty")}
	d := newDisk(s, t.TempDir())
	if err := put(t, d, "a"); err != nil {
		t.Fatal(err)
	}
	if err := d.flush(); !errors.Is(err, s.err) {
		t.Error(err)
	}
	s.err = nil
	if put(t, d, "b") == nil || d.flush() == nil {
		t.Error("it is forgotten")
	}
}
