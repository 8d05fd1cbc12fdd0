package lakehouse

// This file finds the files with current rows that a path or a pattern selects. A listing only shows which tables these
// belong to. A Delta table's log then says which files to read, so a writer may commit at any time.

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Selection is the files that a user named, by a path or a URL.
type Selection struct {
	Path  string
	Kind  Kind
	Files []string
}

// Kind says how the path of a Selection names its files.
type Kind int

// The kinds of selections.
const (
	File    Kind = iota
	Folder       // the files in it and in its partition folders
	Pattern      // the files that match, and those in the partition folders that match
)

// Version is the version of a Delta table.
type Version struct {
	Table   string `json:"table"` // its absolute path or its URL
	Version int64  `json:"version"`
	// Columns is the table's schema, and Parts are its selected files. Without them, as in the runs of earlier releases, the
	// columns are those of the files and of their folders' names.
	Columns []Field `json:"columns,omitempty"`
	Parts   []Part  `json:"parts,omitempty"`
}

// Current returns the selected files with current rows, sorted by compare, and the versions of their tables. They include
// those that a Delta log has within the selection and that the listing lacks. It is an error if the current files can't be
// decided, if there are none, or if one is missing.
func Current(s Storage, selected Selection, compare func(a, b string) int) ([]string, []Version, error) {
	f := newFinder(s, selected.Kind)
	c := newCollection(selected)
	for _, file := range selected.Files {
		m, err := f.memberOf(file)
		if err == nil {
			err = c.add(file, m)
		}
		if err != nil {
			return nil, nil, err
		}
	}
	return c.finish(compare)
}

// Unlisted is Current for a folder or a pattern whose listing has failed with cause. Only a Delta log can make up for that.
// In a table of another format the error names the format, and elsewhere it is cause.
func Unlisted(s Storage, selected Selection, compare func(a, b string) int, cause error) ([]string, []Version, error) {
	dir := selected.Path
	for selected.Kind == Pattern && IsPattern(dir) && Parent(dir) != dir {
		dir = Parent(dir)
	}
	probe := child(dir, "any.parquet")
	m, err := newFinder(s, File).memberOf(probe)
	t := m.table
	switch {
	case t == nil || err != nil:
		return nil, nil, cause
	case t.problem != "":
		return nil, nil, t.refusal(selected.Path, t.problem)
	case len(t.live) == 0:
		return nil, nil, t.noRowsError(selected)
	}
	c := newCollection(selected)
	within := scope{mount: mountOf(probe, m.name)}
	folder := elements(wildcards.Replace(path.Dir(m.name)))
	below := elements(selected.Path)[len(elements(dir)):] // of a pattern
	if _, ok := ParseRecursive(selected.Path); ok && selected.Kind == Pattern {
		within.recursive, below = selected.Path, nil
	}
	within.pattern, within.depth = strings.Join(slices.Concat(folder, below), "/"), len(folder)+len(below)
	c.scopes[t] = map[scope]bool{within: true}
	files, versions, err := c.finish(compare)
	if len(c.files) == 0 && errors.As(err, new(noRows)) {
		err = cause
	}
	return files, versions, err
}

// collection gathers the current files of a selection.
type collection struct {
	selected Selection
	files    []located
	scopes   map[*table]map[scope]bool // has a key for each table that was found
}

// located is a file, by a path in the manner of the selection's.
type located struct {
	path string
	member
}

func newCollection(selected Selection) *collection {
	return &collection{selected: selected, scopes: map[*table]map[scope]bool{}}
}

// add takes a listed file if it is current.
func (c *collection) add(file string, m member) error {
	t := m.table
	if t == nil {
		c.files = append(c.files, located{path: file})
		return nil
	}
	if t.problem != "" {
		return t.refusal(c.selected.Path, t.problem)
	}
	state, isLive := t.live[m.name]
	if state.hasDeletions {
		return t.refusal(c.selected.Path, hasDeletionVectors)
	}
	if isLive {
		c.files = append(c.files, located{path: file, member: m})
	}
	if c.scopes[t] == nil {
		c.scopes[t] = map[scope]bool{}
	}
	if c.selected.Kind != File && !m.linked {
		c.scopes[t][scopeOf(c.selected, file, m.name)] = true
	}
	return nil
}

// finish returns the result of Current.
func (c *collection) finish(compare func(a, b string) int) (files []string, versions []Version, err error) {
	tables := slices.SortedFunc(maps.Keys(c.scopes), func(a, b *table) int { return strings.Compare(a.root, b.root) })
	for _, t := range tables {
		if err := c.addUnlisted(t); err != nil {
			return nil, nil, err
		}
		versions = append(versions, Version{Table: t.root, Version: t.version, Columns: t.columns})
	}
	if len(c.files) == 0 && len(tables) > 0 {
		return nil, nil, tables[0].noRowsError(c.selected)
	}
	slices.SortStableFunc(c.files, func(a, b located) int { return compare(a.path, b.path) })
	for i, file := range c.files {
		files = append(files, file.path)
		if t := file.table; t != nil && t.columns != nil {
			v := &versions[slices.Index(tables, t)]
			v.Parts = append(v.Parts, t.part(file.name, i, c.selected.Kind))
		}
	}
	return files, versions, nil
}

// addUnlisted takes the other live files of a table that are within the selection. A writer creates a file before it commits
// it, so each must exist by now.
func (c *collection) addUnlisted(t *table) error {
	taken := map[member]bool{}
	for _, file := range c.files {
		taken[member{table: file.table, name: file.name}] = true
	}
	for _, name := range slices.Sorted(maps.Keys(t.live)) {
		m := member{table: t, name: name}
		if taken[m] {
			continue
		}
		var paths []string
		for s := range c.scopes[t] {
			if file, ok := s.pathOf(name); ok {
				paths = append(paths, file)
			}
		}
		if paths == nil {
			continue
		}
		if t.live[name].hasDeletions {
			return t.refusal(c.selected.Path, hasDeletionVectors)
		}
		file := slices.Min(paths)
		exists, err := t.storage.Exists(file)
		if err != nil {
			return err
		}
		if !exists {
			return fmt.Errorf("%s, and its file %s is missing: restore that file, or copy the whole table again", t.subject(c.selected.Path), name)
		}
		c.files = append(c.files, located{path: file, member: m})
	}
	return nil
}

const hasDeletionVectors = "some rows of its files are deleted, by deletion vectors"

// noRows is the error for a selection in which a table has no current file.
type noRows struct{ error }

func (t *table) noRowsError(selected Selection) error {
	if len(t.live) == 0 {
		return fmt.Errorf("%s, and all rows of the table are deleted, or none were written", t.subject(selected.Path))
	}
	return noRows{fmt.Errorf("%s, whose current version has no rows there: name the table's folder, or move a file of your own out of it", t.subject(selected.Path))}
}

// scope describes the names in a table that a folder or a pattern would select, if their files existed.
type scope struct {
	pattern string // of path.Match, for the leading elements of a name
	depth   int    // the number of those elements
	// recursive is the selection's pattern if that has **, and otherwise "". It must select the path of a name.
	recursive string
	mount
}

// mount says how the paths of a selection lead to the names in a table: the path outer is the table's folder inner.
type mount struct{ outer, inner string }

// mountOf aligns a file's path and its name at their ends, since the path may begin above the table, inside it, or with a
// symbolic link.
func mountOf(file, name string) mount {
	for name != "." && filepath.Base(file) == path.Base(name) {
		file, name = Parent(file), path.Dir(name)
	}
	return mount{outer: file, inner: name}
}

// scopeOf returns the scope of a selection, given one of its files and that file's name in the table.
func scopeOf(selected Selection, file, name string) scope {
	if _, ok := ParseRecursive(selected.Path); ok && selected.Kind == Pattern {
		return scope{recursive: selected.Path, mount: mountOf(file, name)}
	}
	given, names := elements(selected.Path), elements(name)
	below := len(elements(file)) - len(given) // folders and the file below what the path itself names
	names = names[:max(0, len(names)-max(0, below))]
	for i := range names {
		names[i] = wildcards.Replace(names[i])
		at := len(given) - len(names) + i
		if selected.Kind == Pattern && at >= 0 && IsPattern(given[at]) {
			names[i] = given[at]
		}
	}
	return scope{pattern: strings.Join(names, "/"), depth: len(names), mount: mountOf(file, name)}
}

// wildcards escapes a name for path.Match.
var wildcards = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)

// elements splits a path. It has none for the current folder.
func elements(p string) []string {
	return slices.DeleteFunc(strings.Split(path.Clean(filepath.ToSlash(p)), "/"), func(e string) bool { return e == "." || e == "" })
}

// pathOf returns the path by which the selection has the file of a name, or false if that is outside the scope.
func (s scope) pathOf(name string) (file string, ok bool) {
	names := strings.Split(name, "/")
	rest, isMounted := strings.CutPrefix(name, s.inner+"/")
	if len(names) < s.depth || (!isMounted && s.inner != ".") {
		return "", false
	}
	file = child(s.outer, rest)
	ok, _ = path.Match(s.pattern, strings.Join(names[:s.depth], "/")) // the listing has checked the pattern
	if r, isRecursive := ParseRecursive(s.recursive); isRecursive && ok {
		ok = r.Selects(file)
	}
	return file, ok
}
