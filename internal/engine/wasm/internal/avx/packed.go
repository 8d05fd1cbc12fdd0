package avx

import (
	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
)

// This file writes loops over packed arrays (see schedule.Limits.IsPacked), whose rows are too short to keep a processor busy.
// Each turn takes several rows, and a vector of words has two rows of four.

// isPacked reports whether a loop is over packed arrays, and has no reduction.
func (b *body) isPacked() bool {
	l := b.l
	return l.Plan.Options.Limits.IsPacked(l.Dims) && len(l.Sums)+len(l.Folds) == 0
}

// packedRows writes the loop over count rows.
func (b *body) packedRows(count int) {
	b.width = b.l.Dims[1]
	rows := mostUnits * b.f.per / b.width // of a turn
	if turns := count / rows; turns > 0 {
		b.Zero(native.DX)
		top := b.Here()
		b.vectors(mostUnits, b.f.per)
		for _, p := range b.order {
			if p.outer[0] != 0 {
				b.AddInt(p.reg, rows*p.outer[0])
			}
		}
		b.AddInt(native.DX, 1)
		b.While(native.DX, turns, top)
	}
	for left := count % rows * b.width; left > 0; left -= b.f.per {
		b.vectors(1, min(left, b.f.per))
		b.vector++
	}
}

// hasTwoRows reports whether the halves of the current vector are different rows.
func (b *body) hasTwoRows() bool { return b.width > 0 && b.count > b.width }

// twoRows returns where the two rows of an access are.
func (b *body) twoRows(a schedule.Access) native.Operand {
	place := func(k int) native.Operand { return b.place(a, k) }
	switch {
	case inner(a) == 4 && a.Strides[0] == 4*half:
		return place(0)
	case inner(a) == 4 && a.Strides[0] == 0:
		r := b.room()
		b.V(native.Broadcast128, r, 0, place(0))
		return native.Register(r)
	}
	return native.Register(b.halves(inner(a), place))
}

// halves returns a register with two rows of words, within each of which the places are stride bytes apart.
func (b *body) halves(stride int, place func(k int) native.Operand) native.Reg {
	if stride != 0 && stride != 4 {
		return b.gatherWords(place)
	}
	r := b.room()
	if stride == 4 {
		b.V(vmovupsLoad.Half(), r, 0, place(0))
		b.V(native.Insert128, r, r, place(half), 1)
		return r
	}
	upper := b.room()
	b.V(vbroadcastss, r, 0, place(0))
	b.V(vbroadcastss, upper, 0, place(half))
	b.V(vblendps, r, r, native.Register(upper), 0xf0)
	return r
}
