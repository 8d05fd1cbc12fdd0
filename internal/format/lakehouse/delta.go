package lakehouse

// This file replays the transaction log of a Delta table, following PROTOCOL.md of github.com/delta-io/delta.

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

const deltaLog = "_delta_log"

// deltaVersion matches the commits, checkpoints and checksums in a log. Their names begin with their version.
var deltaVersion = regexp.MustCompile(`^\d{20}\.(json$|crc$|checkpoint\.)`)

// maxReaderVersion is the first version of the protocol that lists its features by name, and the newest.
const maxReaderVersion = 3

// readerFeatures are the features of the protocol that a table may declare. Column mapping and deletion vectors are refused
// where they are in use. A variant is stored as a structure, so only a model that uses that column is refused. The others
// don't change what the commits and the Parquet files mean.
var readerFeatures = []string{
	"columnMapping", "deletionVectors", "timestampNtz", "typeWidening", "typeWidening-preview", "v2Checkpoint", "vacuumProtocolCheck",
	"variantType", "variantType-preview", "variantShredding", "variantShredding-preview",
}

// snapshot is the current version of a Delta table.
type snapshot struct {
	live             map[string]liveFile // by name in the table
	partitionColumns []string
}

type liveFile struct{ hasDeletions bool }

// action is a line of a commit.
type action struct {
	Add, Remove *fileAction
	Protocol    *protocol
	MetaData    *metaData
}

type fileAction struct {
	Path           string // a URI, usually relative to the table
	DeletionVector deletionVector
}

// deletionVector identifies a set of deleted rows of a file. It is zero if there are none.
type deletionVector struct {
	StorageType, PathOrInlineDv string
	Offset                      int64
}

type protocol struct {
	MinReaderVersion int
	ReaderFeatures   []string
}

type metaData struct {
	SchemaString     string
	PartitionColumns []string
	Configuration    map[string]string
}

// replay is the state of a table after some commits.
type replay struct {
	// files has the vector in its keys, because a commit that deletes rows adds and removes the same path, in either order.
	files    map[fileAction]bool
	protocol protocol
	metaData metaData
	// removedElsewhere is an absolute path that was removed without having been added. It may be a live file's other name.
	removedElsewhere string
}

// readLog sets the snapshot of a table, or its problem, given the sorted names that match deltaVersion.
func (t *table) readLog(names []string) error {
	r := replay{files: map[fileAction]bool{}}
	newest := names[len(names)-1][:20]
	for version := 0; ; version++ {
		number := fmt.Sprintf("%020d", version)
		if number > newest {
			break
		}
		if _, found := slices.BinarySearch(names, number+".json"); !found {
			t.problem = fmt.Sprintf("its log no longer starts at version 0, or has a gap: version %d is absent, and drey reads no checkpoints", version)
			return nil
		}
		text, err := t.storage.ReadFile(child(t.root, deltaLog+"/"+number+".json"))
		if err != nil {
			return fmt.Errorf("%s: the log of the Delta table can't be read: %w", t.root, err)
		}
		if err := r.apply(text); err != nil {
			t.problem = fmt.Sprintf("its log is damaged at version %d (%v)", version, err)
			return nil
		}
	}
	t.snapshot, t.problem = r.snapshot(), r.problem()
	return nil
}

// apply applies the actions of one commit.
func (r *replay) apply(commit []byte) error {
	for d := json.NewDecoder(bytes.NewReader(commit)); ; {
		var a action
		if err := d.Decode(&a); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if a.Protocol != nil {
			r.protocol = *a.Protocol
		}
		if a.MetaData != nil {
			r.metaData = *a.MetaData
		}
		if a.Remove != nil {
			file := a.Remove.decoded()
			if !r.files[file] && isAbsolute(file.Path) {
				r.removedElsewhere = file.Path
			}
			delete(r.files, file)
		}
		if a.Add != nil {
			r.files[a.Add.decoded()] = true
		}
	}
}

func (f fileAction) decoded() fileAction {
	f.Path = unescape(f.Path)
	return f
}

// absoluteURI matches /path, file:/path and s3://bucket/path.
var absoluteURI = regexp.MustCompile(`^([a-zA-Z][a-zA-Z0-9+.-]*:)?/`)

func isAbsolute(path string) bool { return absoluteURI.MatchString(path) }

func (r *replay) snapshot() snapshot {
	s := snapshot{live: map[string]liveFile{}, partitionColumns: r.metaData.PartitionColumns}
	for file := range r.files {
		hasDeletions := s.live[file.Path].hasDeletions || file.DeletionVector != deletionVector{}
		s.live[file.Path] = liveFile{hasDeletions: hasDeletions}
	}
	return s
}

// problem says why the live files are not simply the table's rows, or returns "".
func (r *replay) problem() string {
	if v := r.protocol.MinReaderVersion; v > maxReaderVersion {
		return fmt.Sprintf("it needs reader version %d, which drey lacks", v)
	}
	for _, feature := range r.protocol.ReaderFeatures {
		if !slices.Contains(readerFeatures, feature) {
			return fmt.Sprintf("it needs the reader feature %s, which drey lacks", feature)
		}
	}
	if r.metaData.mapsColumns() {
		return "its files have other column names than the table (column mapping)"
	}
	elsewhere := r.removedElsewhere
	for file := range r.files {
		if isAbsolute(file.Path) {
			elsewhere = max(elsewhere, file.Path)
		}
	}
	if elsewhere != "" {
		return "its log names files by absolute paths, such as " + elsewhere
	}
	return ""
}

// mapsColumns reports whether a column may have another name in the files than in the table.
func (m *metaData) mapsColumns() bool {
	mode := strings.ToLower(m.Configuration["delta.columnMapping.mode"])
	if mode == "" || mode == "none" {
		return false
	}
	var schema struct {
		Fields []struct {
			Name     string
			Metadata struct {
				PhysicalName string `json:"delta.columnMapping.physicalName"`
			}
		}
	}
	if mode != "name" || json.Unmarshal([]byte(m.SchemaString), &schema) != nil {
		return true
	}
	for _, field := range schema.Fields {
		if field.Metadata.PhysicalName != field.Name {
			return true
		}
	}
	return false
}
