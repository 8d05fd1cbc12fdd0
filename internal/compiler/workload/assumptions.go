package workload

// This file is the table of assumptions. Those that decide plans or the order of sums also decide the draws, so check a
// change with make same-draws.

import (
	"maps"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Upper bounds on the time of one element on wasm, several times the measured values.
const (
	PlainSeconds          = 2e-9
	TranscendentalSeconds = 40e-9
)

// Rough costs relative to an addition.
const (
	divisionCost       = 4
	transcendentalCost = 20 // the terms of a polynomial of internal/compiler/expand, and its range reduction
	latency            = 16 // elements that cost no more than one in a recurrence: 4 in a register, for 4 cycles
)

// Stand-ins for an unknown number of iterations. A short ODE solve takes about as many steps.
const (
	threadIterations  = 32
	profileIterations = 30
)

// Operations that some estimates take to be free.
var (
	control = []tensor.Op{tensor.OpWhile, tensor.OpScan, tensor.OpCond, tensor.OpCall}
	views   = []tensor.Op{tensor.OpBroadcast, tensor.OpReshape, tensor.OpSlice}
)

var (
	// Threads counts operations on single elements, to decide what is worth several threads.
	Threads = &Assumptions{
		plain:          1,
		transcendental: transcendentalCost,
		byOp:           prices{tensor.OpAtan2: 1, tensor.OpTranspose: 0, tensor.OpDynamicSlice: 0, tensor.OpIota: 0}.free(control, views),
		inPlace:        true,
		iterations:     typicalIterations,
	}

	// Profile is the typical cost of an instruction with its derivative, in additions. It divides a time among places that
	// can't be timed apart.
	Profile = profile(0)

	// Recurrence is Profile where each execution of an instruction waits for the previous one.
	Recurrence = profile(latency)

	// FixedSeconds bounds the time outside loops of unknown length. Every instruction but a loop pays for its largest array.
	FixedSeconds = &Assumptions{
		plain:          PlainSeconds,
		transcendental: TranscendentalSeconds,
		byOp:           prices{tensor.OpWhile: 0, tensor.OpScan: 0},
		iterations:     always(0),
	}

	// IterationSeconds bounds the time if each loop of unknown length makes one iteration. The plan measures their number.
	IterationSeconds = &Assumptions{
		plain:          PlainSeconds,
		transcendental: TranscendentalSeconds,
		byOp:           prices{tensor.OpStopGradient: 0}.free(control, views),
		inPlace:        true,
		iterations:     always(1),
	}
)

func profile(minElements float64) *Assumptions {
	divisions := prices{tensor.OpDiv: divisionCost, tensor.OpSqrt: divisionCost, tensor.OpRsqrt: divisionCost}
	return &Assumptions{
		plain:          1,
		transcendental: transcendentalCost,
		byOp:           divisions.free(control, views, []tensor.Op{tensor.OpStopGradient}),
		inPlace:        true,
		minElements:    minElements,
		iterations:     always(profileIterations),
	}
}

// prices holds the price of one element, by operation.
type prices map[tensor.Op]float64

// free returns p with some more operations, which cost nothing.
func (p prices) free(ops ...[]tensor.Op) prices {
	all := maps.Clone(p)
	for _, op := range slices.Concat(ops...) {
		all[op] = 0
	}
	return all
}

func always(iterations float64) func(*tensor.Node) float64 {
	return func(*tensor.Node) float64 { return iterations }
}

// typicalIterations uses what the text of a While says about its length.
func typicalIterations(loop *tensor.Node) float64 {
	bound := cost.BoundOf(loop)
	if bound.Limit > 0 && bound.Counted {
		return float64(bound.Limit)
	}
	if limit := max(float64(bound.Limit), batchedLimit(loop)); limit > 0 {
		return min(math.Sqrt(limit), threadIterations) // the geometric mean of the fewest and the most
	}
	return threadIterations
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
