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
)

// Mend repairs a damaged run directory so that OpenBlocks can open it. It drops the damaged blocks and the ledger, so
// readers see all intact draws until the ledger has caught up again (see BlockWriter.Hold). No intact draw is deleted.
func Mend(dir string, opts Options) error {
	if _, err := ReadRun(dir); err != nil {
		return err
	}
	l, err := acquire(opts.FS, dir)
	if err != nil {
		return err
	}
	run, err := ReadRun(dir) // again, under the lock
	if err == nil {
		err = mend(l, dir, run)
	}
	return errors.Join(err, l.release())
}

func mend(fsys FS, dir string, run *Run) error {
	if _, err := os.Stat(filepath.Join(dir, catalogFile)); err == nil {
		return fmt.Errorf("%s has tables, which only a coordinator can repair", dir)
	}
	r, err := newReader(dir, run)
	if err != nil {
		return err
	}
	indexes, err := numbers(dir, indexName)
	if err != nil {
		return err
	}
	files, err := segments(dir)
	if err != nil {
		return err
	}
	all := slices.Concat(indexes, files)
	slices.Sort(all)
	for _, n := range slices.Compact(all) {
		if err := r.mendIndex(fsys, n); err != nil {
			return err
		}
	}
	return clear(fsys, dir, []string{filepath.Join(dir, ledgerFile)})
}

// mendIndex strikes damaged blocks from index file n. A damaged or missing index is replaced by an empty one.
func (r *Reader) mendIndex(fsys FS, n int) error {
	path := filepath.Join(r.dir, indexName(n))
	old, err := readFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	text, err := indexFrame.begin(r.run.ID)
	if err != nil {
		return err
	}
	records, err := parseIndex(old, r.run.ID, n)
	struck := err != nil
	bad := r.checkSegment(n)
	if len(bad) > 0 && bad[0].rows.n == 0 { // the file's framing is damaged
		if len(bad) > 1 || r.rewrite(fsys, n, records) != nil {
			bad = []flaw{{rows: span{0, math.MaxInt}}}
		}
	}
	text = binary.LittleEndian.AppendUint32(text, uint32(len(records)))
	for i := range records {
		rec := &records[i]
		if rec.kept && slices.ContainsFunc(bad, func(f flaw) bool {
			return f.rows.n > 0 && f.rows.first < rec.row+rec.chains*rec.draws && rec.row-f.rows.first < f.rows.n
		}) {
			rec.digest, struck = [sha256.Size]byte{}, true // a zero digest is never looked up
		}
		if text, err = rec.appendTo(text, old[rec.state:rec.state+int64(rec.stateLen)]); err != nil {
			return err
		}
	}
	if !struck {
		return nil
	}
	return atomicFile(fsys, path, func(out io.Writer) error {
		_, err := out.Write(seal(text))
		return err
	})
}

// rewrite rewrites a segment whose rows are all intact.
func (r *Reader) rewrite(fsys FS, n int, records []blockRecord) error {
	path := filepath.Join(r.dir, segmentName(n))
	m, _ := openSegment(path, r.schema, true)
	if m == nil {
		return indexFrame.damaged
	}
	defer m.release()
	var all []rows
	for i := range records {
		rec := &records[i]
		if !rec.kept {
			continue
		}
		x := rows{chain: rec.chain, chains: rec.chains, phase: rec.phase, first: rec.first, n: rec.draws}
		for col := range r.cols {
			v, err := m.part(rec.row, rec.chains*rec.draws, firstColumn+col, &r.cols[col])
			if err != nil {
				return err
			}
			x.cols = append(x.cols, v.appendRaw(nil, r.cols[col].width, 0, rec.chains*rec.draws))
		}
		all = append(all, x)
	}
	return atomicFile(fsys, path, func(out io.Writer) error { return writeSegment(out, r.schema, r.cols, all) })
}

// Hold defers writing the ledger file until each pack has committed as many blocks as are stored, up to most. Until
// then readers use the segments alone.
func (b *BlockWriter) Hold(most uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.held = make([]uint64, len(b.packs))
	for p := range b.packs {
		for i := range b.packs[p] {
			if r := &b.packs[p][i]; !r.cut {
				b.held[p] = max(b.held[p], min(r.index+1, most))
			}
		}
	}
}

// holding reports whether Hold is still deferring the ledger file. The caller holds mu.
func (b *BlockWriter) holding() bool {
	for p, n := range b.held {
		if b.ledger.Heads[p].Blocks < n {
			return true
		}
	}
	b.held = nil
	return false
}

// After returns the digests of the stored blocks that follow a given block of a pack (or its start), up to the last
// that has a state to resume from. fits reports, from Index, Phase, First and Draws alone, whether a block matches the
// run's schedule.
func (b *BlockWriter) After(pack uint32, index uint64, previous [sha256.Size]byte, fits func(*Block) bool) (out [][sha256.Size]byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	next := map[uint64][]*blockRecord{}
	for i := range b.packs[pack] {
		r := &b.packs[pack][i]
		next[r.index] = append(next[r.index], r)
	}
	last := 0
	for {
		i := slices.IndexFunc(next[index], func(r *blockRecord) bool {
			return !r.cut && r.previous == previous && r.digest != [sha256.Size]byte{} &&
				fits(&Block{Index: r.index, Phase: r.phase, First: r.first, Draws: r.draws})
		})
		if i < 0 {
			return out[:last]
		}
		r := next[index][i]
		out, previous, index = append(out, r.digest), r.digest, index+1
		if r.stateLen > 0 {
			last = len(out)
		}
	}
}

// Stored returns the digests of the ledger's last blocks as of opening and of those that may follow them, each mapped
// to whether it has a state to resume from.
func (b *BlockWriter) Stored() map[[sha256.Size]byte]bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := map[[sha256.Size]byte]bool{}
	for _, records := range b.packs {
		for i := range records {
			out[records[i].digest] = out[records[i].digest] || records[i].stateLen > 0
		}
	}
	return out
}

// IsDamaged reports whether err indicates corrupt or missing files, rather than an I/O failure or a directory in use.
func IsDamaged(err error) bool {
	var path *fs.PathError
	return err != nil && !errors.Is(err, ErrInUse) && (!errors.As(err, &path) || errors.Is(err, fs.ErrNotExist))
}

// HasBlocks reports whether dir holds a run with a ledger, even if the ledger file is lost.
func HasBlocks(dir string) bool {
	files, err := numbers(dir, indexName)
	return err == nil && len(files) > 0 || HasLedger(dir)
}
