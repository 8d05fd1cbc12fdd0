//go:build !dreytrace

package drey

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/frontend/golang"
	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/model"
)

// ReadData reads a data file by its name's ending: JSON, CSV, Excel, Parquet, Arrow, Feather, Stata or NumPy. A column that no model can
// use, of text or with missing values, is an error in its place.
func ReadData(path string) (Data, error) {
	return fitted.ReadData(golang.DataPath(path, os.Getenv(golang.PackageVariable)), datafile.Options{})
}

// ParseData reads the content of a data file, such as one embedded in the program; name tells its kind as for ReadData.
func ParseData(name string, content []byte) (Data, error) { return fitted.ParseData(name, content) }

// Sample draws from the posterior of a model given data. Without the option Out the draws are kept in memory. When ctx is
// cancelled, chains stop within some milliseconds and both the draws made so far and an error that wraps the cause are
// returned. The Posterior is nil only where nothing was drawn.
func Sample[D any](ctx context.Context, fn func(*model.Context, D), data Data, options ...Option) (*Posterior, error) {
	s, bind, err := prepare(fn, options)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return s.bindAndSample(ctx, bind, data)
}

// Fit finds a guide that is like the posterior of a model, and returns draws of the guide: by default one chain of 4000. The options Guide, Steps and Setting
// choose it, and the summary's Fit and Advice say whether to trust it. All else is as for Sample.
func Fit[D any](ctx context.Context, fn func(*model.Context, D), data Data, options ...Option) (*Posterior, error) {
	fitting := func(s *settings) { s.config.Settings = s.config.Fitting() }
	return Sample(ctx, fn, data, append([]Option{fitting}, options...)...)
}

// Transport has Sample move chains in the coordinates of the guide that Fit, with the option Out, left in a directory: NeuTra. With "learn" it first
// learns a flow itself, where no matrix fits the posterior.
func Transport(dir string) Option {
	return func(s *settings) {
		var err error
		s.config.Transport, err = plan.ReadTransport(dir)
		s.problems = append(s.problems, err)
	}
}

// sample draws from the posterior.
func (s *settings) sample(ctx context.Context, m plan.Model) (*Posterior, error) {
	m.Notice = s.notice
	r, err := local.Run(ctx, plan.Config{Run: s.config, Funnel: s.funnel, Notice: s.notice}, m, s.update())
	if err != nil {
		err = fmt.Errorf("drey: %w", err)
	}
	if r == nil {
		return nil, err
	}
	return newPosterior(r.Draws, m), err
}

// PriorPredictive draws all sites of a model, its observations too, from the prior. Options that have no meaning for it
// are ignored.
func PriorPredictive[D any](ctx context.Context, fn func(*model.Context, D), data Data, options ...Option) (*Posterior, error) {
	s, bind, err := prepare(fn, options)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	m, err := s.bind(bind, data)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return s.priorPredictive(ctx, m)
}

// priorPredictive draws from the prior.
func (s *settings) priorPredictive(ctx context.Context, m plan.Model) (*Posterior, error) {
	seed := s.config.Seed
	if seed == nil {
		var err error
		if seed, err = plan.DrawSeed(); err != nil {
			return nil, fmt.Errorf("drey: %w", err)
		}
	}
	m.Notice = s.notice
	d, err := predict.Prior(ctx, m, s.config.Chains, s.config.Draws, *seed)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return newPosterior(d, m), nil
}

// binder returns a model with the given data.
type binder func(Data) (plan.Model, error)

// prepare applies the options to a model function.
func prepare[D any](fn func(*model.Context, D), options []Option) (*settings, binder, error) {
	s, err := newSettings(options)
	if err != nil {
		return nil, nil, err
	}
	name, err := s.modelName(fn)
	if err != nil {
		name = "model" // only run directories need a name
	}
	f := model.FunctionOf(fn).WithGuide(s.guide)
	return s, func(data Data) (plan.Model, error) {
		m, err := f.New(s.precision, name, data)
		return plan.Model{Model: m, DataSource: s.source()}, err
	}, nil
}

// bind returns the model with the given data, or with those of the options.
func (s *settings) bind(bind binder, given Data) (plan.Model, error) {
	data, err := s.data(given)
	if err != nil {
		return plan.Model{}, err
	}
	return bind(data)
}

func (s *settings) bindAndSample(ctx context.Context, bind binder, given Data) (*Posterior, error) {
	m, err := s.bind(bind, given)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return s.sample(ctx, m)
}

// data returns the data that were given, or those of the options.
func (s *settings) data(given Data) (Data, error) {
	if s.load == nil {
		return given, nil
	}
	if given != nil {
		return nil, errors.New("data are given both as an argument and by an option")
	}
	return s.load()
}

// source returns the base name of the file that load reads, "" if it reads none.
func (s *settings) source() string {
	if s.file == "" {
		return ""
	}
	return filepath.Base(s.file)
}

// update returns what is told of the progress.
func (s *settings) update() func(local.Progress) {
	if s.progress == nil {
		return nil
	}
	lines := progress.NewLines(s.progress)
	return func(p local.Progress) { lines.Update(progress.Run{Progress: p}) }
}

// notice writes a line to where the progress goes.
func (s *settings) notice(line string) {
	if s.progress != nil {
		_, _ = fmt.Fprintln(s.progress, line)
	}
}
