package datafile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/format/parquet"
)

// Table is a table in one file or many, of which a part is read at a time: a row group of Parquet, a batch of Arrow, some rows of a large
// file of text, another file as a whole. What Part returns are together the columns that Read returns. Any number of goroutines may call it at
// once.
type Table struct {
	files  []tableFile
	names  []string
	like   map[string]*Column // the first head of each that has elements
	floats map[string]bool    // columns that have integers in some files and other numbers in others
	texts  map[string]bool    // and texts in some
	wrong  map[string]error   // columns that can't be used
	parts  []tablePart

	mu     sync.Mutex              // guards truths
	truths map[truthKey]*[2]string // what is no and yes in columns that have nothing else; nil for others that were looked at
}

// truthKey is a column, and a word for yes that it may have.
type truthKey struct{ column, yes string }

// tableFile is a file whose parts are read one at a time.
type tableFile struct {
	path  string
	text  bool    // parts of a text, whose truth values are texts so far
	rows  []int   // of each part
	heads Columns // without rows, which show the kinds
	read  func(part int, names []string) (Columns, error)
}

type tablePart struct{ file, part int }

// ErrWhole says that data are no table that could be read part by part.
var ErrWhole = errors.New("no table with a row for each element")

// Open opens the table that Read reads: a file, a folder, or a pattern such as part-*.parquet. The error wraps ErrWhole if it is none.
func (o Options) Open(path string) (*Table, error) {
	if path == "-" {
		return nil, ErrWhole
	}
	paths, err := filesAt(path)
	if err != nil {
		return nil, err
	}
	t := &Table{like: map[string]*Column{}, floats: map[string]bool{}, texts: map[string]bool{}, wrong: map[string]error{}, truths: map[truthKey]*[2]string{}}
	var folders partitions
	if len(paths) > 1 || paths[0] != path {
		folders = partitionsOf(paths)
	}
	for i, path := range paths {
		f, err := o.openPart(path)
		if err != nil {
			return nil, err
		}
		folders.widen(&f, i)
		for i := range f.rows {
			t.parts = append(t.parts, tablePart{len(t.files), i})
		}
		t.files = append(t.files, f)
	}
	t.agree()
	return t, nil
}

func (o Options) openPart(path string) (tableFile, error) {
	kind, err := o.kindAt(path)
	if err != nil {
		return tableFile{}, err
	}
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return tableFile{}, fmt.Errorf("%s: no such file", path)
	}
	if err != nil {
		return tableFile{}, fmt.Errorf("%s: can't be read: %w", path, errors.Unwrap(err))
	}
	ends := func(endings ...string) bool {
		return slices.ContainsFunc(endings, func(end string) bool { return strings.HasSuffix(strings.ToLower(path), end) })
	}
	switch {
	case !info.Mode().IsRegular():
		return tableFile{}, ErrWhole
	case ends(".parquet", ".pq"):
		return openParquet(path, reopened(path), info.Size())
	case ends(".arrow", ".feather", ".ipc"):
		return openArrow(path, reopened(path), info.Size())
	case kind.text && !kind.zipped && info.Size() >= int64(largeText):
		if f, err := o.openText(path, reopened(path), info.Size()); !errors.Is(err, errUnusual) {
			return f, err
		}
	}
	return o.openWhole(path)
}

// openWhole opens a file that has one part.
func (o Options) openWhole(path string) (tableFile, error) {
	all, err := o.readFile(path)
	if err != nil {
		return tableFile{}, err
	}
	out := tableFile{path: path}
	for _, c := range all {
		if c.Err == nil && len(c.Shape) == 0 {
			return tableFile{}, ErrWhole
		}
		known := c.known()
		if known.Err == nil && out.rows == nil {
			out.rows = []int{known.Shape[0]}
		}
		if known.Err == nil && out.rows[0] != known.Shape[0] {
			return tableFile{}, ErrWhole
		}
		out.heads = append(out.heads, c.head())
	}
	if out.rows == nil { // no column can be used, and who wants one learns why
		out.rows = []int{1}
	}
	out.read = func(_ int, names []string) (Columns, error) {
		cols, err := o.readFile(path)
		return slices.DeleteFunc(cols, func(c Column) bool { return names != nil && !slices.Contains(names, c.Name) }), err
	}
	return out, nil
}

// filesAt returns the files of a folder or a pattern, or path itself.
func filesAt(path string) ([]string, error) {
	paths, err := partsOf(path)
	if paths == nil && err == nil {
		paths = []string{path}
	}
	return paths, err
}

// Files returns the files that Read reads for a path: itself, those of a folder, or those of a pattern. All have to be there, with names that tell
// their kind, and folders may have no columns in theirs.
func Files(path string) ([]string, error) {
	paths, err := filesAt(path)
	if folders := partitionsOf(paths); len(folders.columns) > 0 && !slices.Equal(paths, []string{path}) {
		return nil, fmt.Errorf("%s: the column %s is in the names of its folders, and only files are stored: write the table into one file", path, folders.columns[0].Name)
	}
	for _, path := range paths {
		if _, err := (Options{}).kindOf(path); err != nil {
			return nil, err
		}
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			return nil, fmt.Errorf("%s: no such file", path)
		}
	}
	return paths, err
}

// Size returns about how many bytes the data at path take in memory, as far as that can be told without reading them.
func (o Options) Size(path string) (int64, error) {
	if path == "-" {
		return 0, nil
	}
	paths, err := filesAt(path)
	if err != nil {
		return 0, err
	}
	size := int64(0)
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil || !info.Mode().IsRegular() {
			continue // who reads it says what is wrong
		}
		bytes := info.Size()
		if ending := strings.ToLower(filepath.Ext(path)); ending == ".parquet" || ending == ".pq" {
			if f, err := parquet.Open(reopened(path), info.Size()); err == nil {
				bytes = parquetSize(f)
			}
		}
		size += bytes
	}
	return size, nil
}

// reopened is a file that is open only while it is read, since there may be thousands.
type reopened string

func (path reopened) ReadAt(b []byte, at int64) (int, error) {
	f, err := os.Open(string(path))
	if err != nil {
		return 0, err
	}
	n, err := f.ReadAt(b, at)
	return n, errors.Join(err, f.Close())
}

func openParquet(path string, r io.ReaderAt, size int64) (tableFile, error) {
	f, err := parquet.Open(r, size)
	if err != nil {
		return tableFile{}, fmt.Errorf("%s: not a Parquet file: %w", path, err)
	}
	out := tableFile{path: path, heads: parquetColumns(f, 0, 0, nil)}
	for _, group := range f.Groups {
		out.rows = append(out.rows, int(group.Rows))
	}
	out.read = func(part int, names []string) (Columns, error) {
		one := *f
		if one.Groups = f.Groups[part : part+1]; parquetSize(&one) > freeMemory()/copies {
			return nil, fmt.Errorf("%w; or write the file with smaller row groups, of 100,000 rows, say", fits(path, parquetSize(&one)))
		}
		cols := parquetColumns(f, part, part+1, names)
		cols.errorsIn(path)
		return cols, nil
	}
	return out, nil
}

func openArrow(path string, r io.ReaderAt, size int64) (tableFile, error) {
	room := func(size int64) error { return fits(path, size) }
	f, err := arrow.OpenFile(r, size, room)
	if err != nil {
		return tableFile{}, fmt.Errorf("%s: not an Arrow file: %w", path, err)
	}
	if _, copied := f.Schema.Meta.Get(copyKey); copied { // one row, which has everything
		return tableFile{}, ErrWhole
	}
	out := tableFile{path: path, heads: newTable(f.Schema).cols, rows: f.Rows}
	out.heads.errorsIn(path)
	out.read = func(part int, names []string) (Columns, error) {
		b, err := f.Batch(part)
		if err != nil {
			return nil, fmt.Errorf("%s: damaged Arrow file: %w", path, err)
		}
		t := newTable(f.Schema)
		t.room = room
		t.keep(names)
		for _, n := range f.Rows[:part] {
			t.before += n
		}
		t.add(b)
		cols, err := t.columns()
		cols.errorsIn(path)
		return cols, err
	}
	return out, nil
}

// keep leaves out all columns but those of a list; nil: none.
func (t *table) keep(names []string) {
	if names == nil {
		return
	}
	all := *t
	t.fields, t.cols, t.dims = nil, nil, nil
	for i, c := range all.cols {
		if slices.Contains(names, c.Name) {
			t.fields, t.cols, t.dims = append(t.fields, all.fields[i]), append(t.cols, c), append(t.dims, all.dims[i])
		}
	}
}

// agree finds the columns of all files, and what they are where files differ.
func (t *Table) agree() {
	for _, f := range t.files {
		for _, c := range f.heads {
			if !slices.Contains(t.names, c.Name) {
				t.names = append(t.names, c.Name)
			}
		}
	}
	for _, name := range t.names {
		var first *Column
		for _, f := range t.files {
			c := f.heads.Get(name)
			if first == nil && c != nil && !c.void() {
				first, t.like[name] = c, c
			}
			switch {
			case c == nil:
				t.fail(name, fmt.Errorf("%s: has no column %s, as other parts have", f.path, name))
			case c.Err != nil:
				t.fail(name, c.Err)
			case first == nil || c.void() || c.Kind() == first.Kind():
			case (c.F64 != nil || c.I64 != nil) && (first.F64 != nil || first.I64 != nil):
				t.floats[name] = true
			case c.Strings != nil || first.Strings != nil:
				t.texts[name] = true
			default:
				t.fail(name, fmt.Errorf("%s: %s holds %s, and %s in %s", f.path, name, c.Kind(), first.Kind(), t.files[0].path))
			}
		}
	}
}

// fail notes why a column can't be used; the first reason stays.
func (t *Table) fail(name string, err error) {
	if t.wrong[name] == nil {
		t.wrong[name] = err
	}
}

// Names returns the names of the columns.
func (t *Table) Names() []string { return t.names }

// Rows returns how many rows each part has.
func (t *Table) Rows() []int {
	out := make([]int, len(t.parts))
	for i, p := range t.parts {
		out[i] = t.files[p.file].rows[p.part]
	}
	return out
}

// Part reads columns of part i; of names nil means all.
func (t *Table) Part(i int, names []string) (Columns, error) {
	if names == nil {
		names = t.names
	}
	p := t.parts[i]
	f := &t.files[p.file]
	wanted := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return t.wrong[name] != nil })
	cols, err := f.read(p.part, wanted)
	if err != nil {
		return nil, err
	}
	for k := range cols {
		cols[k].in(f.path)
		c := cols[k].known()
		if t.floats[c.Name] && c.I64 != nil {
			c.spellIntegers()
			c.F64, c.I64 = appendFloats(nil, c.I64), nil
		}
		if like := t.like[c.Name]; like != nil && c.void() {
			c.voidAs(like)
		}
		if t.texts[c.Name] && c.Strings == nil {
			c.toText()
		}
		if len(c.Strings) == 0 {
			continue
		}
		if err := t.truth(c, f.text); err != nil {
			return nil, err
		}
		cols[k].parseTexts()
	}
	for _, name := range names {
		if err := t.wrong[name]; err != nil {
			c := Column{Name: name}
			c.unusable(err)
			cols = append(cols, c)
		}
	}
	return cols, nil
}

// truth makes a column of texts one of truth values, if there are no others in any part.
func (t *Table) truth(c *Column, text bool) error {
	for _, pair := range [][2]string{{"true", "false"}, {"yes", "no"}} {
		if yes := pair[0] == "yes"; !yes && !text {
			continue
		}
		texts := *c
		if !c.toBool(pair[0], pair[1]) {
			continue
		}
		words, err := t.words(c.Name, pair)
		if err != nil {
			return err
		}
		if words == nil {
			*c = texts
			continue
		}
		if c.Words = *words; pair[0] == "yes" {
			c.noteYes()
		}
		return nil
	}
	return nil
}

// words returns what a column of texts has for two words, nil where any part has something else.
func (t *Table) words(name string, pair [2]string) (*[2]string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	key := truthKey{name, pair[0]}
	if words, known := t.truths[key]; known {
		return words, nil
	}
	words := [2]string{pair[1], pair[0]}
	for _, p := range t.parts {
		cols, err := t.files[p.file].read(p.part, []string{name})
		if err != nil {
			return nil, err
		}
		c := cols.Get(name).known()
		if len(c.Strings) > 0 && !c.toBool(pair[0], pair[1]) {
			t.truths[key] = nil
			return nil, nil
		}
		for k, word := range c.Words { // as Read has them: the last ones
			if slices.Contains(c.Bool, k == 1) || slices.Contains(c.F64, float64(k)) {
				words[k] = word
			}
		}
	}
	t.truths[key] = &words
	return &words, nil
}
