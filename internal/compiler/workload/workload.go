// Package workload estimates from a program's text how much it computes. The estimates depend on neither the machine nor
// the position, so decisions that change the draws may use them. They share one walk, and differ in their [Assumptions].
package workload

import (
	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// OfPart is the least work of a part of a program without loops, in simple operations on one number. It takes about 250 µs,
// next to which waking a thread costs little.
const OfPart = 2_000_000

// Assumptions are what an estimate needs beyond the program's text.
type Assumptions struct {
	// The price of one element of an instruction is that in byOp, or else transcendental or plain.
	plain, transcendental float64
	byOp                  map[tensor.Op]float64
	// inPlace says that indexing and updates cost nothing for the elements that they leave in place, such as the other
	// rows of a solver's tape.
	inPlace bool
	// minElements is the number of elements below which arithmetic becomes no cheaper.
	minElements float64
	// iterations returns the number of iterations of a While.
	iterations func(loop *tensor.Node) float64
}

// An Instruction is a node with its place in a program.
type Instruction struct {
	*tensor.Node
	Executions float64 // in one run of the outermost instruction
	Price      float64 // of one execution, without its regions
	InWhile    bool    // at any depth
}

// Of returns the cost of some instructions, including those in their regions.
func (a *Assumptions) Of(nodes ...*tensor.Node) float64 {
	return a.Sum(nodes, func(Instruction) bool { return true })
}

// Sum is Of for the instructions that counts accepts.
func (a *Assumptions) Sum(nodes []*tensor.Node, counts func(Instruction) bool) float64 {
	return a.sum(nodes, 1, false, counts)
}

// Walk visits the instructions that have a price, at any depth and in the order of the program.
func (a *Assumptions) Walk(nodes []*tensor.Node, visit func(Instruction)) {
	a.Sum(nodes, func(i Instruction) bool {
		visit(i)
		return true
	})
}

func (a *Assumptions) sum(nodes []*tensor.Node, executions float64, inWhile bool, counts func(Instruction) bool) (total float64) {
	for _, n := range nodes {
		price := a.Price(n)
		if price > 0 && counts(Instruction{Node: n, Executions: executions, Price: price, InWhile: inWhile}) {
			total += price
		}
		repeats := 1.0 // both branches of a Cond count
		switch n.Op {
		case tensor.OpScan:
			repeats = float64(n.Attr.Length)
		case tensor.OpWhile:
			repeats = a.iterations(n)
		}
		for _, r := range n.Regions {
			total += float64(repeats * a.sum(r.Nodes, executions*repeats, inWhile || n.Op == tensor.OpWhile, counts))
		}
	}
	return total
}

// Price returns the cost of one execution of an instruction, without its regions.
func (a *Assumptions) Price(n *tensor.Node) float64 {
	each, listed := a.byOp[n.Op]
	switch {
	case listed:
	case isTranscendental(n.Op):
		each = a.transcendental
	default:
		each = a.plain
	}
	return float64(each * a.elements(n))
}

func (a *Assumptions) elements(n *tensor.Node) float64 {
	if a.inPlace {
		switch n.Op {
		case tensor.OpTake, tensor.OpDynamicSlice:
			return float64(tensor.NumElements(n.Shape))
		case tensor.OpDynamicUpdate:
			return float64(n.In[1].Size())
		case tensor.OpScatter, tensor.OpScatterAdd:
			return float64(n.In[2].Size())
		}
	}
	if elements := cost.Of(n); elements > 0 {
		return max(elements, a.minElements)
	}
	return 0
}

// isTranscendental reports whether internal/compiler/expand turns an operation into a polynomial, as it does exp, log and lgamma.
func isTranscendental(op tensor.Op) bool {
	return (op >= tensor.OpExp && op <= tensor.OpSoftplus) || op == tensor.OpPow || op == tensor.OpAtan2 || op == tensor.OpLogAddExp
}
