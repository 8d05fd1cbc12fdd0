package store

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path/filepath"
	"slices"
)

// blockRecord is a block's index entry, with the locations of its draws and state.
type blockRecord struct {
	pack     uint32
	index    uint64
	previous [sha256.Size]byte
	digest   [sha256.Size]byte
	chain    int // the first
	chains   int
	phase    Phase
	first    int64
	draws    int // per chain
	counts   blockCounts
	kept     bool // its draws are stored, in the segment numbered like its index file or in tables
	cut      bool // Block.Cut
	gathered bool // it is in the catalog, with its draws in tables and its state in a states file

	file     int   // number of the index file or the states file
	row      int   // its first row in the segment, if stored there
	state    int64 // offset of the state in that file
	stateLen int
	stateSum uint32 // CRC-32C
}

// blockCounts are a block's totals over its chains.
type blockCounts struct {
	Leapfrogs   uint64
	Divergences uint32
}

// Index file layout, little-endian: magic, format, run ID (16 bytes), block count, each block's header and state, and
// the SHA-256 of all preceding bytes. The segment with the same number holds the rows of the kept blocks, in order.
const indexHead = frameHead + 4

var indexFrame = frame{
	magic: "drey-blk", format: 1, name: "index of blocks",
	damaged: errors.New("the index of blocks is damaged (its digest does not match): restore it from a copy"),
}

type indexHeader struct {
	Pack             uint32
	Index            uint64
	Previous, Digest [sha256.Size]byte
	Chain, Chains    uint32
	Phase            uint32
	First            int64
	Draws            uint32
	Flags            uint32
	Counts           blockCounts
	StateSum         uint32
	StateLen         uint64
}

// Block flags, for the blockRecord fields of the same names.
const (
	flagKept = 1 << iota
	flagCut
)

var (
	indexHeaderBytes = binary.Size(indexHeader{})
	castagnoli       = crc32.MakeTable(crc32.Castagnoli)
)

// recordOf returns a block's record, without its location.
func recordOf(b *Block) blockRecord {
	return blockRecord{
		pack: b.Pack, index: b.Index, previous: b.Previous, digest: b.Digest, chain: b.Chain, chains: b.Chains, phase: b.Phase, first: b.First, draws: b.Draws,
		counts: blockCounts{b.Leapfrogs, b.Divergences}, kept: b.Columns != nil, cut: b.Cut, stateLen: len(b.State), stateSum: crc32.Checksum(b.State, castagnoli),
	}
}

// header returns the record's on-disk form.
func (r *blockRecord) header() indexHeader {
	h := indexHeader{
		Pack: r.pack, Index: r.index, Previous: r.previous, Digest: r.digest, Chain: uint32(r.chain), Chains: uint32(r.chains),
		Phase: uint32(r.phase), First: r.first, Draws: uint32(r.draws), Counts: r.counts, StateSum: r.stateSum, StateLen: uint64(r.stateLen),
	}
	if r.kept {
		h.Flags |= flagKept
	}
	if r.cut {
		h.Flags |= flagCut
	}
	return h
}

// dropState makes the record that of a block without a state. The CRC of nothing is 0.
func (r *blockRecord) dropState() { r.state, r.stateLen, r.stateSum = 0, 0, 0 }

// sound reports whether the header is plausible.
func (h *indexHeader) sound() bool { return h.Phase < phases && h.Chains > 0 && h.First >= 0 }

// record converts a header to a record, without its location.
func (h *indexHeader) record() blockRecord {
	return blockRecord{
		pack: h.Pack, index: h.Index, previous: h.Previous, digest: h.Digest, chain: int(h.Chain), chains: int(h.Chains), phase: Phase(h.Phase),
		first: h.First, draws: int(h.Draws), counts: h.Counts, kept: h.Flags&flagKept != 0, cut: h.Flags&flagCut != 0, stateLen: int(h.StateLen), stateSum: h.StateSum,
	}
}

// encodeIndex encodes blocks as the index file with the given number, and returns their records.
func encodeIndex(runID string, file int, blocks []Block) ([]byte, []blockRecord, error) {
	out, err := indexFrame.begin(runID)
	if err != nil {
		return nil, nil, err
	}
	out = binary.LittleEndian.AppendUint32(out, uint32(len(blocks)))
	size := sha256.Size
	for i := range blocks {
		size += indexHeaderBytes + len(blocks[i].State)
	}
	out = slices.Grow(out, size)
	for i := range blocks {
		b := &blocks[i]
		r := recordOf(b)
		if out, err = r.appendTo(out, b.State); err != nil {
			return nil, nil, err
		}
	}
	records, err := indexRecords(out, file)
	return seal(out), records, err
}

// appendTo appends the block's header and state to an index file.
func (r *blockRecord) appendTo(out, state []byte) ([]byte, error) {
	h := r.header()
	out, err := binary.Append(out, binary.LittleEndian, &h)
	return append(out, state...), err
}

// parseIndex returns the records of an index file.
func parseIndex(b []byte, runID string, file int) ([]blockRecord, error) {
	body, err := indexFrame.open(b, runID, indexHead-frameHead)
	if err != nil {
		return nil, err
	}
	return indexRecords(body, file)
}

// skimIndex is like parseIndex but does not verify the digest.
func skimIndex(b []byte, runID string, file int) ([]blockRecord, error) {
	body, err := indexFrame.trust(b, runID, indexHead-frameHead)
	if err != nil {
		return nil, err
	}
	return indexRecords(body, file)
}

// indexRecords parses an index file whose digest has been stripped.
func indexRecords(body []byte, file int) ([]blockRecord, error) {
	count := binary.LittleEndian.Uint32(body[indexHead-4:])
	at, row := indexHead, 0
	var out []blockRecord
	for range count {
		var h indexHeader
		if at+indexHeaderBytes > len(body) {
			return nil, indexFrame.damaged
		}
		if _, err := binary.Decode(body[at:], binary.LittleEndian, &h); err != nil {
			return nil, indexFrame.damaged
		}
		at += indexHeaderBytes
		if h.StateLen > uint64(len(body)-at) || !h.sound() {
			return nil, indexFrame.damaged
		}
		r := h.record()
		r.file, r.row, r.state = file, row, int64(at)
		out = append(out, r)
		if r.kept {
			row += int(h.Chains) * int(h.Draws)
		}
		at += int(h.StateLen)
	}
	if at != len(body) {
		return nil, indexFrame.damaged
	}
	return out, nil
}

// readIndexes calls f with the records of each index file of a run, in numerical order; read loads file n. A crash may
// leave an index without its segment, and such blocks are treated as unwritten. A file that disappears meanwhile is
// skipped, since a catalog has its blocks.
func readIndexes(dir string, read func(n int) ([]blockRecord, error), f func([]blockRecord)) error {
	files, err := numbers(dir, indexName)
	if err != nil {
		return err
	}
	segs, err := segments(dir)
	if err != nil {
		return err
	}
	for _, n := range files {
		records, err := read(n)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		if _, there := slices.BinarySearch(segs, n); !there {
			records = slices.DeleteFunc(slices.Clone(records), func(r blockRecord) bool { return r.kept })
		}
		f(records)
	}
	return nil
}

// readIndex returns the records of index file n.
func readIndex(dir string, run *Run, n int) ([]blockRecord, error) {
	return readIndexBy(parseIndex, dir, run, n)
}

func readIndexBy(parse func(b []byte, runID string, file int) ([]blockRecord, error), dir string, run *Run, n int) ([]blockRecord, error) {
	path := filepath.Join(dir, indexName(n))
	b, err := readFile(path)
	if err != nil {
		return nil, err
	}
	records, err := parse(b, run.ID, n)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return records, nil
}

// readState reads a block's state and verifies its checksum.
func (r *blockRecord) readState(dir string) ([]byte, error) {
	if r.gathered {
		return r.stateIn(filepath.Join(dir, statesName(r.file)))
	}
	return r.stateIn(filepath.Join(dir, indexName(r.file)))
}

// stateIn reads a block's state from the file at path.
func (r *blockRecord) stateIn(path string) ([]byte, error) {
	if r.stateLen == 0 {
		return nil, nil
	}
	f, err := openFile(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b := make([]byte, r.stateLen)
	if _, err := f.ReadAt(b, r.state); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if crc32.Checksum(b, castagnoli) != r.stateSum {
		return nil, fmt.Errorf("%s is damaged: the state after block %d of pack %d does not match its checksum", path, r.index, r.pack)
	}
	return b, nil
}
