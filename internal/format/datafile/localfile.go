package datafile

import (
	"cmp"
	"errors"
	"io/fs"
	"os"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
)

// localFile is a file that is opened for each read, since a table may have thousands. As in object storage, a file that
// is replaced meanwhile is an error, never a mixture of old and new rows.
type localFile struct {
	path string
	info fs.FileInfo // nil if the file did not exist
}

func openLocal(path string) localFile {
	info, _ := os.Stat(path) // ReadAt reports the error
	return localFile{path: path, info: info}
}

var errChanged = errors.New("the file has changed since it was opened")

func (l localFile) ReadAt(b []byte, at int64) (int, error) {
	f, err := os.Open(l.path)
	if err != nil {
		return 0, column.Unreadable{Err: cmp.Or(errors.Unwrap(err), err)} // callers add the path
	}
	defer f.Close()
	n, readErr := f.ReadAt(b, at)
	now, err := f.Stat()
	if err != nil {
		return 0, column.Unreadable{Err: err}
	}
	if l.info == nil || now.Size() != l.info.Size() || !now.ModTime().Equal(l.info.ModTime()) {
		return 0, column.Unreadable{Err: errChanged}
	}
	return n, readErr
}
