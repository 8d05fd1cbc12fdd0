package chain

// This file takes draws off a device so that each crosses once. The buffer of positions stays there. The transform program
// picks the rows that hold a draw, which differ between lanes, and returns their values chain by chain, a chunk in each call.

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// deviceCapacity is the number of draws that a chain buffers on a device, however large they are. A chain whose buffer
	// is full waits for the others, so this must span the differences between their trajectories.
	deviceCapacity = 32
	// deviceShare is the inverse of the part of a device's memory that a buffer may take for that.
	deviceShare = 64

	// A chunk has at most chunkBytes, which take longer to cross than a call does. It is also at most one in leastChunks of
	// the buffer, since the last chunk of a delivery crosses whole.
	chunkBytes  = 4 << 20
	leastChunks = 8
)

// transformPicks is the parameter of a device's transform program that follows the positions and the number of rows.
const transformPicks = transformValues

// deviceBuffers returns the rows of a device's buffers and of a chunk, given the capacity on a CPU and the bytes of a row
// of all lanes.
func deviceBuffers(d engine.Devices, capacity, rowBytes int) (_, chunk int) {
	affordable := deviceCapacity
	if d.Memory > 0 { // a power of two, so that a little less free memory seldom needs another program
		affordable = min(affordable, 1<<bits.Len64(uint64(d.Memory/deviceShare/int64(rowBytes)))/2)
	}
	capacity = max(capacity, affordable)
	return capacity, max(1, min(capacity/leastChunks, chunkBytes/rowBytes))
}

// compilePicking is compileFunc for the transform program of a device.
func (p *Program) compilePicking(f *tensor.Func, perLane func(param int) bool) (*compiled.Func, error) {
	f, err := forDevice(p.engine, f)
	if err != nil {
		return nil, err
	}
	if f, err = p.batching(len(f.In)-len(p.columns), perLane)(simplify.Run(f)); err != nil {
		return nil, err
	}
	if f, err = p.picking(f); err != nil {
		return nil, err
	}
	return compiled.Compile(p.engine, f, p.columns, engine.Options{}, nil)
}

// picking wraps f, the transform program of a chunk in its final form, as (positions f[capacity, D, lanes], rows i32, picks
// i32[chunk · lanes], columns…) → the values [chunk · lanes, shape…] of each site. A pick is row · lanes + lane, and the first
// rows · lanes of them count. A program that is not batched has no axis of lanes.
func (p *Program) picking(f *tensor.Func) (*tensor.Func, error) {
	lanes, sites := p.lanes(), len(f.Out)
	chunkPositions := f.In[transformPositions]
	chunk, dimension := chunkPositions.Shape[0], chunkPositions.Shape[1]
	buffer := chunkPositions
	buffer.Shape = slices.Concat([]int{p.capacity}, buffer.Shape[1:])
	picks := tensor.Param{Name: "picks", DType: tensor.I32, Shape: []int{chunk * lanes}}
	in := slices.Concat([]tensor.Param{buffer, f.In[transformRows], picks}, f.In[transformValues+sites:])
	return tensor.Trace(f.Name, f.Float, in, func(v []tensor.Value) []tensor.Value {
		shape := []int{chunk, dimension, lanes}
		pick := v[transformPicks].Reshape(chunk, lanes).BroadcastInDim(shape, []int{0, 2})
		element := pick.Div(lanes).Mul(dimension).Add(tensor.Iota(tensor.I32, 1, shape...)).Mul(lanes).Add(pick.Rem(lanes))
		all := v[transformPositions]
		args := []tensor.Value{all.Reshape(all.Size()).Take(element, 0).Reshape(chunkPositions.Shape...), v[transformRows]}
		for _, old := range f.In[transformValues : transformValues+sites] {
			args = append(args, tensor.In(all, tensor.Zeros(old.DType, old.Shape...)))
		}
		values := f.ApplyWith(nil, append(args, v[transformPicks+1:]...)...)
		for i, x := range values {
			values[i] = x.Reshape(chunk, x.Size()/chunk/lanes, lanes).Transpose(0, 2, 1)
		}
		return values
	})
}

// chunkBuffers is a worker's memory for delivering draws from a device.
type chunkBuffers struct {
	picks []byte
	piece Batch // the draws of one chain in one chunk
}

// deliverChunks is deliver for a device. The statistics have been read.
func (w *Worker) deliverChunks(look func(result int, buffer []byte) ([]byte, error)) error {
	r, size := &w.rows, w.p.chunk*w.lanes.width
	total := r.pick(w.lanes.width, size)
	if err := w.lendPositions(look); err != nil {
		return err
	}
	next := 0 // index among all picks
	for _, h := range r.deliveries {
		r.batch.Len = h.rows
		w.readLaneStats(&r.batch, h.lane)
		for done := 0; done < h.rows; {
			at := next % size
			if at == 0 {
				rows := (min(size, total-next) + w.lanes.width - 1) / w.lanes.width
				if err := r.transform(w.transform, transformPicks, r.picks[4*next:4*(next+size)], rows); err != nil {
					return err
				}
			}
			n := min(h.rows-done, size-at)
			if err := w.sink.Append(w.piece(h, done, at, n)); err != nil {
				return err
			}
			done += n
			next += n
		}
	}
	return nil
}

// pick lists the planned deliveries' draws in picks, and returns their number. It fills up the last chunk, of the given size,
// with the first draw, since the loops of a model need not end for what an empty row holds.
func (r *drawBuffers) pick(lanes, size int) int {
	r.picks = r.picks[:0]
	for _, h := range r.deliveries {
		for row := range h.rows {
			r.picks = binary.LittleEndian.AppendUint32(r.picks, uint32(row*lanes+h.lane))
		}
	}
	total := len(r.picks) / 4
	for len(r.picks)%(4*size) != 0 {
		r.picks = append(r.picks, r.picks[:4]...)
	}
	return total
}

// lendPositions gives the transform session the positions that the run session has set aside.
func (w *Worker) lendPositions(look func(result int, buffer []byte) ([]byte, error)) (err error) {
	r, l := &w.rows, w.p.layout
	if borrower, ok := w.transform.(engine.Keeper); ok && r.keeper != nil {
		return borrower.Borrow(transformPositions, r.keeper.Lend(l.positions))
	}
	if r.positions, err = look(l.positions, r.positions); err != nil {
		return err
	}
	return w.transform.Put(transformPositions, r.positions)
}

// piece returns n draws of a delivery, from the given one on, whose values begin at a place in the current chunk.
func (w *Worker) piece(h delivery, from, at, n int) *Batch {
	r := &w.rows
	b := &r.piece
	*b = Batch{Chain: h.chain, Warmup: h.warmup, First: h.first + int64(from), Len: n, Stats: b.Stats[:0], Values: b.Values[:0]}
	for i, s := range w.p.statistics {
		b.Stats = append(b.Stats, r.batch.Stats[i][from*s.Type.Size():])
	}
	for _, all := range r.values {
		b.Values = append(b.Values, all[len(all)/(w.p.chunk*w.lanes.width)*at:])
	}
	if last := len(b.Values) - 1; w.p.defersJacobian() {
		subtractJacobians(b.Stats[scalar.LogDensity], b.Values[last], n)
		b.Values = b.Values[:last]
	}
	return b
}
