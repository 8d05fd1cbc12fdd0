package chain

import (
	"encoding/binary"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// interleaver copies per-chain arrays to and from the sessions of batched programs, in which element e of lane l is at
// e·width + l.
type interleaver struct {
	width int
	all   []byte
}

func (x *interleaver) buffer(n int) []byte {
	if cap(x.all) < n {
		x.all = make([]byte, n)
	}
	return x.all[:n]
}

// put writes each chain's array, as returned by of, to a parameter. Empty lanes get a copy of the first chain's, so
// that the program has valid values to compute with.
func (x *interleaver) put(s engine.Session, param int, d tensor.DType, chains []*Chain, of func(c *Chain) []byte) error {
	spare := of(first(chains))
	if x.width == 1 {
		return s.Put(param, spare)
	}
	all := x.buffer(x.width * len(spare))
	for lane := range x.width {
		b := spare
		if lane < len(chains) && chains[lane] != nil {
			b = of(chains[lane])
		}
		scatterLane(all, b, lane, x.width, d.Size())
	}
	return s.Put(param, all)
}

// putPart writes part k of the chains' state, if any has it. The lanes of the others get a copy, on which no draw depends.
func (x *interleaver) putPart(s engine.Session, param int, d tensor.DType, chains []*Chain, k int) error {
	spare := anyPart(chains, k)
	if spare == nil {
		return nil
	}
	return x.put(s, param, d, chains, func(c *Chain) []byte {
		if c.parts[k] == nil {
			return spare
		}
		return c.parts[k]
	})
}

// anyPart returns part k of the first chain that has it, or nil.
func anyPart(chains []*Chain, k int) []byte {
	for _, c := range chains {
		if c != nil && c.parts[k] != nil {
			return c.parts[k]
		}
	}
	return nil
}

// putIndices writes the chains' global indices.
func (x *interleaver) putIndices(s engine.Session, param int, chains []*Chain) error {
	return x.putNumbers(s, param, chains, func(c *Chain) uint32 { return uint32(c.index) })
}

// putNumbers writes one u32 per chain.
func (x *interleaver) putNumbers(s engine.Session, param int, chains []*Chain, of func(c *Chain) uint32) error {
	all := x.buffer(4 * x.width)
	for lane := range x.width {
		c := first(chains)
		if lane < len(chains) && chains[lane] != nil {
			c = chains[lane]
		}
		binary.LittleEndian.PutUint32(all[4*lane:], of(c))
	}
	return s.Put(param, all)
}

// getPart reads part k of the state of the chains that have it.
func (x *interleaver) getPart(s engine.Session, result int, d tensor.DType, chains []*Chain, k int) error {
	part := anyPart(chains, k)
	if part == nil {
		return nil
	}
	if x.width == 1 {
		return s.Get(result, part)
	}
	all := x.buffer(x.width * len(part))
	if err := s.Get(result, all); err != nil {
		return err
	}
	for lane, c := range chains {
		if c != nil {
			gatherLane(c.parts[k], all, lane, x.width, d.Size())
		}
	}
	return nil
}

// first returns the first non-nil chain, which must exist.
func first(chains []*Chain) *Chain {
	for _, c := range chains {
		if c != nil {
			return c
		}
	}
	panic("chain: a pack without chains")
}

// scatterLane writes an array with elements of size bytes into one lane.
func scatterLane(all, array []byte, lane, width, size int) {
	at, step := lane*size, width*size
	switch size {
	case 8:
		for ; len(array) >= 8; array, at = array[8:], at+step {
			binary.LittleEndian.PutUint64(all[at:], binary.LittleEndian.Uint64(array))
		}
	case 4:
		for ; len(array) >= 4; array, at = array[4:], at+step {
			binary.LittleEndian.PutUint32(all[at:], binary.LittleEndian.Uint32(array))
		}
	default:
		for i, b := range array {
			all[at+i*step] = b
		}
	}
}

// gatherLane reads an array with elements of size bytes from one lane.
func gatherLane(array, all []byte, lane, width, size int) {
	at, step := lane*size, width*size
	switch size {
	case 8:
		for ; len(array) >= 8; array, at = array[8:], at+step {
			binary.LittleEndian.PutUint64(array, binary.LittleEndian.Uint64(all[at:]))
		}
	case 4:
		for ; len(array) >= 4; array, at = array[4:], at+step {
			binary.LittleEndian.PutUint32(array, binary.LittleEndian.Uint32(all[at:]))
		}
	default:
		for i := range array {
			array[i] = all[at+i*step]
		}
	}
}
