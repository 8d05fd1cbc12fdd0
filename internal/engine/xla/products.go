package xla

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file chooses how XLA's compiler for CPUs multiplies matrices. Within a kernel it emits a register-tiled product, but
// only of row-major operands [m, k] and [k, n]; other layouts get a scalar loop. Its library, Eigen, also blocks for the caches
// and has threads, but one call of it splits the sampler's loop into more than a hundred kernels.

// libraryProduct is the number of multiplications from which a product runs in the library. Such a product takes
// milliseconds, so kernel starts don't count, and its operands outgrow the caches.
const libraryProduct = 1 << 25

// product has the sizes of a dot-general: batch products of [m, k] and [k, n].
type product struct{ batch, m, k, n int }

// matrixProduct returns the sizes of an instruction, if it multiplies matrices of floats and neither is a vector.
func matrixProduct(n *tensor.Node) (product, bool) {
	if n.Op != tensor.OpDot || !n.DType.IsFloat() {
		return product{}, false
	}
	d, x, y := n.Attr.Dot, n.In[0], n.In[1]
	p := product{
		batch: sizeAlong(x, d.BatchA),
		m:     sizeAlong(x, freeAxes(x, d.BatchA, d.ContractA)),
		k:     sizeAlong(x, d.ContractA),
		n:     sizeAlong(y, freeAxes(y, d.BatchB, d.ContractB)),
	}
	return p, min(p.m, p.k, p.n) > 1
}

func sizeAlong(x tensor.Value, axes []int) int {
	size := 1
	for _, a := range axes {
		size *= x.Dim(a)
	}
	return size
}

// freeAxes returns the axes of an operand that are neither batched nor contracted.
func freeAxes(x tensor.Value, batch, contract []int) (free []int) {
	for a := range x.Rank() {
		if !slices.Contains(batch, a) && !slices.Contains(contract, a) {
			free = append(free, a)
		}
	}
	return free
}

// needsLibrary reports whether an instruction is a product that is to run in the library.
func needsLibrary(n *tensor.Node) bool {
	p, ok := matrixProduct(n)
	return ok && p.m*p.k*p.n >= libraryProduct
}

// rowMajorProducts transposes the operands of the other products. The simplifier moves transposes of data out of loops.
func rowMajorProducts(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	p, ok := matrixProduct(n)
	if !ok || needsLibrary(n) {
		return nil, false
	}
	d, x, y := n.Attr.Dot, in[0], in[1]
	x = x.Transpose(slices.Concat(d.BatchA, freeAxes(x, d.BatchA, d.ContractA), d.ContractA)...)
	y = y.Transpose(slices.Concat(d.BatchB, d.ContractB, freeAxes(y, d.BatchB, d.ContractB))...)
	if p.batch == 1 {
		x, y = x.Reshape(p.m, p.k), y.Reshape(p.k, p.n)
	} else {
		x, y = x.Reshape(p.batch, p.m, p.k), y.Reshape(p.batch, p.k, p.n)
	}
	return []tensor.Value{x.MatMul(y).Reshape(n.Shape...)}, true
}

// withScatter returns x by way of a scatter that writes nothing: so the loop around it is not one kernel. XLA does without a
// scatter of one element.
func withScatter(x tensor.Value) tensor.Value {
	flat := x.Reshape(x.Size())
	nowhere := tensor.In(x, tensor.Full(-1, 2))
	return flat.ScatterAdd(0, nowhere, tensor.In(x, tensor.Zeros(x.DType(), 2))).Reshape(x.Shape()...)
}
