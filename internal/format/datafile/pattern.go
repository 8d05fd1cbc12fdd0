package datafile

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/lakehouse"
	"github.com/drey-sampler/drey/internal/system/desktop"
)

// Glob returns what matches a pattern, in lexical order, without the files that a table format has replaced. Wildcards
// skip hidden files.
func Glob(pattern string) ([]string, error) {
	s := Options{}.storageOf(pattern)
	matches, err := s.glob(pattern)
	if err != nil {
		return nil, err
	}
	files := slices.DeleteFunc(slices.Clone(matches), isFolder)
	current, _, err := lakehouse.Current(s, lakehouse.Selection{Path: pattern, Kind: lakehouse.Pattern, Files: files}, strings.Compare)
	if err != nil {
		return nil, err
	}
	folders := slices.DeleteFunc(matches, func(match string) bool { return !isFolder(match) })
	current = slices.DeleteFunc(current, func(file string) bool { // a log also names the files in a folder that matches
		return slices.ContainsFunc(folders, func(dir string) bool { return strings.HasPrefix(file, dir+string(filepath.Separator)) })
	})
	return slices.Sorted(slices.Values(append(current, folders...))), nil
}

// withoutHidden removes the matches of a pattern that are hidden from it.
func withoutHidden(pattern string, matches []string) []string {
	return slices.DeleteFunc(matches, func(match string) bool { return hiddenFrom(pattern, match) })
}

// hiddenFrom reports whether a pattern's match is to be skipped. As in a shell, only a dot matches the leading dot of a
// file or folder. Likewise for the underscore of a file without an extension, such as Spark's _SUCCESS and _metadata.
func hiddenFrom(pattern, match string) bool {
	split := func(s string) []string { return strings.Split(path.Clean(filepath.ToSlash(s)), "/") }
	wanted, names := split(pattern), split(match)
	for i := range min(len(wanted), len(names)) {
		if strings.HasPrefix(names[i], ".") && !strings.HasPrefix(wanted[i], ".") {
			return true
		}
	}
	base := names[len(names)-1]
	isMarker := strings.HasPrefix(base, "_") && path.Ext(base) == "" && !lakehouse.IsPartition(base) && !isFolder(match)
	return desktop.IsMetadata(base) || (isMarker && !strings.HasPrefix(wanted[len(wanted)-1], "_"))
}
