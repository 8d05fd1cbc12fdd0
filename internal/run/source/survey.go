package source

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// surveyOf surveys the data of a Go model that was bound to a large table in memory, so that predictions can skip its
// rows. It returns nil unless the survey gives the same levels and transforms. Formulas survey their own data, and a
// Stan program in memory is compiled for its rows.
func surveyOf(m modeldata.Model, data model.Data, build PartsModel) *dataset.Findings {
	table, err := m.Shards()
	if err != nil || m.Describe != nil || m.Language == model.Stan || shards.Rows(table) <= dataset.SampleRows {
		return nil
	}
	outline, err := build(formula.OnePart(data, shards.Rows(table)))
	if err != nil || !maps.Equal(m.Statics, outline.Statics) {
		return nil
	}
	sameCoding := func(a, b model.Column) bool {
		return a.Name == b.Name && slices.Equal(a.Groups, b.Groups) && reflect.DeepEqual(a.Transform, b.Transform)
	}
	if !slices.EqualFunc(m.Columns, outline.Columns, sameCoding) {
		return nil
	}
	return outline.Findings()
}

// reopenStreamed is reopenOutOfCore, but builds the model from the run's stored survey instead of making its passes again.
func reopenStreamed(ctx context.Context, build PartsModel, run *store.Run, dir string) (modeldata.Model, error) {
	findings, err := fitted.ReadSurvey(run, dir)
	if err != nil {
		return modeldata.Model{}, err
	}
	return reopenOutOfCore(ctx, func(parts model.Parts) (*model.Model, error) { return build(dataset.Recall(findings, parts)) }, dir)
}
