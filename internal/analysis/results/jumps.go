package results

// This file summarises a run whose chains jump between modes: see store.Run.SampledModes.

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Jumps describes the modes between which a run's chains jump.
type Jumps struct {
	// Modes are indexed by the statistic "mode". Mass is by Laplace's method, and Error is the standard error of Draws. Near
	// is "" if no stored site differs.
	Modes    []store.ModeMass `json:"modes"`
	Switches int              `json:"switches"` // how often a chain's draw was in another mode than its previous one
	// Between has the labels of the parameters whose means lie between the modes, far from each.
	Between []string `json:"means_between_modes"`
}

// betweenDeviations is how many of its own standard deviations a mean must lie from each mode. Derived: a normal mode has
// less than a seventh of its height there.
const betweenDeviations = 2

// DrawnModes returns the mode of each draw, by chain, or nil unless the chains jump.
func DrawnModes(d Draws) ([][]float64, error) { return verdict.DrawnModes(withStatistics{d}) }

// jumpsOf returns nil unless the chains jump.
func jumpsOf(d Draws) (*Jumps, error) {
	drawn, err := DrawnModes(d)
	if drawn == nil {
		return nil, err
	}
	run := d.Run()
	j := &Jumps{Between: []string{}}
	total := 0.0
	for _, m := range run.SampledModes {
		total += math.Exp(float64(m.LogMassRatio))
	}
	for k, m := range run.SampledModes {
		inside := indicator(drawn, k)
		j.Modes = append(j.Modes, store.ModeMass{
			Near:  locate(run.SampledModes, k),
			Mass:  store.Float(math.Exp(float64(m.LogMassRatio)) / total),
			Draws: store.Float(numeric.Mean(slices.Concat(inside...))),
			Error: store.Float(diag.MCSEMean(inside)),
		})
	}
	for _, chain := range drawn {
		for i := 1; i < len(chain); i++ {
			if chain[i] != chain[i-1] {
				j.Switches++
			}
		}
	}
	sites := slices.DeleteFunc(slices.Clone(run.Schema.Sites), func(site store.Site) bool {
		return site.Kind == store.Auxiliary || site.Kind == store.Discrete
	})
	parameters := parametersOf(sites)
	return j, eachBatch(d, sites, d.Len(store.Sampling), func(first int, draws [][][]float64) error {
		for i, x := range draws {
			if meanIsBetween(x, drawn, len(j.Modes)) {
				j.Between = append(j.Between, parameters[first+i].Label)
			}
		}
		return nil
	})
}

// indicator returns 1 for each draw in mode k, and 0 for the others.
func indicator(drawn [][]float64, k int) [][]float64 {
	out := make([][]float64, len(drawn))
	for c, chain := range drawn {
		out[c] = make([]float64, len(chain))
		for i, mode := range chain {
			if int(mode) == k {
				out[c][i] = 1
			}
		}
	}
	return out
}

// locate returns the values that tell mode k from the first, as in "mu = 1.5, tau = 0.2". The first gets the most telling
// one against each of the others, too.
func locate(modes []store.SampledMode, k int) string {
	parameters := modes[k].Parameters
	if k > 0 {
		return valuesAt(parameters, func(p store.ModeParameter) (at, other store.Float) { return p.Value, p.Main })
	}
	parameters = nil
	for i, m := range modes[1:] {
		for rank, p := range m.Parameters {
			named := slices.ContainsFunc(parameters, func(q store.ModeParameter) bool { return q.Label == p.Label })
			if (i == 0 || rank == 0) && !named {
				parameters = append(parameters, p)
			}
		}
	}
	return valuesAt(parameters, func(p store.ModeParameter) (at, other store.Float) { return p.Main, p.Value })
}

func valuesAt(parameters []store.ModeParameter, sides func(store.ModeParameter) (at, other store.Float)) string {
	var all []string
	for _, p := range parameters {
		all = append(all, fmt.Sprintf("%s = %s", p.Label, verdict.Location(sides(p))))
	}
	return strings.Join(all, ", ")
}

// meanIsBetween reports whether the mean of draws [chain][draw] is far from each of their modes. That of an indicator is a
// probability, and never is.
func meanIsBetween(draws, drawn [][]float64, modes int) bool {
	byMode, isIndicator := make([][]float64, modes), true
	for c, chain := range draws {
		for i, x := range chain {
			if k := int(drawn[c][i]); k >= 0 && k < modes {
				byMode[k] = append(byMode[k], x)
			}
			isIndicator = isIndicator && (x == 0 || x == 1)
		}
	}
	mean := numeric.Mean(slices.Concat(byMode...))
	below, above := false, false
	for _, x := range byMode {
		if len(x) < 2 {
			continue
		}
		offset := numeric.Mean(x) - mean
		if !(math.Abs(offset) > betweenDeviations*numeric.SD(x)) || math.Abs(offset) < 1e-9*math.Abs(mean) { // as for a constant
			return false
		}
		below, above = below || offset < 0, above || offset > 0
	}
	return below && above && !isIndicator
}

// jumpsObject returns the value of "jumps" in the JSON, or nil.
func (s *Summary) jumpsObject() any {
	if s.Jumps == nil {
		return nil
	}
	return s.Jumps
}
