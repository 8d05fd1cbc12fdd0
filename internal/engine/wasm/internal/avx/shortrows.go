package avx

import (
	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file unrolls short rows, such as the regions of a renewal equation side by side, and keeps their column sums in
// registers. Otherwise each row would wait for the stores of the one before.

// hasShortRows reports whether the loop has a short body, and no more vectors in a row than there are registers for sums.
func (b *body) hasShortRows() bool {
	dims := b.l.Dims
	return len(dims) > 1 && !b.flat && dims[len(dims)-1] <= b.f.per*len(sumRegs) && len(b.l.Nodes) < inTurn
}

// eachVector calls f for each vector of a short row, with the number of its elements.
func (b *body) eachVector(f func(count int)) {
	n := b.l.Dims[len(b.l.Dims)-1]
	for b.vector = range (n + b.f.per - 1) / b.f.per {
		f(min(b.f.per, n-b.f.per*b.vector))
	}
	b.vector = 0
}

// columnSums returns the loop's only reduction if that adds up short rows, and otherwise nil. Vector i of it is in sumRegs[i].
func (b *body) columnSums() *schedule.Fold {
	if !b.hasShortRows() || len(b.l.Dims) != 2 || len(b.l.Folds) != 1 || len(b.l.Sums) > 0 {
		return nil
	}
	f := b.l.Folds[0]
	if f.Node.Op != tensor.OpReduceSum || f.Node.DType != tensor.F64 || f.Acc.Strides[0] != 0 || inner(f.Acc) != 8 {
		return nil
	}
	return f
}

// withColumnSums calls rows, which writes the loop, with any column sums in registers.
func (b *body) withColumnSums(rows func()) {
	f := b.columnSums()
	if f == nil {
		rows()
		return
	}
	at := func() native.Operand { return native.At(native.Memory, f.Acc.Addr+32*b.vector) }
	b.eachVector(func(int) {
		b.reserved[sumRegs[b.vector]] = true
		b.Load(sumRegs[b.vector], at())
	})
	rows()
	b.eachVector(func(count int) { b.StoreFirst(at(), sumRegs[b.vector], count) })
}
