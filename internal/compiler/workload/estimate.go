package workload

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/internal/compiler/lower"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// smallMatrix is the largest matrix order for which XLA factorises no faster than wasm.
const smallMatrix = 256

// An Estimate is the work of one run of a program, which an engine's costs turn into a time.
type Estimate struct {
	Seconds   float64 // its operations, as an upper bound on their time on wasm
	Algebra   float64 // the part of Seconds that is spent on small matrices, outside loops of unknown length
	Iteration float64 // the part that one iteration of each such loop takes
	Products  float64 // the part outside such loops that is spent on products, and on factorising and solving with large matrices

	// Kernels are those that a device launches one after another, if it fuses all elementwise operations and views into them.
	Kernels float64
	// The kernels read and write Bytes for each position, and SharedBytes of data however many positions are vectorised.
	Bytes, SharedBytes float64
}

// Of estimates a program whose first parameter is the position, if each loop of unknown length makes some iterations.
func Of(r *tensor.Region, iterations float64) (e Estimate) {
	isSmallAlgebra := func(i Instruction) bool { return isAlgebra(i.Op) && order(i.Node) <= smallMatrix }
	e.Algebra = FixedSeconds.Sum(r.Nodes, isSmallAlgebra)
	isProduct := func(i Instruction) bool { return i.Op == tensor.OpDot || (isAlgebra(i.Op) && !isSmallAlgebra(i)) }
	e.Products = FixedSeconds.Sum(r.Nodes, isProduct)
	e.Iteration = IterationSeconds.Sum(r.Nodes, func(i Instruction) bool { return i.InWhile })
	e.Seconds = FixedSeconds.Of(r.Nodes...) + float64(iterations*e.Iteration)
	everything := &Assumptions{plain: 1, iterations: always(iterations)}
	everything.Walk(r.Nodes, func(i Instruction) {
		switch {
		case i.Op == tensor.OpScan: // its counter, and the elementwise operations of its body
			e.Kernels += float64(i.Executions * float64(i.Attr.Length))
		case i.Op == tensor.OpWhile:
			e.Kernels += float64(i.Executions * iterations)
		case i.Op == tensor.OpCholesky:
			e.addKernels(r, i, lower.CholeskyKernels(order(i.Node)))
		case i.Op == tensor.OpCholeskyVJP:
			e.addKernels(r, i, lower.AdjointKernels)
		case i.Op.IsReduction() || slices.Contains(unfused, i.Op):
			e.addKernels(r, i, 1)
		}
	})
	return e
}

// unfused are the other operations that need a kernel of their own.
var unfused = []tensor.Op{tensor.OpCumsum, tensor.OpSort, tensor.OpArgsort, tensor.OpScatter, tensor.OpScatterAdd, tensor.OpDot, tensor.OpTriangularSolve}

// addKernels counts an instruction of the program r, which reads each operand and writes its result once.
func (e *Estimate) addKernels(r *tensor.Region, i Instruction, kernels int) {
	bytes := func(n *tensor.Node) float64 {
		return float64(i.Executions * float64(tensor.NumElements(n.Shape)) * float64(n.DType.Size()))
	}
	e.Kernels += float64(i.Executions * float64(kernels))
	e.Bytes += bytes(i.Node)
	for _, in := range i.In {
		for slices.Contains([]tensor.Op{tensor.OpBroadcast, tensor.OpReshape, tensor.OpTranspose, tensor.OpConvert}, in.Node().Op) {
			in = in.Node().In[0]
		}
		if n := in.Node(); n.Op == tensor.OpConst || slices.Index(r.Params, in) > 0 {
			e.SharedBytes += bytes(n)
		} else {
			e.Bytes += bytes(n)
		}
	}
}

// order returns the order of the matrix in a factorisation or a solve.
func order(n *tensor.Node) int { return n.In[0].Shape()[n.In[0].Rank()-1] }

// IsFineGrained reports whether a program has a long loop or very many instructions, and no large matrix operation. On
// a CPU, XLA's gradient then took 3 to 11 times as long as wasm's, for four chains of six models.
func IsFineGrained(r *tensor.Region) bool {
	const shortLoop, shortProgram = 8, 1000
	loop := func(n *tensor.Node) bool {
		return n.Op == tensor.OpWhile || n.Op == tensor.OpScan && n.Attr.Length > shortLoop
	}
	large := func(n *tensor.Node) bool {
		return (isAlgebra(n.Op) || n.Op == tensor.OpDot) && cost.Of(n) > smallMatrix*smallMatrix*smallMatrix
	}
	return (len(r.Nodes) > shortProgram || anyNode(r, loop)) && !anyNode(r, large)
}

// anyNode reports whether f holds for an instruction of a region, or of those inside it.
func anyNode(r *tensor.Region, f func(*tensor.Node) bool) bool {
	return slices.ContainsFunc(r.Nodes, func(n *tensor.Node) bool {
		return f(n) || slices.ContainsFunc(n.Regions, func(inner *tensor.Region) bool { return anyNode(inner, f) })
	})
}

func isAlgebra(op tensor.Op) bool {
	return op == tensor.OpCholesky || op == tensor.OpCholeskyVJP || op == tensor.OpTriangularSolve
}
