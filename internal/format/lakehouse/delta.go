package lakehouse

// This file replays the transaction log of a Delta table, following PROTOCOL.md of github.com/delta-io/delta.

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
)

const deltaLog = "_delta_log"

// deltaVersion matches the commits, checkpoints and checksums in a log. Their names begin with their version.
var deltaVersion = regexp.MustCompile(`^00\d{18}\.(json$|crc$|checkpoint\.)`)

// versionOf returns the version of a name that matches deltaVersion.
func versionOf(name string) int64 {
	version, _ := strconv.ParseInt(name[:20], 10, 64) // 18 digits fit
	return version
}

func commitName(version int64) string { return fmt.Sprintf("%020d.json", version) }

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
	version int64
	live    map[string]liveFile // by name in the table
	columns []Field             // nil if the log has no schema
}

type liveFile struct {
	hasDeletions    bool
	partitionValues map[string]string
}

// replay is the state of a table after some commits.
type replay struct {
	files    map[fileID]map[string]string // with their partition values
	protocol protocol
	metaData metaData
	// removedElsewhere is an absolute path that was removed without having been added. It may be a live file's other name.
	removedElsewhere string
}

// readLog sets the snapshot of a table, or its problem, given the sorted names that match deltaVersion. It starts from the
// newest checkpoint that is intact, since a writer may be busy with a later one.
func (t *table) readLog(names []string) error {
	newest := versionOf(names[len(names)-1])
	absent := newest // the last version without a commit, or -1
	for ; absent >= 0; absent-- {
		if _, found := slices.BinarySearch(names, commitName(absent)); found {
			continue
		}
		// A listing is not atomic, and can miss a commit that is made meanwhile although it shows a later one.
		if exists, _ := t.storage.Exists(child(t.root, deltaLog+"/"+commitName(absent))); !exists {
			break
		}
	}
	var damaged string
	for _, c := range checkpointsIn(names) {
		if c.version < absent {
			break
		}
		r, err := t.restore(c)
		if errors.As(err, new(damage)) {
			damaged = cmp.Or(damaged, fmt.Sprintf("its checkpoint of version %d is damaged (%v)", c.version, err))
			continue
		}
		if err != nil {
			return err
		}
		return t.replayCommits(r, c.version+1, newest)
	}
	t.problem = cmp.Or(damaged, fmt.Sprintf("its log has a gap: version %d is absent, and no complete checkpoint covers it", absent))
	return nil
}

// replayCommits completes readLog, given the state before the first commit.
func (t *table) replayCommits(r *replay, first, last int64) error {
	for version := first; version <= last; version++ {
		err := t.readActions(deltaLog, commitName(version), r.apply)
		if errors.As(err, new(damage)) {
			t.problem = fmt.Sprintf("its log is damaged at version %d (%v)", version, err)
			return nil
		}
		if err != nil {
			return err
		}
	}
	t.snapshot, t.problem = r.snapshot(last), r.problem()
	return nil
}

func (r *replay) apply(a action) {
	if a.Protocol != nil {
		r.protocol = *a.Protocol
	}
	if a.MetaData != nil {
		r.metaData = *a.MetaData
	}
	if a.Remove != nil {
		file := a.Remove.decoded()
		if _, isLive := r.files[file]; !isLive && isAbsolute(file.Path) {
			r.removedElsewhere = file.Path
		}
		delete(r.files, file)
	}
	if a.Add != nil {
		r.files[a.Add.decoded()] = a.Add.PartitionValues
	}
}

func (f fileID) decoded() fileID {
	f.Path = unescape(f.Path)
	return f
}

// absoluteURI matches /path, file:/path and s3://bucket/path.
var absoluteURI = regexp.MustCompile(`^([a-zA-Z][a-zA-Z0-9+.-]*:)?/`)

func isAbsolute(path string) bool { return absoluteURI.MatchString(path) }

func (r *replay) snapshot(version int64) snapshot {
	s := snapshot{version: version, live: map[string]liveFile{}}
	s.columns, _ = r.metaData.columns() // see problem
	for file, values := range r.files {
		hasDeletions := s.live[file.Path].hasDeletions || file.DeletionVector != deletionVector{}
		s.live[file.Path] = liveFile{hasDeletions: hasDeletions, partitionValues: values}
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
	if _, problem := r.metaData.columns(); problem != "" {
		return problem
	}
	elsewhere := r.removedElsewhere
	for file := range r.files {
		if isAbsolute(file.Path) || !filepath.IsLocal(file.Path) {
			elsewhere = max(elsewhere, file.Path)
		}
	}
	if elsewhere != "" {
		return "its log names files by absolute paths or outside its folder, such as " + elsewhere
	}
	return ""
}
