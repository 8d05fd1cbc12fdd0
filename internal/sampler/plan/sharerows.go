package plan

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
)

// shareRows moves the sum over rows out of the chains, to be split among all cores or workers. It does so if the rows
// do not fit in memory, if the user asks, or if there are enough rows for it to pay. The choice must depend only on the
// job, because it affects the last bits of the draws.
func (p *Plan) shareRows() error {
	asked := p.Config.ShareRows
	switch why := p.whyNotShared(); {
	case why != "" && p.Model.Rows != nil:
		return &InputError{fmt.Errorf("the rows don't fit in memory, and %s: drop rows or columns, or use a larger machine", why)}
	case why != "" && asked == Yes:
		return &InputError{message.Errorf("--share-rows yes: %s: leave it out", why)}
	case why != "":
		p.Config.ShareRows = No
		return nil
	case p.Model.Rows != nil && asked == No:
		return &InputError{message.New("--share-rows no: the rows don't fit in memory: omit the flag to read them in parts")}
	case asked == No, asked == "" && p.Model.Rows == nil && !p.sharingPays():
		p.Config.ShareRows = No
		return nil
	}
	run, err := p.withoutRows()
	if err == nil && asked == "" && p.Model.Rows == nil && (!mostlyRows(p.Run, run) || tooManyInputs(run)) {
		p.Config.ShareRows = No
		return nil
	}
	if err == nil {
		p.Run, p.Config.ShareRows = run, Yes
		return nil
	}
	whole := errors.As(err, new(*reduce.Obstacle)) || errors.Is(err, model.ErrSummed) // the model has no separable rows
	switch {
	case !whole:
		return err
	case p.Model.Rows != nil:
		return fmt.Errorf("the rows don't fit in memory, and can't be summed in parts: %w: drop rows or columns, or use a larger machine", err)
	case asked == Yes:
		return &InputError{message.Errorf("--share-rows yes: %w: leave it out", err)}
	}
	p.Config.ShareRows = No
	return nil
}

// withoutRows returns the bundle with its rows moved outside.
func (p *Plan) withoutRows() (*model.Reduced, error) {
	rows, err := p.outOfCoreRows()
	if err != nil {
		return nil, err
	}
	c, _, err := surrogate.CutOf(p.Run, rows, "")
	if err != nil {
		return nil, err
	}
	return p.Run.Outside(c, min(c.Rows, chain.ShardRows))
}

// minSharedSeconds is the bound on a gradient's time above which rows are shared by default. A pass then takes about 5
// ms, and a round trip to another worker up to 1 ms.
const minSharedSeconds = 0.05

// mostlyRows reports whether the rows account for nearly all of a gradient's work. One thread does the rest for a whole
// pack.
func mostlyRows(whole, rest *model.Reduced) bool {
	all, _ := workOf(whole.LogDensity.Body)
	left, ok := workOf(rest.LogDensity.Body)
	return ok && 16*left.all <= all.all
}

// tooManyInputs reports whether the rows depend on so many values, as with thousands of group levels, that sending them
// to each shard and summing its gradient costs as much as its rows.
func tooManyInputs(rest *model.Reduced) bool {
	return rest.Surrogate.Values.Out[0].Shape[0] > chain.ShardRows/4
}

// sharingPays reports whether a gradient is slow enough to split. On XLA it stays one program, as does a gradient with
// custom derivative rules.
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
	return ok && w.all >= minSharedSeconds
}
