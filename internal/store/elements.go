package store

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"sort"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
)

// Element identifies a scalar element of a site by its flat row-major index.
type Element struct {
	Site  string
	Index int
}

// Elements returns the first draws of each chain for the wanted elements, as [element][chain][draw], with each
// element's chains contiguous in memory. It opens each file once and fails if ctx is cancelled. It panics if an element
// is out of range or a chain has fewer draws.
func (r *Reader) Elements(ctx context.Context, phase Phase, draws int, wanted []Element) ([][][]float64, error) {
	return r.ElementsInto(ctx, nil, phase, draws, wanted)
}

// ElementsInto is like Elements but stores the draws in buffer, so that a large run can be read in batches without
// allocating each. It panics unless buffer is nil or has room for all of them.
func (r *Reader) ElementsInto(ctx context.Context, buffer []float64, phase Phase, draws int, wanted []Element) ([][][]float64, error) {
	if n := r.Len(phase); draws < 0 || draws > n {
		panic(fmt.Sprintf("store: the first %d draws of %d", draws, n))
	}
	places, columns := make([]place, len(wanted)), map[string]int{}
	for i, site := range r.run.Schema.Sites {
		columns[site.Name] = r.run.Schema.siteColumn(i)
	}
	for i, e := range wanted {
		col, ok := columns[e.Site]
		if !ok {
			return nil, fmt.Errorf("%s has no site %q", r.dir, e.Site)
		}
		if e.Index < 0 || e.Index >= r.cols[col].width {
			panic(fmt.Sprintf("store: element %d of %s, which has %d", e.Index, e.Site, r.cols[col].width))
		}
		places[i] = place{col, e.Index}
	}
	return r.gather(ctx, buffer, phase, draws, places)
}

// place is an element of a column.
type place struct{ col, element int }

// rowsAtOnce is the tile height for reading a few elements at a time, small enough that the next elements are still in
// cache.
const rowsAtOnce = 256

// gather returns the first draws of each chain of some elements, in buffer unless that is nil.
func (r *Reader) gather(ctx context.Context, buffer []float64, phase Phase, draws int, wanted []place) ([][][]float64, error) {
	chains := r.run.Settings.Chains
	out := make([][][]float64, len(wanted))
	for i := range out {
		var all []float64
		if buffer == nil { // separately, so that a caller who keeps one element does not keep all
			all = make([]float64, chains*draws)
		} else {
			all = buffer[i*chains*draws:]
		}
		out[i] = make([][]float64, chains)
		for c := range out[i] {
			out[i][c] = all[c*draws : (c+1)*draws : (c+1)*draws]
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	err := r.steady(func(l *layout) error {
		stored := l.stored[phase]
		tables := sort.Search(len(stored), func(i int) bool { return stored[i].table == nil })
		for i := range wanted { // tables store each element separately
			if err := r.copyExtents(ctx, stored[:tables], wanted[i:i+1], out[i:i+1], draws); err != nil {
				return err
			}
		}
		return r.copySegments(ctx, stored[tables:], wanted, out, draws)
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// copyExtents copies the first draws of the wanted elements from extents, which are in file order because there may be
// many more files than can be open. The caller holds mu.
func (r *Reader) copyExtents(ctx context.Context, extents []*extent, wanted []place, out [][][]float64, draws int) error {
	strips := make([]strip, len(wanted))
	for _, b := range extents {
		if b.first >= int64(draws) {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		for i, w := range wanted {
			if i > 0 && b.table == nil && w.col == wanted[i-1].col { // segments store a row's elements contiguously
				strips[i] = strips[i-1]
				strips[i].at = w.element
				continue
			}
			var err error
			if strips[i], err = r.strip(b, w.col, w.element, true); err != nil {
				return err
			}
		}
		first, n := int(b.first), min(draws-int(b.first), b.n)
		for c := b.chain; c < b.chain+b.chains; c++ {
			for at := 0; at < n; at += rowsAtOnce {
				end := min(at+rowsAtOnce, n)
				for i := 0; i < len(strips); i++ {
					s, row := &strips[i], b.at(c)+at
					if b.table == nil && s.dtype == scalar.F64 && adjacent(wanted[i:]) {
						four := out[i : i+4]
						copyFour(four[0][c][first+at:first+end], four[1][c][first+at:], four[2][c][first+at:], four[3][c][first+at:],
							s.raw[8*s.index(row):], 8*s.step)
						i += 3
						continue
					}
					s.floats(out[i][c][first+at:first+end], s.index(row), s.step)
				}
			}
		}
	}
	return nil
}

// adjacent reports whether the first four places follow each other in one column.
func adjacent(p []place) bool {
	if len(p) < 4 {
		return false
	}
	col, first := p[0].col, p[0].element
	return p[1] == place{col, first + 1} && p[2] == place{col, first + 2} && p[3] == place{col, first + 3}
}

// copyFour copies four adjacent float64s from each of len(a) rows, which are step bytes apart. The copying waits for memory,
// so this takes a third less time than four passes.
func copyFour(a, b, c, d []float64, rows []byte, step int) {
	float := func(raw []byte) float64 { return math.Float64frombits(binary.LittleEndian.Uint64(raw)) }
	b, c, d = b[:len(a)], c[:len(a)], d[:len(a)]
	for i := range a {
		row := (*[32]byte)(rows[i*step:])
		a[i], b[i], c[i], d[i] = float(row[:]), float(row[8:]), float(row[16:]), float(row[24:])
	}
}
