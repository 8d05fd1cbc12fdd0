package lakehouse

// This file reduces the files that a path or a pattern selects to those with current rows.

import (
	"cmp"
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
}

// Current returns the selected files, in their order, without those whose rows a table has replaced, and the versions of
// their tables. It is an error if that can't be decided, if none is left, or if the selection lacks a file that its table
// says it should have.
func Current(s Storage, selected Selection) (current []string, versions []Version, err error) {
	f := newFinder(s, selected.Kind)
	var first *table
	present := map[*table]map[string]bool{}
	scopes := map[*table]map[scope]bool{}
	for _, file := range selected.Files {
		m, err := f.memberOf(file)
		if err != nil {
			return nil, nil, err
		}
		t := m.table
		if t == nil {
			current = append(current, file)
			continue
		}
		live, err := t.isLive(m.name, selected)
		if err != nil {
			return nil, nil, err
		}
		if live {
			current = append(current, file)
		}
		if first == nil {
			first = t
		}
		if present[t] == nil {
			present[t], scopes[t] = map[string]bool{}, map[scope]bool{}
		}
		present[t][m.name] = true
		if selected.Kind != File && !m.linked {
			scopes[t][scopeOf(selected, file, m.name)] = true
		}
	}
	byRoot := func(a, b *table) int { return strings.Compare(a.root, b.root) }
	for _, t := range slices.SortedFunc(maps.Keys(scopes), byRoot) {
		if err := t.checkComplete(selected.Path, scopes[t], present[t]); err != nil {
			return nil, nil, err
		}
	}
	if len(current) == 0 && first != nil {
		return nil, nil, first.noRowsError(selected)
	}
	for _, t := range slices.SortedFunc(maps.Keys(present), byRoot) {
		versions = append(versions, Version{Table: t.root, Version: t.version})
	}
	return current, versions, nil
}

// Explain returns the error for a folder or a pattern that does not list the files of a plain table: it has none, if isEmpty
// is set, or else other folders than partitions. That is cause, unless the selection is in a table of these formats.
func Explain(s Storage, selected Selection, isEmpty bool, cause error) error {
	dir := selected.Path
	for selected.Kind == Pattern && IsPattern(dir) && Parent(dir) != dir {
		dir = Parent(dir)
	}
	m, err := newFinder(s, File).memberOf(child(dir, "any.parquet"))
	t := m.table
	switch {
	case t == nil || err != nil:
		return cause
	case t.problem != "":
		return t.refusal(selected.Path, t.problem)
	case len(t.live) == 0:
		return t.noRowsError(selected)
	case !isEmpty:
		return fmt.Errorf("%w\n%s is a Delta table. %s", cause, t.root, t.remedy(selected.Path))
	case selected.Kind == Pattern:
		return cause
	}
	folder := elements(path.Dir(m.name))
	within := scope{pattern: wildcards.Replace(strings.Join(folder, "/")), depth: len(folder)}
	return cmp.Or(t.checkComplete(selected.Path, map[scope]bool{within: true}, nil), cause)
}

const hasDeletionVectors = "some rows of its files are deleted, by deletion vectors"

// isLive reports whether a file, by its name in the table, has current rows and only those.
func (t *table) isLive(name string, selected Selection) (bool, error) {
	if t.problem != "" {
		return false, t.refusal(selected.Path, t.problem)
	}
	file, live := t.live[name]
	if file.hasDeletions {
		return false, t.refusal(selected.Path, hasDeletionVectors)
	}
	if !live || selected.Kind == File { // a single file has no partition columns
		return live, nil
	}
	for _, column := range t.partitionColumns {
		if !inFolderOf(name, column) {
			return false, t.refusal(selected.Path, fmt.Sprintf("its partition column %s is not in the names of its folders", column))
		}
	}
	return true, nil
}

// inFolderOf reports whether a file is in a partition folder of the column.
func inFolderOf(name, column string) bool {
	return slices.ContainsFunc(strings.Split(path.Dir(name), "/"), func(folder string) bool {
		got, _, ok := Partition(folder)
		return ok && strings.EqualFold(got, column)
	})
}

// checkComplete returns an error if a live file within one of the scopes is not present.
func (t *table) checkComplete(given string, scopes map[scope]bool, present map[string]bool) error {
	for _, name := range slices.Sorted(maps.Keys(t.live)) {
		if present[name] {
			continue
		}
		for s := range scopes {
			if !s.includes(name) {
				continue
			}
			if t.live[name].hasDeletions { // restoring the file would not help
				return t.refusal(given, hasDeletionVectors)
			}
			if t.exists(name) {
				return t.refusal(given, fmt.Sprintf("its file %s is skipped as hidden", name))
			}
			return fmt.Errorf("%s, and its file %s is missing: restore that file, or copy the whole table again", t.subject(given), name)
		}
	}
	return nil
}

// exists reports whether the table is known to have a file of this name.
func (t *table) exists(name string) bool {
	base := path.Base(name)
	names, _ := t.storage.Names(Parent(child(t.root, name)), base) // either answer leads to an error
	return slices.Contains(names, base)
}

func (t *table) noRowsError(selected Selection) error {
	if len(t.live) == 0 {
		return fmt.Errorf("%s, and all rows of the table are deleted, or none were written", t.subject(selected.Path))
	}
	return fmt.Errorf("%s, whose current version has no rows there: name the table's folder, or move a file of your own out of it", t.subject(selected.Path))
}

// scope describes the names in a table that a folder or a pattern would select, if their files existed.
type scope struct {
	pattern string // of path.Match, for the leading elements of a name
	depth   int    // the number of those elements
	// recursive is the selection's pattern if that has **, and otherwise "". The rest of a name then continues the path outer,
	// which must give a file that it selects.
	recursive, outer string
}

// scopeOf returns the scope of a selection, given one of its files and that file's name in the table. The path and the
// name are aligned at their ends, since the path may begin above the table, inside it, or with a symbolic link.
func scopeOf(selected Selection, file, name string) scope {
	if _, ok := ParseRecursive(selected.Path); ok && selected.Kind == Pattern {
		return recursiveScope(selected.Path, elements(file), elements(name))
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
	return scope{pattern: strings.Join(names, "/"), depth: len(names)}
}

// recursiveScope is scopeOf for a pattern with **, given the elements of the file's path and of its name.
func recursiveScope(pattern string, outer, inner []string) scope {
	for len(outer) > 0 && len(inner) > 0 && outer[len(outer)-1] == inner[len(inner)-1] {
		outer, inner = outer[:len(outer)-1], inner[:len(inner)-1]
	}
	return scope{pattern: wildcards.Replace(strings.Join(inner, "/")), depth: len(inner), recursive: pattern, outer: strings.Join(outer, "/")}
}

// wildcards escapes a name for path.Match.
var wildcards = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)

// elements splits a path. It has none for the current folder.
func elements(p string) []string {
	return slices.DeleteFunc(strings.Split(path.Clean(filepath.ToSlash(p)), "/"), func(e string) bool { return e == "." || e == "" })
}

func (s scope) includes(name string) bool {
	names := strings.Split(name, "/")
	if len(names) < s.depth {
		return false
	}
	matches, _ := path.Match(s.pattern, strings.Join(names[:s.depth], "/")) // the pattern has matched a file, so is valid
	if r, ok := ParseRecursive(s.recursive); ok && matches {
		return r.Selects(path.Join(s.outer, path.Join(names[s.depth:]...)))
	}
	return matches
}
