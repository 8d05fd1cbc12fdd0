package lakehouse

// This file finds the table that a file belongs to: its nearest ancestor with the metadata of a table format.

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// Storage is a file system or an object store. It must be safe for concurrent use.
type Storage interface {
	// Names returns the sorted names of the files in a folder that begin with prefix. A missing folder has none.
	Names(dir, prefix string) ([]string, error)
	// Exists reports whether there is a file now, even if an earlier listing lacked it.
	Exists(path string) (bool, error)
	// ReadFile returns the content of a file that Names or Exists has found.
	ReadFile(path string) ([]byte, error)
}

// format is a table format, by its name in messages.
type format string

const (
	delta   format = "Delta"
	hudi    format = "Hudi"
	iceberg format = "Iceberg"
)

// marker is a kind of file that only the root folder of a table has.
type marker struct {
	format format
	folder string
	prefix string // keeps the listing of an unrelated folder short
	name   *regexp.Regexp
}

// markers are in order of precedence. A table may have the metadata of several formats, and only Delta's can be read.
var markers = []marker{
	{delta, deltaLog, "", deltaVersion},
	{hudi, ".hoodie", "hoodie.properties", regexp.MustCompile(`^hoodie\.properties`)}, // only its backup exists during an update
	{iceberg, "metadata", "v", icebergMetadata},
	{iceberg, "metadata", "0", icebergMetadata},
	{iceberg, "metadata", "snap-", regexp.MustCompile(`^snap-\d+-.*\.avro$`)}, // a manifest list, however the versions are named
}

// dataExtensions are those of the data files of these formats. Trino and Athena write none.
var dataExtensions = []string{".parquet", ".orc", ".avro", ".lance", ".hfile", ""}

// table is a table in one of the formats.
type table struct {
	storage Storage
	format  format
	root    string // an absolute path or a URL
	problem string // why it can't be read; "" if it can
	snapshot
}

// member is a file's place in a table.
type member struct {
	table  *table // nil if it is in none
	name   string // relative to the root, with slashes
	linked bool   // the file is a symbolic link from outside the table
}

// finder finds tables, and examines each folder once.
type finder struct {
	storage Storage
	kind    Kind
	tables  map[string]*table   // by root; nil for other folders
	folders map[string][]string // caches aliases
}

func newFinder(s Storage, kind Kind) *finder {
	return &finder{storage: s, kind: kind, tables: map[string]*table{}, folders: map[string][]string{}}
}

// memberOf returns the table of a file. A file in another format than a table's own, such as a user's CSV file or a run's
// copy of its data, belongs to none, unless it would be read together with a Delta table's files.
func (f *finder) memberOf(file string) (member, error) {
	base := filepath.Base(file)
	isData := slices.Contains(dataExtensions, strings.ToLower(filepath.Ext(base)))
	if !isData && f.kind == File {
		return member{}, nil
	}
	for _, dir := range f.aliases(Parent(file)) {
		if m, err := f.search(child(dir, base), isData); m.table != nil || err != nil {
			return m, err
		}
	}
	if !isData || objectstore.IsURL(file) {
		return member{}, nil
	}
	if info, err := os.Lstat(file); err != nil || info.Mode()&fs.ModeSymlink == 0 {
		return member{}, nil // reading reports the error
	}
	m, err := f.search(resolved(file), isData)
	m.linked = true
	return m, err
}

// aliases returns the absolute paths of a folder: as it was written, and with symbolic links resolved.
func (f *finder) aliases(dir string) []string {
	if objectstore.IsURL(dir) {
		return []string{dir}
	}
	if f.folders[dir] == nil {
		f.folders[dir] = slices.Compact([]string{absolute(dir), resolved(dir)})
	}
	return f.folders[dir]
}

// absolute is filepath.Abs, but starts from the real working directory, where the operating system applies "..".
func absolute(path string) string {
	wd, err := os.Getwd()
	if err != nil || filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(resolved(wd), path)
}

// resolved returns an absolute path without symbolic links, as far as it exists.
func resolved(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	return absolute(path)
}

// search examines the ancestors of a file, the nearest first.
func (f *finder) search(file string, isData bool) (member, error) {
	top := partitionedRoot(file)
	for dir := Parent(file); ; dir = Parent(dir) {
		t, err := f.tableAt(dir, dir == top && f.kind != File)
		if err != nil {
			return member{}, err
		}
		if t != nil && (isData || t.format == delta) {
			return member{table: t, name: nameIn(dir, file)}, nil
		}
		if Parent(dir) == dir || (dir == top && !isData) {
			return member{}, nil
		}
	}
}

// tableAt returns the table whose root is dir, or nil. isLikely says that dir is where a selection's Delta log would
// usually be.
func (f *finder) tableAt(dir string, isLikely bool) (*table, error) {
	if t, known := f.tables[dir]; known {
		return t, nil
	}
	names := make([][]string, len(markers))
	err := concurrent.For(len(markers), len(markers), func(_, i int) error {
		m := markers[i]
		all, err := f.storage.Names(child(dir, m.folder), m.prefix)
		names[i] = slices.DeleteFunc(all, func(name string) bool { return !m.name.MatchString(name) })
		isVersion := func(name string) bool { return mayBeIceberg(f.storage, dir, name) }
		if m.name == icebergMetadata && !slices.ContainsFunc(names[i], isVersion) {
			names[i] = nil
		}
		// Credentials often cover only the data's own prefix, and a folder called metadata may be anybody's.
		mayBeUnrelated := objectstore.IsURL(dir) || m.format == iceberg
		isRequired := isLikely && m.format == delta
		if errors.Is(err, fs.ErrPermission) && mayBeUnrelated && !isRequired {
			return nil
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	var t *table
	if i := slices.IndexFunc(names, func(found []string) bool { return len(found) > 0 }); i >= 0 {
		t = &table{storage: f.storage, format: markers[i].format, root: dir}
		if t.format != delta {
			t.problem = "drey can't tell its current rows from replaced ones"
		} else if err := t.readLog(names[i]); err != nil {
			return nil, err
		}
	}
	f.tables[dir] = t
	return t, nil
}
