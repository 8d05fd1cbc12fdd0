package store

// This file reads wide columns of segments by system calls. A run with wide rows keeps few segments mapped, and a summary
// takes a short piece of each row at a time. Mapping the pages around that piece, and unmapping them, takes several times
// as long as reading it.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"unsafe"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

const (
	// wideColumn is the size of a row of a column, in bytes, from which it is worth a system call: two pages.
	wideColumn = 8 << 10
	// maxGap is the most unwanted elements that a stretch skips. Copying more takes longer than another call.
	maxGap = 512
	// A thread holds stretchRows rows of a stretch of at most maxStretch elements, 1 MB. Resource bounds.
	stretchRows, maxStretch = 32, 4096
)

// isWide reports whether a column of the segments is read by system calls.
func (r *Reader) isWide(col int) bool {
	c := &r.cols[col]
	return c.bytes >= wideColumn && c.dtype != scalar.Bool && r.hasWideRows()
}

// extentColumn identifies a column of an extent of a segment.
type extentColumn struct{ segment, row, col int }

func (b *extent) column(col int) extentColumn {
	return extentColumn{segment: b.segment, row: b.row, col: col}
}

// startOf returns the offset in its file of a column of an extent. The caller holds mu.
func (r *Reader) startOf(b *extent, col int) (int64, error) {
	key := b.column(col)
	if start, ok := r.starts[key]; ok {
		return start, nil
	}
	v, err := r.view(b, col)
	if err != nil {
		return 0, err
	}
	m, err := r.segment(b.segment)
	if err != nil {
		return 0, err
	}
	if r.starts == nil {
		r.starts = map[extentColumn]int64{}
	}
	address := func(b []byte) uintptr { return uintptr(unsafe.Pointer(unsafe.SliceData(b))) }
	start := address(v.raw) - address(m.data)
	if start >= uintptr(len(m.data)) { // the values are a copy
		return 0, fmt.Errorf("%s is compressed or big-endian, unlike the segments that drey writes: restore it from a copy", m.path)
	}
	r.starts[key] = int64(start)
	return int64(start), nil
}

// withSegment calls read with the file of a segment.
func (r *Reader) withSegment(n int, read func(*os.File) error) error {
	f, err := openFile(filepath.Join(r.dir, segmentName(n)))
	if err != nil {
		return err
	}
	if err = read(f); errors.Is(err, io.EOF) {
		err = fmt.Errorf("%s is damaged: it ends inside a batch", f.Name())
	}
	return errors.Join(err, f.Close())
}

// readRow sets dst to a row of a wide column of an extent. The caller holds mu.
func (r *Reader) readRow(dst []float64, b *extent, col, row int) error {
	start, err := r.startOf(b, col)
	if err != nil {
		return err
	}
	c := &r.cols[col]
	r.row = slices.Grow(r.row[:0], c.bytes)[:c.bytes]
	return r.withSegment(b.segment, func(f *os.File) error {
		_, err := f.ReadAt(r.row, start+int64(row)*int64(c.bytes))
		view{dtype: c.dtype, raw: r.row}.floats(dst, 0, 1)
		return err
	})
}

// stretch is a range of elements of a wide column, of which some are wanted.
type stretch struct {
	col, first, n int
	wanted        []int // indices into the wanted places
}

// stretchesOf covers the places with the given indices, which it sorts.
func stretchesOf(places []place, indices []int) (stretches []stretch) {
	slices.SortStableFunc(indices, func(i, j int) int {
		return cmp.Or(cmp.Compare(places[i].col, places[j].col), cmp.Compare(places[i].element, places[j].element))
	})
	for _, i := range indices {
		p := places[i]
		if len(stretches) == 0 || !stretches[len(stretches)-1].reaches(p) {
			stretches = append(stretches, stretch{col: p.col, first: p.element})
		}
		s := &stretches[len(stretches)-1]
		s.n = p.element - s.first + 1
		s.wanted = append(s.wanted, i)
	}
	return stretches
}

// reaches reports whether the stretch should grow to a later place.
func (s *stretch) reaches(p place) bool {
	return p.col == s.col && p.element <= s.first+s.n+maxGap && p.element < s.first+maxStretch
}

// copySegments is copyExtents for the extents of segments. It reads the wide columns of several segments at a time. The
// caller holds mu.
func (r *Reader) copySegments(ctx context.Context, extents []*extent, wanted []place, out [][][]float64, draws int) error {
	var wide []int
	var narrow []place
	var narrowOut [][][]float64
	for i, p := range wanted {
		if r.isWide(p.col) {
			wide = append(wide, i)
		} else {
			narrow, narrowOut = append(narrow, p), append(narrowOut, out[i])
		}
	}
	if err := r.copyExtents(ctx, extents, narrow, narrowOut, draws); err != nil || wide == nil {
		return err
	}
	stretches := stretchesOf(wanted, wide)
	bySegment, err := r.locateStretches(extents, stretches, draws)
	if err != nil {
		return err
	}
	tiles := make([][]byte, runtime.GOMAXPROCS(0))
	return concurrent.For(len(tiles), len(bySegment), func(worker, i int) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		return r.withSegment(bySegment[i][0].segment, func(f *os.File) error {
			to := stretchReader{reader: r, file: f, wanted: wanted, out: out, draws: draws, tile: &tiles[worker]}
			for _, b := range bySegment[i] {
				for k := range stretches {
					if err := to.read(b, &stretches[k]); err != nil {
						return err
					}
				}
			}
			return nil
		})
	})
}

// locateStretches returns the extents that have any of the first draws, by segment. It caches the starts of the stretches' columns in
// them, for threads to share. The caller holds mu.
func (r *Reader) locateStretches(extents []*extent, stretches []stretch, draws int) (bySegment [][]*extent, _ error) {
	segment := -1
	for _, b := range extents {
		if b.first >= int64(draws) {
			continue
		}
		if b.segment != segment {
			segment, bySegment = b.segment, append(bySegment, nil)
		}
		last := len(bySegment) - 1
		bySegment[last] = append(bySegment[last], b)
		for _, s := range stretches {
			if _, err := r.startOf(b, s.col); err != nil {
				return nil, err
			}
		}
	}
	return bySegment, nil
}

// stretchReader copies the first draws of the wanted places from one segment to out.
type stretchReader struct {
	reader *Reader
	file   *os.File
	wanted []place
	out    [][][]float64
	draws  int
	tile   *[]byte // its thread's buffer
}

// read copies a stretch of an extent that locateStretches has returned.
func (x stretchReader) read(b *extent, s *stretch) error {
	c, start, tile := &x.reader.cols[s.col], x.reader.starts[b.column(s.col)], x.tile
	size := c.dtype.Size()
	piece := s.n * size
	*tile = slices.Grow((*tile)[:0], stretchRows*piece)[:stretchRows*piece]
	values := view{dtype: c.dtype, raw: *tile}
	first, n := int(b.first), min(x.draws-int(b.first), b.n)
	for chain := b.chain; chain < b.chain+b.chains; chain++ {
		for at := 0; at < n; at += stretchRows {
			rows := min(stretchRows, n-at)
			for k := range rows {
				offset := start + int64(b.at(chain)+at+k)*int64(c.bytes) + int64(s.first*size)
				if _, err := x.file.ReadAt(values.raw[k*piece:][:piece], offset); err != nil {
					return err
				}
			}
			for _, i := range s.wanted {
				values.floats(x.out[i][chain][first+at:][:rows], x.wanted[i].element-s.first, s.n)
			}
		}
	}
	return nil
}
