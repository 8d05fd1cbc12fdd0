// Package workload estimates from a program's text how much it computes, to decide what is worth several threads. The
// estimates depend on neither the machine nor the position, so decisions that change the order of sums may use them.
package workload

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/cost"
)

// assumedIterations stands in for an unknown number of iterations. A short ODE solve takes about as many steps.
const assumedIterations = 32

// functionOperations is about the number of operations to which exp, log and their relatives expand.
const functionOperations = 20

// Of estimates the operations on single elements of an instruction, including those in its regions.
func Of(n *tensor.Node) (work float64) {
	Walk(n, func(_ *tensor.Node, executions, each float64) { work += float64(executions * each) })
	return work
}

// Walk visits the instructions of n that compute something, with estimates of how often each is executed and of its
// operations in one execution.
func Walk(n *tensor.Node, visit func(n *tensor.Node, executions, each float64)) { walk(n, 1, visit) }

func walk(n *tensor.Node, executions float64, visit func(*tensor.Node, float64, float64)) {
	if each := operations(n); each > 0 {
		visit(n, executions, each)
	}
	for _, r := range n.Regions {
		inner := executions * iterations(n)
		for _, m := range r.Nodes {
			walk(m, inner, visit)
		}
	}
}

func iterations(n *tensor.Node) float64 {
	switch n.Op {
	case tensor.OpScan:
		return float64(n.Attr.Length)
	case tensor.OpWhile:
		bound := cost.BoundOf(n)
		if bound.Limit > 0 && bound.Counted {
			return float64(bound.Limit)
		}
		if limit := max(float64(bound.Limit), batchedLimit(n)); limit > 0 {
			return min(math.Sqrt(limit), assumedIterations) // the geometric mean of the fewest and the most
		}
		return assumedIterations
	}
	return 1
}

// batchedLimit returns the limit on a counter in a loop that vmap has batched, or 0. Such a loop computes its condition in
// its body, and carries it first.
func batchedLimit(loop *tensor.Node) float64 {
	body := loop.Regions[1]
	var limit func(test *tensor.Node) float64
	limit = func(test *tensor.Node) float64 {
		switch test.Op {
		case tensor.OpAnd:
			return max(limit(test.In[0].Node()), limit(test.In[1].Node()))
		case tensor.OpBroadcast:
			return limit(test.In[0].Node())
		case tensor.OpLt:
			counter := test.In[0]
			if c, ok := tensor.Static(test.In[1]); ok && counter.Rank() == 0 && slices.Contains(body.Results, counter) {
				return c[0]
			}
		}
		return 0
	}
	if len(body.Results) == 0 || loop.Regions[0].Results[0].Node().Op != tensor.OpReduceAny {
		return 0
	}
	return limit(body.Results[0].Node())
}

// operations is cost.Of for an engine in which views are free, and updates are made in place.
func operations(n *tensor.Node) float64 {
	switch n.Op {
	case tensor.OpBroadcast, tensor.OpReshape, tensor.OpTranspose, tensor.OpSlice, tensor.OpDynamicSlice, tensor.OpIota:
		return 0
	case tensor.OpTake:
		return float64(tensor.NumElements(n.Shape))
	case tensor.OpDynamicUpdate:
		return float64(n.In[1].Size())
	case tensor.OpScatter, tensor.OpScatterAdd:
		return float64(n.In[2].Size())
	}
	if n.Op.HasRegions() {
		return 0
	}
	if (n.Op >= tensor.OpExp && n.Op <= tensor.OpSoftplus) || n.Op == tensor.OpPow || n.Op == tensor.OpLogAddExp {
		return float64(functionOperations * cost.Of(n))
	}
	return cost.Of(n)
}
