package store

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
)

// spentStates is the minimum saving in bytes for DropStates to rewrite an index file, which costs two disk syncs.
const spentStates = 256 << 10

// DropStates deletes the states that are no longer needed for resuming: those of blocks before each pack's head in the
// ledger given to SetLedger, and those of partial blocks that have since been committed in full. Reader.Block then
// returns such blocks without State, so their digests can no longer be recomputed.
//
// It atomically rewrites the index files and states files that would shrink substantially. It must not run concurrently
// with Gather. After an error or a crash the run is intact, though some obsolete states may remain.
func (b *BlockWriter) DropStates() error { return b.dropStates(spentStates) }

func (b *BlockWriter) dropStates(least int) error {
	if err := b.shortenIndexes(least); err != nil {
		return err
	}
	return b.shortenGathered(least)
}

// MayDropStates reports whether the states in a run directory are large enough for DropStates to look at them.
func MayDropStates(dir string) bool {
	entries, _ := os.ReadDir(dir) // a directory that cannot be read has nothing to drop
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		_, index := numbered(e.Name(), indexName)
		_, states := numbered(e.Name(), statesName)
		if !index && !states {
			return false
		}
		info, err := e.Info()
		return err == nil && info.Size() >= spentStates
	})
}

// shortenGathered replaces the states files whose obsolete states take at least least bytes.
func (b *BlockWriter) shortenGathered(least int) error {
	b.mu.Lock()
	next := *b.catalog
	next.Generation, next.Parts, next.blocks = next.Generation+1, slices.Clone(next.Parts), slices.Clone(next.blocks)
	saving, spent := map[int]int{}, map[*blockRecord]bool{}
	for i := range next.blocks {
		if r := &next.blocks[i]; b.spent(r) {
			saving[r.file], spent[r] = saving[r.file]+r.stateLen, true
		}
	}
	b.mu.Unlock()
	g := &gathering{fsys: b.w.fsys, dir: b.w.dir, next: &next}
	for i := range next.Parts {
		if p := &next.Parts[i]; saving[p.States] >= max(1, least) {
			if err := g.copyStates(p, spent); err != nil {
				return err // files that the catalog does not name are removed when the run is next opened
			}
		}
	}
	if len(g.written) == 0 {
		return nil
	}
	if err := g.fsys.SyncDir(g.dir); err != nil {
		return diskError(g.dir, err)
	}
	if err := b.replace(&next); err != nil {
		return err
	}
	return b.sweep(&next, false)
}

// copyStates gives a part of the next catalog a new states file, without the spent states.
func (g *gathering) copyStates(p *part, spent map[*blockRecord]bool) error {
	var records []*blockRecord
	write := func(w *syncWriter) error {
		at := int64(0)
		for i := range g.next.blocks {
			r := &g.next.blocks[i]
			if r.file != p.States {
				continue
			}
			if records = append(records, r); spent[r] {
				r.dropState()
				continue
			}
			state, err := r.readState(g.dir)
			if err != nil {
				return err
			}
			if _, err := w.Write(state); err != nil {
				return err
			}
			r.state, at = at, at+int64(len(state))
		}
		return nil
	}
	number, err := g.create(statesName, write, func(temp string) error { return readBack(temp, records) })
	for _, r := range records {
		r.file = number
	}
	p.States = number
	return err
}

// readBack reads back the states of records from the file at path.
func readBack(path string, records []*blockRecord) error {
	for _, r := range records {
		if _, err := r.stateIn(path); err != nil {
			return err
		}
	}
	return nil
}

// shortenIndexes applies shorten to all index files.
func (b *BlockWriter) shortenIndexes(least int) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return fmt.Errorf("%s was closed: open it again", b.w.dir)
	}
	files, err := numbers(b.w.dir, indexName)
	if err != nil {
		return err
	}
	for _, n := range files {
		if err := b.shorten(n, least); err != nil {
			return err
		}
	}
	return nil
}

// spent reports whether a block's state is obsolete. The caller holds mu.
func (b *BlockWriter) spent(r *blockRecord) bool {
	if int(r.pack) >= len(b.ledger.Heads) {
		return false
	}
	done := b.ledger.Heads[r.pack].Blocks
	return r.index+1 < done || r.cut && r.index < done
}

// shorten rewrites index file n without its obsolete states, if they take at least least bytes. The caller holds mu.
func (b *BlockWriter) shorten(n, least int) error {
	path := filepath.Join(b.w.dir, indexName(n))
	old, err := readFile(path)
	if err != nil {
		return err
	}
	records, err := parseIndex(old, b.w.runID, n)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	bytes := 0
	for i := range records {
		if b.spent(&records[i]) {
			bytes += records[i].stateLen
		}
	}
	if bytes < least || bytes == 0 {
		return nil
	}
	text, err := indexFrame.begin(b.w.runID)
	if err != nil {
		return err
	}
	text = binary.LittleEndian.AppendUint32(text, uint32(len(records)))
	for i := range records {
		r := &records[i]
		state := old[r.state : r.state+int64(r.stateLen)]
		if b.spent(r) {
			state = nil
			r.dropState()
		}
		if text, err = r.appendTo(text, state); err != nil {
			return err
		}
	}
	if records, err = indexRecords(text, n); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	text = seal(text)
	b.indexes.forget(n)
	err = atomicFile(b.w.fsys, path, func(out io.Writer) error {
		_, err := out.Write(text)
		return err
	})
	if err == nil {
		b.moved(records)
	}
	return err
}

// moved records the new locations of a file's states. The caller holds mu.
func (b *BlockWriter) moved(records []blockRecord) {
	for _, r := range records {
		if int(r.pack) >= len(b.packs) {
			continue
		}
		for i := range b.packs[r.pack] {
			if x := &b.packs[r.pack][i]; x.digest == r.digest && x.file == r.file && !x.gathered {
				*x = r
			}
		}
	}
}
