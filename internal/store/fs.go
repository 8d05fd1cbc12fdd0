package store

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/text/message"
)

// FS abstracts a Writer's file system operations, so that tests can inject failures and crashes. A Writer serialises
// its calls, except for input copies and Gather, which run concurrently with them.
type FS interface {
	Mkdir(dir string) error               // with its parents; no error if it exists
	Create(path string) (File, error)     // truncates an existing file
	Rename(oldpath, newpath string) error // replaces newpath
	Remove(path string) error
	SyncDir(dir string) error // makes names in dir durable
}

// File is a file being written.
type File interface {
	io.WriteCloser
	Sync() error // makes the content durable
}

// OS is the FS of the operating system.
type OS struct{}

// Mkdir makes dir and its parents.
func (OS) Mkdir(dir string) error { return os.MkdirAll(dir, 0o755) }

// Create creates or truncates path for writing.
func (OS) Create(path string) (File, error) { return os.Create(path) }

// Rename replaces newpath by oldpath. On Windows it waits up to two seconds while either file is open elsewhere.
func (OS) Rename(oldpath, newpath string) error {
	return whileBusy(func() error { return os.Rename(oldpath, newpath) })
}

// Remove removes one file or an empty directory.
func (OS) Remove(path string) error { return os.Remove(path) }

// SyncDir makes the names in dir durable, where the system can do so.
func (OS) SyncDir(dir string) error { return syncDir(dir) }

const tempSuffix = ".tmp"

// writeBuffer is the size of one write: large enough to be efficient, yet small relative to a segment.
const writeBuffer = 64 << 10

// atomicFile atomically replaces path with the output of write: it writes a temporary file, syncs it, renames it and
// syncs the directory. On failure the error names path, and the temporary file is removed if possible.
func atomicFile(fsys FS, path string, write func(io.Writer) error) error {
	return atomicFiles(fsys, []content{{path, write}})
}

// content is a file to be written.
type content struct {
	path  string
	write func(io.Writer) error
}

// atomicFiles is like atomicFile for several files in one directory, written in order with a single directory sync.
// After a crash, later files may exist without earlier ones.
func atomicFiles(fsys FS, files []content) (err error) {
	renamed := 0
	defer func() {
		if err == nil {
			return
		}
		for _, f := range files[renamed:] {
			_ = fsys.Remove(tempPath(fsys, f.path)) // the first error is the one to report
		}
	}()
	for _, f := range files {
		if err := writeTemp(fsys, f.path, func(w *syncWriter) error { return f.write(w) }); err != nil {
			return diskError(f.path, err)
		}
	}
	for _, f := range files {
		if err := fsys.Rename(tempPath(fsys, f.path), f.path); err != nil {
			return diskError(f.path, err)
		}
		renamed++
	}
	last := files[len(files)-1].path
	if err := fsys.SyncDir(filepath.Dir(last)); err != nil {
		return diskError(last, err)
	}
	return nil
}

// syncWriter writes to a file through a buffer.
type syncWriter struct {
	*bufio.Writer
	file File
}

// sync flushes the buffer and syncs the file.
func (w *syncWriter) sync() error {
	if err := w.Flush(); err != nil {
		return err
	}
	return w.file.Sync()
}

// writeTemp makes a file durable under its temporary name.
func writeTemp(fsys FS, path string, write func(*syncWriter) error) error {
	f, err := fsys.Create(tempPath(fsys, path))
	if err != nil {
		return err
	}
	w := &syncWriter{bufio.NewWriterSize(f, writeBuffer), f}
	err = write(w)
	if err == nil {
		err = w.sync()
	}
	if closed := f.Close(); err == nil {
		err = closed
	}
	return err
}

// diskError names the file and, for a full disk, what is lost and what to do.
func diskError(path string, err error) error {
	if isDiskFull(err) {
		if _, missing := os.Stat(filepath.Join(filepath.Dir(path), runFile)); missing != nil {
			return fmt.Errorf("%s: the disk is full: free some space and run again: %w", path, err)
		}
		return fmt.Errorf("%s: the disk is full; the draws stored so far are kept: free some space, then continue with drey resume %s: %w",
			path, filepath.Dir(path), err)
	}
	if errors.Is(err, os.ErrPermission) {
		return message.Errorf("%s: can't be written; choose another --out: %w", path, err)
	}
	return fmt.Errorf("%s: %w", path, err)
}
