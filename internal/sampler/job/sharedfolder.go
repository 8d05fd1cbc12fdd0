package job

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/transport"
)

// folder is a directory of rows that all workers can read. It has one file per bundle of shards, named by its digest.
type folder struct {
	Path    string   `json:"path"`
	Bundles []string `json:"bundles"` // SHA-256 of each, in hexadecimal
}

// ErrFolder means that this machine cannot read a run's shared folder, although others may. The error of one that
// cannot read its rows in object storage matches it too.
var ErrFolder = message.New("this worker can't read the rows of the data, which are in a shared folder: mount that here, or submit the run without --shared-folder")

// rowsSubfolder is the subdirectory of the user's folder that holds the files. Nothing outside it is ever removed.
const rowsSubfolder = "drey-rows"

// SharedRows returns the files in a run's shared folder. It returns none if the rows are cluster objects, or are in the
// folder layout of an earlier version.
func SharedRows(ctx context.Context, inputs transport.Objects, m *transport.Manifest) ([]string, error) {
	text, err := get(ctx, inputs, m.Program, maxProgram)
	if err != nil {
		return nil, err
	}
	o, err := outOfCoreIn(text)
	f := o.Folder
	if err != nil || f == nil || filepath.Base(f.Path) != rowsSubfolder || f.check() != nil {
		return nil, nil // no worker can have read them
	}
	out := make([]string, len(f.Bundles))
	for i, name := range f.Bundles {
		out[i] = filepath.Join(f.Path, name)
	}
	return out, nil
}

// check returns an error unless the path is absolute and all files are named by digests.
func (f *folder) check() error {
	for _, name := range f.Bundles {
		if digest, err := hex.DecodeString(name); err != nil || len(digest) != sha256.Size || !filepath.IsAbs(f.Path) {
			return fmt.Errorf("rows of the data: %q in %q is not a file of rows", name, f.Path)
		}
	}
	return nil
}

func folderOf(path string, bundles []transport.Object) *folder {
	if path == "" || bundles == nil {
		return nil
	}
	f := &folder{Path: path}
	for _, o := range bundles {
		f.Bundles = append(f.Bundles, o.Digest.String())
	}
	return f
}

// writeBundle writes a bundle to a folder, unless an identical file exists.
func writeBundle(dir string, data []byte) (transport.Object, error) {
	o := transport.Object{Digest: sha256.Sum256(data), Size: uint64(len(data))}
	path := filepath.Join(dir, o.Digest.String())
	if was, err := os.ReadFile(path); err == nil && bytes.Equal(was, data) {
		return o, nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return o, err
	}
	f, err := os.CreateTemp(dir, ".writing-*")
	if err != nil {
		return o, err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Chmod(0o644), f.Close()); err == nil {
		err = store.OS{}.Rename(f.Name(), path)
	}
	if err != nil {
		return o, errors.Join(err, os.Remove(f.Name()))
	}
	return o, nil
}

// rows opens the folder as a table.
func (f *folder) rows(info []bundle.ColumnInfo) (shards.Table, error) {
	if err := f.check(); err != nil {
		return nil, err
	}
	dir := &objectstore.SharedFolder{Path: f.Path}
	if len(f.Bundles) > 0 {
		if _, err := dir.Stat(filepath.Join(f.Path, f.Bundles[0])); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrFolder, err)
		}
	}
	return lazyTable(info, len(f.Bundles), func(_ context.Context, i int) ([]byte, error) {
		path := filepath.Join(f.Path, f.Bundles[i])
		data, err := readBundle(dir, path)
		if err != nil && !errors.Is(err, objectstore.ErrOutside) {
			err = fmt.Errorf("%w: %w", ErrFolder, err)
		}
		if err != nil {
			return nil, err
		}
		if sum := sha256.Sum256(data); hex.EncodeToString(sum[:]) != f.Bundles[i] {
			return nil, fmt.Errorf("%s is damaged: submit the same run again to repair it", path)
		}
		return data, nil
	})
}

// readBundle reads a file of a folder of rows. It follows no link out of that.
func readBundle(dir *objectstore.SharedFolder, path string) ([]byte, error) {
	file, err := dir.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(file)
}
