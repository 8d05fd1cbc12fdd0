package loo

import (
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// Observation holds the observed values of a site.
type Observation struct {
	Site   store.Site
	Values []float64 // row-major, NaN where unknown
}

// Observed returns the observed values of each site.
func (s *Source) Observed() ([]Observation, error) {
	out := []Observation{}
	for i := range s.Sites() {
		if s.userComputed(i) {
			continue
		}
		at := resultsPerSite*i + 2
		values, err := s.constants(at)
		if err != nil {
			return nil, err
		}
		info := *s.manifest.Site(s.Sites()[i])
		info.Shape = s.program.Out[at].Shape // the full shape, even if the model subsamples
		out = append(out, Observation{modeldata.SiteOf(s.manifest, info, store.Deterministic), values[0].Float64s()})
	}
	return out, nil
}

// ObservedFromDataCheck returns the observed values that a program file's data check exposes. It serves models without
// a pointwise log likelihood, such as those that marginalise a discrete site.
func ObservedFromDataCheck(m modeldata.Model) ([]Observation, error) {
	b, err := model.Compile(m.Model, plan.Config{}.ModelOptions(nil))
	if err != nil || b.DataCheck == nil || len(b.DataCheck.Out) == 0 {
		return nil, err
	}
	values, err := compiled.EvaluateOnData(engines.Host(), b.DataCheck, m.Columns)
	if err != nil {
		return nil, err
	}
	var out []Observation
	for i := 0; i < len(values); i += 2 { // results come in pairs: in the support, and the value
		info := b.Manifest.Site(b.DataCheck.Out[i].Name)
		out = append(out, Observation{modeldata.SiteOf(&b.Manifest, *info, store.Deterministic), values[i+1].Float64s()})
	}
	return out, nil
}

// Data returns the data embedded in a program file, for a run without a data file of its own.
func (s *Source) Data() datafile.Columns {
	if s.data == nil {
		return nil
	}
	return s.data()
}

// Observed returns the observed values of the run in dir, row-major by site, NaN where unknown. It returns nil if the
// run doesn't store its likelihood.
func Observed(dir string) (map[string][]float64, error) {
	run, err := store.ReadRun(dir)
	if err != nil || !Kept(run) {
		return nil, err
	}
	s, err := FromRun(dir, run)
	if err != nil {
		return nil, err
	}
	sites, err := s.Observed()
	if err != nil {
		return nil, err
	}
	out := map[string][]float64{}
	for _, o := range sites {
		out[o.Site.Name] = o.Values
	}
	return out, nil
}
