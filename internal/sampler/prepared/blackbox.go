package prepared

// This file plans runs of a model whose log density has a term that another process evaluates.

import (
	"errors"
	"strings"

	"github.com/drey-sampler/drey/internal/sampler/blackbox"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
)

func takesBlackBox(k settings.KernelTraits) bool { return k.BlackBox }

// withBlackBox returns the density of such a model.
func (b *builder) withBlackBox() (*model.Reduced, error) {
	c := &b.Config
	switch {
	case c.IsVariational():
		return nil, &plan.InputError{Err: errors.New("a fit needs gradients, which a black-box function lacks: sample it, or write it in JAX as a drey.LogDensity")}
	case !blackbox.IsOffered():
		return nil, &plan.InputError{Err: blackbox.ErrNotOffered}
	case !takesBlackBox(c.Traits()):
		return nil, &plan.InputError{Err: message.Errorf("--kernel %s cannot sample a black-box function: use %s", c.Kernel, strings.Join(settings.KernelsWhere(takesBlackBox), " or "))}
	case b.UsesGibbs() || len(c.Transport.Text) > 0:
		return nil, &plan.InputError{Err: message.New("a black-box function cannot be combined with --gibbs or --transport")}
	}
	bundle, err := b.Bundle.WithBlackBox(b.Model.BlackBox())
	if err != nil {
		return nil, err
	}
	return b.Model.Whole(bundle), nil
}
