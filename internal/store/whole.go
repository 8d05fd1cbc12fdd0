package store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/store/internal/table"
)

// drawSpan is a range of draws in every chain.
type drawSpan struct{ first, n int64 }

// Damage is an error that describes a run's unreadable or corrupt files.
type Damage struct {
	Dir    string
	Faults []string // one per file or range of a chain's draws
	Left   int      // sampling draws that are intact in every chain
	Gone   int64    // sampling draws dropped from every chain, as far as is known
	gone   [phases][]drawSpan
	remedy string
}

// shownFaults is the number of faults that the error message lists.
const shownFaults = 5

func (d *Damage) Error() string {
	faults := d.Faults
	if n := len(faults); n > shownFaults {
		faults = append(slices.Clone(faults[:shownFaults]), fmt.Sprintf("and %d more", n-shownFaults))
	}
	left := fmt.Sprintf("results are of the %d draws that all chains have whole", d.Left)
	if d.Left == 0 {
		left = "no draw is intact in all chains"
	}
	if d.Gone == 0 && d.Left > 0 {
		left = fmt.Sprintf("the %d draws of each chain are whole", d.Left)
	}
	return fmt.Sprintf("%s is damaged:\n  %s\n%s: %s", d.Dir, strings.Join(faults, "\n  "), left, d.remedy)
}

// OpenWhole is like Open but verifies the checksums of all draws. Draws that are damaged or missing in one chain are
// dropped from all chains, and Reader.Damage reports them. An error means that nothing can be read.
func OpenWhole(dir string) (*Reader, error) {
	r, err := Open(dir)
	if err == nil {
		bad := r.check()
		if len(bad) == 0 && !r.run.changed {
			return r, nil
		}
		return r.leave(bad)
	}
	run, runErr := ReadRun(dir)
	if runErr != nil {
		return nil, runErr
	}
	return salvage(dir, run, err)
}

// Damage returns an error of type *Damage where OpenWhole left draws out or found a file damaged, else nil.
func (r *Reader) Damage() error {
	if r.damage == nil {
		return nil
	}
	return r.damage
}

// flaw is a damaged range of rows in a segment or a table.
type flaw struct {
	table   *tableFile
	segment int // number of the segment, or of the row group of the table
	rows    span
	reason  string
}

// check verifies the checksums of the draws that count, processing files in parallel.
func (r *Reader) check() []flaw {
	type file struct {
		table   *tableFile
		segment int
	}
	var files []file
	l, seen := r.at.Load(), map[file]bool{}
	for p := range l.stored {
		for _, b := range l.stored[p] {
			f := file{table: b.table}
			if b.table == nil {
				f.segment = b.segment
			}
			if !seen[f] {
				seen[f] = true
				files = append(files, f)
			}
		}
	}
	out := make([][]flaw, len(files))
	each(len(files), func(i int) {
		if f := files[i]; f.table != nil {
			out[i] = r.checkTable(f.table)
		} else {
			out[i] = r.checkSegment(f.segment)
		}
	})
	return slices.Concat(out...)
}

// each calls f for 0 … n-1 on all cores.
func each(n int, f func(i int)) {
	next := make(chan int)
	var wg sync.WaitGroup
	for range min(n, runtime.GOMAXPROCS(0)) {
		wg.Go(func() {
			for i := range next {
				f(i)
			}
		})
	}
	for i := range n {
		next <- i
	}
	close(next)
	wg.Wait()
}

// checkSegment returns the parts of a segment that fail their checksums.
func (r *Reader) checkSegment(n int) []flaw {
	m, err := openSegment(filepath.Join(r.dir, segmentName(n)), r.schema, true)
	if errors.Is(err, os.ErrNotExist) {
		return nil // it was consolidated; reading continues from the tables
	}
	if m == nil {
		return []flaw{{segment: n, rows: span{0, math.MaxInt}, reason: err.Error()}}
	}
	defer m.release()
	var out []flaw
	if err != nil {
		out = append(out, flaw{segment: n, reason: err.Error()})
	}
	next := 0
	for i := range m.recs {
		if m.starts[i] > next {
			out = append(out, flaw{segment: n, rows: span{next, m.starts[i] - next}, reason: "they can't be read"})
		}
		next = m.starts[i] + m.recs[i].Rows
		bad, summed := m.damaged(i, r.cols)
		if err != nil && !summed { // from a damaged file, take only verified rows
			bad = []span{{0, m.recs[i].Rows}}
		}
		for _, rows := range bad {
			out = append(out, flaw{segment: n, rows: span{m.starts[i] + rows.first, rows.n}, reason: "they do not match their checksum"})
		}
	}
	if err != nil {
		out = append(out, flaw{segment: n, rows: span{next, math.MaxInt - next}, reason: "they can't be read"})
	}
	return out
}

// checkTable returns a table's unreadable row groups if the file fails its checksum.
func (r *Reader) checkTable(t *tableFile) []flaw {
	if sum, err := sumFile(t.path); t.sum == 0 || err == nil && sum == t.sum || errors.Is(err, os.ErrNotExist) {
		return nil
	}
	f, err := table.Open(t.path, r.leaves().columns)
	if err == nil {
		defer f.Close()
	}
	var out []flaw
	for group, rows := range t.groups {
		reason := err
		if err == nil {
			digest := sha256.New()
			reason = f.CopyGroup(context.Background(), digest, group, rows)
			if reason == nil && group < len(t.digests) && !bytes.Equal(digest.Sum(nil), t.digests[group]) {
				reason = fmt.Errorf("row group %d does not match its digest", group)
			}
		}
		if reason != nil {
			out = append(out, flaw{table: t, segment: group, rows: span{0, math.MaxInt}, reason: reason.Error()})
		}
	}
	return out
}

// sumFile returns the CRC-32C of a file.
func sumFile(path string) (uint32, error) {
	f, err := openFile(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	sum := crc32.New(castagnoli)
	if _, err := io.Copy(sum, f); err != nil {
		return 0, fmt.Errorf("%s: %w", path, err)
	}
	return sum.Sum32(), nil
}

// leave drops from all chains the draws that are damaged in any.
func (r *Reader) leave(bad []flaw) (*Reader, error) {
	l := r.at.Load()
	type place struct {
		table   *tableFile
		segment int
	}
	byFile := map[place][]flaw{}
	for _, f := range bad {
		byFile[place{f.table, f.segment}] = append(byFile[place{f.table, f.segment}], f)
	}
	d := r.damaged()
	for _, f := range bad {
		if f.rows.n == 0 {
			d.Faults = append(d.Faults, f.reason)
		}
	}
	for p := range l.extents {
		for chain, extents := range l.extents[p] {
			for i := range extents {
				b := &extents[i]
				for _, f := range byFile[place{b.table, b.segment}] {
					row := b.row + b.at(chain)
					from, to := max(row, f.rows.first), min(row+b.n, f.rows.first+min(f.rows.n, math.MaxInt-f.rows.first))
					if from < to {
						d.lose(Phase(p), chain, drawSpan{b.first + int64(from-row), int64(to - from)}, b.name()+": "+f.reason)
					}
				}
			}
		}
	}
	if len(d.Faults) == 0 { // the damage is outside the draws that count
		return r, nil
	}
	return r.without(l, d)
}

// name returns the name of the file that a block is in.
func (b *extent) name() string {
	if b.table != nil {
		return filepath.Base(b.table.path)
	}
	return segmentName(b.segment)
}

func (r *Reader) damaged() *Damage {
	d := &Damage{Dir: r.dir}
	if r.run.changed {
		d.Faults = append(d.Faults, runFile+" was changed since drey wrote it: the run's metadata may be wrong")
	}
	_, logged := os.Stat(filepath.Join(r.dir, logFile))
	switch {
	case r.run.Cluster != "":
		d.remedy = "drey pull " + r.run.Cluster + " fetches the run again"
	case logged == nil:
		d.remedy = "drey resume " + r.dir + " regenerates the other draws"
	default:
		d.remedy = "run it again, or restore it from a copy"
	}
	return d
}

// lose notes that draws of a chain are lost.
func (d *Damage) lose(p Phase, chain int, s drawSpan, reason string) {
	d.gone[p] = append(d.gone[p], s)
	d.Faults = append(d.Faults, fmt.Sprintf("%s draws %d to %d of chain %d are lost (%s)", p, s.first, s.first+s.n-1, chain, reason))
}

// without gives the reader layout l minus the lost draws. It fails if none remain.
func (r *Reader) without(l *layout, d *Damage) (*Reader, error) {
	out := newLayout(len(l.extents[0]))
	out.generation, out.rows, out.packs = l.generation, l.rows, l.packs
	for p := range l.extents {
		d.gone[p] = union(d.gone[p])
		shared := map[*extent][]extent{} // chains of a pack share their extents
		for chain, extents := range l.extents[p] {
			if len(extents) == 0 {
				continue
			}
			if _, ok := shared[&extents[0]]; !ok {
				shared[&extents[0]] = cut(extents, d.gone[p])
			}
			out.extents[p][chain] = shared[&extents[0]]
		}
	}
	out.order()
	r.at.Store(out)
	r.damage, r.ledger = d, nil
	d.Left = r.Len(Sampling)
	for _, s := range d.gone[Sampling] {
		d.Gone += s.n
	}
	if d.Left == 0 && r.run.Settings.Draws > 0 && r.run.State == Done {
		return nil, errors.Join(d, r.Close())
	}
	return r, nil
}

// union merges spans into sorted, disjoint ones.
func union(spans []drawSpan) (out []drawSpan) {
	slices.SortFunc(spans, func(a, b drawSpan) int { return cmp.Compare(a.first, b.first) })
	for _, s := range spans {
		if k := len(out) - 1; k >= 0 && s.first <= out[k].first+out[k].n {
			out[k].n = max(out[k].n, s.first+s.n-out[k].first)
		} else {
			out = append(out, s)
		}
	}
	return out
}

// cut removes the lost draws from extents and renumbers the rest without gaps.
func cut(extents []extent, gone []drawSpan) (out []extent) {
	next := int64(0)
	keep := func(b extent, first, end int64) {
		if first < end {
			b.row, b.first, b.n = b.row+int(first-b.first), next, int(end-first)
			out, next = append(out, b), next+int64(b.n)
		}
	}
	for _, b := range extents {
		first, end := b.first, b.first+int64(b.n)
		for _, s := range gone {
			if s.first < end && s.first+s.n > first {
				keep(b, first, s.first)
				first = max(first, min(end, s.first+s.n))
			}
		}
		keep(b, first, end)
	}
	return out
}

// Number maps the index of a readable draw to its original number in the phase, which is larger if OpenWhole dropped
// earlier draws.
func (r *Reader) Number(p Phase, draw int) int {
	if r.damage == nil {
		return draw
	}
	for _, s := range r.damage.gone[p] {
		if int64(draw) < s.first {
			break
		}
		draw += int(s.n)
	}
	return draw
}
