package results

import (
	"errors"
	"strings"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Positions maps stored draws back to the unconstrained space that the sampler moved in.
type Positions struct {
	unconstrain *compiled.Evaluator
	in          []tensor.Param // one for each site
	sites       []Array
}

// NewPositions returns the positions of the draws d. unconstrain evaluates a Bundle.Unconstrain, with its columns
// loaded, and in are the parameters before those.
func NewPositions(unconstrain *compiled.Evaluator, in []tensor.Param, d Draws) (*Positions, error) {
	x := &Positions{unconstrain: unconstrain, in: in}
	for _, p := range in {
		_, name, _ := strings.Cut(p.Name, ":")
		site, err := d.Site(name, store.Sampling)
		if err != nil {
			return nil, err
		}
		x.sites = append(x.sites, site)
	}
	return x, nil
}

// OpenPositions compiles a Bundle.Unconstrain for the draws d.
func OpenPositions(eng engine.Engine, unconstrain *tensor.Func, columns []dataset.Column, d Draws) (*Positions, error) {
	e, err := compiled.NewEvaluator(eng, unconstrain, columns...)
	if err != nil {
		return nil, err
	}
	x, err := NewPositions(e, unconstrain.In[:len(unconstrain.In)-len(columns)], d)
	if err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return x, nil
}

// At returns the position of one draw of a chain.
func (x *Positions) At(chain, draw int) ([]float64, error) {
	for i, in := range x.in {
		values := make([]float64, tensor.NumElements(in.Shape))
		if err := errors.Join(x.sites[i].Draw(values, chain, draw), x.unconstrain.PutFloats(i, values)); err != nil {
			return nil, err
		}
	}
	if err := x.unconstrain.Run(); err != nil {
		return nil, err
	}
	return x.unconstrain.Results()[0].Float64s(), nil
}

// Close frees the evaluator.
func (x *Positions) Close() error { return x.unconstrain.Close() }
