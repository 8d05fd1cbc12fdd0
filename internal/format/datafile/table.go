package datafile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/columnar"
	"github.com/drey-sampler/drey/internal/format/datafile/delimited"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/text/message"
)

// Table is a table in one or more files that is read one part at a time. A part is a Parquet row group, an Arrow record
// batch, a segment of a large text file, or any other file as a whole. Concatenating the parts gives the columns that
// Read returns. Part is safe for concurrent use.
type Table struct {
	files   []column.File
	names   []string
	like    map[string]*Column          // the first head of each column that is not all missing
	floats  map[string]bool             // columns that are integers in some files and floats in others
	texts   map[string]bool             // columns that are text in some files only
	errs    map[string]error            // unusable columns
	tallies map[string]column.Tally     // of the Boolean columns of files that are one part each
	units   map[string]column.TimeUnits // of durations
	parts   []tablePart
	untyped bool              // see Options.Untyped
	byPart  bool              // see Options.ByPart
	uses    func(string) bool // see Options.Uses

	objects *Objects // nil for local files
	listing *listing // likewise

	how     Options                 // that opened the files
	footers []*columnar.ParquetFile // of each file; nil for other formats

	mu       sync.Mutex                  // guards the following fields
	truths   map[truthKey]*[2]string     // caches booleanWords
	examples map[string][]column.Example // caches examplesOf
}

// truthKey is a column and a candidate word for true.
type truthKey struct{ column, yes string }

type tablePart struct{ file, part int }

// Open opens the table that Read would read: a file, a folder, or a pattern such as part-*.parquet. The error wraps
// ErrWhole if the data are not a table.
func (o Options) Open(path string) (*Table, error) {
	if path == Stdin {
		return nil, ErrWhole
	}
	o, paths, err := o.filesAt(path)
	if err != nil {
		return nil, err
	}
	return o.openFiles(paths, len(paths) > 1 || paths[0] != path)
}

// openFiles opens the files of a table. split says that they come from a folder or a pattern.
func (o Options) openFiles(paths []string, split bool) (_ *Table, err error) {
	defer o.listing.watch()(&err)
	t := &Table{like: map[string]*Column{}, floats: map[string]bool{}, texts: map[string]bool{}, errs: map[string]error{},
		truths: map[truthKey]*[2]string{}, tallies: map[string]column.Tally{}, examples: map[string][]column.Example{}, byPart: o.ByPart, uses: o.Uses}
	t.units, t.untyped = map[string]column.TimeUnits{}, o.Untyped
	l := o.layoutOf(paths, split)
	if o.listing != nil {
		t.listing = o.listing
		t.objects = &Objects{Split: split, Sheet: o.Sheet, Decimal: o.Decimal, WholeColumns: !o.ByPart, Checked: !o.Unchecked, Typed: !o.Untyped}
		t.objects.Versions = withSchemas(o.versions)
		for _, path := range paths {
			t.objects.Files = append(t.objects.Files, o.listing.objects[path])
		}
	}
	footers, err := o.footers(paths)
	if err != nil {
		return nil, err
	}
	t.how, t.footers = o, footers
	for i, path := range paths {
		f, err := o.openPart(path, footers[i])
		if err != nil {
			return nil, err
		}
		if err := f.Heads.CheckNames(path); err != nil {
			return nil, err
		}
		l.schemas[i].conform(&f)
		l.folders.widen(&f, i)
		for i := range f.Rows {
			t.parts = append(t.parts, tablePart{len(t.files), i})
		}
		t.files = append(t.files, f)
	}
	t.unifySchemas()
	if !o.Unchecked {
		t.findTimeUnits()
	}
	return t, nil
}

// openPart opens a file of a table. footer is nil unless it is a Parquet file.
func (o Options) openPart(path string, footer *columnar.ParquetFile) (column.File, error) {
	if footer != nil {
		f := footer.InParts()
		f.Heads = append(f.Heads, o.Spool.placeholders()...)
		return f, nil
	}
	kind, err := o.formatAt(path)
	if err != nil {
		return column.File{}, err
	}
	size, mode, err := o.stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return column.File{}, fmt.Errorf("%s: no such file", path)
	}
	if err != nil {
		return column.File{}, fmt.Errorf("%s: can't be read: %w", path, errors.Unwrap(err))
	}
	ends := func(endings ...string) bool {
		return slices.ContainsFunc(endings, func(end string) bool { return strings.HasSuffix(strings.ToLower(path), end) })
	}
	switch {
	case !mode.IsRegular():
		return column.File{}, ErrWhole
	case ends(".arrow", ".feather", ".ipc"):
		return o.arrow().Open(path, o.readerAt(path), size)
	case kind.text && !kind.zipped && size >= int64(delimited.LargeText):
		if f, err := delimited.OpenText(path, o.readerAt(path), size, o.Decimal); !errors.Is(err, delimited.ErrNotStreamable) {
			return f, err
		}
	}
	return o.openWhole(path)
}

// openWhole opens a file as a single part.
func (o Options) openWhole(path string) (column.File, error) {
	all, err := o.readFile(path)
	if err != nil {
		return column.File{}, err
	}
	out := column.File{Path: path}
	for _, c := range all {
		if c.Err == nil && len(c.Shape) == 0 {
			return column.File{}, ErrWhole
		}
		known := c.Known()
		if known.Err == nil && out.Rows == nil {
			out.Rows = []int{known.Shape[0]}
		}
		if known.Err == nil && out.Rows[0] != known.Shape[0] {
			return column.File{}, ErrWhole
		}
		out.Heads = append(out.Heads, c.Head())
	}
	if out.Rows == nil { // no column is usable; one row lets Part report why
		out.Rows = []int{1}
	}
	out.Read = func(_ int, names []string) (Columns, error) {
		cols, err := o.readFile(path)
		return slices.DeleteFunc(cols, func(c Column) bool { return names != nil && !slices.Contains(names, c.Name) }), err
	}
	return out, nil
}

// filesAt is locate, but returns path itself for a single file.
func (o Options) filesAt(path string) (Options, []string, error) {
	o, paths, err := o.locate(path)
	if paths == nil && err == nil {
		paths = []string{path}
	}
	return o, paths, err
}

// Files returns the files that Read would read for a path, a folder or a pattern. All must exist and have a known
// extension or none, and they must hold the table's columns themselves.
func Files(path string) ([]string, error) {
	if objectstore.IsURL(path) {
		return nil, message.Errorf("%s is in object storage, where runs can read it: pass it as --data", path)
	}
	o, paths, err := Options{}.filesAt(path)
	if err == nil {
		err = o.checkSelfContained(path, paths)
	}
	if err != nil {
		return nil, err
	}
	for _, path := range paths {
		if _, err := (Options{}).formatAt(path); err != nil {
			return nil, err
		}
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			return nil, fmt.Errorf("%s: no such file", path)
		}
	}
	return paths, nil
}

// unifySchemas collects the columns of all files and reconciles their types.
func (t *Table) unifySchemas() {
	for _, f := range t.files {
		for _, c := range f.Heads {
			if !slices.Contains(t.names, c.Name) {
				t.names = append(t.names, c.Name)
			}
		}
	}
	for _, name := range t.names {
		var first *Column
		var heads []*Column // of the files that have rows
		for _, f := range t.files {
			c := f.Heads.Get(name)
			if c != nil && slices.ContainsFunc(f.Rows, func(n int) bool { return n > 0 }) {
				heads = append(heads, c)
			}
			if first == nil && c != nil && !c.AllMissing() {
				first, t.like[name] = c, c
			}
			switch {
			case c == nil:
				t.fail(name, fmt.Errorf("%s: has no column %s, unlike other parts", f.Path, name))
			case c.Err != nil:
				t.fail(name, c.Err)
			case first == nil || c.AllMissing() || c.Kind() == first.Kind():
			case c.IsDates() || first.IsDates():
				t.texts[name] = true
			case (c.F64 != nil || c.I64 != nil) && (first.F64 != nil || first.I64 != nil):
				t.floats[name] = true
			case c.Strings != nil || first.Strings != nil:
				t.texts[name] = true
			default:
				t.fail(name, fmt.Errorf("%s: %s holds %s, and %s in %s", f.Path, name, c.Kind(), first.Kind(),
					t.files[0].Path))
			}
		}
		t.tallies[name] = column.TallyOf(heads)
		if !t.byPart && column.UnitsDiffer(heads) {
			t.texts[name] = true
		}
	}
}

// fail records why a column is unusable. The first error wins.
func (t *Table) fail(name string, err error) {
	if t.errs[name] == nil {
		t.errs[name] = err
	}
}

// Names returns the names of the columns.
func (t *Table) Names() []string { return t.names }

// Files returns the number of files.
func (t *Table) Files() int { return len(t.files) }

// Rows returns the number of rows in each part.
func (t *Table) Rows() []int {
	out := make([]int, len(t.parts))
	for i, p := range t.parts {
		out[i] = t.files[p.file].Rows[p.part]
	}
	return out
}

// Part reads the named columns of part i. If names is nil it returns all, as Read does.
func (t *Table) Part(i int, names []string) (_ Columns, err error) {
	defer t.listing.watch()(&err)
	var skipped Columns
	if names == nil {
		names, skipped = Options{Uses: t.uses}.split(t.names)
	}
	wanted := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return t.errs[name] != nil })
	cols, err := t.unifiedPart(i, wanted)
	if err != nil {
		return nil, err
	}
	for k := range cols {
		c := cols[k].Known()
		if len(c.Strings) == 0 {
			continue
		}
		if err := t.inferBool(c, t.files[t.parts[i].file].IsText); err != nil {
			return nil, err
		}
		if !t.byPart && (c.DependsOnOthers() || (!t.untyped && c.SpellsNaN())) {
			if c.Examples, err = t.examplesOf(c.Name); err != nil {
				return nil, err
			}
		}
		cols[k].InferNumbers()
	}
	for _, name := range names {
		if err := t.errs[name]; err != nil {
			c := Column{Name: name}
			c.Unusable(err)
			cols = append(cols, c)
		}
	}
	return append(cols, skipped...), nil
}

// unifiedPart reads the named columns of part i, and gives them the types that unifySchemas found.
func (t *Table) unifiedPart(i int, names []string) (Columns, error) {
	p := t.parts[i]
	f := &t.files[p.file]
	cols, err := f.Read(p.part, names)
	if err != nil {
		return nil, err
	}
	for k := range cols {
		cols[k].SetFile(f.Path)
		cols[k].RefuseLongText()
		t.units[cols[k].Name].Convert(&cols[k])
		c := cols[k].Known()
		if c.Tally != nil && t.byPart {
			c.Words = c.LastWords
		} else if c.Tally != nil && !t.texts[c.Name] {
			c.Words = t.tallies[c.Name].Commonest(c.Words)
		}
		if t.floats[c.Name] && c.I64 != nil {
			c.SpellIntegers()
			c.F64, c.I64 = column.AppendFloats(nil, c.I64), nil
		}
		if like := t.like[c.Name]; like != nil && c.AllMissing() {
			c.TakeTypeOf(like)
		}
		if t.texts[c.Name] && c.Strings == nil {
			c.ToText()
		}
		if t.untyped {
			c.Untype()
		}
	}
	return cols, nil
}
