package results

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/store"
)

// mostStates is how many values a discrete variable has at most that are shown with their probabilities; one of more values is a number, with a mean.
const mostStates = 12

// described returns p with what its draws are like: of a discrete variable one parameter for each value that it takes, whose mean is its probability.
func (p *Parameter) described(w *diag.Workspace, draws [][]float64, prob float64, diverged diverged) []Parameter {
	states := statesOf(draws)
	if p.Kind != store.Discrete || len(states) == 0 {
		p.describe(w, draws, prob, diverged)
		return []Parameter{*p}
	}
	out := make([]Parameter, len(states))
	is := make([][]float64, len(draws))
	for i, state := range states {
		for c, chain := range draws {
			is[c] = make([]float64, len(chain))
			for d, x := range chain {
				if x == state {
					is[c][d] = 1
				}
			}
		}
		value := strconv.FormatFloat(state, 'g', -1, 64)
		out[i] = *p
		out[i].Name, out[i].Label = fmt.Sprintf("%s=%s", p.Name, value), fmt.Sprintf("%s = %s", p.Label, value)
		out[i].describe(w, is, prob, diverged)
	}
	return out
}

// statesOf returns the values that draws have, ascending, or none where there are more than mostStates.
func statesOf(draws [][]float64) []float64 {
	var out []float64
	for _, chain := range draws {
		for _, x := range chain {
			if i, found := slices.BinarySearch(out, x); !found {
				if out = slices.Insert(out, i, x); len(out) > mostStates || x != x {
					return nil
				}
			}
		}
	}
	return out
}
