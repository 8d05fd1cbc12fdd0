package plan

// This file plans runs of a model whose log density has a term that another process evaluates.

import (
	"errors"
	"strings"

	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
)

// errBlackBoxHere refuses to send a black box to a cluster.
var errBlackBoxHere = errors.New("a black-box function runs only in the Python process that has it, not on a cluster: sample it on this machine")

func takesBlackBox(k traits) bool { return k.BlackBox }

// useBlackBox sets Run for such a model.
func (p *Plan) useBlackBox() error {
	c := &p.Config
	switch {
	case c.IsVariational():
		return &InputError{errors.New("a fit needs gradients, which a black-box function lacks: sample it, or write it in JAX as a drey.LogDensity")}
	case !mapreduce.OffersBlackBox():
		return &InputError{mapreduce.ErrNoBlackBox}
	case !takesBlackBox(c.Traits()):
		return &InputError{message.Errorf("--kernel %s cannot sample a black-box function: use %s", c.Kernel, strings.Join(settings.KernelsWhere(takesBlackBox), " or "))}
	case p.usesGibbs() || len(c.Transport.Text) > 0:
		return &InputError{message.New("a black-box function cannot be combined with --gibbs or --transport")}
	}
	b, err := p.Bundle.WithBlackBox(p.Model.BlackBox())
	if err != nil {
		return err
	}
	p.Run, c.ShareRows = p.Model.Whole(b), No
	return nil
}
