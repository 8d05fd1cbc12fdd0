package store

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"math"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/store/internal/table"
)

// salvage opens a run directory with missing or damaged files, recovering all draws from its segments and tables alone.
// reason is why it cannot be read through its ledger. Draws that are stored twice are bit-identical.
func salvage(dir string, run *Run, reason error) (*Reader, error) {
	r, err := newReader(dir, run)
	if err != nil {
		return nil, err
	}
	d := r.damaged()
	if d.Faults = append(d.Faults, r.faults()...); len(d.Faults) == 0 {
		d.Faults = append(d.Faults, reason.Error())
	}
	r.damage = d
	l := newLayout(run.Settings.Chains)
	if err := errors.Join(r.findTables(l, d), r.findSegments(l, d)); err != nil {
		return nil, err
	}
	counts := int64(run.Settings.Draws)
	if ledger, err := readLedger(dir, run); err == nil && ledger != nil {
		counts = int64(min(ledger.Draws, uint64(counts)))
	}
	for p := range l.extents {
		most := int64(math.MaxInt64)
		if Phase(p) == Sampling {
			most = counts
		}
		for chain := range l.extents[p] {
			l.extents[p][chain] = d.join(Phase(p), chain, l.extents[p][chain], most)
		}
	}
	return r.without(l, d)
}

// faults says which files that blocks need are damaged or missing.
func (r *Reader) faults() (out []string) {
	note := func(err error) {
		if err != nil {
			out = append(out, err.Error())
		}
	}
	ledger, err := readLedger(r.dir, r.run)
	note(err)
	_, err = readCatalog(r.dir, r.run)
	note(err)
	indexes, err := numbers(r.dir, indexName)
	note(err)
	files, err := segments(r.dir)
	note(err)
	for _, n := range indexes {
		records, err := readIndex(r.dir, r.run, n)
		note(err)
		if _, there := slices.BinarySearch(files, n); !there && slices.ContainsFunc(records, func(r blockRecord) bool { return r.kept }) {
			out = append(out, segmentName(n)+" is missing")
		}
	}
	for _, n := range files {
		if _, there := slices.BinarySearch(indexes, n); !there && ledger != nil {
			out = append(out, indexName(n)+" is missing")
		}
	}
	return out
}

// join sorts a chain's pieces, drops duplicate draws and records gaps as lost.
func (d *Damage) join(p Phase, chain int, pieces []extent, most int64) (out []extent) {
	slices.SortStableFunc(pieces, func(a, b extent) int { return cmp.Compare(a.first, b.first) })
	next := int64(0)
	for _, b := range pieces {
		if known := next - b.first; known > 0 {
			b.row, b.first, b.n = b.row+int(min(known, int64(b.n))), next, b.n-int(min(known, int64(b.n)))
		}
		if b.n = int(min(int64(b.n), most-b.first)); b.n <= 0 {
			continue
		}
		if b.first > next {
			d.lose(p, chain, drawSpan{next, b.first - next}, "they are in no intact file")
		}
		out, next = append(out, b), b.first+int64(b.n)
	}
	return out
}

// findSegments adds each chain's extents from the segments.
func (r *Reader) findSegments(l *layout, d *Damage) error {
	files, err := segments(r.dir)
	if err != nil {
		return err
	}
	others := r.others()
	for _, n := range files {
		m, err := openSegment(filepath.Join(r.dir, segmentName(n)), r.schema, true)
		if err != nil {
			d.Faults = append(d.Faults, err.Error())
		}
		if m == nil {
			continue
		}
		whole := err == nil
		for i := range m.recs {
			bad, summed := m.damaged(i, r.cols)
			if !summed && !whole { // from a damaged file, take only verified rows
				continue
			}
			for _, rows := range others[n] {
				if first := rows.first - m.starts[i]; first >= 0 && first+rows.n <= m.recs[i].Rows {
					bad = append(bad, span{first, rows.n})
				}
			}
			slices.SortFunc(bad, func(a, b span) int { return a.first - b.first })
			r.findRows(l, m, n, i, bad)
		}
		m.release()
	}
	return nil
}

// others returns each segment's rows from blocks that the ledger has superseded.
func (r *Reader) others() map[int][]span {
	type place struct {
		pack  uint32
		index uint64
	}
	var all []blockRecord
	places, counts := map[place]int{}, map[[sha256.Size]byte]bool{}
	if ledger, err := readLedger(r.dir, r.run); err == nil && ledger != nil {
		for _, h := range ledger.Heads {
			counts[h.Digest] = true
		}
	}
	files, err := numbers(r.dir, indexName)
	if err != nil {
		return nil
	}
	for _, n := range files {
		if records, err := readIndex(r.dir, r.run, n); err == nil { // skip damaged indexes
			all = append(all, records...)
		}
	}
	slices.SortFunc(all, func(a, b blockRecord) int { return cmp.Compare(b.index, a.index) })
	for i := range all {
		rec := &all[i]
		places[place{rec.pack, rec.index}]++
		if counts[rec.digest] {
			counts[rec.previous] = true
		}
	}
	out := map[int][]span{}
	for i := range all {
		if rec := &all[i]; rec.kept && !rec.cut && !counts[rec.digest] && places[place{rec.pack, rec.index}] > 1 {
			out[rec.file] = append(out[rec.file], span{rec.row, rec.chains * rec.draws})
		}
	}
	return out
}

// findRows adds a batch's draws, except the bad rows.
func (r *Reader) findRows(l *layout, m *mapped, segment, batch int, bad []span) {
	rec := m.recs[batch]
	n := rec.Rows
	chains, draws, phase := rec.Columns[colChain].Values, rec.Columns[colDraw].Values, rec.Columns[colPhase].Values
	at := 0
	for _, gap := range append(bad, span{n, 0}) {
		rows := span{at, max(0, gap.first-at)}
		l.take(rows, func(row int) key {
			return key{int32(binary.LittleEndian.Uint32(chains[4*row:])), int64(binary.LittleEndian.Uint64(draws[8*row:])), Phase(phase[row])}
		}, extent{segment: segment, row: m.starts[batch]})
		at = max(at, gap.first+gap.n)
	}
}

// key identifies the draw in a row.
type key struct {
	chain int32
	draw  int64
	phase Phase
}

// take adds an extent for each range of consecutive draws of a chain in rows, which start at from.row in their file.
func (l *layout) take(rows span, at func(row int) key, from extent) {
	for first, end := rows.first, rows.first+rows.n; first < end; {
		k, n := at(first), 1
		for first+n < end && at(first+n) == (key{k.chain, k.draw + int64(n), k.phase}) {
			n++
		}
		if k.phase >= 0 && k.phase < phases && k.chain >= 0 && int(k.chain) < len(l.extents[0]) && k.draw >= 0 {
			b := from
			b.row, b.chain, b.chains, b.first, b.n = from.row+first, int(k.chain), 1, k.draw, n
			l.extents[k.phase][k.chain] = append(l.extents[k.phase][k.chain], b)
		}
		first += n
	}
}

// findTables adds each chain's extents from the tables.
func (r *Reader) findTables(l *layout, d *Damage) error {
	order := 0
	for _, name := range []func(int) string{drawsName, beyondName} {
		files, err := numbers(r.dir, name)
		if err != nil {
			return err
		}
		for _, n := range files {
			t := &tableFile{path: filepath.Join(r.dir, name(n)), order: order}
			order++
			if err := r.findGroups(l, t); err != nil {
				d.Faults = append(d.Faults, err.Error())
			}
		}
	}
	return nil
}

// findGroups adds the extents of a table's readable row groups.
func (r *Reader) findGroups(l *layout, file *tableFile) error {
	t, err := table.Open(file.path, r.leaves().columns)
	if err != nil {
		return err
	}
	defer t.Close()
	var problems []error
	file.groups = t.Groups()
	for group, n := range file.groups {
		var keys [firstColumn][]byte
		var err error
		for i := range r.leaves().columns {
			b, e := t.Read(group, i, n)
			if i < firstColumn {
				keys[i] = b
			}
			err = errors.Join(err, e)
		}
		if err != nil {
			problems = append(problems, err)
			continue
		}
		l.take(span{0, n}, func(row int) key {
			return key{
				int32(binary.LittleEndian.Uint32(keys[colChain][4*row:])), int64(binary.LittleEndian.Uint64(keys[colDraw][8*row:])),
				Phase(binary.LittleEndian.Uint32(keys[colPhase][4*row:])),
			}
		}, extent{table: file, segment: group})
	}
	return errors.Join(problems...)
}
