package prepared

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// gradientBound returns plan.Facts.GradientSeconds of a form of the model.
func gradientBound(run *model.Reduced, loops plan.Loops) float64 {
	return workOf(run.LogDensity.Body).seconds(loops)
}

// work holds upper bounds on the time of one run of a program on wasm, in seconds.
type work struct {
	fixed     float64 // outside loops of unknown length
	algebra   float64 // the part of fixed that is spent on matrices too small for XLA to be faster on a CPU
	iteration float64 // of one iteration of each such loop
}

// seconds returns the whole time. The programs that derive from a model share its loops, and so its count.
func (w work) seconds(loops plan.Loops) float64 {
	return w.fixed + float64(loops.Iterations*w.iteration)
}

// smallMatrix is the largest matrix order for which XLA factorises no faster than wasm.
const smallMatrix = 256

// workOf statically bounds the time of one run of a program on wasm.
func workOf(r *tensor.Region) work {
	isSmallAlgebra := func(i workload.Instruction) bool {
		return isAlgebra(i.Op) && i.In[0].Shape()[i.In[0].Rank()-1] <= smallMatrix
	}
	return work{
		fixed:     workload.FixedSeconds.Of(r.Nodes...),
		algebra:   workload.FixedSeconds.Sum(r.Nodes, isSmallAlgebra),
		iteration: workload.IterationSeconds.Sum(r.Nodes, func(i workload.Instruction) bool { return i.InWhile }),
	}
}

// isFineGrained reports whether a program has a long loop or very many instructions, and no large matrix operation. On
// a CPU, XLA's gradient then took 3 to 11 times as long as wasm's, for four chains of six models.
func isFineGrained(r *tensor.Region) bool {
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
