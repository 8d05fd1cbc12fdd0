package datafile

import (
	"context"
	"io"
	"io/fs"
	"os"

	"github.com/drey-sampler/drey/internal/format/lakehouse"
	"github.com/drey-sampler/drey/internal/format/objectstore"
)

// stat returns the size and the type of a file.
func (o Options) stat(path string) (size int64, kind fs.FileMode, err error) {
	if o.listing != nil {
		return o.listing.objects[path].Size, 0, nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return 0, 0, err
	}
	return info.Size(), info.Mode().Type(), nil
}

// content reads a whole file.
func (o Options) content(path string) ([]byte, error) {
	if o.listing == nil {
		return os.ReadFile(path)
	}
	object, ok := o.listing.objects[path]
	if !ok {
		return nil, fs.ErrNotExist
	}
	content, err := object.ReadAll(o.listing.ctx)
	return content, o.listing.noted(err)
}

func (o Options) readerAt(path string) io.ReaderAt {
	if o.listing == nil {
		return openLocal(path)
	}
	return objectReader{o.listing, o.listing.objects[path]}
}

// objectReader reads an object of a listing.
type objectReader struct {
	listing *listing
	object  objectstore.Object
}

func (r objectReader) ReadAt(b []byte, offset int64) (int, error) {
	n, err := r.object.ReaderAt(r.listing.ctx).ReadAt(b, offset)
	return n, r.listing.noted(err)
}

// Objects are the files of a table in object storage, with all that is needed to open the same table elsewhere. They hold
// no credentials and no server's address.
type Objects struct {
	Files   []objectstore.Object `json:"files"`
	Split   bool                 `json:"split,omitempty"` // they were named as a folder or a pattern, so may be partitioned
	Sheet   string               `json:"sheet,omitempty"`
	Decimal string               `json:"decimal,omitempty"`
	// WholeColumns is the negation of Options.ByPart.
	WholeColumns bool `json:"whole_columns,omitempty"`
	// Checked is the negation of Options.Unchecked.
	Checked bool `json:"checked,omitempty"`
	// Typed is the negation of Options.Untyped.
	Typed bool `json:"typed,omitempty"`
	// Versions are as in Pinned.
	Versions []lakehouse.Version `json:"delta_versions,omitempty"`
}

// HasSchema reports whether a Delta log gives the columns of some of the files. x may be nil.
func (x *Objects) HasSchema() bool { return x != nil && len(withSchemas(x.Versions)) > 0 }

// Objects returns the table's files, or nil if they are local.
func (t *Table) Objects() *Objects { return t.objects }

// List returns the objects with the current rows at a URL, without reading them.
func List(ctx context.Context, url string) (objects []objectstore.Object, err error) {
	o, urls, err := Options{Context: ctx}.filesAt(url)
	if err != nil {
		return nil, err
	}
	for _, url := range urls {
		objects = append(objects, o.listing.objects[url])
	}
	return objects, nil
}

// Open opens the table, for as long as ctx lasts.
func (x *Objects) Open(ctx context.Context) (*Table, error) {
	o := Options{Sheet: x.Sheet, Decimal: x.Decimal, ByPart: !x.WholeColumns, listing: newListing(ctx), versions: x.Versions}
	o.Unchecked, o.Untyped = !x.Checked, !x.Typed
	o.AllowUnmarked = true // whoever made the table has checked these versions of its files
	return o.openFiles(o.listing.add(x.Files...), x.Split)
}
