package plan

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/sampler/chain"
)

// CacheKey returns a cache key for single-chain configurations. Two have the same key if they differ only in the seed
// and the initial values, and can then share a plan unless it DependsOnSeed.
func (c Config) CacheKey() (string, error) {
	values, err := parseStarts(c.Init, 1)
	if err != nil {
		return "", &InputError{err}
	}
	var given []string
	if len(values) > 0 {
		given = values.given(0)
	}
	c.Seed, c.Init, c.InverseMassMatrix.Source = nil, Document{}, ""
	return fmt.Sprintf("%#v %q", c.Run, given), nil
}

// DependsOnSeed reports whether another seed needs another plan, because the chains start from a search for modes.
func (p *Plan) DependsOnSeed() bool { return p.modeSearch != nil }

// StartOf returns the initial point for another configuration with the same CacheKey, given its Init.
func (p *Plan) StartOf(init Document) (chain.Start, error) {
	if p.DependsOnSeed() { // it was made without initial values, and may have chosen its own
		return p.Starts[0], nil
	}
	cfg := p.Config
	cfg.Init = init
	values, err := parseStarts(init, 1)
	if err != nil {
		return chain.Start{}, &InputError{err}
	}
	starts, err := chainStarts(p.Model, p.Bundle, cfg, values)
	if err != nil {
		return chain.Start{}, &InputError{err}
	}
	return chain.Start{Init: p.Starts[0].Init, Given: starts[0].Given}, nil
}
