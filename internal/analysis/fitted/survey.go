package fitted

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// ReadSurvey returns what the survey of a run's data found, or nil if the run stores none.
func ReadSurvey(run *store.Run, dir string) (*dataset.Findings, error) {
	i := slices.IndexFunc(run.Files, func(f store.Input) bool { return f.Name == store.SurveyFile })
	if i < 0 {
		return nil, nil
	}
	text, err := os.ReadFile(filepath.Join(dir, store.SurveyFile))
	if err != nil {
		return nil, err
	}
	if fmt.Sprintf("%x", sha256.Sum256(text)) != run.Files[i].SHA256 {
		return nil, fmt.Errorf("%s: %s was changed", dir, store.SurveyFile)
	}
	findings := new(dataset.Findings)
	if err := json.Unmarshal(text, findings); err != nil {
		return nil, fmt.Errorf("%s: %s: %w", dir, store.SurveyFile, err)
	}
	return findings, nil
}

// SurveyOf surveys the data of a Go model that was bound to a large table in memory, so that predictions can skip its
// rows. It returns nil unless the survey gives the same levels and transforms. Formulas survey their own data, and a
// Stan program in memory is compiled for its rows.
func SurveyOf(m prepared.Model, data model.Data, build PartsModel) *dataset.Findings {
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

// ReopenSurveyed is ReopenOutOfCore, but builds the model from the run's stored survey instead of making its passes again.
func ReopenSurveyed(build PartsModel, run *store.Run, dir string) (prepared.Model, error) {
	findings, err := ReadSurvey(run, dir)
	if err != nil {
		return prepared.Model{}, err
	}
	return ReopenOutOfCore(func(parts model.Parts) (*model.Model, error) { return build(dataset.Recall(findings, parts)) }, dir)
}
