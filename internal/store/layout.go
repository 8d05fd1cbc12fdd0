package store

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"sort"
)

// layout maps a run's draws to files. It is immutable, and is replaced when files are consolidated.
type layout struct {
	generation uint64             // of the catalog
	extents    [phases][][]extent // per chain, in draw order, without gaps
	stored     [phases][]*extent  // each extent once, in file and row order
	rows       [phases][][]extent // per chain, the extents in tables, including surplus draws
	packs      [][]blockRecord    // with a ledger: each pack's committed blocks
}

// extent is a range of consecutive draws: of one or more chains in a segment's batch, or of one chain in a table's row
// group.
type extent struct {
	table         *tableFile
	segment       int   // number of the segment, or of the row group of the table
	row           int   // row of the first draw, counted across a segment's batches
	chain, chains int   // the first chain and the number of consecutive chains
	stride        int   // rows from one chain to the next
	first         int64 // number of the first draw
	n             int   // draws per chain
}

// tableFile is a table of the catalog.
type tableFile struct {
	path    string
	order   int      // among the tables
	groups  []int    // rows of each row group
	sum     uint32   // partTable.Sum
	digests [][]byte // partTable.Digests
}

// at returns the row of a chain's first draw in the views of the extent.
func (b *extent) at(chain int) int { return (chain - b.chain) * b.stride }

func newLayout(chains int) *layout {
	l := &layout{}
	for p := range l.extents {
		l.extents[p], l.rows[p] = make([][]extent, chains), make([][]extent, chains)
	}
	return l
}

// moves limits how often a reader relocates draws whose files were consolidated meanwhile. Consolidation happens when a
// run ends, so twice in one read is rare, and a permanently missing file must not cause endless retries.
const moves = 8

// locate returns the layout of the committed blocks.
func (r *Reader) locate() (*layout, error) {
	for try := 0; ; try++ {
		c, err := readCatalog(r.dir, r.run)
		if err != nil {
			return nil, err
		}
		l, err := r.follow(c)
		if err == nil {
			return l, nil
		}
		now, again := readCatalog(r.dir, r.run)
		if again != nil || now.Generation == c.Generation || try == moves {
			return nil, err
		}
	}
}

// follow lays out the committed blocks in ledger order, ignoring any others.
func (r *Reader) follow(c *catalog) (*layout, error) {
	stored := map[[sha256.Size]byte]blockRecord{}
	add := func(records []blockRecord) {
		for _, rec := range records {
			if _, ok := stored[rec.digest]; !ok {
				stored[rec.digest] = rec
			}
		}
	}
	add(c.blocks)
	if err := readIndexes(r.dir, func(n int) ([]blockRecord, error) { return r.indexes.read(r.dir, r.run, n) }, add); err != nil {
		return nil, err
	}
	l := newLayout(r.run.Settings.Chains)
	l.generation = c.Generation
	if err := l.addTables(r.dir, c); err != nil {
		return nil, err
	}
	for pack, head := range r.ledger.Heads {
		lineage := make([]blockRecord, head.Blocks)
		digest := head.Digest
		for i := int(head.Blocks) - 1; i >= 0; i-- {
			rec, ok := stored[digest]
			if !ok || int(rec.pack) != pack || rec.index != uint64(i) {
				return nil, fmt.Errorf("%s: block %d of pack %d, %x, is in the ledger but not in the store: restore it from a copy", r.dir, i, pack, digest[:8])
			}
			lineage[i], digest = rec, rec.previous
		}
		if err := l.lay(r.dir, lineage, r.draws); err != nil {
			return nil, err
		}
		l.packs = append(l.packs, lineage)
	}
	l.order()
	return l, nil
}

// addTables adds the extents of a catalog's tables to rows.
func (l *layout) addTables(dir string, c *catalog) error {
	order := 0
	add := func(p *part, name func(int) string) error {
		var tables []*tableFile
		for _, t := range p.Tables {
			tables = append(tables, &tableFile{filepath.Join(dir, name(t.Number)), order, t.Groups, t.Sum, t.Digests})
			order++
		}
		if !l.addPart(p, tables) {
			return fmt.Errorf("%s: %w", filepath.Join(dir, catalogFile), catalogFrame.damaged)
		}
		return nil
	}
	for i := range c.Parts {
		if err := add(&c.Parts[i], drawsName); err != nil {
			return err
		}
	}
	return add(&c.Beyond, beyondName)
}

// addPart adds the extents of a part's tables. It returns false if the part's runs do not match its tables or leave
// gaps.
func (l *layout) addPart(p *part, tables []*tableFile) bool {
	group, row := 0, 0
	for _, run := range p.Runs {
		if run.Phase < 0 || run.Phase >= phases || run.Chain < 0 || run.Chains < 0 || run.Chains > len(l.rows[0])-run.Chain {
			return false
		}
		for chain := run.Chain; chain < run.Chain+run.Chains; chain++ {
			rows := &l.rows[run.Phase][chain]
			if run.First != end(*rows) {
				return false
			}
			for first, left := run.First, run.Draws; left > 0; {
				for len(tables) > 0 && group == len(tables[0].groups) {
					tables, group = tables[1:], 0
				}
				if len(tables) == 0 {
					return false
				}
				n := min(left, tables[0].groups[group]-row)
				if n > 0 {
					*rows = append(*rows, extent{table: tables[0], segment: group, row: row, chain: chain, chains: 1, first: first, n: n})
				}
				first, left, row = first+int64(n), left-n, row+n
				if row >= tables[0].groups[group] {
					group, row = group+1, 0
				}
			}
		}
	}
	return row == 0
}

// end returns the number of the draw after the last of a chain's extents.
func end(extents []extent) int64 {
	if len(extents) == 0 {
		return 0
	}
	last := &extents[len(extents)-1]
	return last.first + int64(last.n)
}

// first returns the extents of the first draws of a chain.
func first(extents []extent, draws int64) []extent {
	n := sort.Search(len(extents), func(i int) bool { return extents[i].first+int64(extents[i].n) >= draws })
	if draws == 0 || n == len(extents) {
		return nil
	}
	out := slices.Clip(extents[:n+1])
	if last := out[n]; last.first+int64(last.n) > draws {
		last.n = int(draws - last.first)
		out = append(slices.Clip(extents[:n]), last)
	}
	return out
}

// lay appends a pack's blocks to its chains' extents, up to the given number of sampling draws.
func (l *layout) lay(dir string, lineage []blockRecord, draws int64) error {
	var inTables, have [phases]int64
	var common [phases][]extent
	for i := range lineage {
		rec := &lineage[i]
		if rec.chain != lineage[0].chain || rec.chains != lineage[0].chains || rec.chain+rec.chains > len(l.extents[0]) {
			return fmt.Errorf("%s: block %d of pack %d is of chains %d to %d", dir, i, rec.pack, rec.chain, rec.chain+rec.chains-1)
		}
		n := int64(rec.draws)
		if rec.phase == Sampling {
			n = max(0, min(n, draws-have[Sampling]))
		}
		if !rec.kept || n == 0 {
			continue
		}
		if rec.first != have[rec.phase] || rec.gathered && len(common[rec.phase]) > 0 {
			return fmt.Errorf("%s: block %d of pack %d begins with %s draw %d after %d draws", dir, i, rec.pack, rec.phase, rec.first, have[rec.phase])
		}
		have[rec.phase] += n
		if rec.gathered {
			inTables[rec.phase] += n
			continue
		}
		common[rec.phase] = append(common[rec.phase], extent{
			segment: rec.file, row: rec.row, chain: rec.chain, chains: rec.chains, stride: rec.draws, first: rec.first, n: int(n),
		})
	}
	if len(lineage) == 0 {
		return nil
	}
	for p := range common {
		for chain := lineage[0].chain; chain < lineage[0].chain+lineage[0].chains; chain++ {
			if inTables[p] == 0 {
				l.extents[p][chain] = common[p] // shared, since a run may have very many chains
				continue
			}
			rows := first(l.rows[p][chain], inTables[p])
			if end(rows) != inTables[p] {
				return fmt.Errorf("%s: the catalog has blocks of %d %s draws of chain %d, and tables of %d", dir, inTables[p], Phase(p), chain, end(l.rows[p][chain]))
			}
			l.extents[p][chain] = append(rows, common[p]...)
		}
	}
	return nil
}

// order fills stored.
func (l *layout) order() {
	for p := range l.extents {
		for c, extents := range l.extents[p] {
			for i := range extents {
				if b := &extents[i]; b.chain == c { // chains of a pack share their extents
					l.stored[p] = append(l.stored[p], b)
				}
			}
		}
		slices.SortFunc(l.stored[p], func(a, b *extent) int {
			return cmp.Or(a.table.place()-b.table.place(), a.segment-b.segment, a.row-b.row)
		})
	}
}

// place returns a sort key that orders tables before segments (a nil t).
func (t *tableFile) place() int {
	if t == nil {
		return math.MaxInt
	}
	return t.order
}

// find returns the extent that holds a draw.
func (l *layout) find(phase Phase, chain int, draw int64) *extent {
	return holding(l.extents[phase][chain], draw)
}

func holding(extents []extent, draw int64) *extent {
	i := sort.Search(len(extents), func(i int) bool { return extents[i].first+int64(extents[i].n) > draw })
	return &extents[i]
}

// steady calls f with the current layout, and retries if files have disappeared through consolidation. The caller holds
// mu.
func (r *Reader) steady(f func(*layout) error) error {
	for try := 0; ; try++ {
		err := f(r.at.Load())
		if err == nil {
			return nil
		}
		if moved, reason := r.moved(err, try); !moved {
			return reason
		}
	}
}

// moved reports whether unreadable draws have been relocated; if not, it returns the error. The caller holds mu.
func (r *Reader) moved(reason error, try int) (bool, error) {
	if !errors.Is(reason, fs.ErrNotExist) || r.ledger == nil || try == moves {
		return false, reason
	}
	l, err := r.locate()
	if err != nil {
		return false, err
	}
	if l.generation == r.at.Load().generation {
		return false, reason
	}
	r.at.Store(l)
	return true, r.tables.close()
}

// along calls f with the rows of a chain's draws [first, end), one extent at a time. If f fails, it may be called again
// for the same draws. The caller holds mu.
func (r *Reader) along(phase Phase, chain, first, end int, f func(b *extent, row, n int) error) error {
	for try := 0; first < end; {
		b := r.at.Load().find(phase, chain, int64(first))
		skip := first - int(b.first)
		n := min(b.n-skip, end-first)
		if err := f(b, b.at(chain)+skip, n); err != nil {
			moved, reason := r.moved(err, try)
			if !moved {
				return reason
			}
			try++
			continue
		}
		first += n
	}
	return nil
}
