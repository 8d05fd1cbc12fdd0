//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

import (
	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/internal/engine/xla/internal/pjrt"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// On a CPU a loop is one kernel, and so one function of LLVM, whose time to optimise grows faster than its length. A long
// loop is therefore split into XLA's usual small kernels, if its arrays are so large that starting those costs little.
const (
	// longLoop is the number of instructions from which a loop is split. Tuned: the mapped sampler of the benchmark model
	// "crossed" has 1,600, and compiles in 70 % of the time.
	longLoop = 1500
	// kernelWork is the least mean number of arithmetic operations per instruction. Tuned: with 32 chains "bym2" and "slopes"
	// have about 2,500 and compile in half the time when split, whereas four chains of HMCECS have 600 and take twice as long.
	kernelWork = 1500
)

// smallKernels are the options of a program with many kernels. XLA's newer emitters run MLIR and LLVM once for each.
var smallKernels = []pjrt.Option{
	{Name: "xla_cpu_use_fusion_emitters", Value: false},
	{Name: "xla_cpu_parallel_codegen_split_count", Value: 1},
}

// isSplit reports whether an instruction is a loop that is to be split.
func isSplit(n *tensor.Node) bool {
	if n.Op != tensor.OpWhile {
		return false
	}
	instructions, work := arithmetic(n.Regions[1])
	return instructions >= longLoop && work >= kernelWork*instructions
}

// arithmetic counts the instructions of a region and its arithmetic on elements, with each inner loop run once. Unlike
// cost.OfTurn it leaves out moves, where writing one draw would count as the whole buffer.
func arithmetic(r *tensor.Region) (instructions, work float64) {
	for _, n := range r.Nodes {
		instructions++
		if n.Op == tensor.OpDot || n.Op.IsUnary() || n.Op.IsBinary() {
			work += cost.Of(n)
		}
		for _, inner := range n.Regions {
			more, moreWork := arithmetic(inner)
			instructions += more
			work += moreWork
		}
	}
	return instructions, work
}

// splitLoop copies a loop, and passes its condition c through a sort of [c, c + 1]. XLA has no option for a single
// loop, but it makes no kernel of one that contains a sort.
func splitLoop(n *tensor.Node, in []tensor.Value, env tensor.Env, rule tensor.Rule) []tensor.Value {
	return tensor.WhileN(in,
		func(carry []tensor.Value) tensor.Value {
			more := tensor.CopyRegion(n.Regions[0], env, carry, rule)[0]
			return more.Convert(tensor.I32).BroadcastTo(2).Add(tensor.Iota(tensor.I32, 0, 2)).Sort(0).At(0).Ne(0)
		},
		func(carry []tensor.Value) []tensor.Value { return tensor.CopyRegion(n.Regions[1], env, carry, rule) })
}
