package meter

// This file attributes the instructions of a log density to its source, and estimates their relative costs.

import (
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/cost"
)

// Attribution is a log density whose instructions belong to labelled places: lines, sites or profile blocks.
type Attribution struct {
	Density *tensor.Func // (position, columns of the model, if it takes any) → f[]
	Labels  []string     // in the order of the source
	// Shares returns the fraction of an instruction of Density's body that belongs to each place.
	Shares func(*tensor.Node) Shares
	// Origins returns the places that a While or a Call, at any depth, may stem from.
	Origins func(*tensor.Node) []string
}

// Shares holds positive fractions by label. Nested places make them add up to more than 1.
type Shares map[string]float64

// Rough costs of an operation with its derivative, relative to an addition.
const (
	divisionCost       = 4
	transcendentalCost = 20 // the terms of a polynomial of pkg/tensor/expand, and its range reduction
	assumedIterations  = 30 // of a solver or a loop of unknown length
	latency            = 16 // elements that cost no more than one in a recurrence: 4 in a register, for 4 cycles
)

// Estimate returns the typical cost of an instruction with its regions, in additions. It divides a time among places that
// can't be timed apart. recurrent says that each run of the instruction waits for the previous one.
func Estimate(n *tensor.Node, recurrent bool) float64 {
	inside := 0.0
	for _, r := range n.Regions {
		for _, inner := range r.Nodes {
			inside += Estimate(inner, recurrent)
		}
	}
	elements := Elements(n)
	switch {
	case n.Op == tensor.OpScan:
		return float64(float64(n.Attr.Length) * inside)
	case n.Op == tensor.OpWhile:
		return float64(assumedIterations * inside)
	case n.Op.HasRegions():
		return inside
	case elements == 0, n.Op == tensor.OpTake, n.Op == tensor.OpDynamicSlice, n.Op.IsUpdate():
		return elements
	case recurrent:
		elements = max(elements, latency)
	}
	switch {
	case IsTranscendental(n.Op):
		return float64(transcendentalCost * elements)
	case n.Op == tensor.OpDiv, n.Op == tensor.OpSqrt, n.Op == tensor.OpRsqrt:
		return float64(divisionCost * elements)
	}
	return elements
}

// Elements is cost.Of without the elements that an instruction leaves in place, such as the other rows of a solver's tape.
func Elements(n *tensor.Node) float64 {
	switch n.Op {
	case tensor.OpReshape, tensor.OpBroadcast, tensor.OpSlice, tensor.OpStopGradient,
		tensor.OpWhile, tensor.OpCond, tensor.OpScan, tensor.OpCall:
		return 0
	case tensor.OpTake, tensor.OpDynamicSlice:
		return float64(tensor.NumElements(n.Shape))
	case tensor.OpDynamicUpdate:
		return float64(n.In[1].Size())
	case tensor.OpScatter, tensor.OpScatterAdd:
		return float64(n.In[2].Size())
	}
	return cost.Of(n)
}

// IsTranscendental reports whether pkg/tensor/expand turns an operation into a polynomial, as it does exp, log and lgamma.
func IsTranscendental(op tensor.Op) bool {
	return (op >= tensor.OpExp && op <= tensor.OpSoftplus) || op == tensor.OpPow || op == tensor.OpAtan2 || op == tensor.OpLogAddExp
}

// Walk calls visit for an instruction and, if that returns true, for those in its regions.
func Walk(n *tensor.Node, visit func(*tensor.Node) bool) {
	if !visit(n) {
		return
	}
	for _, r := range n.Regions {
		for _, inner := range r.Nodes {
			Walk(inner, visit)
		}
	}
}
