package local

import (
	"errors"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Where a solver of differential equations gives up the density is NaN, and trajectories that come there diverge: no step size helps. So it is tried beyond
// draws whose transitions diverged, as seen from others.
const (
	solverDraws = 16 // of each sort
	beyond      = 2  // how far, in distances between draws
)

// solverNote says which solver gives up near divergent transitions and what to do, "" where none does, or what it takes to know is not there.
func solverNote(p *plan.Plan, d results.Draws) (note string, err error) {
	watch, err := model.WatchSolvers(p.Bundle.SiteLogDensity)
	if watch == nil || err != nil || p.Bundle.Unconstrain == nil {
		return "", err
	}
	apart, others, err := drawsOfBoth(d)
	if len(apart) == 0 || len(others) == 0 || err != nil {
		return "", err
	}
	var columns [][]byte
	for _, c := range p.Model.Columns {
		columns = append(columns, c.Bytes)
	}
	at, err := newPositions(p, d, columns)
	if err != nil {
		return "", err
	}
	ends, err := chain.NewEvaluator(p.Engine, watch)
	if err != nil {
		return "", errors.Join(err, at.unconstrain.Close())
	}
	defer func() { err = errors.Join(err, at.unconstrain.Close(), ends.Close()) }()
	for i, c := range columns {
		err = errors.Join(err, ends.Put(1+i, c))
	}
	for i, from := range apart {
		x, err1 := at.of(from)
		y, err2 := at.of(others[i%len(others)])
		if err = errors.Join(err, err1, err2); err != nil {
			return "", err
		}
		for k := range x {
			x[k] += beyond * (x[k] - y[k])
		}
		position := tensor.ArrayOf(watch.In[0].DType, watch.In[0].Shape, x)
		if err = errors.Join(ends.Put(0, engine.Bytes(position)), ends.Run()); err != nil {
			return "", err
		}
		if why := model.SolverGaveUp(watch, ends.Results()); why != "" {
			return "Note: some transitions diverged where " + why + ".", nil
		}
	}
	return "", nil
}

// drawsOfBoth returns draws whose transitions diverged, and others: chain and number of each.
func drawsOfBoth(d results.Draws) (apart, others [][2]int, err error) {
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
			case diverged != 0 && len(apart) < solverDraws:
				apart = append(apart, [2]int{c, i})
			case diverged == 0 && len(others) < solverDraws && i%max(1, len(draws)/4) == 0:
				others = append(others, [2]int{c, i})
			}
		}
	}
	return apart, others, nil
}

// positions finds draws on unconstrained space.
type positions struct {
	unconstrain *chain.Evaluator
	in          []tensor.Param // the sites
	sites       []results.Array
}

func newPositions(p *plan.Plan, d results.Draws, columns [][]byte) (*positions, error) {
	program := p.Bundle.Unconstrain
	x := &positions{in: program.In[:len(program.In)-len(columns)]}
	for _, in := range x.in {
		_, name, _ := strings.Cut(in.Name, ":")
		site, err := d.Site(name, store.Sampling)
		if err != nil {
			return nil, err
		}
		x.sites = append(x.sites, site)
	}
	var err error
	if x.unconstrain, err = chain.NewEvaluator(p.Engine, program); err != nil {
		return nil, err
	}
	for i, c := range columns {
		err = errors.Join(err, x.unconstrain.Put(len(x.in)+i, c))
	}
	return x, err
}

func (x *positions) of(draw [2]int) ([]float64, error) {
	for i, in := range x.in {
		values := make([]float64, tensor.NumElements(in.Shape))
		if err := x.sites[i].Draw(values, draw[0], draw[1]); err != nil {
			return nil, err
		}
		if err := x.unconstrain.Put(i, engine.Bytes(tensor.ArrayOf(in.DType, in.Shape, values))); err != nil {
			return nil, err
		}
	}
	if err := x.unconstrain.Run(); err != nil {
		return nil, err
	}
	return x.unconstrain.Results()[0].Float64s(), nil
}

// tellOfSolvers tells Config.Notice of a solver that gives up near divergent transitions. What keeps it from knowing is no fault of the run.
func tellOfSolvers(p *plan.Plan, r *Result) {
	if p.Config.Notice == nil || r == nil {
		return
	}
	if note, err := solverNote(p, r.Draws); err == nil && note != "" {
		p.Config.Notice(note)
	}
}
