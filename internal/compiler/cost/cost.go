// Package cost bounds the arithmetic cost of programs, which decides how they are compiled and where they run.
//
// This package is part of drey's implementation, and not meant for users.
package cost

import "github.com/drey-sampler/drey/pkg/tensor"

// Of returns a bound on the operations on single elements that an instruction is, without those in its regions.
func Of(n *tensor.Node) float64 {
	if n.Op == tensor.OpParam || n.Op == tensor.OpConst || n.Op == tensor.OpGet {
		return 0
	}
	most := size(n.Shape)
	for _, in := range n.In {
		most = max(most, size(in.Shape()))
	}
	switch n.Op {
	case tensor.OpDot: // each element of the result is a sum over what is contracted
		products := size(n.Shape)
		for _, axis := range n.Attr.Dot.ContractA {
			products *= float64(n.In[0].Shape()[axis])
		}
		return max(most, products)
	case tensor.OpCholesky, tensor.OpCholeskyVJP, tensor.OpTriangularSolve:
		a := n.In[0].Shape()
		most *= float64(a[len(a)-1])
	case tensor.OpSort, tensor.OpArgsort:
		most *= 32 // comparisons of an element
	}
	return most
}

// OfTurn returns the sum of Of over a region in which each loop turns once.
func OfTurn(r *tensor.Region) float64 {
	sum := 0.0
	for _, n := range r.Nodes {
		sum += Of(n)
		for _, inner := range n.Regions {
			sum += OfTurn(inner)
		}
	}
	return sum
}

func size(shape []int) float64 { return float64(tensor.NumElements(shape)) }
