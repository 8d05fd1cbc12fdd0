package store

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// spentStates is the minimum saving in bytes for DropStates to rewrite an index file, which costs two disk syncs.
const spentStates = 256 << 10

// DropStates deletes the states that are no longer needed for resuming: those of blocks before each pack's head in the
// ledger given to SetLedger, and those of partial blocks that have since been committed in full. Reader.Block then
// returns such blocks without State, so they cannot be replicated to another coordinator.
//
// It atomically rewrites the index files that would shrink substantially. State must not be called concurrently. After
// an error or a crash the run is intact, though some obsolete states may remain.
func (b *BlockWriter) DropStates() error { return b.dropStates(spentStates) }

func (b *BlockWriter) dropStates(least int) error {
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
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	records, err := parseIndex(old, b.w.run.ID, n)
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
	text, err := indexFrame.begin(b.w.run.ID)
	if err != nil {
		return err
	}
	text = binary.LittleEndian.AppendUint32(text, uint32(len(records)))
	for i := range records {
		r := &records[i]
		state := old[r.state : r.state+int64(r.stateLen)]
		if b.spent(r) {
			state, r.stateLen, r.stateSum = nil, 0, 0 // the CRC of nothing is 0
		}
		if text, err = r.appendTo(text, state); err != nil {
			return err
		}
	}
	if records, err = indexRecords(text, n); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	text = seal(text)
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
