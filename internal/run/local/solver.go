package local

import (
	"errors"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// Where an ODE solver gives up or the model rejects, trajectories diverge at any step size. To detect that, the model
// is run at points extrapolated from regular draws through divergent ones.
const (
	solverDraws   = 16 // divergent and regular, each
	extrapolation = 2  // extrapolation factor
)

// solverNote says which solver gives up near divergent transitions, and what to do. It is "" if none does, or if that
// cannot be determined.
func solverNote(p *prepared.Sampler, d results.Draws) (note string, err error) {
	watch, err := model.WatchSolvers(p.Bundle.SiteLogDensity)
	if watch == nil || err != nil || p.Bundle.Unconstrain == nil {
		return "", err
	}
	points, err := beyondDivergences(p, d)
	if len(points) == 0 || err != nil {
		return "", err
	}
	ends, err := compiled.NewEvaluator(p.Engines.Main, watch, p.Model.Columns...)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, ends.Close()) }()
	for _, x := range points {
		out, err := ends.At(x)
		if err != nil {
			return "", err
		}
		if why := model.SolverGaveUp(watch, out); why != "" {
			return "Note: some transitions diverged where " + why + ".", nil
		}
	}
	return "", nil
}

// beyondDivergences returns positions that are extrapolated from regular draws through divergent ones.
func beyondDivergences(p *prepared.Sampler, d results.Draws) (points [][]float64, err error) {
	divergent, regular, err := divergentAndRegular(d)
	if len(divergent) == 0 || len(regular) == 0 || err != nil {
		return nil, err
	}
	at, err := fitted.NewPositions(p, d)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, at.Close()) }()
	for i, from := range divergent {
		other := regular[i%len(regular)]
		x, err1 := at.At(from[0], from[1])
		y, err2 := at.At(other[0], other[1])
		if err = errors.Join(err1, err2); err != nil {
			return nil, err
		}
		for k := range x {
			x[k] += extrapolation * (x[k] - y[k])
		}
		points = append(points, x)
	}
	return points, nil
}

// divergentAndRegular returns some divergent and some regular draws, each as chain and index.
func divergentAndRegular(d results.Draws) (divergent, regular [][2]int, err error) {
	stat, err := d.Stat("diverging", store.Sampling)
	if err != nil {
		return nil, nil, err
	}
	chains, err := stat.Element(0)
	if err != nil {
		return nil, nil, err
	}
	for c, draws := range chains {
		for i, diverged := range draws {
			switch {
			case diverged != 0 && len(divergent) < solverDraws:
				divergent = append(divergent, [2]int{c, i})
			case diverged == 0 && len(regular) < solverDraws && i%max(1, len(draws)/4) == 0:
				regular = append(regular, [2]int{c, i})
			}
		}
	}
	return divergent, regular, nil
}

// diagnoseSolvers passes solverNote to Config.Notice. A failure of the diagnosis does not fail the run.
func diagnoseSolvers(p *prepared.Sampler, r *Result) {
	if p.Config.Notice == nil || r == nil {
		return
	}
	if note, err := solverNote(p, r.Draws); err == nil && note != "" {
		p.Config.Notice(note)
	}
}
