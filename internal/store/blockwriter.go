package store

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
)

// Block holds draws of a pack: consecutive chains that advance together. It is identified by (Pack, Index). If several
// blocks with one identity are stored, the ledger selects one by digest.
type Block struct {
	Pack     uint32
	Index    uint64
	Previous [sha256.Size]byte // digest of the previous block
	Digest   [sha256.Size]byte
	Chain    int   // the first chain
	Chains   int   // number of consecutive chains
	Phase    Phase // of its draws
	First    int64 // number of the first draw, from 0 in each phase
	Draws    int   // per chain
	// Leapfrogs and Divergences are counts over the block's transitions.
	Leapfrogs   uint64
	Divergences uint32
	// Columns are those of Schema.Columns, each [chain][draw][element], little-endian, Bool one byte, NaN canonical; nil where draws
	// are not kept.
	Columns [][]byte
	State   []byte // opaque state to resume from
	// Cut marks a partial block. Readers see it until the ledger replaces it, and Unfinished returns its State.
	Cut bool
}

// Count returns the totals over the first n draws of each chain. They are exact if Columns has the statistics of every
// transition; otherwise the block's totals are prorated.
func (b *Block) Count(n int, s *Schema, thin int) (leapfrogs, divergences int64) {
	switch {
	case n >= b.Draws:
		return int64(b.Leapfrogs), int64(b.Divergences)
	case thin > 1 || b.Columns == nil || !s.SampleStats:
		share := float64(n) / float64(b.Draws)
		return int64(math.Round(share * float64(b.Leapfrogs))), int64(math.Round(share * float64(b.Divergences)))
	}
	for c := range b.Chains {
		for row := c * b.Draws; row < c*b.Draws+n; row++ {
			divergences += int64(b.Columns[scalar.Diverging][row])
			leapfrogs += int64(int32(binary.LittleEndian.Uint32(b.Columns[scalar.Steps][4*row:])))
		}
	}
	return leapfrogs, divergences
}

// Column describes a column of Block.Columns.
type Column struct {
	Name     string // statistic or site, as named in segments
	DType    DType
	Elements int // per draw
}

// Columns returns the columns of a run's segments: the statistics, then the sites.
func (s *Schema) Columns() []Column {
	var out []Column
	for _, c := range s.columns() {
		out = append(out, Column{c.name, DType(c.dtype.String()), c.width})
	}
	return out
}

// BlockWriter stores the blocks of a run with a ledger. Blocks may arrive in any order, repeatedly and from several
// lineages; Open reads those that the ledger names. It is safe for concurrent use.
type BlockWriter struct {
	w *Writer
	// indexes has the files that OpenBlocks verified, or is nil. Later ones are not cached, because a Write that is
	// retried replaces its file.
	indexes *Indexes

	mu      sync.Mutex // guards what follows
	next    int        // number of the next segment and index file
	packs   [][]blockRecord
	ledger  Ledger
	durable bool // ledger matches its file
	catalog *catalog
	held    []uint64 // set by Hold: blocks per pack
	closed  bool
}

// CreateBlocks is like Create for a run with a ledger and the given number of packs.
func CreateBlocks(dir string, run Run, copies []Copy, packs int, overwrite bool, opts Options) (*BlockWriter, error) {
	w, err := Create(dir, run, copies, overwrite, opts)
	if err != nil {
		return nil, err
	}
	b := &BlockWriter{w: w, packs: make([][]blockRecord, packs), ledger: Ledger{Heads: make([]Head, packs)}, catalog: new(catalog)}
	if err := b.saveLedger(); err != nil {
		return nil, errors.Join(err, w.Close())
	}
	return b, nil
}

// OpenBlocks opens a run directory to resume it. A directory with neither a ledger nor blocks is treated as one whose
// creation was interrupted.
func OpenBlocks(dir string, packs int, opts Options) (*BlockWriter, error) {
	if _, err := ReadRun(dir); err != nil {
		return nil, err
	}
	l, err := acquire(opts.FS, dir)
	if err != nil {
		return nil, err
	}
	opts.FS = l
	var b *BlockWriter
	run, err := ReadRun(dir) // again: the last writer may have changed it meanwhile
	if err == nil {
		err = l.detachLogs(dir)
	}
	if err == nil {
		b, err = openBlocks(dir, run, packs, opts)
	}
	if err != nil {
		return nil, errors.Join(err, l.release())
	}
	b.w.lock = l
	return b, nil
}

func openBlocks(dir string, run *Run, packs int, opts Options) (*BlockWriter, error) {
	w, err := newWriter(dir, *run, opts)
	if err != nil {
		return nil, err
	}
	b := &BlockWriter{w: w, packs: make([][]blockRecord, packs), ledger: Ledger{Heads: make([]Head, packs)}, indexes: new(Indexes)}
	ledger, err := readLedger(dir, run)
	switch {
	case err != nil:
		return nil, err
	case ledger != nil && len(ledger.Heads) != packs:
		return nil, fmt.Errorf("%s has %d packs, the run has %d", dir, len(ledger.Heads), packs)
	case ledger != nil:
		b.ledger, b.durable = *ledger, true
	}
	if b.catalog, err = readCatalog(dir, run); err != nil {
		return nil, err
	}
	b.next = b.catalog.Segments
	segs, err := segments(dir)
	if err != nil {
		return nil, err
	}
	indexes, err := numbers(dir, indexName)
	if err != nil {
		return nil, err
	}
	if ledger == nil && len(segs) > 0 && len(indexes) == 0 {
		return nil, fmt.Errorf("%s can't be resumed: it was written by an earlier drey or fetched from a cluster; its draws can be read, but more draws need a new run", dir)
	}
	for _, n := range slices.Concat(segs, indexes) {
		b.next = max(b.next, n+1)
	}
	if b.catalog.Generation > 0 {
		if err := b.sweep(b.catalog, true); err != nil {
			return nil, err
		}
	}
	add := func(records []blockRecord) {
		for _, r := range records {
			if int(r.pack) < packs {
				b.packs[r.pack] = append(b.packs[r.pack], r)
			}
		}
		b.forget()
	}
	add(b.catalog.blocks)
	err = readIndexes(dir, func(n int) ([]blockRecord, error) { return b.indexes.read(dir, run, n) }, add)
	b.indexes.frozen = true
	b.retreat()
	return b, err
}

// retreat removes partial blocks from the ledger that was read from disk.
func (b *BlockWriter) retreat() {
	for i := range b.ledger.Heads {
		h := &b.ledger.Heads[i]
		r := b.record(uint32(i), h.Digest)
		if h.Blocks == 0 || r == nil || !r.cut {
			continue
		}
		if *h = (Head{r.index, r.previous}); h.Blocks == 0 {
			*h = Head{}
		}
		b.durable = false
	}
}

// Write makes blocks durable: one segment with the kept draws, then the index. After an error nothing counts as stored,
// and the call can be retried.
func (b *BlockWriter) Write(blocks []Block) error {
	if len(blocks) == 0 {
		return nil
	}
	var batches []rows
	for i := range blocks {
		if err := b.check(&blocks[i]); err != nil {
			return err
		}
		if blk := &blocks[i]; blk.Columns != nil {
			batches = append(batches, rows{blk.Chain, blk.Chains, blk.Phase, blk.First, blk.Draws, blk.Columns})
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return fmt.Errorf("%s was closed: open it again", b.w.dir)
	}
	index, records, err := encodeIndex(b.w.runID, b.next, blocks)
	if err != nil {
		return err
	}
	var files []content
	if len(batches) > 0 {
		files = append(files, content{filepath.Join(b.w.dir, segmentName(b.next)), func(out io.Writer) error {
			return writeSegment(out, b.w.schema, b.w.cols, batches)
		}})
	}
	files = append(files, content{filepath.Join(b.w.dir, indexName(b.next)), func(out io.Writer) error {
		_, err := out.Write(index)
		return err
	}})
	if err := atomicFiles(b.w.fsys, files); err != nil {
		return err
	}
	b.next++
	for _, r := range records {
		b.packs[r.pack] = append(b.packs[r.pack], r)
		b.durable = b.durable && !r.cut
	}
	return nil
}

// check rejects a block that does not fit the run.
func (b *BlockWriter) check(k *Block) error {
	bad := func(format string, args ...any) error {
		return fmt.Errorf("block %d of pack %d: %s", k.Index, k.Pack, fmt.Sprintf(format, args...))
	}
	switch {
	case int(k.Pack) >= len(b.packs):
		return bad("the run has %d packs", len(b.packs))
	case k.Chain < 0 || k.Chains < 1 || k.Chains > b.w.numChains-k.Chain:
		return bad("chains %d to %d of %d", k.Chain, k.Chain+k.Chains-1, b.w.numChains)
	case k.Draws < 0 || k.First < 0 || k.Phase != Sampling && k.Phase != Warmup:
		return bad("%d draws from draw %d of phase %d", k.Draws, k.First, k.Phase)
	case k.Columns == nil:
		return nil
	case len(k.Columns) != len(b.w.cols) || k.Draws == 0:
		return bad("%d columns of %d draws, want %d columns", len(k.Columns), k.Draws, len(b.w.cols))
	}
	for i := range b.w.cols {
		c := &b.w.cols[i]
		if len(k.Columns[i]) != k.Chains*k.Draws*c.bytes {
			return bad("column %s has %d bytes, want %d", c.name, len(k.Columns[i]), k.Chains*k.Draws*c.bytes)
		}
		if c.dtype == scalar.Bool && slices.ContainsFunc(k.Columns[i], func(v byte) bool { return v > 1 }) {
			return bad("column %s has booleans that are neither 0 nor 1", c.name)
		}
	}
	return nil
}

// Needs reports whether a block must be written before it is offered to the ledger. It need not be if it is already
// durable or the ledger has moved past its index.
func (b *BlockWriter) Needs(pack uint32, index uint64, digest [sha256.Size]byte) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.record(pack, digest) == nil && index+1 >= b.ledger.Heads[pack].Blocks
}

// Has reports whether a block is durable. It knows of uncommitted blocks and the latest ones in the ledger given to
// SetLedger, not of older ones.
func (b *BlockWriter) Has(pack uint32, digest [sha256.Size]byte) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.record(pack, digest) != nil
}

// Ledger returns the last ledger passed to SetLedger, or the one found when the directory was opened.
func (b *BlockWriter) Ledger() Ledger {
	b.mu.Lock()
	defer b.mu.Unlock()
	return Ledger{b.ledger.Draws, slices.Clone(b.ledger.Heads)}
}

// State returns the end state of a pack's last committed block or of a later one.
func (b *BlockWriter) State(pack uint32, digest [sha256.Size]byte) ([]byte, error) {
	for try := 0; ; try++ {
		b.mu.Lock()
		r := b.record(pack, digest)
		if r == nil {
			b.mu.Unlock()
			return nil, fmt.Errorf("%s has no block %x of pack %d: it is in the ledger but missing from the store; restore it from a copy", b.w.dir, digest[:8], pack)
		}
		own := *r
		b.mu.Unlock()
		state, err := own.readState(b.w.dir)
		if err == nil || try == moves || !errors.Is(err, fs.ErrNotExist) && !b.hasMoved(&own) {
			return state, err
		}
	}
}

// hasMoved reports whether DropStates has moved a block's state since its record was copied.
func (b *BlockWriter) hasMoved(old *blockRecord) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.record(old.pack, old.digest)
	return r != nil && *r != *old
}

// Lose forgets a block whose state is unreadable, so that it is fetched or recomputed.
func (b *BlockWriter) Lose(pack uint32, digest [sha256.Size]byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.packs[pack] = slices.DeleteFunc(b.packs[pack], func(r blockRecord) bool { return r.digest == digest })
}

// Unfinished returns the state of the latest partial block that follows a pack's first index blocks, the last of which
// has digest previous. It returns nil if there is none.
func (b *BlockWriter) Unfinished(pack uint32, index uint64, previous [sha256.Size]byte) ([]byte, error) {
	b.mu.Lock()
	r := b.cutAfter(pack, Head{index, previous})
	if r == nil {
		b.mu.Unlock()
		return nil, nil
	}
	own := *r
	b.mu.Unlock()
	return own.readState(b.w.dir)
}

// cutAfter returns the record of the latest partial block after head h, or nil.
func (b *BlockWriter) cutAfter(pack uint32, h Head) *blockRecord {
	for i := range slices.Backward(b.packs[pack]) {
		if r := &b.packs[pack][i]; r.cut && r.index == h.Blocks && (h.Blocks == 0 || r.previous == h.Digest) {
			return r
		}
	}
	return nil
}

func (b *BlockWriter) record(pack uint32, digest [sha256.Size]byte) *blockRecord {
	if int(pack) >= len(b.packs) {
		return nil
	}
	for i := range b.packs[pack] {
		if r := &b.packs[pack][i]; r.digest == digest {
			return r
		}
	}
	return nil
}

// SetLedger records the ledger, which only grows, and saves it for readers. If saving fails, they see the previous one.
func (b *BlockWriter) SetLedger(l Ledger) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(l.Heads) != len(b.packs) {
		panic(fmt.Sprintf("store: a ledger of %d packs for a run of %d", len(l.Heads), len(b.packs)))
	}
	if b.durable && b.ledger.Draws == l.Draws && slices.Equal(b.ledger.Heads, l.Heads) {
		return nil
	}
	b.ledger = Ledger{l.Draws, slices.Clone(l.Heads)}
	if b.holding() {
		return nil
	}
	b.forget()
	return b.saveLedger()
}

// forget drops the records of blocks that no chain can resume from any more. It keeps the last two, because the last
// may be a partial block, which is not sufficient by itself.
func (b *BlockWriter) forget() {
	for i := range b.packs {
		done := b.ledger.Heads[i].Blocks
		b.packs[i] = slices.DeleteFunc(b.packs[i], func(r blockRecord) bool { return r.index+2 < done })
	}
}

// saveLedger writes the ledger file, including any partial block after each head.
func (b *BlockWriter) saveLedger() error {
	l := Ledger{b.ledger.Draws, slices.Clone(b.ledger.Heads)}
	for i, h := range l.Heads {
		if r := b.cutAfter(uint32(i), h); r != nil {
			l.Heads[i] = Head{r.index + 1, r.digest}
		}
	}
	text, err := l.encode(b.w.runID)
	if err != nil {
		return err
	}
	b.durable = false
	err = atomicFile(b.w.fsys, filepath.Join(b.w.dir, ledgerFile), func(out io.Writer) error {
		_, err := out.Write(text)
		return err
	})
	b.durable = err == nil
	return err
}

// Counts returns the totals over the draws in the ledger file or, while Hold defers that file, the last recorded
// totals.
func (b *BlockWriter) Counts() (RunCounts, error) {
	b.mu.Lock()
	held := b.held != nil
	b.mu.Unlock()
	if held {
		return b.w.Run().Counts, nil
	}
	r, err := (&Indexes{Skim: true}).Open(b.w.dir) // the digests mostly cover states, which are not read
	if err != nil {
		return RunCounts{}, err
	}
	out, err := r.Counts()
	return out, errors.Join(err, r.Close())
}

// Fresh reports whether no block has been stored or committed.
func (b *BlockWriter) Fresh() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.next == 0 && !slices.ContainsFunc(b.ledger.Heads, func(h Head) bool { return h.Blocks > 0 })
}

// Dir returns the run directory.
func (b *BlockWriter) Dir() string { return b.w.dir }

// Run returns a copy of the run's description.
func (b *BlockWriter) Run() Run { return b.w.Run() }

// Update changes the run's description as Writer.Update does.
func (b *BlockWriter) Update(change func(*Run)) error { return b.w.Update(change) }

// Close releases the directory. All blocks written stay durable.
func (b *BlockWriter) Close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	return b.w.Close()
}

// Exists reports whether a directory holds a run.
func Exists(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, runFile))
	return err == nil
}
