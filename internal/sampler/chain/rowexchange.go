package chain

import (
	"encoding/binary"
	"math"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// rowExchange converts between a session's arrays, whose lanes are interleaved, and the vectors of a pass. It allocates
// nothing after init.
type rowExchange struct {
	float      tensor.DType
	lanes      int
	positions  [][]float64 // one for each lane that a pass may have
	sum, slope []byte      // f[lanes] and f[P, lanes]
}

// exchangeBlock is the number of elements of each lane that are converted before the next lane's, so that the interleaved
// array is read from memory once. A resource bound: eight lanes of it fill half of a first-level cache.
const exchangeBlock = 256

// init allocates the buffers. values describes the arguments of the pass, for one lane.
func (x *rowExchange) init(values tensor.Param, lanes int) {
	x.float = values.DType
	x.lanes = lanes
	x.sum = make([]byte, lanes*x.float.Size())
	x.slope = make([]byte, lanes*engine.SizeOf(values))
	for range lanes {
		x.positions = append(x.positions, make([]float64, tensor.NumElements(values.Shape)))
	}
}

// read returns the listed lanes of values, f[P, lanes]. They are valid until the next call.
func (x *rowExchange) read(values []byte, lanes []int) [][]float64 {
	size, width := x.float.Size(), len(x.positions[0])
	for from := 0; from < width; from += exchangeBlock {
		for i, lane := range lanes {
			block := x.positions[i][from:min(from+exchangeBlock, width)]
			readStrided(block, values[(from*x.lanes+lane)*size:], x.lanes*size, x.float)
		}
	}
	return x.positions[:len(lanes)]
}

// write sets the listed lanes of sum and slope.
func (x *rowExchange) write(sums []pass.Sum, lanes []int) {
	size, width := x.float.Size(), len(sums[0].Gradient)
	for i, lane := range lanes {
		writeStrided(x.sum[lane*size:], []float64{sums[i].Value}, size, x.float)
	}
	for from := 0; from < width; from += exchangeBlock {
		for i, lane := range lanes {
			block := sums[i].Gradient[from:min(from+exchangeBlock, width)]
			writeStrided(x.slope[(from*x.lanes+lane)*size:], block, x.lanes*size, x.float)
		}
	}
}

// readStrided decodes numbers that lie stride bytes apart.
func readStrided(dst []float64, raw []byte, stride int, float tensor.DType) {
	if float == tensor.F32 {
		for i := range dst {
			dst[i] = float64(math.Float32frombits(binary.LittleEndian.Uint32(raw[i*stride:])))
		}
		return
	}
	for i := range dst {
		dst[i] = math.Float64frombits(binary.LittleEndian.Uint64(raw[i*stride:]))
	}
}

// writeStrided is the inverse of readStrided.
func writeStrided(raw []byte, src []float64, stride int, float tensor.DType) {
	if float == tensor.F32 {
		for i, x := range src {
			binary.LittleEndian.PutUint32(raw[i*stride:], math.Float32bits(float32(x)))
		}
		return
	}
	for i, x := range src {
		binary.LittleEndian.PutUint64(raw[i*stride:], math.Float64bits(x))
	}
}
