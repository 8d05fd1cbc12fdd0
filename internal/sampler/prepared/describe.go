package prepared

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/version"
	"github.com/drey-sampler/drey/pkg/model"
)

// This file describes a sampler for the run directory.

// uniqueStarts returns one start for each distinct initialisation program.
func (p *Sampler) uniqueStarts() []chain.Start {
	var out []chain.Start
	for _, s := range p.Starts {
		if !slices.ContainsFunc(out, func(t chain.Start) bool { return t.Init == s.Init }) {
			out = append(out, s)
		}
	}
	return out
}

// Describe returns the run's description as known before it starts, and the copies of its inputs.
func (p *Sampler) Describe() (store.Run, []store.Copy, error) {
	inputs, copies, err := p.Model.copies(p.Config)
	if err != nil {
		return store.Run{}, nil, err
	}
	inputs, copies = p.Model.KeepLikelihood(p.Bundle, inputs, copies)
	if inputs, copies, err = p.keepExpansion(inputs, copies); err != nil {
		return store.Run{}, nil, err
	}
	run, err := p.Outline()
	run.Files = inputs
	return run, copies, err
}

// Outline is Describe for a run that keeps no inputs.
func (p *Sampler) Outline() (store.Run, error) {
	schema, err := schemaOf(p.Config, &p.Bundle.Manifest)
	if p.sampledModes != nil {
		schema.Stats = append(schema.Stats, statisticSites(chain.JumpStatistics())...)
	}
	for i := range schema.Sites {
		if site := &schema.Sites[i]; p.Model.NonCentred[site.Name] != "" {
			site.Centred, site.NonCentred = true, p.Model.NonCentred[site.Name]
		}
	}
	recorded := p.Config.Settings
	recorded.Engine, recorded.Precision, recorded.Batch = p.Engines.Main.Name(), string(p.Model.Precision()), p.Batch
	recorded.StreamRows = plan.No
	reasons := map[string]string{}
	maps.Copy(reasons, p.Reasons)
	if rows := p.Model.Rows; rows != nil {
		recorded.StreamRows = plan.Yes
		if rows.Reason != "" {
			reasons["stream_rows"] = rows.Reason
		}
	}
	return store.Run{
		Language: string(p.Model.Language), Like: p.Config.Like,
		Format: store.FormatVersion, Model: p.Model.Name, Program: p.Model.Program, Seed: *p.Config.Seed, Versions: version.Of(p.Engines.Main),
		Digest: p.Bundle.Digest, Settings: recorded,
		Defaults: reasons, Schema: schema, State: store.Running, Created: p.Began.UTC().Format(time.RFC3339), SubsampleOf: p.subsampleOf(),
		Events: p.Model.Events, ReferenceLevels: p.Model.References, Table: p.Model.Table,
		ColumnNames: store.ByCoords, DroppedRows: (*store.DroppedRows)(p.Model.Dropped), EmptyCells: p.Model.EmptyCells,
		Weights:    p.Model.storedWeights(),
		Normalised: p.Config.KeepsConstants() && p.Model.DropsConstants(), Plan: p.Record(), ModeSearch: p.modeSearch,
		JumpStarts:   p.jumpStarts,
		SampledModes: p.sampledModes,
		StopRule:     p.Config.RecordedRule(),
	}, err
}

// schemaOf returns the schema of the stored sites, omitting those without elements.
func schemaOf(c plan.Config, m *model.Manifest) (store.Schema, error) {
	s := store.Schema{SampleStats: true, Stats: statisticSites(c.Chain(0).Statistics()[scalar.Common:])}
	for _, site := range m.Kept() {
		if c.Keeps(site.Name) {
			s.Sites = append(s.Sites, SiteOf(m, site, KindOf(site.Kind)))
		}
	}
	if len(s.Sites) == 0 {
		return s, &plan.InputError{Err: message.New("no site is left to store: --save and --exclude leave none")}
	}
	return s, nil
}

func statisticSites(statistics []scalar.Statistic) (sites []store.Site) {
	for _, own := range statistics {
		sites = append(sites, store.Site{Name: own.Name, Shape: []int{}, DType: store.DType(own.Type.String())})
	}
	return sites
}

// SiteOf converts a model's site to the store's description.
func SiteOf(m *model.Manifest, site model.SiteInfo, kind store.Kind) store.Site {
	out := store.Site{Name: site.Name, Shape: site.Shape, Dims: site.Dims, DType: store.DType(site.DType), Kind: kind, Centred: site.Centred, FromOne: site.FromOne}
	for _, dim := range site.Dims {
		if names, ok := m.Coords[dim]; ok {
			if out.Coords == nil {
				out.Coords = map[string][]string{}
			}
			out.Coords[dim] = names
		}
	}
	return out
}

// KindOf returns the store's kind for a site that is not observed.
func KindOf(k model.Kind) store.Kind {
	switch k {
	case model.Latent:
		return store.Latent
	case model.Auxiliary:
		return store.Auxiliary
	case model.Discrete:
		return store.Discrete
	}
	return store.Deterministic
}

// checkSites returns an error for names in Save or Exclude that are not stored sites.
func checkSites(c plan.Config, kept []model.SiteInfo) error {
	var names []string
	for _, s := range kept {
		names = append(names, s.Name)
	}
	var problems []error
	for _, name := range slices.Concat(c.Save, c.Exclude) {
		if !slices.Contains(names, name) {
			problems = append(problems, fmt.Errorf("the model stores no site %q (sites: %s)", name, strings.Join(names, ", ")))
		}
	}
	return errors.Join(problems...)
}
