package datafile

// This file says which columns each file contributes to a table. Those of a Delta table are its log's: a file may have
// columns that were dropped, and lack those that were added. Other files have their own, and those of their folders.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/columnar"
	"github.com/drey-sampler/drey/internal/format/lakehouse"
)

// layout has what the files of a table don't store themselves.
type layout struct {
	folders partitions
	schemas map[int]*fileSchema // by the index of a file, if a Delta log gives its columns
}

// layoutOf returns the layout of the located files. split says that they come from a folder or a pattern.
func (o Options) layoutOf(paths []string, split bool) layout {
	l := layout{schemas: map[int]*fileSchema{}}
	for _, v := range o.versions {
		for _, part := range v.Parts {
			l.schemas[part.Index] = &fileSchema{fields: v.Columns, Part: part}
		}
	}
	if split {
		l.folders = o.partitionsOf(paths, l.schemas)
	}
	return l
}

// withSchemas returns the versions that give files their columns.
func withSchemas(versions []lakehouse.Version) (out []lakehouse.Version) {
	for _, v := range versions {
		if len(v.Parts) > 0 {
			out = append(out, v)
		}
	}
	return out
}

// fileSchema is what a Delta log says of a file. Its methods accept nil, for a file whose columns are its own.
type fileSchema struct {
	fields []lakehouse.Field
	lakehouse.Part
}

// source says where a column's values in one file come from.
type source struct {
	lakehouse.Field
	stored     string // the column's name in the file, unless it is constant
	isConstant bool
	value      string // of a constant, as Delta serialises partition values; "" is null
}

// sources returns the table's columns in their order, given the names of the file's own.
func (s *fileSchema) sources(own []string) (out []source) {
	if s == nil {
		for _, name := range own {
			out = append(out, source{Field: lakehouse.Field{Name: name}, stored: name})
		}
		return out
	}
	for _, f := range s.fields {
		i := slices.Index(own, f.Name)
		if i < 0 { // Delta ignores the case of names
			i = slices.IndexFunc(own, func(name string) bool { return strings.EqualFold(name, f.Name) })
		}
		value, isLogged := s.Values[f.Name]
		switch {
		case columnar.IsPandasIndex(f.Name):
		case isLogged:
			out = append(out, source{Field: f, isConstant: true, value: value})
		case i >= 0:
			out = append(out, source{Field: f, stored: own[i]})
		case !f.IsPartition: // added after the file was written
			out = append(out, source{Field: f, isConstant: true})
		}
	}
	return out
}

// read returns the column for some rows of the file at path, after before others. stored has the file's own columns.
func (s source) read(path string, stored Columns, before, rows int) Column {
	if c := stored.Get(s.stored); !s.isConstant && c != nil {
		c.Name, c.Known().Name = s.Name, s.Name
		return *c
	}
	c, err := deltaConstant(s.Field, s.value, rows)
	if err != nil {
		c.Unusable(fmt.Errorf("%s: column %s: %w. %s", path, s.Name, err, lakehouse.StreamAdvice))
		return c
	}
	c.PlaceInFile = column.RowPlace(s.Name, c.Shape, before)
	c.MarkNulls(before)
	cols := Columns{c}
	cols.ErrorsIn(path)
	return cols[0]
}

// conform gives a file the table's columns.
func (s *fileSchema) conform(f *column.File) {
	if s == nil {
		return
	}
	path, own, read := f.Path, f.Heads, f.Read
	sources := s.sources(own.Names())
	f.Heads = nil
	for _, from := range sources {
		head := from.read(path, own, 0, 1)
		if from.isConstant {
			head = head.Head()
		}
		f.Heads = append(f.Heads, head)
	}
	rows := f.Rows
	f.Read = func(part int, names []string) (Columns, error) {
		wanted := slices.DeleteFunc(slices.Clone(sources), func(from source) bool {
			return names != nil && !slices.Contains(names, from.Name)
		})
		stored, err := read(part, storedNames(wanted))
		if err != nil {
			return nil, err
		}
		before := 0
		for _, n := range rows[:part] {
			before += n
		}
		cols := make(Columns, len(wanted))
		for k, from := range wanted {
			cols[k] = from.read(path, stored, before, rows[part])
		}
		return cols, nil
	}
}

// storedNames returns the names of the columns that are read from the file. It is never nil, which would select all.
func storedNames(sources []source) []string {
	names := []string{}
	for _, s := range sources {
		if !s.isConstant {
			names = append(names, s.stored)
		}
	}
	return names
}

// checkSelfContained returns an error unless the files have exactly the table's columns, without their folders or a log.
func (o Options) checkSelfContained(path string, paths []string) error {
	l := o.layoutOf(paths, !slices.Equal(paths, []string{path}))
	const remedy = "and only files are stored: write the table into one file"
	if len(l.folders.columns) > 0 {
		return fmt.Errorf("%s: the column %s is in the names of its folders, %s", path, l.folders.columns[0].Name, remedy)
	}
	if len(l.schemas) == 0 {
		return nil
	}
	footers, err := o.footers(paths)
	if err != nil {
		return err
	}
	for i, f := range footers {
		if f == nil {
			continue
		}
		own, sources := f.Names(), l.schemas[i].sources(f.Names())
		isForeign := func(s source) bool { return s.stored != s.Name }
		if len(sources) != len(own) || slices.ContainsFunc(sources, isForeign) {
			return fmt.Errorf("%s: the Delta log gives the table other columns than %s has, %s", path, f.Path, remedy)
		}
	}
	return nil
}
