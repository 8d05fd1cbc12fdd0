package datafile

// This file lists the files of a table on this machine.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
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
	case checkScheme(path) != nil:
		err = checkScheme(path)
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

func (s localStorage) glob(pattern string) ([]string, error) {
	if err := checkScheme(pattern); err != nil {
		return nil, err
	}
	if r, ok := lakehouse.ParseRecursive(pattern); ok {
		return s.globRecursive(pattern, r)
	}
	matches, err := filepath.Glob(pattern)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", pattern, err)
	}
	return withoutHidden(pattern, matches), nil
}

// globRecursive is glob for a pattern with **, which gives only files. As in a shell, ** follows no links to folders.
func (s localStorage) globRecursive(pattern string, r lakehouse.Recursive) (files []string, err error) {
	if _, err := path.Match(filepath.ToSlash(pattern), ""); err != nil {
		return nil, fmt.Errorf("%s: %w", pattern, err)
	}
	heads, err := s.glob(filepath.Clean(r.Head))
	if err != nil {
		return nil, err
	}
	for _, head := range heads {
		if !isFolder(head) {
			continue
		}
		if files, err = appendSelected(files, r, head, nil); err != nil {
			return nil, err
		}
	}
	slices.Sort(files)
	return files, nil
}

// appendSelected appends the files below dir that a pattern selects. names lead from the pattern's head to dir.
func appendSelected(files []string, r lakehouse.Recursive, dir string, names []string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("%s: can't be read: %w", dir, err)
	}
	for _, e := range entries {
		inside, below := filepath.Join(dir, e.Name()), append(slices.Clip(names), e.Name())
		switch {
		case e.IsDir() && r.MayEnter(e.Name()):
			if files, err = appendSelected(files, r, inside, below); err != nil {
				return nil, err
			}
		case r.SelectsBelow(below) && !isFolder(inside):
			files = append(files, inside)
		}
	}
	return files, nil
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

// Exists implements lakehouse.Storage.
func (localStorage) Exists(path string) (bool, error) {
	_, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// ReadFile implements lakehouse.Storage.
func (localStorage) ReadFile(path string) ([]byte, error) { return os.ReadFile(path) }
