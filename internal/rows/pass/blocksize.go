package pass

// This file chooses the blocks in which devices hold a table. They depend on the program, the table and the memory of one
// device. The number of devices and of workers therefore changes no sum.

import (
	"cmp"
	"math/bits"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// DeviceShare is the inverse of the fraction of each device's memory that a pass may occupy. The rest is for the chains.
const DeviceShare = 2

// Resource bounds.
const (
	// deviceLanes is the only size of a group of positions on a device, where each size would take seconds to compile.
	deviceLanes = 8
	// nominalMemory stands for that of a device that reports none.
	nominalMemory = 16 << 30
	// transferBytes is the most that the host holds of a table for one transfer. That is also at most 1/transferShare of the
	// room on a device.
	transferBytes, transferShare = 128 << 20, 16
	// Beyond mostResidentRows a pass takes milliseconds, so the host's calls add little, and further devices can share it.
	mostResidentRows = 1 << 25
	// blocksInFlight is the number of blocks that a device sums at a time. The host reads one while the other is summed.
	blocksInFlight = 2
	// leastResidentBlocks of a table that is divided fit in the room of one device, beside those in flight.
	leastResidentBlocks = 4
)

// Estimates of what XLA allocates.
const (
	// programsInUse each keep their own derived columns: those for a force, a value and a gradient, or for the chains.
	programsInUse = 3
	// narrowCopies is the size, in tables, of the columns in 32 bits that two programs for forces keep.
	narrowCopies = 1
	// sortedCopies of the columns exist for each index: one for a gradient, and two of half the size for forces.
	sortedCopies = 2
	// arraysInCall is the number of arrays of all rows and lanes that exist at a time.
	arraysInCall = 3
)

// rowBytes is the memory that a row takes on a device.
type rowBytes struct {
	data      int64 // its columns
	held      int64 // those, and what programs derive from them
	temporary int64 // during a call
}

// rowBytesOf estimates them from the gradient's program.
func rowBytesOf(p *Program, derived int64) (rowBytes, error) {
	density, err := reduce.AtHeight(p.AnyRows, len(p.Columns), shards.Size)
	if err != nil {
		return rowBytes{}, err
	}
	var out rowBytes
	for _, column := range density.In[len(density.In)-len(p.Columns):] {
		out.data += int64(engine.SizeOf(column)) / shards.Size
	}
	varies := map[*tensor.Node]bool{density.Body.Params[paramValues].Node(): true}
	bytesPerLane(density.Body, varies)
	indices := map[tensor.Value]bool{} // the gradient of a lookup keeps the rows in the order of its index
	var widest int64
	for _, n := range density.Body.Nodes {
		isRows := varies[n] && tensor.NumElements(n.Shape)%shards.Size == 0 && len(n.Shape) > 0
		if !isRows {
			continue
		}
		widest = max(widest, int64(n.DType.Size()*tensor.NumElements(n.Shape))/shards.Size)
		if n.Op == tensor.OpTake {
			indices[n.In[1]] = true
		}
	}
	out.data = max(1, out.data)
	out.held = (1+narrowCopies)*out.data + programsInUse*derived + sortedCopies*int64(len(indices))*(out.data+derived)
	out.temporary = arraysInCall * deviceLanes * widest
	return out, nil
}

// blockLayout says how a table lies on devices.
type blockLayout struct {
	level     int // a block has 2^level shards, and the last one the rest
	resident  int // the number of blocks that stay on each device
	pieceRows int // the most that one transfer has
}

// layoutFor returns one block if a device has room for it, and otherwise blocks of one transfer each.
func layoutFor(rows int, row rowBytes, memory int64) blockLayout {
	memory = cmp.Or(memory, nominalMemory)
	room := int64(1) << (bits.Len64(uint64(memory)) - 1) / DeviceShare // a power of two, so that what is free seldom matters
	pieceRows := max(1, min(transferBytes, room/transferShare)/row.data)
	if rows <= mostResidentRows && int64(rows)*(row.held+row.temporary) <= room {
		count := (rows + shards.Size - 1) / shards.Size
		return blockLayout{level: bits.Len(uint(count - 1)), resident: 1, pieceRows: int(pieceRows)}
	}
	inFlight := blocksInFlight * (row.held + row.temporary)
	most := min(pieceRows, room/(inFlight+leastResidentBlocks*row.held))
	level := max(0, bits.Len64(uint64(most/shards.Size))-1)
	height := int64(shards.Size) << level
	resident := max(0, memory/DeviceShare-height*inFlight) / (height * row.held)
	return blockLayout{level: level, resident: int(resident), pieceRows: int(pieceRows)}
}
