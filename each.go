//go:build !dreytrace

package drey

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/refit"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/model"
)

// Each holds the results of fitting one model to many data sets. It prints as the overview of drey run --each.
type Each struct {
	Fits []DataSetFit // sorted by name

	source summary.Each
}

// DataSetFit is the result for one data set: a summary or an error. It has neither if the context ended first.
type DataSetFit struct {
	Name    string
	Summary *Summary // without highest posterior density intervals
	Err     error
}

// SampleEach fits a model to each of many data sets, on all cores, and compiles as few programs as it can
// (docs/workflow/refitting.md). It keeps the summaries and discards the draws, so the option Out is an error, as are
// Cluster, DataFile, DataFunc, MaxTime and Transport. All fits have the same seed.
//
// A data set that cannot be fitted has its error in the result, and does not affect the others. If ctx is cancelled,
// SampleEach returns the fits that were finished together with an error that wraps the cause.
func SampleEach[D any](ctx context.Context, fn func(*model.Context, D), sets map[string]Data, options ...Option) (*Each, error) {
	s, m, err := prepare(fn, options)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return s.sampleEach(ctx, m, sets)
}

// FormulaEach is [SampleEach] for a [Formula]. Default priors are scaled to each data set.
func FormulaEach(ctx context.Context, text string, sets map[string]Data, options ...Option) (*Each, error) {
	s, m, err := prepareFormula(text, options)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return s.sampleEach(ctx, m, sets)
}

// StanEach is [SampleEach] for a [Stan] program.
func StanEach(ctx context.Context, program string, sets map[string]Data, options ...Option) (*Each, error) {
	s, m, err := prepareStan(program, options)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return s.sampleEach(ctx, m, sets)
}

func (s *settings) sampleEach(ctx context.Context, m source.Model, sets map[string]Data) (*Each, error) {
	began := time.Now()
	fitter, err := s.fitter()
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	fits, err := refit.Each(ctx, fitter, refit.DataSets{
		Names: slices.Sorted(maps.Keys(sets)),
		Bind:  func(name string) (modeldata.Model, error) { return s.bind(m, sets[name]) },
	}, defaultProb)
	out := &Each{source: summary.Each{Interface: summary.GoLibrary, Model: s.name, Seed: *fitter.Config().Seed, Fits: fits, Took: time.Since(began)}}
	for _, f := range fits {
		fit := DataSetFit{Name: f.Name, Err: f.Err}
		if f.Summary != nil {
			fit.Summary, out.source.Model = newSummary(f.Summary), f.Summary.Run.Model
		}
		out.Fits = append(out.Fits, fit)
	}
	if err = errors.Join(err, fitter.Close(), context.Cause(ctx)); err != nil {
		return out, fmt.Errorf("drey: %w", err)
	}
	return out, nil
}

// fitter validates the options for many data sets.
func (s *settings) fitter() (_ *local.Fitter, err error) {
	cfg := plan.Config{Run: s.config, Funnel: s.funnel}
	if cfg.Dir != "" || s.load != nil || cfg.MaxTime != 0 || cfg.StopESS != 0 || cfg.Learns() || len(cfg.Transport.Text) > 0 {
		return nil, errors.New("the options Out, DataFile, DataFunc, MaxTime, StopESS and Transport do not apply to many data sets")
	}
	if s.cluster != nil {
		return nil, errors.New("the option Cluster does not apply to many data sets: use drey run --each --cluster")
	}
	if cfg.Draws == 0 {
		return nil, errors.New("with 0 draws there is nothing to summarise")
	}
	if err := errors.Join(cfg.Validate(), cfg.CheckTrajectory()); err != nil {
		return nil, err
	}
	if cfg.Seed == nil {
		if cfg.Seed, err = prepared.DrawSeed(); err != nil {
			return nil, err
		}
	}
	return local.NewFitter(cfg)
}

// WriteCSV writes the table of drey run --each: one row for each data set and parameter.
func (e *Each) WriteCSV(w io.Writer) error { return e.source.WriteCSV(w) }

// String returns the overview: how the posterior means vary between data sets, and the first problems.
func (e *Each) String() string {
	var b strings.Builder
	_ = e.source.Table(&b) // a strings.Builder never fails
	return b.String()
}
