package model

// This file configures sites from outside the model, and gives a model the mask and random key of its handlers.

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// InferConfig configures sites from outside the model. The options returned for a site apply as if they had been passed
// to Sample or Observe.
func InferConfig(options func(s *Site) []SiteOption) Handler {
	return HandlerOf(configuring{options: options})
}

type configuring struct {
	passive
	options func(s *Site) []SiteOption
}

func (h configuring) Process(s *Site) {
	if s.Kind == PlateSite {
		return
	}
	for _, option := range h.options(s) {
		option(s)
	}
}

// CurrentMask returns the conjunction of the masks of this Context and its handlers: a Bool Value, absent if there is
// no mask. A model can use it to skip work for masked elements.
func (c *Context) CurrentMask() tensor.Value {
	var mask tensor.Value
	for f := c.frames; f != nil; f = f.outer {
		if m, ok := f.m.(masking); ok && mask.IsValid() {
			mask = mask.And(m.mask)
		} else if ok {
			mask = m.mask
		}
	}
	return mask
}

// Key returns a named random key, for randomness that does not come from a site. ok is false if the model is not
// seeded, as in a log density, which must be deterministic.
func (c *Context) Key(name string) (k rng.Key, ok bool) {
	for f := c.frames; f != nil; f = f.outer {
		if s, seeds := f.m.(seeding); seeds {
			return s.key.Site(name), true
		}
	}
	return rng.Key{}, false
}
