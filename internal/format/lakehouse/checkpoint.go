package lakehouse

// This file reads the checkpoints of a Delta log, following the section Checkpoints of PROTOCOL.md. A checkpoint holds the
// actions that are in force at one version, so that the commits up to that version can be deleted.

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// sidecarFolder holds the files in which a V2 checkpoint may keep its add actions.
const sidecarFolder = deltaLog + "/_sidecars"

var (
	// singleCheckpoint matches a classic checkpoint, and one that is named by a UUID.
	singleCheckpoint = regexp.MustCompile(`^\d{20}\.checkpoint\.(parquet|[0-9a-fA-F-]{36}\.(parquet|json))$`)
	// firstPart matches the first file of a multi-part checkpoint, and captures the number of parts.
	firstPart = regexp.MustCompile(`^\d{20}\.checkpoint\.0000000001\.(\d{10})\.parquet$`)
)

// checkpoint is a point from which a log can be replayed.
type checkpoint struct {
	version int64
	files   []string // names in the log
}

// emptyTable precedes the first commit.
var emptyTable = checkpoint{version: -1}

// checkpointsIn returns the checkpoints among the sorted names of a log, the newest first, and then emptyTable. A multi-part
// checkpoint is not written atomically, and counts only if it has all its parts.
func checkpointsIn(names []string) (found []checkpoint) {
	for _, name := range slices.Backward(names) {
		files := []string{name}
		if !singleCheckpoint.MatchString(name) {
			files = allParts(name, names)
		}
		if files != nil {
			found = append(found, checkpoint{version: versionOf(name), files: files})
		}
	}
	return append(found, emptyTable)
}

// allParts returns the files of the multi-part checkpoint that begins with first, or nil.
func allParts(first string, names []string) (files []string) {
	match := firstPart.FindStringSubmatch(first)
	if match == nil {
		return nil
	}
	parts, _ := strconv.ParseInt(match[1], 10, 64) // ten digits
	for part := range parts {
		name := fmt.Sprintf("%020d.checkpoint.%010d.%010d.parquet", versionOf(first), part+1, parts)
		if _, found := slices.BinarySearch(names, name); !found {
			return nil
		}
		files = append(files, name)
	}
	return files
}

// damage is an error in the content of a log, as opposed to one of the storage.
type damage struct{ error }

// restore returns the state of the table at a checkpoint.
func (t *table) restore(c checkpoint) (*replay, error) {
	r := &replay{files: map[fileID]map[string]string{}}
	var sidecars []string
	take := func(a action) {
		if a.Sidecar != nil { // it may be a full URI, but is always in sidecarFolder
			sidecars = append(sidecars, path.Base(unescape(a.Sidecar.Path)))
		}
		a.Remove = nil // a tombstone for VACUUM, of a file that the checkpoint does not add
		r.apply(a)
	}
	for _, name := range c.files {
		if err := t.readActions(deltaLog, name, take); err != nil {
			return nil, err
		}
	}
	if err := t.readSidecars(sidecars, take); err != nil {
		return nil, err
	}
	if c.files != nil && (r.protocol.MinReaderVersion == 0 || r.metaData.SchemaString == "") {
		return nil, damage{errors.New("it lacks the table's protocol or metadata")}
	}
	return r, nil
}

func (t *table) readSidecars(names []string, take func(action)) error {
	if len(names) == 0 {
		return nil
	}
	present, err := t.storage.Names(child(t.root, sidecarFolder), "")
	if err != nil {
		return t.unreadable(err)
	}
	for _, name := range names {
		if _, found := slices.BinarySearch(present, name); !found {
			return damage{fmt.Errorf("its sidecar %s is missing", name)}
		}
		if err := t.readActions(sidecarFolder, name, take); err != nil {
			return err
		}
	}
	return nil
}

// readActions calls take with each action of a file in a folder of the table.
func (t *table) readActions(folder, name string, take func(action)) error {
	content, err := t.storage.ReadFile(child(t.root, folder+"/"+name))
	if err != nil {
		return t.unreadable(err)
	}
	decode := decodeParquetActions
	if strings.HasSuffix(name, ".json") {
		decode = decodeJSONActions
	}
	if err := decode(content, take); err != nil {
		return damage{fmt.Errorf("%s: %w", name, err)}
	}
	return nil
}

func (t *table) unreadable(err error) error {
	return fmt.Errorf("%s: the log of the Delta table can't be read: %w", t.root, err)
}
