package datafile

import (
	"slices"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/columnar"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// readParts reads a table that is split over several files. Parquet files are read one column at a time, so that only
// that column is in memory twice.
func (o Options) readParts(path string, paths []string, l layout) (Columns, error) {
	files, err := o.openColumns(path, paths, l)
	if err != nil {
		return nil, err
	}
	folders := l.folders
	var names []string
	for _, f := range files {
		for _, name := range slices.Concat(f.names(), folders.columns.Names()) {
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	used, skipped := o.split(names)
	var out Columns
	for _, name := range used {
		parts := make([]Columns, len(files))
		err := concurrent.For(parallelReads, len(files), func(_, i int) error {
			cols, err := files[i].take(name)
			parts[i] = folders.add(cols, i, files[i].rows, []string{name})
			return err
		})
		if err != nil {
			return nil, err
		}
		var units column.TimeUnits
		for i := 0; i < len(parts) && !o.Unchecked; i++ {
			units.Add(paths[i], parts[i].Get(name), files[i].rows)
		}
		for i := range parts {
			units.Convert(parts[i].Get(name))
		}
		joined := column.Concat(name, paths, parts)
		if units.Err != nil {
			joined.Unusable(units.Err)
		}
		out = append(out, joined)
	}
	return append(out, skipped...), nil
}

// columnFile is a file whose columns are taken one at a time.
type columnFile struct {
	path    string
	sources []source
	rows    int
	parquet *columnar.ParquetFile // nil for another format
	parsed  Columns               // of another format
}

// openColumns opens the files of the table at path, if it fits in memory.
func (o Options) openColumns(path string, paths []string, l layout) ([]columnFile, error) {
	footers, err := o.footers(paths)
	if err != nil {
		return nil, err
	}
	if err := limit.CheckSize(path, o.sizeOf(paths, footers, l, false)); err != nil {
		return nil, err
	}
	files := make([]columnFile, len(paths))
	for i, f := range footers {
		var own []string
		if f == nil {
			files[i].parsed, err = o.readFile(paths[i])
			own, files[i].rows = files[i].parsed.Names(), files[i].parsed.Rows()
		} else {
			files[i].parquet, err = o.prefetched(f)
			own, files[i].rows = f.Names(), f.RowsBefore(len(f.Groups))
		}
		if err != nil {
			return nil, err
		}
		files[i].path, files[i].sources = paths[i], l.schemas[i].sources(own)
	}
	return files, nil
}

func (f *columnFile) names() (names []string) {
	for _, s := range f.sources {
		names = append(names, s.Name)
	}
	return names
}

// take returns the named column, if the file contributes it, and keeps no reference to it.
func (f *columnFile) take(name string) (Columns, error) {
	i := slices.IndexFunc(f.sources, func(s source) bool { return s.Name == name })
	if i < 0 {
		return nil, nil
	}
	from := f.sources[i]
	if from.isConstant {
		return column.Finish(f.path, Columns{from.read(f.path, nil, 0, f.rows)}, nil)
	}
	stored, err := f.takeStored(from.stored)
	if err != nil {
		return nil, err
	}
	return Columns{from.read(f.path, stored, 0, f.rows)}, nil
}

// takeStored is take for a name in the file.
func (f *columnFile) takeStored(name string) (out Columns, err error) {
	if p := f.parquet; p != nil {
		return column.Finish(p.Path, p.Columns(0, len(p.Groups), []string{name}), nil)
	}
	if c := f.parsed.Get(name); c != nil {
		out, *c = Columns{*c}, Column{Name: name}
	}
	return out, nil
}
