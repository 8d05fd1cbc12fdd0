package prepared

import (
	"encoding/json"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/explore"
	"github.com/drey-sampler/drey/internal/sampler/initial"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/warmstart"
)

// This file starts chains without a transport map in the audit's modes.

// modeStart is what the audit gives to the chains. It has the form of the user's own inputs, so that the run stores it.
type modeStart struct {
	init, inverseMass plan.Document
	starts            []chain.Start // nil if the model takes no initial values
}

// placeChains sets fromMode. If that fails, the chains start as they would without an audit.
func (b *builder) placeChains() error {
	b.startFrom(b.explorer.SummariseMode())
	return nil
}

// startFrom is the part of placeChains that traces the model.
func (b *builder) startFrom(mode *explore.ModeSummary) {
	b.fromMode.inverseMass = b.inverseMass(mode.Variances)
	if len(mode.Draws) > 0 {
		b.fromMode.init, b.fromMode.starts = b.startAt(mode.Draws)
	}
	b.facts.Placement = &plan.Placement{Starts: b.fromMode.starts != nil, Leaders: mode.Leaders, Variances: b.fromMode.inverseMass.Text != nil}
}

func (b *builder) startAt(draws []map[string][]float64) (init plan.Document, starts []chain.Start) {
	cfg := b.given
	cfg.Chains = b.Config.Chains
	values := make([]map[string]any, cfg.Chains)
	for i := range values {
		values[i] = map[string]any{}
		for name, x := range draws[i%len(draws)] {
			if len(x) > 0 {
				values[i][name] = warmstart.Nested(x, b.Bundle.Manifest.Site(name).Shape)
			}
		}
	}
	init.Text, _ = json.Marshal(values) // nil if a value is not finite
	if parsed, err := initial.Parse(init, len(values)); err == nil && parsed != nil {
		if bundle, err := b.Model.Compile(b.given, b.given.ModelOptions(parsed.Sites(0))); err == nil {
			starts, _ = initial.Starts(b.Model, bundle, cfg, parsed)
		}
	}
	return init, starts
}

func (b *builder) inverseMass(variances []float64) (doc plan.Document) {
	if variances == nil {
		return doc
	}
	sites := map[string][]float64{}
	for _, site := range b.Bundle.Manifest.Sites {
		if site.IsLatent() && site.UnconstrainedSize > 0 {
			sites[site.Name] = variances[site.Offset:][:site.UnconstrainedSize]
		}
	}
	doc.Text, _ = json.Marshal(sites) // they are finite
	return doc
}
