package pilot

// This file has a short pilot on all rows, for a map that was fitted to a subsample. Its chains share each pass.

import (
	"iter"
	"math"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

const (
	// The step size is estimated from sharedTrajectories, which know the share of rejections to about a quarter.
	sharedTrajectories = 32
	// A round whose mean probability of a rejection exceeds tooManyRejections says only that the step is far too long.
	tooManyRejections = 0.6
)

// Retune moves chains from some points into the density of a pass, and shortens Step until they have the Target acceptance
// rate there. It stops early if they are TooSlow.
func (c *Chains) Retune(pass marginal.Pass, points [][]float64) (err error) {
	if c.States, err = evaluate(pass, points); err != nil {
		return err
	}
	longest := c.Step
	// Rejections grow as the square of the step, so rounds with different steps estimate one constant.
	rejections, squares := 0.0, 0.0
	for made := 0; made < sharedTrajectories && !c.TooSlow(); {
		rejection, err := c.sharedRound(pass)
		if err != nil {
			return err
		}
		if rejection > tooManyRejections {
			c.Step /= maxStepChange
			continue
		}
		made += len(c.States)
		rejections += rejection
		squares += vec.Square(c.Step)
		c.Step = min(longest, stepFactor(rejections/squares, 1-c.Target))
	}
	return nil
}

func evaluate(pass marginal.Pass, points [][]float64) (states []State, _ error) {
	values, gradients, err := pass(points)
	for i, value := range values {
		states = append(states, State{Q: points[i], Gradient: gradients[i], Value: value})
	}
	return states, err
}

// sharedChain is a transition in progress: a coroutine that yields each point whose State it needs.
type sharedChain struct {
	next   func() ([]float64, bool)
	answer State
}

// sharedRound makes a transition of each chain, and estimates the probability of a rejection. In equilibrium that is the
// mean of tanh(|ΔH|/2), by detailed balance. The estimate has little variance, and counts large gains of energy as errors too.
func (c *Chains) sharedRound(pass marginal.Pass) (rejection float64, _ error) {
	var running []*sharedChain
	for i, from := range c.States {
		chain := &sharedChain{}
		t := c.drawTrajectory(c.random, from, c.Step)
		next, stop := iter.Pull(func(yield func([]float64) bool) {
			t.density = func(q []float64) State {
				if !yield(q) {
					return State{Value: math.NaN()}
				}
				return chain.answer
			}
			to, energyError := t.run()
			if c.random.Float64() < acceptance(energyError) {
				c.States[i] = to
			}
			a := acceptance(math.Abs(energyError))
			rejection += (1 - a) / (1 + a) / float64(len(c.States))
		})
		defer stop()
		chain.next = next
		running = append(running, chain)
	}
	for {
		var waiting []*sharedChain
		var points [][]float64
		for _, chain := range running {
			if q, ok := chain.next(); ok {
				waiting = append(waiting, chain)
				points = append(points, q)
			}
		}
		if len(waiting) == 0 {
			return rejection, nil
		}
		states, err := evaluate(pass, points)
		if err != nil {
			return 0, err
		}
		for i, chain := range waiting {
			chain.answer = states[i]
		}
	}
}
