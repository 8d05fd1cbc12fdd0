package store

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
)

// Target sizes for Gather's output. Byte sizes refer to draws in memory.
const (
	tableBytes = 128 << 20 // per table
	groupBytes = 16 << 20  // per row group, which Gather holds in memory
	groupRows  = 1024      // minimum per row group, since each of its columns has a header
)

// FewSegments is the number of segments up to which Gather does nothing, because they open as fast as a table.
const FewSegments = 8

// mostElements is the most elements per draw for which Gather writes tables, since each becomes a column.
const mostElements = 10_000

// largeSegment is the mean size from which segments stay as they are, a resource bound. Opening one then costs little
// next to reading it, whereas tables cost as much CPU time as receiving the draws, and the disk must hold the run twice.
const largeSegment = 256 << 10

// Scattered reports whether dir holds a run with a ledger and more than FewSegments segments, which are small or lie
// beside tables.
func Scattered(dir string) bool {
	n, err := segments(dir)
	return err == nil && len(n) > FewSegments && HasLedger(dir) && !keepsSegments(dir, n)
}

// keepsSegments reports whether a run has large segments and no tables. Tables that exist are kept complete, for the
// programs that read them.
func keepsSegments(dir string, numbers []int) bool {
	if _, err := os.Stat(filepath.Join(dir, catalogFile)); err == nil {
		return false
	}
	bytes := int64(0)
	for _, n := range numbers {
		if info, err := os.Stat(filepath.Join(dir, segmentName(n))); err == nil {
			bytes += info.Size()
		}
	}
	return bytes >= int64(max(1, len(numbers)))*largeSegment
}

// Gather consolidates the run's committed blocks: draws into Parquet tables and states into one file. It then updates
// the catalog and deletes the originals. It may run concurrently with writes, reads and SetLedger, but not with another
// Gather.
//
// Each block is passed to check, whose error aborts the operation, and the output is read back and verified. A run with
// few or large segments, or very many elements per draw, is left as it is. After an error or cancellation the run is
// unchanged.
func (b *BlockWriter) Gather(ctx context.Context, check func(*Block) error) error {
	if n, err := segments(b.w.dir); err != nil || keepsSegments(b.w.dir, n) {
		return err
	}
	schema := b.Run().Schema
	return b.gather(ctx, check, gatherSizes{FewSegments, tableBytes, max(groupRows, groupBytes/schema.RowBytes())})
}

// gatherSizes holds the segment threshold, the bytes per table and the rows per row group.
type gatherSizes struct {
	few, table, rows int
}

func (b *BlockWriter) gather(ctx context.Context, check func(*Block) error, sizes gatherSizes) (err error) {
	g, err := b.plan(ctx, sizes)
	if g == nil || err != nil {
		return err
	}
	defer func() { err = errors.Join(err, g.source.Close()) }()
	if err = g.write(check); err == nil {
		err = b.replace(g.next)
	}
	if err != nil {
		named := b.named()
		for _, name := range slices.DeleteFunc(g.written, func(name string) bool { return named[name] }) {
			_ = g.fsys.Remove(filepath.Join(g.dir, name)) // on failure it is removed when the run is next opened
		}
		return err
	}
	return b.sweep(g.next, false)
}

// gathering is the state of one consolidation.
type gathering struct {
	ctx     context.Context
	fsys    FS
	dir     string
	source  *Reader // all draws, including surplus ones
	next    *catalog
	take    [][]blockRecord // per pack, the blocks whose states are written
	part    part            // the draws that count
	beyond  part            // surplus draws
	written []string        // names of files that are in no catalog yet
	sizes   gatherSizes
}

// plan determines what to consolidate, or returns nil if there is nothing to do.
func (b *BlockWriter) plan(ctx context.Context, sizes gatherSizes) (*gathering, error) {
	b.mu.Lock()
	if b.closed {
		b.mu.Unlock()
		return nil, fmt.Errorf("%s was closed: open it again", b.w.dir)
	}
	var err error
	if !b.durable {
		err = b.saveLedger()
	}
	ledger, old := Ledger{b.ledger.Draws, slices.Clone(b.ledger.Heads)}, b.catalog
	b.mu.Unlock()
	if err != nil {
		return nil, err
	}
	run := b.w.Run()
	if elements(&run.Schema) > mostElements {
		return nil, nil
	}
	all := Ledger{^uint64(0), ledger.Heads}
	source, err := openAt(b.w.dir, &run, &all, b.indexes)
	if err != nil {
		return nil, err
	}
	g := &gathering{ctx: ctx, fsys: b.w.fsys, dir: b.w.dir, source: source, sizes: sizes}
	g.next = &catalog{Generation: old.Generation + 1, Segments: old.Segments, Files: old.Files, Parts: slices.Clone(old.Parts)}
	// Small trailing parts are rewritten together with the new draws, to keep the number of parts low.
	for n := len(g.next.Parts); n > 0 && g.next.Parts[n-1].Bytes < int64(sizes.table/2); n-- {
		g.next.Parts = g.next.Parts[:n-1]
	}
	if !g.choose(sizes.few) && !old.overdue(ledger.Draws) {
		return nil, source.Close()
	}
	g.divide(ledger.Draws)
	return g, nil
}

func elements(s *Schema) int {
	n := 0
	for _, c := range s.columns() {
		n += c.width
	}
	return n
}

// overdue reports whether some of the catalog's surplus draws now count.
func (c *catalog) overdue(draws uint64) bool {
	return slices.ContainsFunc(c.Beyond.Runs, func(r partRun) bool { return r.Phase == Sampling && uint64(r.First) < draws })
}

// choose selects the blocks outside the retained parts. It returns false if the unconsolidated blocks span only a few
// segments.
func (g *gathering) choose(few int) bool {
	stay := map[int]bool{}
	for i := range g.next.Parts {
		stay[g.next.Parts[i].States] = true
	}
	scattered := map[int]bool{}
	packs := g.source.at.Load().packs
	g.take = make([][]blockRecord, len(packs))
	for p, lineage := range packs {
		for i := range lineage {
			switch rec := &lineage[i]; {
			case rec.gathered && stay[rec.file]:
				g.next.blocks = append(g.next.blocks, *rec)
				continue
			case !rec.gathered:
				scattered[rec.file] = true
			}
			g.take[p] = append(g.take[p], lineage[i])
		}
	}
	return len(scattered) > few
}

// divide splits each chain's draws after the retained parts into those that count and surplus ones.
func (g *gathering) divide(draws uint64) {
	type place struct {
		chain int
		phase Phase
	}
	have := map[place]int64{}
	for i := range g.next.Parts {
		for _, r := range g.next.Parts[i].Runs {
			have[place{r.Chain, r.Phase}] += int64(r.Draws)
		}
	}
	l := g.source.at.Load()
	for _, phase := range []Phase{Sampling, Warmup} {
		for _, lineage := range l.packs {
			if len(lineage) == 0 {
				continue
			}
			chain, chains := lineage[0].chain, lineage[0].chains
			from, total := have[place{chain, phase}], end(l.extents[phase][chain])
			count := total
			if phase == Sampling {
				count = max(from, int64(min(uint64(total), draws)))
			}
			if count > from {
				g.part.Runs = append(g.part.Runs, partRun{chain, chains, phase, from, int(count - from)})
				g.part.Bytes += (count - from) * int64(chains*g.source.run.Schema.RowBytes())
			}
			if total > count {
				g.beyond.Runs = append(g.beyond.Runs, partRun{chain, chains, phase, count, int(total - count)})
			}
		}
	}
}

// write writes all files of the next catalog under their final names.
func (g *gathering) write(check func(*Block) error) error {
	if err := g.writeStates(check); err != nil {
		return err
	}
	if err := g.writeTables(&g.part, drawsName); err != nil {
		return err
	}
	if err := g.writeTables(&g.beyond, beyondName); err != nil {
		return err
	}
	if err := g.fsys.SyncDir(g.dir); err != nil {
		return diskError(g.dir, err)
	}
	g.next.Parts, g.next.Beyond = append(g.next.Parts, g.part), g.beyond
	slices.SortFunc(g.next.blocks, func(x, y blockRecord) int {
		return cmp.Or(int(x.pack)-int(y.pack), cmp.Compare(x.index, y.index))
	})
	return nil
}

// create durably writes the next file, verifies it with look, and renames it into place.
func (g *gathering) create(name func(int) string, write func(*syncWriter) error, look func(temp string) error) (number int, err error) {
	number = g.next.Files
	path := filepath.Join(g.dir, name(number))
	if err = writeTemp(g.fsys, path, write); err != nil {
		err = diskError(path, err)
	} else if err = look(tempPath(g.fsys, path)); err == nil {
		if err = g.fsys.Rename(tempPath(g.fsys, path), path); err != nil {
			err = diskError(path, err)
		}
	}
	if err != nil {
		_ = g.fsys.Remove(tempPath(g.fsys, path)) // the first error is the one to report
		return 0, err
	}
	g.next.Files++
	g.written = append(g.written, name(number))
	return number, nil
}

// writeStates writes the end states of the selected blocks, in ledger order.
func (g *gathering) writeStates(check func(*Block) error) error {
	var records []blockRecord
	write := func(w *syncWriter) error {
		at := int64(0)
		for i, more := 0, true; more; i++ {
			more = false
			for p := range g.take {
				if i >= len(g.take[p]) {
					continue
				}
				more = true
				rec, state, err := g.block(&g.take[p][i], check)
				if err != nil {
					return err
				}
				if _, err := w.Write(state); err != nil {
					return err
				}
				rec.state = at
				at += int64(len(state))
				records = append(records, rec)
			}
		}
		return nil
	}
	number, err := g.create(statesName, write, func(temp string) error {
		for i := range records {
			if _, err := records[i].stateIn(temp); err != nil {
				return err
			}
		}
		return nil
	})
	for i := range records {
		records[i].gathered, records[i].file, records[i].row = true, number, 0
	}
	g.part.States, g.next.blocks = number, append(g.next.blocks, records...)
	return err
}

// block returns the record of a block and its state, once its bytes have been checked.
func (g *gathering) block(rec *blockRecord, check func(*Block) error) (blockRecord, []byte, error) {
	if err := g.ctx.Err(); err != nil {
		return blockRecord{}, nil, err
	}
	g.source.mu.Lock()
	b, err := g.source.block(g.source.at.Load(), rec)
	g.source.mu.Unlock()
	if err == nil {
		err = check(&b)
	}
	return *rec, b.State, err
}

// replace installs a new catalog.
func (b *BlockWriter) replace(c *catalog) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return fmt.Errorf("%s was closed: open it again", b.w.dir)
	}
	c.Segments = b.next
	run := b.w.Run()
	text, err := c.encode(run.ID)
	if err != nil {
		return err
	}
	err = atomicFile(b.w.fsys, filepath.Join(b.w.dir, catalogFile), func(out io.Writer) error {
		_, err := out.Write(text)
		return err
	})
	if err != nil {
		if there, again := readCatalog(b.w.dir, &run); again == nil {
			b.catalog = there // it may be the new one, though not durable
		}
		return err
	}
	b.catalog = c
	now := map[[sha256.Size]byte]*blockRecord{}
	for i := range c.blocks {
		now[c.blocks[i].digest] = &c.blocks[i]
	}
	for p := range b.packs {
		for i := range b.packs[p] {
			if r := now[b.packs[p][i].digest]; r != nil {
				b.packs[p][i] = *r
			}
		}
	}
	return nil
}

// named returns the file names in the current catalog.
func (b *BlockWriter) named() map[string]bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.catalog.names()
}
