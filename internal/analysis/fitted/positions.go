package fitted

import (
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Positions maps stored draws back to the unconstrained space that the sampler moved in.
type Positions struct {
	unconstrain *chain.Evaluator
	in          []tensor.Param // one for each site
	sites       []results.Array
}

// NewPositions compiles the unconstraining program of a plan, which must have one, for the draws d.
func NewPositions(p *prepared.Sampler, d results.Draws) (*Positions, error) {
	program := p.Bundle.Unconstrain
	x := &Positions{in: program.In[:len(program.In)-len(p.Model.Columns)]}
	for _, in := range x.in {
		_, name, _ := strings.Cut(in.Name, ":")
		site, err := d.Site(name, store.Sampling)
		if err != nil {
			return nil, err
		}
		x.sites = append(x.sites, site)
	}
	var err error
	if x.unconstrain, err = chain.NewEvaluator(p.Engine, program, p.Model.Columns...); err != nil {
		return nil, err
	}
	return x, nil
}

// At returns the position of one draw of a chain.
func (x *Positions) At(chain, draw int) ([]float64, error) {
	for i, in := range x.in {
		values := make([]float64, tensor.NumElements(in.Shape))
		if err := x.sites[i].Draw(values, chain, draw); err != nil {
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

// Close frees the compiled program.
func (x *Positions) Close() error { return x.unconstrain.Close() }
