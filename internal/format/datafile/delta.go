package datafile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/format/objectstore"
)

// A Delta Lake table is a folder of Parquet files with a transaction log (github.com/delta-io/delta, PROTOCOL.md).
// Deleted and updated rows stay on disk in files that the log has removed, so reading all files would bring them back.

// liveFiles drops the files that the transaction log of a Delta table has removed. Other files are kept.
func (o Options) liveFiles(files []string) ([]string, error) {
	tables := map[string]map[string]bool{}
	for _, file := range files {
		root := tableRoot(file)
		if _, known := tables[root]; known {
			continue
		}
		var err error
		if tables[root], err = o.replayLog(root); err != nil {
			return nil, err
		}
	}
	now := slices.DeleteFunc(slices.Clone(files), func(file string) bool {
		table := tables[tableRoot(file)]
		return table != nil && !table[child(parent(file), filepath.Base(file))]
	})
	if len(now) == 0 {
		return nil, fmt.Errorf("%s: all rows of the table are deleted", parent(files[0]))
	}
	return now, nil
}

// tableRoot returns the folder of a file's table: its first ancestor that is not a partition.
func tableRoot(file string) string {
	dir := parent(file)
	for {
		if _, _, part := partition(filepath.Base(dir)); !part {
			return dir
		}
		dir = parent(dir)
	}
}

// replayLog returns the files in the current snapshot of a Delta table, or nil if dir is not one.
func (o Options) replayLog(dir string) (map[string]bool, error) {
	log := child(dir, "_delta_log")
	commits, err := o.glob(child(log, "*.json"))
	if errors.As(err, new(*objectstore.Error)) {
		return nil, err
	}
	if len(commits) == 0 {
		return nil, nil
	}
	files := map[string]bool{}
	for version := range commits {
		text, err := o.content(child(log, fmt.Sprintf("%020d.json", version)))
		if errors.Is(err, fs.ErrNotExist) {
			return nil, deltaError(dir, "its log no longer starts at version 0")
		} else if err != nil {
			return nil, fmt.Errorf("%s: can't be read: %w", dir, err)
		}
		if err := applyCommit(dir, text, files); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// applyCommit applies the add and remove actions of one commit.
func applyCommit(dir string, text []byte, files map[string]bool) error {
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
			delete(files, child(dir, unescape(action.Remove.Path)))
		}
		if action.Add == nil {
			continue
		}
		if len(action.Add.DeletionVector) > 0 && string(action.Add.DeletionVector) != "null" {
			return deltaError(dir, "some rows of its files are deleted")
		}
		files[child(dir, unescape(action.Add.Path))] = true
	}
}

func deltaError(dir, why string) error {
	return fmt.Errorf("%s: is a Delta table, and %s: export it as plain Parquet files", dir, why)
}
