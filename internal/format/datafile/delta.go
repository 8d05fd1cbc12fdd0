package datafile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// A Delta table is a folder of Parquet files with a log of them (github.com/delta-io/delta, PROTOCOL.md). What is deleted or changed stays in files that
// the log no longer counts: to read them all would bring it back.

// current returns those of some files that hold rows of their table now: all, unless it is a Delta table.
func current(files []string) ([]string, error) {
	tables := map[string]map[string]bool{}
	for _, file := range files {
		root := rootOf(file)
		if _, known := tables[root]; known {
			continue
		}
		var err error
		if tables[root], err = counted(root); err != nil {
			return nil, err
		}
	}
	now := slices.DeleteFunc(slices.Clone(files), func(file string) bool {
		table := tables[rootOf(file)]
		return table != nil && !table[filepath.Clean(file)]
	})
	if len(now) == 0 {
		return nil, fmt.Errorf("%s: all rows of the table are deleted", filepath.Dir(files[0]))
	}
	return now, nil
}

// rootOf returns the folder of the table that a file is of: the first above it that is no partition.
func rootOf(file string) string {
	dir := filepath.Dir(file)
	for {
		if _, _, part := partition(filepath.Base(dir)); !part {
			return dir
		}
		dir = filepath.Dir(dir)
	}
}

// counted returns the files that the log of a Delta table counts, nil of another table.
func counted(dir string) (map[string]bool, error) {
	log := filepath.Join(dir, "_delta_log")
	commits, _ := filepath.Glob(filepath.Join(log, "*.json")) // the pattern is none that could be wrong
	if len(commits) == 0 {
		return nil, nil
	}
	files := map[string]bool{}
	for version := range commits {
		text, err := os.ReadFile(filepath.Join(log, fmt.Sprintf("%020d.json", version)))
		if errors.Is(err, fs.ErrNotExist) {
			return nil, deltaError(dir, "the first part of its log is no longer there")
		} else if err != nil {
			return nil, fmt.Errorf("%s: can't be read: %w", dir, err)
		}
		if err := commit(dir, text, files); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// commit adds a part of the log of a table.
func commit(dir string, text []byte, files map[string]bool) error {
	type file struct {
		Path           string
		DeletionVector json.RawMessage
	}
	for d := json.NewDecoder(bytes.NewReader(text)); ; {
		var action struct{ Add, Remove *file }
		err := d.Decode(&action)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return deltaError(dir, fmt.Sprintf("its log is damaged (%v)", err))
		case action.Remove != nil:
			delete(files, filepath.Join(dir, filepath.FromSlash(unescape(action.Remove.Path))))
		}
		if action.Add == nil {
			continue
		}
		if len(action.Add.DeletionVector) > 0 && string(action.Add.DeletionVector) != "null" {
			return deltaError(dir, "some rows of its files are deleted")
		}
		files[filepath.Join(dir, filepath.FromSlash(unescape(action.Add.Path)))] = true
	}
}

func deltaError(dir, why string) error {
	return fmt.Errorf("%s: is a Delta table, and %s: save it as Parquet files of its own", dir, why)
}
