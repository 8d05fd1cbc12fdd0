package store

// This file presents a run that may be changing as a fixed list of files, which can be copied without writing anything
// here. The files with draws and inputs are the stored ones. The small ones that say which draws count are made anew,
// without the chains' states, which can be many times as large as the draws.

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
)

// SnapshotOptions configures OpenSnapshot.
type SnapshotOptions struct {
	// Only, if not nil, is the least that the snapshot must have. Unless it names sites, it has all of them.
	Only *Excerpt
	// Draws, if not 0, limits the sampling draws per chain that count.
	Draws uint64
	// Amend, if not nil, changes the description in the snapshot.
	Amend func(*Run)
}

// Listing lists the files of a snapshot, with run.json last. Together they are a run directory without checkpoints.
type Listing struct {
	Files []ListedFile `json:"files"`
	Draws int          `json:"draws"` // of sampling that every chain has, whether or not the files hold them
	// Rewritten says that the segments are made as they are read, and should be read in order.
	Rewritten bool `json:"rewritten,omitempty"`
}

// ListedFile is a file of a snapshot.
type ListedFile struct {
	Name string `json:"name"`
	Size int64  `json:"size"`           // in bytes; an estimate for a rewritten segment
	Text []byte `json:"text,omitempty"` // the content of a file that only describes the draws
	// Version is that of a stored file. Within a directory, files with equal names, sizes and versions are the same.
	Version string `json:"version,omitempty"`
}

// Snapshot is the state of a run directory at one time. It is safe for concurrent use.
type Snapshot struct {
	Listing Listing

	dir       string
	rewritten map[int][]rowRun // by index in Listing.Files

	mu         sync.Mutex  // guards what follows
	compaction *compaction // nil if no segment is rewritten, and once it is closed
	cached     int         // the index of the file in segment
	segment    bytes.Buffer
}

// rewrittenBytes is the size of a rewritten segment, a resource bound: a snapshot holds one in memory.
const rewrittenBytes = 8 << 20

// OpenSnapshot returns a snapshot of a run with a ledger. Its draws are rewritten in memory only where sending the stored
// files would be wasteful: for an excerpt of some sites, and for very many small segments.
func OpenSnapshot(dir string, o SnapshotOptions) (*Snapshot, error) {
	for try := 0; ; try++ {
		s, err := openSnapshot(dir, o)
		if !errors.Is(err, fs.ErrNotExist) || try == moves { // files have been consolidated meanwhile
			return s, err
		}
	}
}

func openSnapshot(dir string, o SnapshotOptions) (_ *Snapshot, err error) {
	r, err := openLimited(dir, o.Draws)
	if err != nil {
		return nil, err
	}
	s := &Snapshot{Listing: Listing{Draws: r.Len(Sampling)}, dir: dir, cached: -1}
	defer func() {
		if err != nil || s.compaction == nil {
			err = errors.Join(err, r.Close())
		}
	}()
	if r.run.Counts, err = r.Counts(); err != nil {
		return nil, err
	}
	c, asStored, err := o.choose(r)
	if err != nil {
		return nil, err
	}
	for _, in := range c.run.Files {
		if err := s.addStored(in.Name); err != nil {
			return nil, err
		}
	}
	if asStored {
		if c.run.Segments, err = s.addStoredDraws(r); err != nil {
			return nil, err
		}
	} else {
		c.run.Segments = s.addRewritten(c, rewrittenBytes)
	}
	if o.Amend != nil {
		o.Amend(&c.run)
	}
	c.run.Files = append([]Input{}, c.run.Files...) // JSON has [], not null
	text, err := c.run.encode()
	s.addText(runFile, text)
	return s, err
}

// openLimited opens a run with at most the given number of sampling draws per chain, or with all if that is 0.
func openLimited(dir string, draws uint64) (*Reader, error) {
	run, err := ReadRun(dir)
	if err != nil {
		return nil, err
	}
	if err := run.Changed(dir); err != nil { // a new digest would hide that
		return nil, err
	}
	ledger, err := readLedger(dir, run)
	if err != nil {
		return nil, err
	}
	if ledger == nil {
		return nil, fmt.Errorf("%s is missing", filepath.Join(dir, ledgerFile))
	}
	if draws > 0 {
		ledger.Draws = min(ledger.Draws, draws)
	}
	return openAt(dir, run, ledger, new(Indexes))
}

// choose returns the compaction of what the snapshot must have, and whether the stored files serve in its place.
func (o *SnapshotOptions) choose(r *Reader) (c *compaction, asStored bool, err error) {
	switch e := o.Only; {
	case e == nil:
		c = r.compaction([]Phase{Warmup, Sampling})
	case len(e.Sites) > 0 || len(e.Phases) == 0:
		c, err = r.extraction(*e)
		return c, false, err
	default:
		c = r.compaction(e.Phases)
		if !e.Inputs {
			c.run.Files = nil
		}
	}
	n, err := segments(r.dir)
	return c, len(n) <= manySegments || !Scattered(r.dir), err
}

// manySegments is the number of small segments above which a round trip for each costs more than merging them.
const manySegments = 256

func (s *Snapshot) addText(name string, text []byte) {
	s.Listing.Files = append(s.Listing.Files, ListedFile{Name: name, Size: int64(len(text)), Text: text})
}

func (s *Snapshot) addStored(name string) error {
	info, err := os.Stat(filepath.Join(s.dir, name))
	if err == nil {
		s.Listing.Files = append(s.Listing.Files, listed(info))
	}
	return err
}

func listed(info fs.FileInfo) ListedFile {
	return ListedFile{Name: info.Name(), Size: info.Size(), Version: strconv.FormatInt(info.ModTime().UnixNano(), 10)}
}

// addRewritten lists the segments of a compaction, and returns their number.
func (s *Snapshot) addRewritten(c *compaction, bytes int) int {
	s.rewritten = map[int][]rowRun{}
	for n, runs := range c.divide(bytes) {
		rows := 0
		for _, run := range runs {
			rows += run.n
		}
		s.rewritten[len(s.Listing.Files)] = runs
		s.Listing.Files = append(s.Listing.Files, ListedFile{Name: segmentName(n), Size: int64(rows * c.run.Schema.RowBytes())})
		s.Listing.Rewritten, s.compaction = true, c
	}
	return len(s.rewritten)
}

// addStoredDraws lists the files with committed draws. If they hold others too, or are tables, it adds the ledger and
// what that needs. It returns the value of Run.Segments.
func (s *Snapshot) addStoredDraws(r *Reader) (int, error) {
	l := r.at.Load()
	c, err := readCatalog(r.dir, r.run)
	if err != nil {
		return 0, err
	}
	if c.Generation != l.generation {
		return 0, fmt.Errorf("%s has been replaced: %w", filepath.Join(r.dir, catalogFile), fs.ErrNotExist)
	}
	indexes := map[int][]blockRecord{} // of the segments with committed draws
	var drawless []blockRecord
	for _, lineage := range l.packs {
		for _, rec := range lineage {
			switch {
			case rec.gathered:
			case !rec.kept:
				drawless = append(drawless, rec)
			case indexes[rec.file] == nil:
				if indexes[rec.file], err = r.indexes.read(r.dir, r.run, rec.file); err != nil {
					return 0, err
				}
			}
		}
	}
	numbers := slices.Sorted(maps.Keys(indexes))
	for _, n := range numbers {
		if err := s.addStored(segmentName(n)); err != nil {
			return 0, err
		}
	}
	if c.Generation == 0 && r.holdsOnlyCounted(numbers, indexes) {
		return len(numbers), nil
	}
	if len(drawless) > 0 { // any index will do for them
		if len(numbers) == 0 {
			numbers = []int{drawless[0].file}
		}
		indexes[numbers[0]] = slices.Concat(indexes[numbers[0]], drawless)
	}
	for _, n := range numbers {
		text, err := encodeStateless(r.run.ID, indexes[n])
		if err != nil {
			return 0, err
		}
		s.addText(indexName(n), text)
	}
	if err := s.addTables(c, r.run.ID); err != nil {
		return 0, err
	}
	text, err := r.ledger.encode(r.run.ID)
	s.addText(ledgerFile, text)
	return 0, err
}

// holdsOnlyCounted reports whether some segments can be read without the ledger: they hold each chain's draws once and
// in order, and end with the common prefix.
func (r *Reader) holdsOnlyCounted(numbers []int, indexes map[int][]blockRecord) bool {
	packs := r.at.Load().packs
	have := make([][phases]int64, len(packs))
	for _, n := range numbers {
		for _, rec := range indexes[n] {
			if !rec.kept {
				continue
			}
			committed := int(rec.pack) < len(packs) && rec.index < uint64(len(packs[rec.pack])) && packs[rec.pack][rec.index].digest == rec.digest
			if !committed || rec.first != have[rec.pack][rec.phase] {
				return false
			}
			have[rec.pack][rec.phase] += int64(rec.draws)
		}
	}
	common := [phases]int64{Sampling: int64(r.Len(Sampling)), Warmup: int64(r.Len(Warmup))}
	return !slices.ContainsFunc(have, func(draws [phases]int64) bool { return draws != common })
}

// addTables lists the tables of a catalog, and the catalog without its states.
func (s *Snapshot) addTables(c *catalog, runID string) error {
	if c.Generation == 0 {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(c.names())) {
		if _, isStates := numbered(name, statesName); isStates {
			continue
		}
		if err := s.addStored(name); err != nil {
			return err
		}
	}
	for i := range c.blocks {
		c.blocks[i].dropState()
	}
	text, err := c.encode(runID)
	s.addText(catalogFile, text)
	return err
}

// encodeStateless encodes records as an index file without states.
func encodeStateless(runID string, records []blockRecord) ([]byte, error) {
	text, err := indexFrame.begin(runID)
	if err != nil {
		return nil, err
	}
	text = binary.LittleEndian.AppendUint32(text, uint32(len(records)))
	for _, rec := range records {
		rec.dropState()
		if text, err = rec.appendTo(text, nil); err != nil {
			return nil, err
		}
	}
	return seal(text), nil
}

// Read returns up to n bytes at an offset of the file with index i in the listing, and the size of that file. An error that
// is fs.ErrNotExist means that the snapshot is out of date: the file has been deleted or replaced.
func (s *Snapshot) Read(i int, offset int64, n int) (data []byte, size int64, err error) {
	if i < 0 || i >= len(s.Listing.Files) || offset < 0 {
		return nil, 0, fmt.Errorf("the snapshot has no offset %d of file %d: %w", offset, i, fs.ErrInvalid)
	}
	switch f := &s.Listing.Files[i]; {
	case f.Version != "":
		data, err = s.readStored(f, offset, n)
		return data, f.Size, err
	case f.Text != nil:
		return window(f.Text, offset, n), f.Size, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.compaction == nil {
		return nil, 0, fmt.Errorf("the snapshot was closed: %w", fs.ErrNotExist)
	}
	if s.cached != i {
		s.cached = -1
		s.segment.Reset()
		if err := s.compaction.segment(&s.segment, s.rewritten[i]); err != nil {
			return nil, 0, err
		}
		s.cached = i
	}
	return bytes.Clone(window(s.segment.Bytes(), offset, n)), int64(s.segment.Len()), nil
}

// window returns up to n bytes of b from an offset on.
func window(b []byte, offset int64, n int) []byte {
	b = b[min(offset, int64(len(b))):]
	return b[:min(n, len(b))]
}

// readStored keeps no file open between calls, which would hold its space and, on Windows, prevent its deletion.
func (s *Snapshot) readStored(want *ListedFile, offset int64, n int) ([]byte, error) {
	f, err := openFile(filepath.Join(s.dir, want.Name))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if now := listed(info); now.Size != want.Size || now.Version != want.Version {
		return nil, fmt.Errorf("%s has been replaced: %w", f.Name(), fs.ErrNotExist)
	}
	data := make([]byte, min(int64(n), max(0, want.Size-offset)))
	_, err = f.ReadAt(data, offset)
	return data, err
}

// Close releases the snapshot's memory.
func (s *Snapshot) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.compaction
	s.compaction, s.segment = nil, bytes.Buffer{}
	if c == nil {
		return nil
	}
	return c.r.Close()
}
