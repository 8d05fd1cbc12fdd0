package store

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// stingyFS removes only so many files.
type stingyFS struct {
	OS
	left int
}

func (f *stingyFS) Remove(path string) error {
	if f.left--; f.left < 0 {
		return errors.New("interrupted")
	}
	return f.OS.Remove(path)
}

// TestRemove: a run directory goes whole, with its predictive draws. One that is interrupted anywhere leaves what is no run, and goes on; what
// is in use or has other files stays as it is.
func TestRemove(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "run")
	for n := 0; ; n++ {
		finished(t, dir)
		finished(t, filepath.Join(dir, PosteriorPredictive))
		err := Remove(dir, Options{FS: &stingyFS{left: n}})
		if err == nil {
			if n < 8 {
				t.Errorf("a run with predictive draws had %d files and directories", n)
			}
			break
		}
		_, gone := os.Stat(dir)
		if n > 0 && (Exists(dir) || gone == nil && !Remnant(dir) && len(strings.Fields(tree(t, dir))) > 1) {
			t.Fatalf("after %d files: %v; left is %q", n, err, tree(t, dir))
		}
		if err := Remove(dir, Options{}); err != nil {
			t.Fatalf("after %d files: %v", n, err)
		}
	}
	if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("the directory of a run that was removed: %v", err)
	}
	if err := Remove(dir, Options{}); err != nil {
		t.Errorf("a directory that is not there: %v", err)
	}
	finished(t, dir)
	write(t, filepath.Join(dir, "notes.txt"), "mine")
	before := tree(t, dir)
	if err := Remove(dir, Options{}); err == nil || !strings.Contains(err.Error(), "notes.txt") || strings.Contains(err.Error(), "--out") || tree(t, dir) != before {
		t.Errorf("a run with other files: %v; left is %q", err, tree(t, dir))
	}
	busy := filepath.Join(t.TempDir(), "busy")
	w := mustCreate(t, busy, false)
	before = tree(t, busy)
	if err := Remove(busy, Options{}); !errors.Is(err, ErrInUse) || tree(t, busy) != before {
		t.Errorf("a run that goes on: %v", err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if n, err := Size(dir); err != nil || n < int64(len("mine")) {
		t.Errorf("%d bytes, %v", n, err)
	}
}

// TestDesktopMetadata: the files that Finder leaves in a folder keep no run from being created, replaced or removed.
func TestDesktopMetadata(t *testing.T) {
	dir := t.TempDir()
	browse := func(dir string) {
		for _, name := range []string{".DS_Store", "._" + runFile, "._" + lockFile} {
			if err := os.WriteFile(filepath.Join(dir, name), nil, 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	if browse(dir); !Vacant(dir) {
		t.Fatal("the folder is not vacant")
	}
	finished(t, dir)
	l, err := prepare(OS{}, dir, true)
	if err != nil {
		t.Fatal(err)
	}
	if err := l.release(); err != nil || Exists(dir) {
		t.Fatalf("the run was not cleared: %v", err)
	}
	for _, run := range []string{dir, filepath.Join(dir, PosteriorPredictive)} {
		finished(t, run)
		browse(run)
	}
	err = Remove(dir, Options{})
	if _, gone := os.Stat(dir); err != nil || gone == nil {
		t.Errorf("the run was not removed: %v", err)
	}
}

// TestOverwriteForgetsTheJob: a job's record does not outlive its run if another program replaces that.
func TestOverwriteForgetsTheJob(t *testing.T) {
	dir := t.TempDir()
	job := filepath.Join(dir, JobFolder)
	if err := os.Mkdir(job, 0o755); err != nil {
		t.Fatal(err)
	}
	finished(t, dir)
	l, err := prepare(OS{}, dir, true)
	if err != nil {
		t.Fatal(err)
	}
	if _, gone := os.Stat(job); l.release() != nil || gone == nil {
		t.Error("the job's folder is still there")
	}
}
