package coordinates

// This file turns scalars back into array operations. Scalars that apply the same operation to operands from the same
// batches form a batch, which becomes one instruction. All steps of a recurrence thus share a few instructions.

import (
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// maxBatches limits the size of the traced program. Only a computation that is still sequential exceeds it.
	maxBatches = 2048
	// manyBatches is more than the body of a loop needs, and indicates that one was unrolled.
	manyBatches = 128
	// maxRuns is the number of slices up to which concatenating them is preferred to a gather.
	maxRuns = 8
)

// address locates an element in a list of vectors.
type address struct{ vector, index int32 }

// batchKey is what the scalars of a batch have in common.
type batchKey struct {
	op     tensor.Op
	dtype  tensor.DType
	origin int32
	in     [3]int32 // the batches of the operands
}

// plan assigns scalars to batches, each after those of its operands. Batch 0 is unused and batch 1 is v.
type plan struct {
	*expander
	keys    []batchKey
	members [][]id
	batch   map[batchKey]int32
	address []address // of each scalar
	// byOrigin keeps the scalars of different instructions apart, so that operands are more often slices.
	byOrigin bool
}

const batchOfV = 1

// vectorise plans the computation of roots. It returns nil if that needs too many instructions.
func (e *expander) vectorise(roots [][]id) *plan {
	if p := e.plan(roots, true, manyBatches); p != nil {
		return p
	}
	return e.plan(roots, false, maxBatches)
}

func (e *expander) plan(roots [][]id, byOrigin bool, limit int) *plan {
	p := &plan{expander: e, byOrigin: byOrigin, keys: make([]batchKey, batchOfV+1), members: make([][]id, batchOfV+1),
		batch: map[batchKey]int32{}, address: make([]address, len(e.scalars))}
	for _, xs := range roots {
		for _, x := range xs {
			if p.place(x); len(p.keys) > limit {
				return nil
			}
		}
	}
	return p
}

// place returns the batch of x. Members are in order of first use, which makes most operands contiguous.
func (p *plan) place(x id) int32 {
	x = p.resolve(x)
	s := &p.scalars[x]
	if s.free {
		p.address[x] = address{batchOfV, s.slot}
	}
	if x == unknown || p.address[x].vector != 0 {
		return p.address[x].vector
	}
	key := batchKey{op: s.op, dtype: s.dtype}
	if p.byOrigin || s.op == opOpaque {
		key.origin = s.origin
	}
	for k, operand := range s.in {
		key.in[k] = p.place(operand)
	}
	b, ok := p.batch[key]
	if !ok {
		b = int32(len(p.keys))
		p.batch[key], p.keys, p.members = b, append(p.keys, key), append(p.members, nil)
	}
	p.address[x] = address{b, int32(len(p.members[b]))}
	if s.op == opOpaque {
		p.address[x].index = int32(s.bits)
	}
	p.members[b] = append(p.members[b], x)
	return b
}

// emitter holds the batches of a plan as values of a trace.
type emitter struct {
	*plan
	vectors []tensor.Value
}

// emit traces all batches. args are v and the columns.
func (p *plan) emit(args []tensor.Value) *emitter {
	e := &emitter{p, make([]tensor.Value, len(p.keys))}
	e.vectors[batchOfV] = args[0]
	original := tensor.Env{} // only its opaque values are used; the rest is dead code
	tensor.CopyRegion(p.f.Body, original, args, nil)
	for b := batchOfV + 1; b < len(p.keys); b++ {
		switch key := p.keys[b]; key.op {
		case tensor.OpConst:
			e.vectors[b] = tensor.In(args[0], p.array(p.members[b], key.dtype, len(p.members[b])))
		case opOpaque:
			v := original[p.opaque[key.origin]]
			e.vectors[b] = v.Reshape(v.Size())
		default:
			e.vectors[b] = tensor.Emit(key.op, attributes(key.op, key.dtype), e.operands(b)...)
		}
	}
	return e
}

func (e *emitter) operands(batch int) (in []tensor.Value) {
	xs := make([]id, len(e.members[batch]))
	for k, from := range e.keys[batch].in {
		if from == 0 {
			break
		}
		for i, x := range e.members[batch] {
			xs[i] = e.scalars[x].in[k]
		}
		in = append(in, e.gather(xs))
	}
	return in
}

// gather returns the vector of the scalars xs, of which there is at least one.
func (e *emitter) gather(xs []id) tensor.Value {
	at, repeats := make([]address, len(xs)), true
	for i, x := range xs {
		at[i] = e.address[e.resolve(x)]
		repeats = repeats && at[i] == at[0]
	}
	if repeats {
		return assemble(e.vectors, at[:1]).Reshape().BroadcastTo(len(xs))
	}
	if a := e.array(xs, e.scalars[xs[0]].dtype, len(xs)); a != nil {
		return tensor.In(e.vectors[batchOfV], a)
	}
	return assemble(e.vectors, at)
}

// assemble returns the vector of the elements at the given addresses, of which there is at least one.
func assemble(vectors []tensor.Value, at []address) tensor.Value {
	starts := []int{0}
	for i := 1; i < len(at) && len(starts) <= maxRuns; i++ {
		if at[i] != (address{at[i-1].vector, at[i-1].index + 1}) {
			starts = append(starts, i)
		}
	}
	var parts []any
	if len(starts) <= maxRuns {
		ends := append(starts[1:], len(at))
		for i, start := range starts {
			first := at[start]
			parts = append(parts, vectors[first.vector].Slice(0, int(first.index), int(first.index)+ends[i]-start))
		}
		return tensor.Concat(0, parts...)
	}
	indices, base, size := tensor.NewArray(tensor.I32, []int{len(at)}), map[int32]int{}, 0
	for i, a := range at {
		if _, ok := base[a.vector]; !ok {
			base[a.vector], size, parts = size, size+vectors[a.vector].Size(), append(parts, vectors[a.vector])
		}
		indices.Bits[i] = uint64(base[a.vector] + int(a.index))
	}
	return tensor.Concat(0, parts...).Take(indices, 0)
}
