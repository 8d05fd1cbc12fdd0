package local

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/pkg/store"
)

// patience is how long what a new run writes need not outlive a power failure: it is as soon made again.
const patience = time.Second

// disk decides when the files of a run directory are made durable. Those of a new run wait from its first file on until patience is over, or
// the run: then all are, at once, and what follows is whenever it is asked for. A run that goes on has more to lose: its files never wait.
type disk struct {
	store.FS
	dir  string
	file func(path string) error // makes one durable by its name

	mu    sync.Mutex // guards the fields below, and is held while all files are made durable
	timer *time.Timer
	waits bool
	err   error // of files that waited: it is not known what of them is on disk
}

// newDisk returns that of a run, over the operating system's files where fsys is nil.
func newDisk(fsys store.FS, dir string) *disk {
	if fsys == nil {
		fsys = store.OS{}
	}
	return &disk{FS: fsys, dir: dir, file: syncFile}
}

// Create implements store.FS.
func (d *disk) Create(path string) (store.File, error) {
	d.mu.Lock()
	if d.timer == nil { // what was removed before, to make room for the run, does not come back
		d.waits, d.timer = true, time.AfterFunc(patience, func() { _ = d.settle() })
	}
	d.mu.Unlock()
	f, err := d.FS.Create(path)
	if err != nil {
		return nil, err
	}
	return patientFile{f, d}, nil
}

// Rename implements store.FS. A file keeps its name while all are made durable, which finds them by it.
func (d *disk) Rename(from, to string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.FS.Rename(from, to)
}

// SyncDir implements store.FS.
func (d *disk) SyncDir(dir string) error {
	return d.durable(func() error { return d.FS.SyncDir(dir) })
}

// sync makes a file or directory durable that is not written by way of store.FS.
func (d *disk) sync(f *os.File) error { return d.durable(f.Sync) }

type patientFile struct {
	store.File
	disk *disk
}

func (f patientFile) Sync() error { return f.disk.durable(f.File.Sync) }

// durable calls sync, unless that waits.
func (d *disk) durable(sync func() error) error {
	d.mu.Lock()
	waits, err := d.waits, d.err
	d.mu.Unlock()
	if waits || err != nil {
		return err
	}
	return sync()
}

// settle makes all durable that has waited.
func (d *disk) settle() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.waits {
		d.timer.Stop()
		d.waits, d.err = false, d.syncAll()
	}
	return d.err
}

// sideBySide is how many files are made durable at once, which takes a disk about as long as one; each takes a thread.
const sideBySide = 64

// syncAll makes all files of the directory durable, then their names.
func (d *disk) syncAll() error {
	entries, err := os.ReadDir(d.dir)
	if err != nil {
		return err
	}
	errs := make([]error, sideBySide)
	for some := range slices.Chunk(entries, sideBySide) {
		var files sync.WaitGroup
		for i, e := range some {
			if e.Type().IsRegular() {
				files.Go(func() { errs[i] = errors.Join(errs[i], d.file(filepath.Join(d.dir, e.Name()))) })
			}
		}
		files.Wait()
	}
	for _, dir := range []string{d.dir, filepath.Dir(filepath.Clean(d.dir))} {
		if err := d.FS.SyncDir(dir); !errors.Is(err, fs.ErrPermission) { // a parent may be unreadable
			errs = append(errs, err)
		}
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("%s may not survive a power failure: %w", d.dir, err)
	}
	return nil
}

// syncFile makes a file durable that others may have open, unless it was removed meanwhile, or is one that a run can't have written.
func syncFile(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
