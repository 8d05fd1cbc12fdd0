// Package perdraw evaluates a program for each draw of a stored run: on the host for one draw at a time, or on the run's
// device for many draws in each call.
package perdraw

import (
	"encoding/binary"
	"fmt"
	"runtime"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/system/freemem"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A Batch evaluates a program for up to Width draws at a time, one in each lane. It is not safe for concurrent use.
type Batch struct {
	// Evaluator takes the parameters that all lanes share. The caller closes it.
	Evaluator *compiled.Evaluator
	Width     int

	in    []tensor.Param // the first parameters, which differ between draws, in the shape of one draw
	lanes [][]byte       // their elements, lane after lane
}

// Single returns the Batch of width 1 for an evaluator, whose first parameters, in, differ between draws.
func Single(e *compiled.Evaluator, in []tensor.Param) *Batch { return newBatch(e, in, 1) }

func newBatch(e *compiled.Evaluator, in []tensor.Param, width int) *Batch {
	b := &Batch{Evaluator: e, Width: width, in: in}
	for _, p := range in {
		b.lanes = append(b.lanes, make([]byte, width*engine.SizeOf(p)))
	}
	return b
}

// Threads returns how many copies of a Batch on the host may work at once. Each has its own copy of the data, so many
// cores could otherwise exhaust the memory.
func (b *Batch) Threads() int {
	const shareOfFree = 4 // a resource bound
	fitting := freemem.Bytes() / shareOfFree / max(1, b.Evaluator.Bytes())
	return int(min(int64(runtime.GOMAXPROCS(0)), 1+fitting))
}

// Fork returns another Batch of the same program. Its Evaluator must be closed before b's.
func (b *Batch) Fork() (*Batch, error) {
	e, err := b.Evaluator.Fork()
	if err != nil {
		return nil, err
	}
	return newBatch(e, b.in, b.Width), nil
}

// Lane returns the lane with an index below Width.
func (b *Batch) Lane(index int) Lane { return Lane{batch: b, index: index} }

// Run evaluates the first n lanes. The others repeat the first, so that the program sees only real draws.
func (b *Batch) Run(n int) error {
	for param, all := range b.lanes {
		for unused := n; unused < b.Width; unused++ {
			copy(b.Lane(unused).part(all), b.Lane(0).part(all))
		}
		if err := b.Evaluator.Put(param, all); err != nil {
			return err
		}
	}
	return b.Evaluator.Run()
}

// A Lane has the arguments and results of one draw.
type Lane struct {
	batch *Batch
	index int
}

// part returns the lane's part of the elements of all lanes.
func (l Lane) part(all []byte) []byte {
	size := len(all) / l.batch.Width
	return all[l.index*size:][:size:size]
}

// Put sets the little-endian elements of a parameter.
func (l Lane) Put(param int, data []byte) { copy(l.part(l.batch.lanes[param]), data) }

// PutFloats is Put for numbers, which it converts to the parameter's type.
func (l Lane) PutFloats(param int, values []float64) {
	p := l.batch.in[param]
	if n := tensor.NumElements(p.Shape); len(values) != n {
		panic(fmt.Sprintf("perdraw: %d values for %s, which has %d", len(values), p.Name, n))
	}
	compiled.AppendFloats(l.part(l.batch.lanes[param])[:0], p.DType, values)
}

// PutKey sets the three parameters, from first on, that determine a program's random numbers.
func (l Lane) PutKey(first int, seed uint64, chain, draw int) {
	keys := l.batch.lanes[first:]
	binary.LittleEndian.PutUint64(l.part(keys[0]), seed)
	binary.LittleEndian.PutUint32(l.part(keys[1]), uint32(chain))
	binary.LittleEndian.PutUint32(l.part(keys[2]), uint32(draw))
}

// Raw returns the little-endian elements of a result. They are valid until the next Run.
func (l Lane) Raw(result int) []byte { return l.part(l.batch.Evaluator.Raw(result)) }
