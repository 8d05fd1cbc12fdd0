package plan

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
)

// share has the rows summed outside of the chains, by all cores or workers together: where they don't fit in memory, where the user says so, and where
// there are so many that it pays. That is a matter of the job alone, since the last bits of draws depend on it.
func (p *Plan) share() error {
	asked := p.Config.ShareRows
	switch why := p.unshared(); {
	case why != "" && p.Model.Rows != nil:
		return &InputError{fmt.Errorf("the rows don't fit in memory, and %s: leave out rows or columns, or take a larger machine", why)}
	case why != "" && asked == Yes:
		return &InputError{fmt.Errorf("--share-rows yes: %s: leave it out", why)}
	case why != "":
		p.Config.ShareRows = No
		return nil
	case p.Model.Rows != nil && asked == No:
		return &InputError{errors.New("--share-rows no: the rows don't fit in memory: leave it out, and a part of them is there at a time")}
	case asked == No, asked == "" && p.Model.Rows == nil && !p.sharingPays():
		p.Config.ShareRows = No
		return nil
	}
	run, err := p.shared()
	if err == nil && asked == "" && p.Model.Rows == nil && (!mostlyRows(p.Run, run) || reachesFar(run)) {
		p.Config.ShareRows = No
		return nil
	}
	if err == nil {
		p.Run, p.Config.ShareRows = run, Yes
		return nil
	}
	whole := errors.As(err, new(*reduce.Obstacle)) || errors.Is(err, model.ErrSummed) // it is the model that has no rows to share
	switch {
	case !whole:
		return err
	case p.Model.Rows != nil:
		return fmt.Errorf("the rows don't fit in memory, and can't be summed part by part: %w: leave out rows or columns, or take a larger machine", err)
	case asked == Yes:
		return &InputError{fmt.Errorf("--share-rows yes: %w: leave it out", err)}
	}
	p.Config.ShareRows = No
	return nil
}

// shared returns what runs without the rows.
func (p *Plan) shared() (*model.Reduced, error) {
	rows, err := p.manyRows()
	if err != nil {
		return nil, err
	}
	c, _, err := surrogate.CutOf(p.Run, rows, "")
	if err != nil {
		return nil, err
	}
	return p.Run.Outside(c, min(c.Rows, chain.ShardRows))
}

// sharedWork is the bound on the time of a gradient from which on rows are shared by themselves: a pass then takes some 5 ms, and a round trip to another
// worker up to one.
const sharedWork = 0.05

// mostlyRows reports whether rows take nearly all the work of a gradient: what is left of it one thread does for all chains of a pack.
func mostlyRows(whole, rest *model.Reduced) bool {
	all, _ := workOf(whole.LogDensity.Body)
	left, ok := workOf(rest.LogDensity.Body)
	return ok && 16*left.all <= all.all
}

// reachesFar reports whether so many numbers reach the rows that to hand them to each shard, and to add up its gradients, takes about as long as its rows: with
// groups of thousands of levels.
func reachesFar(rest *model.Reduced) bool {
	return rest.Surrogate.Values.Out[0].Shape[0] > chain.ShardRows/4
}

// sharingPays reports whether a gradient takes long enough for several to share it. On a GPU or a TPU it is one program's work. A gradient that has rules of the
// model's own stays as it is.
func (p *Plan) sharingPays() bool {
	if p.Bundle.Density == nil {
		return false
	}
	if _, lanes := engines.XLAPlatform(p.Engine.Name()); lanes {
		return false
	}
	if _, ok := accelerator(); ok && p.Config.Engine == engines.Auto {
		return false
	}
	w, ok := workOf(p.Run.LogDensity.Body)
	return ok && w.all >= sharedWork
}
