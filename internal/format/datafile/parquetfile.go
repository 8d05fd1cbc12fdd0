package datafile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/format/parquet"
)

// parquetFile is a Parquet file whose footer has been read. Its columns are read on demand.
type parquetFile struct {
	*parquet.File
	path   string
	fields map[string]*arrow.Field // see arrowFields
}

func openParquet(path string, r io.ReaderAt, size int64) (*parquetFile, error) {
	f, err := parquet.Open(r, size)
	switch {
	case errors.As(err, new(*objectstore.Error)): // it names the URL
		return nil, err
	case errors.As(err, new(unreadable)):
		return nil, fmt.Errorf("%s: can't be read: %w", path, err)
	case err != nil:
		return nil, fmt.Errorf("%s: not a Parquet file: %w", path, err)
	}
	return &parquetFile{File: f, path: path, fields: arrowFields(f)}, nil
}

// parseParquet reads the columns of a Parquet file in memory.
func parseParquet(path string, data []byte) (Columns, error) {
	f, err := openParquet(path, bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, err
	}
	if err := fits(path, f.size(f.Groups, nil)); err != nil {
		return nil, err
	}
	return f.columns(0, len(f.Groups), nil), nil
}

// names returns the names of the columns.
func (f *parquetFile) names() (names []string) {
	for i := range f.Leaves {
		if name := f.Leaves[i].Path[0]; !pandasIndex(name) {
			names = append(names, name)
		}
	}
	return slices.Compact(names)
}

// rowsBefore returns the number of rows before a row group.
func (f *parquetFile) rowsBefore(group int) (rows int) {
	for _, g := range f.Groups[:group] {
		rows += int(g.Rows)
	}
	return rows
}

// columns reads the named columns, or all if names is nil, from the row groups [from, to).
func (f *parquetFile) columns(from, to int, names []string) (cols Columns) {
	seen := map[string]bool{}
	for i := range f.Leaves {
		name := f.Leaves[i].Path[0]
		if pandasIndex(name) || !isAmong(names, name) {
			continue
		}
		if seen[name] {
			cols.Get(name).unusable(fmt.Errorf("column %s is a structure of several values: store each as a column of its own", name))
			continue
		}
		seen[name] = true
		p := newParquetLeaf(&f.Leaves[i], f.fields[name])
		p.before = f.rowsBefore(from)
		err := p.read(f.File, i, from, to)
		c := p.col
		c.Name = name
		if err != nil {
			c.unusable(fmt.Errorf("column %s: %w", name, err))
		} else {
			noteTimes(&c, p.arrowType)
			c.place = rowPlace(name, c.Shape, p.before)
			c.markNulls(p.before)
		}
		cols = append(cols, c)
	}
	cols.errorsIn(f.path)
	return cols
}

// isAmong reports whether a selection of columns includes name. A nil selection includes all.
func isAmong(names []string, name string) bool { return names == nil || slices.Contains(names, name) }

// size estimates the size in memory of the named columns of some row groups, or of all columns if names is nil.
// Repeated values take almost no space on disk.
func (f *parquetFile) size(groups []parquet.Group, names []string) (size int64) {
	for i := range f.Leaves {
		if !isAmong(names, f.Leaves[i].Path[0]) {
			continue
		}
		for _, group := range groups {
			c := &group.Chunks[i]
			if c.Values > math.MaxInt64/valueBytes { // corrupt
				return math.MaxInt64
			}
			size = addSizes(size, max(0, c.Uncompressed, valueBytes*c.Values))
		}
	}
	return size
}

// inParts returns the file as a sequence of row groups.
func (f *parquetFile) inParts() tableFile {
	out := tableFile{path: f.path, heads: f.columns(0, 0, nil)}
	for _, group := range f.Groups {
		out.rows = append(out.rows, int(group.Rows))
	}
	out.read = func(part int, names []string) (Columns, error) {
		if err := fits(f.path, f.size(f.Groups[part:part+1], names)); err != nil {
			return nil, fmt.Errorf("%w; or write the file with smaller row groups, of 100,000 rows, say", err)
		}
		return f.columns(part, part+1, names), nil
	}
	return out
}
