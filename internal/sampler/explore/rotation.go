package explore

// This file evaluates the one gradient with which package structure recognises a rotation.

import (
	"errors"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
)

// rotatingSites returns plan.Structure.Rotating. A density that can't be evaluated has none: the audit then says why.
func (e *Explorer) rotatingSites(run *model.Reduced) (sites []string, _ error) {
	err := chain.Guard(func() (err error) {
		sites, err = structure.Rotating(&run.Manifest, func() (_, _ []float64, _ error) { return e.randomGradient(run) })
		return err
	})
	if trouble.Of(err) != nil {
		return nil, err
	}
	return sites, nil
}

// randomGradient returns a position that depends on no seed, and the gradient there.
func (e *Explorer) randomGradient(run *model.Reduced) (position, gradient []float64, _ error) {
	eng, err := e.watched(run)
	if err != nil {
		return nil, nil, err
	}
	g, err := density.OpenGradient(eng, run.LogDensity, run.Columns)
	if err != nil {
		return nil, nil, err
	}
	r := vec.Random{Stream: rng.NewStream(0, 0, 6, rng.PurposeInit, 0)}
	position = vec.Scale(r.Normals(run.Manifest.Dimension), 0.5)
	_, gradient, err = g.At(position)
	return position, gradient, errors.Join(err, g.Close())
}
