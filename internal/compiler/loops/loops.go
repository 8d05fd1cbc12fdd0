// Package loops vectorises a loop over time steps, leaving only the true recurrence in a sequential Scan.
//
// This package is part of drey's implementation, and not meant for users.
//
// A time series model describes one step. Run as written, it would evaluate every operation and every density
// sequentially, although only the computation of the state depends on the previous step. This package therefore splits
// the instructions of a step. Loop invariants are computed once. Instructions that depend only on the step index, or on
// state that is known without running the loop (such as a latent variable), are vectorised over all steps (package
// vmap). The remainder runs in a Scan, and whatever follows from its results is vectorised again.
//
// The amount of work is the same and the results are bit-identical. The values of all steps are in memory at once, as
// they are for a gradient in any case.
package loops

import "github.com/drey-sampler/drey/pkg/tensor"

// largest is the maximum number of elements of a Value vectorised over all steps. If any Value exceeds it, everything
// that varies between steps stays in the Scan.
var largest = 1 << 26

// Run runs body for steps ≥ 1 steps. The parameters of body are the state and the step index, i32[]; its results are
// the next state and the step's outputs. Run returns the final state, and the outputs stacked along a new first axis.
func Run(body *tensor.Region, state []tensor.Value, steps int) (last, made []tensor.Value) {
	s := newSplit(body, state, steps)
	s.resolve()
	s.loop()
	s.compute(body.Results)
	nc := len(state)
	for k, v := range body.Results[:nc] {
		last = append(last, s.lastOf(k, v))
	}
	for _, v := range body.Results[nc:] {
		made = append(made, s.stacked(v))
	}
	return last, made
}
