package loo

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/version"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Source is the pointwise log likelihood of a model with its data.
type Source struct {
	manifest *model.Manifest
	program  *tensor.Func // of model.Bundle.LogLikelihood
	columns  []model.Column
	data     func() datafile.Columns // nil if the run stores its data in a file
	masked   bool                    // masks must be inferred from log densities of 0: imported programs don't declare them

	design func() (*tensor.Func, error) // returns the program of model.Model.Design, or nil if it is not known
	groups map[int]*Groups              // of the sites whose observations are groups of rows, by index

	evaluators *evaluatorPool // may be nil; it is used only for program
	digest     string         // of program, if it is known
}

// resultsPerSite is the number of the program's results for each site: log density, mask and observed values.
const resultsPerSite = 3

// FromModel returns the log likelihood of a model. If run is not nil, it checks that the model made that run.
func FromModel(m modeldata.Model, run *store.Run) (*Source, error) {
	return fromModel(m, run, run != nil)
}

// FromSampled is FromModel without the check, for the model that has just made run.
func FromSampled(m modeldata.Model, run *store.Run) (*Source, error) { return fromModel(m, run, false) }

func fromModel(m modeldata.Model, run *store.Run, check bool) (*Source, error) {
	s, err := ungrouped(m, run, check)
	if err != nil {
		return nil, err
	}
	return s.groupSeries()
}

// ungrouped is fromModel without grouping the rows of series, which needs the elements of the columns.
func ungrouped(m modeldata.Model, run *store.Run, check bool) (*Source, error) {
	b, err := model.Compile(m.Model, plan.OptionsOf(run))
	if err != nil {
		return nil, err
	}
	if check {
		if err := CheckModel(m, run, b, version.Of(engines.Host())); err != nil {
			return nil, err
		}
	}
	f, err := b.LogLikelihood(m.Model)
	if err != nil {
		return nil, fmt.Errorf("the model has no pointwise log likelihood: %w", err)
	}
	s := &Source{manifest: &b.Manifest, program: f, columns: m.Columns, data: m.AllColumns, masked: m.File.Whole}
	s.design = sync.OnceValues(func() (*tensor.Func, error) { return m.ScoreDesign(), nil })
	return s, nil
}

// CheckModel is m.CheckAgainst, but skips the data of a model that was built from a survey and no longer streams. Either
// it has no rows, or they were checked when they were loaded.
func CheckModel(m modeldata.Model, run *store.Run, b *model.Bundle, versions store.Versions) error {
	if m.Partly() && m.Rows == nil {
		run = new(*run)
		run.Files = slices.DeleteFunc(slices.Clone(run.Files), func(f store.Input) bool { return f.Role == "data" })
	}
	return m.CheckAgainst(run, b, versions)
}

// Kept reports whether a run's directory stores the likelihood that FromRun reads.
func Kept(run *store.Run) bool {
	return slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Name == store.LikelihoodFile })
}

// FromRun loads the log likelihood and the data stored in a run's directory.
func FromRun(dir string, run *store.Run) (*Source, error) {
	text, err := os.ReadFile(filepath.Join(dir, store.LikelihoodFile))
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(text)
	if !slices.ContainsFunc(run.Files, func(f store.Input) bool {
		return f.Name == store.LikelihoodFile && f.SHA256 == hex.EncodeToString(sum[:])
	}) {
		return nil, damaged(dir, store.LikelihoodFile)
	}
	s := &Source{design: sync.OnceValues(func() (*tensor.Func, error) { return job.DecodeDesign(text) })}
	if s.manifest, s.program, err = job.DecodeLikelihood(text); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, store.LikelihoodFile), err)
	}
	if s.columns, err = readColumns(filepath.Join(dir, store.DataFile), s.manifest.Columns); err != nil {
		return nil, err
	}
	m := modeldata.Model{Model: &model.Model{Columns: s.columns, Statics: s.manifest.Statics}}
	if err := m.SameData(run); err != nil {
		return nil, damaged(dir, store.DataFile)
	}
	return s.groupSeries()
}

// HasDesign reports whether the source knows how its data were observed. The runs of earlier versions did not store that.
func (s *Source) HasDesign() bool {
	f, _ := s.design()
	return f != nil
}

func damaged(dir, name string) error {
	return fmt.Errorf("%s was changed or is damaged: restore it from a copy", filepath.Join(dir, name))
}

// readColumns loads a run's stored columns, encoded as the program takes them.
func readColumns(path string, infos []model.ColumnInfo) ([]model.Column, error) {
	if len(infos) == 0 {
		return nil, nil
	}
	all, err := datafile.Read(path)
	if err != nil {
		return nil, err
	}
	out := make([]model.Column, len(infos))
	for i, info := range infos {
		at := slices.IndexFunc(all, func(c datafile.Column) bool { return c.Name == info.Name })
		if at < 0 {
			return nil, fmt.Errorf("%s has no column %q", path, info.Name)
		}
		if out[i], err = dreyfile.Encode(info, &all[at]); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return out, nil
}

// Sites returns the names of the observed sites.
func (s *Source) Sites() []string {
	var out []string
	for i := 0; i < len(s.program.Out); i += resultsPerSite {
		out = append(out, s.program.Out[i].Name)
	}
	return out
}

// Size returns the number of observations of the largest site, including masked ones.
func (s *Source) Size() (n int) {
	for i := range s.Sites() {
		n = max(n, tensor.NumElements(s.describe(i).Shape))
	}
	return n
}

// find returns the index of an observed site; "" means the only one.
func (s *Source) find(name string) (int, error) {
	sites := s.Sites()
	i := slices.Index(sites, name)
	switch {
	case i >= 0:
		return i, nil
	case name == "" && (len(sites) == 1 || s.userComputed(0)):
		return 0, nil
	case name == "":
		return 0, &SiteError{fmt.Sprintf("the model observes %s: choose one", strings.Join(sites, ", "))}
	}
	return 0, &SiteError{fmt.Sprintf("the model does not observe %q: it has %s", name, strings.Join(sites, ", "))}
}

// userComputed reports whether the i-th site is a log likelihood that the model computes itself, like log_lik in Stan.
// It has no observed values.
func (s *Source) userComputed(i int) bool {
	info := s.manifest.Site(s.Sites()[i])
	return info != nil && info.Kind == model.Deterministic
}

// SiteError reports a missing or unknown site name.
type SiteError struct{ msg string }

func (e *SiteError) Error() string { return e.msg }

// describe returns the i-th observed site as a site whose elements are its observations.
func (s *Source) describe(i int) store.Site {
	out := s.program.Out[resultsPerSite*i]
	site := store.Site{Name: out.Name, Shape: out.Shape, DType: store.DType(out.DType.String()), Kind: store.Deterministic}
	if g := s.groups[i]; g != nil {
		site.Dims, site.Coords = []string{g.Column}, map[string][]string{g.Column: g.Labels}
		return site
	}
	if info := s.manifest.Site(out.Name); info != nil && len(info.Dims) >= len(out.Shape) {
		site.Dims = info.Dims[:len(out.Shape)]
	}
	for _, dim := range site.Dims {
		if names, ok := s.manifest.Coords[dim]; ok {
			if site.Coords == nil {
				site.Coords = map[string][]string{}
			}
			site.Coords[dim] = names
		}
	}
	return site
}

// results returns a program that computes only the results at the given indices.
func (s *Source) results(places ...int) (*tensor.Func, error) {
	f, err := tensor.TraceLike(s.program, func(args []tensor.Value) []tensor.Value {
		in := make([]any, len(args))
		for i, x := range args {
			in[i] = x
		}
		all, some := s.program.Apply(in...), make([]tensor.Value, len(places))
		for i, at := range places {
			some[i] = all[at]
		}
		return some
	})
	if err != nil {
		return nil, fmt.Errorf("loo: %w", err)
	}
	for i, at := range places {
		f.Out[i].Name = s.program.Out[at].Name
	}
	return f, nil
}

// latent returns the draws of the sites that the program takes.
func (s *Source) latent(d results.Draws) ([]results.Array, error) {
	var out []results.Array
	for _, site := range s.manifest.Sites {
		if !site.IsLatent() {
			continue
		}
		a, err := d.Site(site.Name, store.Sampling)
		if err != nil {
			return nil, fmt.Errorf("the log likelihood needs the latent site %q, which the run did not store", site.Name)
		}
		out = append(out, a)
	}
	return out, nil
}

var errNoDraws = errors.New("the run has no draws yet")
