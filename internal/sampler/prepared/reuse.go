package prepared

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/explore"
	"github.com/drey-sampler/drey/internal/sampler/initial"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
)

// CacheKey returns a cache key for single-chain configurations. Two have the same key if they differ only in the seed
// and the initial values, and can then share a plan unless it DependsOnSeed.
func CacheKey(c plan.Config) (string, error) {
	values, err := initial.Parse(c.Init, 1)
	if err != nil {
		return "", &plan.InputError{Err: err}
	}
	c.Seed, c.Init, c.InverseMassMatrix.Source = nil, plan.Document{}, ""
	return fmt.Sprintf("%#v %q", c.Run, values.Sites(0)), nil
}

// DependsOnSeed reports whether another seed or other initial values need another sampler, because a measurement used them.
// Otherwise they need only SearchModes, unless its result ChangesPlan.
func (p *Sampler) DependsOnSeed() bool {
	return p.TriesMap || p.Facts.Expansion != nil || p.ChangesPlan(p.modeSearch)
}

// ChangesPlan reports whether the result of a search for modes may move the chains' starts.
func (p *Sampler) ChangesPlan(search *store.ModeSearch) bool {
	return search != nil && p.PlacesChains(explore.ModesOf(search))
}

// StartOf returns the initial point for another configuration with the same CacheKey, given its Init. The
// sampler must not depend on the seed.
func (p *Sampler) StartOf(init plan.Document) (chain.Start, error) {
	cfg := p.Config
	cfg.Init = init
	values, err := initial.Parse(init, 1)
	if err != nil {
		return chain.Start{}, &plan.InputError{Err: err}
	}
	starts, err := initial.Starts(p.Model, p.Bundle, cfg, values)
	if err != nil {
		return chain.Start{}, &plan.InputError{Err: err}
	}
	return chain.Start{Init: p.Starts[0].Init, Given: starts[0].Given}, nil
}
