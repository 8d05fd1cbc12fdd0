package datafile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/delimited"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
	"github.com/drey-sampler/drey/internal/format/lakehouse"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// Read reads a data file by its name's ending. Errors name the file, the place in it and what to do; one that is a
// column's alone is its Err.
//
//   - JSON: an object of names; a value is a number, text, boolean or (nested) array of one of them, rectangular. Arrays
//     of integers stay exact 64-bit integers. The text "nan", "inf" and "-inf" (any case) among numbers, and the bare NaN
//     and Infinity that Python writes, are those numbers. A name that begins with _ is a comment. Or rows: an array of objects, or
//     an object in each line.
//   - CSV and other tables of text: a header line; a column of integers, of numbers, of true and false, of yes and no, or else of text.
//     Commas, semicolons, tabs, bars or spaces separate columns. The sheets of .xlsx and .ods files are read alike.
//   - Parquet and Arrow (file or stream), which Feather is, and Stata: columns of numbers, booleans, text, and lists of equal lengths. The
//     column of the index that pandas adds is left out.
//   - SPSS's .sav and .zsav, and R's .rds and .RData: a table with its value labels, factors, dates and missing values. An R file may
//     also hold named vectors and arrays.
//   - .R and .rdump: numbers, vectors and arrays in the format of R's dump, as CmdStan reads it.
//   - .npy: one array, named after the file; .npz: its arrays.
//   - A folder, or a pattern such as part-*.csv or sales/**/*.parquet: the rows of all files, in the order of their names.
//   - A file without an extension: by its content.
//   - s3://BUCKET/PATH and gs://BUCKET/PATH: any of these in object storage.
//   - "-", and a pipe: standard input, by its content. See Options.Receive.
//
// What doesn't fit in the memory that is free is refused before it is read, or unpacked.
func Read(path string) (Columns, error) { return Options{}.Read(path) }

// Options resolves what a file leaves ambiguous. With the zero value it is inferred, and a true ambiguity is an error.
type Options struct {
	Sheet   string // the worksheet to read, or the data frame of an R file
	Decimal string // the decimal mark of text tables, Comma or Point; the other separates thousands
	// AllowUnmarked accepts an Arrow stream, in a pipe or a file, that lacks its end-of-stream marker.
	AllowUnmarked bool
	// ByPart makes a Table infer the numbers of each part from its own rows, and spell Booleans as the last row does. It
	// is for the runs of earlier releases.
	ByPart bool
	// Unchecked reads the files that a table format has replaced, as far as earlier releases did, and joins durations
	// whatever their units. It is for the runs of those releases.
	Unchecked bool
	// Untyped makes a Table give dates as text, and partition values such as 01010 as numbers. It is for the runs of
	// earlier releases.
	Untyped bool
	// Uses reports whether the model may use a column; nil means all. Where the format allows, the others are not read:
	// they have only a name and an Err.
	Uses func(column string) bool
	// Context, which may be nil, ends the requests to object storage, including those of a Table. See objectstore.ForData.
	Context context.Context

	// Listed, if not nil, are the files of the path. Nothing is then looked for, and no other file is read.
	Listed *Objects
	// Pinned, if not nil, takes the place of any listing. Pin and Repin set it.
	Pinned *Pinned

	// Spool, if not nil, has the data, and the path only names them. Receive sets it.
	Spool *Spool

	pipe     *pipe               // that Receive has opened, with another format than an Arrow stream
	listing  *listing            // set by locate for a URL
	versions []lakehouse.Version // set by locate
}

// Read is like the function Read, with options.
func (o Options) Read(path string) (_ Columns, err error) {
	if o, path, err = o.Receive(path); err != nil {
		return nil, err
	}
	if o.pipe != nil {
		defer o.pipe.Close()
		cols, err := o.readPipe(o.pipe.name, o.pipe)
		return cols.FromFiles(1), err
	}
	o, parts, err := o.locate(path)
	if err != nil {
		return nil, err
	}
	defer o.listing.watch()(&err)
	split := parts != nil
	if !split && len(withSchemas(o.versions)) > 0 {
		parts = []string{path}
	}
	if parts != nil {
		cols, err := o.readParts(path, parts, o.layoutOf(parts, split))
		return cols.FromFiles(len(parts)), err
	}
	cols, err := o.readSingle(path)
	return cols.FromFiles(1), err
}

// readSingle reads the only file of a table.
func (o Options) readSingle(path string) (Columns, error) {
	footers, err := o.footers([]string{path})
	if err != nil {
		return nil, err
	}
	f := footers[0]
	if f == nil {
		return o.readFile(path)
	}
	used, skipped := o.split(f.Names())
	skipped = append(skipped, o.Spool.placeholders()...)
	if err := limit.CheckSize(path, f.Size(f.Groups, used)); err != nil {
		return nil, err
	}
	if f, err = o.prefetched(f); err != nil {
		return nil, err
	}
	return column.Finish(path, append(f.Columns(0, len(f.Groups), used), skipped...), nil)
}

// split returns the names that the model may use, never nil, and a placeholder for each other column.
func (o Options) split(names []string) (used []string, skipped Columns) {
	used = []string{}
	for _, name := range names {
		if o.Uses == nil || o.Uses(name) {
			used = append(used, name)
			continue
		}
		c := Column{Name: name}
		c.Unusable(fmt.Errorf("column %s: %w", name, ErrSkipped))
		skipped = append(skipped, c)
	}
	return used, skipped
}

// ErrSkipped is the error of a column that Options.Uses excludes.
var ErrSkipped = errors.New("not read, because the model does not name it")

func (o Options) readFile(path string) (Columns, error) {
	size, kind, statErr := o.stat(path)
	if statErr == nil && kind&(os.ModeNamedPipe|os.ModeCharDevice) != 0 {
		f, err := os.Open(path)
		if err != nil {
			return nil, fmt.Errorf("%s: can't be read: %w", path, err)
		}
		defer f.Close()
		return o.readPipe(path, f)
	}
	k, err := o.formatAt(path)
	if err != nil {
		return nil, err
	}
	if statErr == nil && k.text && !k.zipped && size >= int64(delimited.LargeText) {
		if cols, err := o.readLarge(path); !errors.Is(err, delimited.ErrNotStreamable) {
			return column.Finish(path, cols, err)
		}
	}
	if statErr == nil {
		if err := o.checkWhole(path, size, k); err != nil {
			return nil, err
		}
	}
	data, err := o.content(path)
	switch {
	case err != nil && o.listing != nil: // it names the URL
		return nil, err
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s: no such file", path)
	case err != nil:
		return nil, fmt.Errorf("%s: can't be read: %w", path, errors.Unwrap(err))
	}
	return k.columns(path, data)
}

// readPipe reads data without a file name, and detects their format from the content.
func (o Options) readPipe(name string, r io.Reader) (Columns, error) {
	free := limit.FreeMemory()
	data, err := io.ReadAll(io.LimitReader(r, free/limit.Copies+1))
	if err != nil {
		return nil, fmt.Errorf("%s: can't be read: %w", name, err)
	}
	if int64(len(data)) > free/limit.Copies {
		return nil, limit.TooLarge(name, "more than "+phrase.Bytes(free/limit.Copies), free)
	}
	if data, err = limit.Uncompressed(name, data); err != nil {
		return nil, err
	}
	if err := column.UnsupportedContent(name, data); err != nil {
		return nil, err
	}
	return fileFormat{parse: o.parserOf(data)}.columns(name, data)
}

// Parse reads the content of a data file that is not on disk, such as one embedded in a program. The file's name
// selects the format and prefixes errors.
func Parse(name string, data []byte) (Columns, error) {
	k, err := Options{}.formatByName(name)
	if err != nil {
		return nil, err
	}
	return k.columns(name, data)
}

// readLarge streams a large text table.
func (o Options) readLarge(path string) (Columns, error) {
	size, _, err := o.stat(path)
	if err != nil {
		return nil, delimited.ErrNotStreamable // the fallback reports the error
	}
	return delimited.ReadStream(path, o.readerAt(path), size, o.Decimal)
}
