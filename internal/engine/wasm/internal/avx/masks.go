package avx

import (
	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file loads booleans, which are bytes in memory and masks as wide as an element in registers.

// maskRegs are the registers of hoisted masks. They lie below sumRegs.
var maskRegs = []native.Reg{9, 8}

// loadMask loads the booleans of the current vector into r.
func (b *body) loadMask(r native.Reg, a schedule.Access) {
	load, equal, one := native.WidenBytes, b.f.equal, b.constant(1)
	switch {
	case inner(a) == 0:
		load, equal, one = vpbroadcastb, vpcmpeqb, b.constant(0x0101010101010101)
	case b.f == words:
		load = vpmovzxbd
	}
	b.V(load, r, 0, b.place(a, 0))
	if b.hasTwoRows() {
		upper := b.room()
		b.V(load, upper, 0, b.place(a, half))
		b.V(native.Insert128, r, r, native.Register(upper), 1)
	}
	b.V(equal, r, r, one)
}

// storeMask stores the masks of the current vector as booleans.
func (b *body) storeMask(to native.Operand, x native.Reg) {
	fromSigns := func(to native.Operand, count int) {
		b.Times(native.AX, native.AX, 0x204081) // a bit to each byte
		b.And32(native.AX, 0x01010101)
		b.StoreBytes(to, native.AX, count)
	}
	if b.f == doubles {
		b.Signs(native.AX, x)
		fromSigns(to, b.count)
		return
	}
	b.eachHalf(x, func(r native.Reg, first, count int) {
		b.V(vmovmskps, native.AX, 0, native.Register(r))
		fromSigns(moved(to, first), count)
	})
}

// hoistMasks loads the booleans that are constant along a row before its loop. They mark the padding of ragged slices,
// and would cost more than the arithmetic of a masked dot product. A long body has no registers to spare.
func (b *body) hoistMasks() {
	if len(b.l.Nodes) >= inTurn {
		return
	}
	b.masks = map[*schedule.Leaf]native.Reg{}
	for _, f := range b.l.Operands {
		if _, done := b.masks[f]; done || f.Scalar.IsValid() || f.Acc.DType != tensor.Bool || inner(f.Acc) != 0 || len(b.masks) == len(maskRegs) {
			continue
		}
		r := maskRegs[len(b.masks)]
		b.masks[f], b.reserved[r] = r, true
		b.loadMask(r, f.Acc)
	}
}
