package predict

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file draws random generated quantities without replicating the observations.

// ErrNoGenerated is the result of Options.Generated for a model that has no random generated quantities.
var ErrNoGenerated = errors.New("the model has no random generated quantities")

// generated stores the generated quantities of the run in dir in the directory to. Their values are those of Run.
func generated(ctx context.Context, dir, to string, m modeldata.Model) (results.Draws, error) {
	posterior, err := results.Open(dir)
	if err != nil {
		return nil, err
	}
	defer posterior.Close()
	if err := posterior.Damage(); err != nil {
		return nil, fmt.Errorf("generated quantities can't be drawn: %w", err)
	}
	p, err := newPosterior(posterior, m, nil, false)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	if err := p.pruneToGenerated(); err != nil {
		return nil, err
	}
	return p.store(ctx, directory{path: to, run: p.describe(m)}, m.Notice)
}

// pruneToGenerated removes the other results from the program, and the code that only they need. Deterministic sites
// after the first random one stay, so that a client can restore the order of their declarations.
func (p *predictor) pruneToGenerated() error {
	var kept []int
	for i, out := range p.results {
		site := p.bundle.Manifest.Site(out.Name)
		if site.Generated || (len(kept) > 0 && site.Kind == model.Deterministic) {
			kept = append(kept, i)
		}
	}
	if len(kept) == 0 {
		return ErrNoGenerated
	}
	pruned, err := tensor.TraceLike(p.program, func(args []tensor.Value) (out []tensor.Value) {
		all := p.program.ApplyWith(nil, slices.Clone(args)...)
		for _, i := range kept {
			out = append(out, all[i])
		}
		return out
	})
	if err != nil {
		return err
	}
	for at, i := range kept {
		pruned.Out[at].Name = p.results[i].Name
	}
	p.program = simplify.Exact(pruned)
	p.sites, p.outputs = nil, nil
	return p.describeSites()
}
