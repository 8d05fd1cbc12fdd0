package dirlock

import (
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Fence changes the files in and below a locked directory, in ways that fail once the lock is lost. A check before each
// change would not do, because the process may be paused between the two. Instead, each change is a rename from or into
// the lease's directory, which the file system refuses when a successor has deleted that.
//
// The value is that directory's path. Nobody may create it again, so never pass a path within it to os.MkdirAll.
type Fence string

// Unfenced is the Fence of a directory without a lock. It refuses nothing.
const Unfenced Fence = ""

// ErrLost is wrapped by the errors of a Fence whose lock is lost.
var ErrLost = errors.New("another process has taken over the directory, or removed it")

// Check returns an error if the lock is lost.
func (f Fence) Check() error {
	if f == Unfenced {
		return nil
	}
	d, err := os.Open(string(f))
	if isGone(err) {
		return &fs.PathError{Op: "write", Path: lease(f).dir(), Err: ErrLost}
	}
	if err != nil {
		return err
	}
	return d.Close()
}

// Explain returns err, or the loss of the lock if that has caused it.
func (f Fence) Explain(err error) error {
	if err == nil {
		return nil
	}
	if lost := f.Check(); errors.Is(lost, ErrLost) {
		return lost
	}
	return err
}

// Temp returns where to write a file before renaming it to path.
func (f Fence) Temp(path string) string {
	if f == Unfenced {
		return path + ".tmp"
	}
	return filepath.Join(string(f), filepath.Base(path)+".tmp")
}

// Replace atomically replaces a file by the output of write. It syncs the file, but not its directory.
func (f Fence) Replace(path string, mode fs.FileMode, write func(io.Writer) error) error {
	temp := f.Temp(path)
	out, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return f.Explain(err)
	}
	if err = errors.Join(write(out), out.Sync(), out.Close()); err == nil {
		err = os.Rename(temp, path)
	}
	if err != nil {
		_ = os.Remove(temp) // the first error is the one to report
	}
	return f.Explain(err)
}

// Move renames a regular file. If it fails, the file may be lost.
func (f Fence) Move(from, to string) error {
	err := os.Rename(from, f.Temp(to))
	if err == nil {
		err = os.Rename(f.Temp(to), to)
	}
	return f.Explain(err)
}

// RemoveAll atomically removes a file or a tree, if it exists.
func (f Fence) RemoveAll(path string) error {
	trash := f.Temp(path) + rand.Text()
	if err := f.Explain(os.Rename(path, trash)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	_ = os.RemoveAll(trash) // what is still open goes with the lease
	return nil
}

// OpenFile opens or creates a file that is changed in place. Nothing can stop writes to an open file, so the next
// holder must call Detach. The check comes after the open, and so proves that the file is not that holder's copy.
func (f Fence) OpenFile(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, f.Explain(err)
	}
	if err := f.Check(); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// Detach replaces a file, if it exists, by a copy that earlier holders have neither open nor locked.
func (f Fence) Detach(path string) error {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return f.Copy(path, path)
}

// Copy is Replace with the content and the permissions of a file.
func (f Fence) Copy(from, to string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	return f.Replace(to, info.Mode().Perm(), func(out io.Writer) error {
		in, err := os.Open(from)
		if err != nil {
			return err
		}
		_, err = io.Copy(out, in)
		return errors.Join(err, in.Close())
	})
}
