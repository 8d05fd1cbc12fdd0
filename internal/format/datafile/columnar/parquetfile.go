package columnar

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/format/parquet"
	"github.com/drey-sampler/drey/internal/system/trouble"
)

// ParquetFile is a Parquet file whose footer has been read. Its columns are read on demand.
type ParquetFile struct {
	*parquet.File
	Path   string
	fields map[string]*arrow.Field // see arrowFields
}

// OpenParquet reads the footer of a Parquet file.
func OpenParquet(path string, r io.ReaderAt, size int64) (*ParquetFile, error) {
	f, err := parquet.Open(r, size)
	switch {
	case errors.As(err, new(*objectstore.Error)): // it names the URL
		return nil, err
	case errors.As(err, new(column.Unreadable)):
		return nil, fmt.Errorf("%s: can't be read: %w", path, err)
	case err != nil:
		return nil, fmt.Errorf("%s: not a Parquet file: %w", path, err)
	}
	return &ParquetFile{File: f, Path: path, fields: arrowFields(f)}, nil
}

// Reading returns the same file with another reader. The two share the footer, without its key-value metadata.
func (f *ParquetFile) Reading(r io.ReaderAt) *ParquetFile {
	file := f.File.Reading(r)
	file.Texts = nil
	return &ParquetFile{File: file, Path: f.Path, fields: f.fields}
}

// FooterBytes estimates the memory of the result of Reading.
func (f *ParquetFile) FooterBytes() int {
	const file, leaf, chunk = 512, 384, 64 // the structures with their names, rounded up
	return file + len(f.Leaves)*(leaf+chunk*len(f.Groups))
}

// ParseParquet reads the columns of a Parquet file in memory.
func ParseParquet(path string, data []byte) (column.Columns, error) {
	f, err := OpenParquet(path, bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, err
	}
	if err := limit.CheckSize(path, f.Size(f.Groups, nil)); err != nil {
		return nil, err
	}
	return f.Columns(0, len(f.Groups), nil), nil
}

// Names returns the names of the columns.
func (f *ParquetFile) Names() (names []string) {
	for i := range f.Leaves {
		if name := f.Leaves[i].Path[0]; !IsPandasIndex(name) {
			names = append(names, name)
		}
	}
	return slices.Compact(names)
}

// Field returns the Arrow field that a column was written from, or nil.
func (f *ParquetFile) Field(name string) *arrow.Field { return f.fields[name] }

// RowsBefore returns the number of rows before a row group.
func (f *ParquetFile) RowsBefore(group int) (rows int) {
	for _, g := range f.Groups[:group] {
		rows += int(g.Rows)
	}
	return rows
}

// Columns reads the named columns, or all if names is nil, from the row groups [from, to).
func (f *ParquetFile) Columns(from, to int, names []string) (cols column.Columns) {
	seen := map[string]bool{}
	for i := range f.Leaves {
		name := f.Leaves[i].Path[0]
		if IsPandasIndex(name) || !isAmong(names, name) {
			continue
		}
		if seen[name] {
			cols.Get(name).Unusable(fmt.Errorf("column %s is a structure of several values: store each as a column of its own", name))
			continue
		}
		seen[name] = true
		p := newParquetLeaf(&f.Leaves[i], f.fields[name])
		p.before = f.RowsBefore(from)
		err := p.read(f.File, i, from, to)
		c := p.col
		c.Name = name
		if err != nil {
			c.Unusable(fmt.Errorf("column %s: %w", name, err))
		} else {
			c.EndValues()
			noteTimes(&c, p.arrowType)
			c.PlaceInFile = column.RowPlace(name, c.Shape, p.before)
			c.MarkNulls(p.before)
			applyTextRule(&c, f.fields[name])
		}
		cols = append(cols, c)
	}
	cols.ErrorsIn(f.Path)
	return cols
}

// isAmong reports whether a selection of columns includes name. A nil selection includes all.
func isAmong(names []string, name string) bool { return names == nil || slices.Contains(names, name) }

// Size estimates the size in memory of the named columns of some row groups, or of all columns if names is nil.
// Repeated values take almost no space on disk.
func (f *ParquetFile) Size(groups []parquet.Group, names []string) (size int64) {
	for i := range f.Leaves {
		if !isAmong(names, f.Leaves[i].Path[0]) {
			continue
		}
		for _, group := range groups {
			c := &group.Chunks[i]
			if c.Values > math.MaxInt64/limit.ValueBytes { // corrupt
				return math.MaxInt64
			}
			size = limit.AddSizes(size, max(0, c.Uncompressed, limit.ValueBytes*c.Values))
		}
	}
	return size
}

// InParts returns the file as a sequence of row groups.
func (f *ParquetFile) InParts() column.File {
	out := column.File{Path: f.Path, Heads: f.Columns(0, 0, nil)}
	for _, group := range f.Groups {
		out.Rows = append(out.Rows, int(group.Rows))
	}
	out.Read = func(part int, names []string) (column.Columns, error) {
		if err := limit.CheckSize(f.Path, f.Size(f.Groups[part:part+1], names)); err != nil {
			err = fmt.Errorf("%w; or write the file with smaller row groups, of 100,000 rows, say", err)
			return nil, trouble.Mark(trouble.Memory, "too little memory for a row group", err)
		}
		return f.Columns(part, part+1, names), nil
	}
	return out
}
