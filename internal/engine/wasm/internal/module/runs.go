package module

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/avx"
)

// Runs says where in memory is noted how the indices in a parameter come. The host writes it when they are put.
type Runs struct {
	n     int // indices
	limit int // they are less than this in all scatters that take them
	kind  int // address of an i32: RandomIndices, LongRuns or ShortRuns
	quads int // address of an i32: avx.QuadLimit
	masks int // address of 64 bits an index: zero where a run begins, else ones; 0 where nobody reads them
	ends  int // address of the number of runs, i32, then of each run 8·(its last row) and its index, i32
}

// Runs that are this long on average are long ones: a branch that is guessed wrong once in so many rows costs less than masks.
const longRun = 64

// indexRuns returns what is noted of the n indices in a parameter, which a scatter along an axis of length limit takes.
func (e *emitter) indexRuns(param, n, limit int) *Runs {
	r := e.runs[param]
	if r == nil {
		r = &Runs{n: n, limit: limit, kind: e.alloc(4), quads: e.alloc(4)}
		e.runs[param] = r
	}
	r.limit = min(r.limit, limit)
	return r
}

// reserve makes room for masks and ends.
func (r *Runs) reserve(e *emitter) {
	if r.masks == 0 {
		r.masks, r.ends = e.alloc(8*(r.n+1)), e.alloc(4+8*r.limit)
	}
}

// countRuns returns the number of runs of equal i32 indices, at least 1. It stops counting at limit.
func countRuns(data []byte, limit int) int {
	const stretch = 1024 // bytes
	runs := 1
	for len(data) > 4 && runs < limit {
		size := min(stretch, len(data)-4)
		if !bytes.Equal(data[:size], data[4:4+size]) { // sorted or partitioned rows are mostly constant
			for some := data[:4+size]; len(some) >= 8; some = some[4:] {
				if binary.LittleEndian.Uint32(some) != binary.LittleEndian.Uint32(some[4:]) {
					runs++
				}
			}
		}
		data = data[size:]
	}
	return min(runs, limit)
}

// Put notes how little-endian i32 indices come.
func (r *Runs) Put(mem, data []byte) {
	index := func(i int) uint32 { return binary.LittleEndian.Uint32(data[4*i:]) }
	n := len(data) / 4
	runs := countRuns(data, n/3+1)
	kind := avx.RandomIndices
	if 3*runs < n {
		kind = avx.LongRuns
		if r.masks != 0 && longRun*runs > n && r.once(index, n) {
			kind = avx.ShortRuns
			r.note(mem, index, n)
		}
	}
	binary.LittleEndian.PutUint32(mem[r.kind:], uint32(kind))
	quads := 0 // short runs are summed with masks, in all rows or none
	for ; kind != avx.ShortRuns && quads+4 <= n; quads += 4 {
		quad := data[4*quads:][:16]
		if pair := binary.LittleEndian.Uint64(quad); pair != binary.LittleEndian.Uint64(quad[8:]) || uint32(pair) != uint32(pair>>32) {
			break
		}
	}
	binary.LittleEndian.PutUint32(mem[r.quads:], uint32(avx.QuadLimit(quads)))
}

// once reports whether all indices are in range and each has one run.
func (r *Runs) once(index func(i int) uint32, n int) bool {
	seen := make([]bool, r.limit)
	for i := range n {
		x := index(i)
		if i > 0 && x == index(i-1) {
			continue
		}
		if x >= uint32(r.limit) || seen[x] {
			return false
		}
		seen[x] = true
	}
	return true
}

// note writes masks and ends.
func (r *Runs) note(mem []byte, index func(i int) uint32, n int) {
	runs := 0
	for i := range n {
		mask := uint64(math.MaxUint64)
		if i == 0 || index(i) != index(i-1) {
			mask = 0
		}
		binary.LittleEndian.PutUint64(mem[r.masks+8*i:], mask)
		if i == n-1 || index(i+1) != index(i) {
			binary.LittleEndian.PutUint32(mem[r.ends+4+8*runs:], uint32(8*i))
			binary.LittleEndian.PutUint32(mem[r.ends+8+8*runs:], index(i))
			runs++
		}
	}
	binary.LittleEndian.PutUint32(mem[r.ends:], uint32(runs))
}
