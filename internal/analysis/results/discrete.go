package results

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/pkg/diag"
)

// maxStates is the largest number of values of a discrete variable that are shown as probabilities. With more, it is
// summarised as a number.
const maxStates = 12

// probabilities returns one Parameter per value of a discrete variable, whose mean is that value's probability, or nil
// if it has too many values.
func (p *Parameter) probabilities(w *diag.Workspace, draws [][]float64, prob float64, diverged divergenceStarts) []Parameter {
	states := statesOf(draws)
	if len(states) == 0 {
		return nil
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

// expand replaces each parameter by its probabilities, if it has any.
func expand(parameters []Parameter, probabilities [][]Parameter) (out []Parameter) {
	for i, some := range probabilities {
		if some == nil {
			some = parameters[i : i+1]
		}
		out = append(out, some...)
	}
	return out
}

// statesOf returns the distinct values of the draws in ascending order, or nil if there are more than maxStates.
func statesOf(draws [][]float64) []float64 {
	var out []float64
	for _, chain := range draws {
		for _, x := range chain {
			if i, found := slices.BinarySearch(out, x); !found {
				if out = slices.Insert(out, i, x); len(out) > maxStates || x != x {
					return nil
				}
			}
		}
	}
	return out
}
