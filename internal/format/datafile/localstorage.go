package datafile

// This file lists the files of a table on this machine.

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/drey-sampler/drey/internal/format/lakehouse"
)

// localStorage is the file system.
type localStorage struct{}

func (s localStorage) selection(path string) (out lakehouse.Selection, err error) {
	out.Path = path
	info, statErr := os.Stat(path)
	switch {
	case statErr == nil && info.IsDir():
		out.Kind = lakehouse.Folder
		if out.Files, err = filesIn(path); err == nil && len(out.Files) == 0 {
			err = noFiles(path, "the folder has no files")
		}
	case statErr == nil:
		out.Kind, out.Files = lakehouse.File, []string{path}
	case !lakehouse.IsPattern(path): // reading reports the error
		out.Kind = lakehouse.File
	default:
		out.Kind = lakehouse.Pattern
		if out.Files, err = s.filesMatching(path); err == nil && len(out.Files) == 0 {
			err = noFiles(path, "no such files")
		}
	}
	return out, err
}

func (localStorage) glob(pattern string) ([]string, error) {
	matches, err := filepath.Glob(pattern)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", pattern, err)
	}
	return withoutHidden(pattern, matches), nil
}

// filesMatching is glob with each partition folder replaced by its files.
func (s localStorage) filesMatching(pattern string) (files []string, err error) {
	matches, err := s.glob(pattern)
	for _, match := range matches {
		if !lakehouse.IsPartition(match) || !isFolder(match) {
			files = append(files, match)
			continue
		}
		inside, err := filesIn(match)
		if err != nil {
			return nil, err
		}
		files = append(files, inside...)
	}
	return files, err
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// filesIn returns the files in a folder and in its partition subfolders.
func filesIn(path string) ([]string, error) {
	return withPartitions(func(skips func(string) bool) ([]string, error) { return filesBelow(path, skips) })
}

func filesBelow(path string, skips func(name string) bool) (files []string, err error) {
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, fmt.Errorf("%s: can't be read: %w", path, err)
	}
	for _, e := range entries {
		inside := filepath.Join(path, e.Name())
		switch {
		case skips(e.Name()):
		case !e.IsDir():
			files = append(files, inside)
		case !lakehouse.IsPartition(e.Name()):
			return nil, strayFolder(path, e.Name())
		default:
			more, err := filesBelow(inside, skips)
			if err != nil {
				return nil, err
			}
			files = append(files, more...)
		}
	}
	return files, nil
}

// Names implements lakehouse.Storage.
func (localStorage) Names(dir, prefix string) (names []string, err error) {
	if !isFolder(dir) {
		return nil, nil
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if !e.IsDir() && strings.HasPrefix(e.Name(), prefix) {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// ReadFile implements lakehouse.Storage.
func (localStorage) ReadFile(path string) ([]byte, error) { return os.ReadFile(path) }
