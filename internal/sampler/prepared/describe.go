package prepared

import (
	"maps"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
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
	inputs, copies, err := p.Model.Copies(p.Config)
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
	schema, err := modeldata.SchemaOf(p.Config, &p.Bundle.Manifest)
	if p.SampledModes != nil {
		schema.Stats = append(schema.Stats, modeldata.StatisticSites(chain.JumpStatistics())...)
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
		Weights:    storedWeights(p.Model.Model),
		Normalised: p.Config.KeepsConstants() && p.Model.DropsConstants(), Plan: p.Record(), ModeSearch: p.modeSearch,
		JumpStarts:   p.jumpStarts,
		SampledModes: p.SampledModes,
		StopRule:     p.Config.RecordedRule(),
	}, err
}

func storedWeights(m *model.Model) (all []store.Weights) {
	for _, w := range m.Weights {
		all = append(all, store.Weights(w))
	}
	return all
}

// Job returns the run's job.
func (p *Sampler) Job() *job.Job {
	j := &job.Job{Bundle: p.Run.Bundle, Columns: p.Run.Columns, Config: p.Chain, Starts: p.Starts}
	if len(p.uniqueStarts()) == 1 && len(p.Starts[0].Given) == 0 {
		j.Starts = p.Starts[:1]
	}
	j.Sources = p.Model.Sources()
	return j
}
