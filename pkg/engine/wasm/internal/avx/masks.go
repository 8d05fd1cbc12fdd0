package avx

import (
	"github.com/drey-sampler/drey/pkg/engine/native"
	"github.com/drey-sampler/drey/pkg/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file loads booleans, which are bytes in memory and 64-bit masks in registers.

// maskRegs are the registers of hoisted masks. They lie below sumRegs.
var maskRegs = []native.Reg{9, 8}

// loadMask loads the booleans of the current vector into r.
func (b *body) loadMask(r native.Reg, a schedule.Access) {
	b.V(native.WidenBytes, r, 0, b.place(a, 0))
	if inner(a) == 0 {
		b.V(native.Spread, r, 0, native.Register(r), 0)
	}
	b.V(native.EqualQ, r, r, b.constant(1))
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
