//go:build !dreytrace

package drey

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/datetext"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/frontend/golang"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/model"
)

// ReadData reads a data file in the format that its extension names: JSON, CSV, Excel, ODS, Parquet, Arrow, SPSS, R, Stata
// or NumPy. A column that no model can use, such as one with text or missing values, is represented by an error.
func ReadData(path string) (Data, error) {
	data, err := source.ReadData(dataPath(path), datafile.Options{})
	return datetext.Data(data), err
}

// dataPath resolves the path of a data file that a program names; "" stays "".
func dataPath(path string) string {
	if path == "" {
		return ""
	}
	return golang.DataPath(path, os.Getenv(golang.PackageVariable))
}

// ParseData is [ReadData] for the content of a file, such as one embedded in the program. The extension of name gives
// the format.
func ParseData(name string, content []byte) (Data, error) {
	data, err := source.ParseData(name, content)
	return datetext.Data(data), err
}

// Sample draws from the posterior of a model given data, with a sampler that suits it (see [Kernel]). The draws stay in
// memory unless the option [Out] is given. When ctx is cancelled, chains stop within milliseconds, and Sample returns the draws so far
// together with an error that wraps the cause. The Posterior is nil only if nothing was drawn.
// The option [Cluster] moves the work to a cluster.
func Sample[D any](ctx context.Context, fn func(*model.Context, D), data Data, options ...Option) (*Posterior, error) {
	s, m, err := prepare(fn, options)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return s.bindAndSample(ctx, m, data)
}

// Fit approximates the posterior by variational inference, and returns draws from the approximation (the guide): by
// default 4000 in one chain. The options [Guide], [Steps] and [Setting] configure it, and the summary's Fit and Advice
// say whether to trust it. In other respects it is like [Sample].
func Fit[D any](ctx context.Context, fn func(*model.Context, D), data Data, options ...Option) (*Posterior, error) {
	fitting := func(s *settings) { s.config.Settings = s.config.Fitting() }
	return Sample(ctx, fn, data, append([]Option{fitting}, options...)...)
}

// Transport makes [Sample] reparameterise the model by the guide that [Fit] stored in a directory with the option [Out]
// (NeuTra). With "learn" it first trains a normalising flow, if no mass matrix suits the posterior.
func Transport(dir string) Option {
	return func(s *settings) {
		var err error
		s.config.Transport, err = prepared.ReadTransport(dir)
		s.problems = append(s.problems, err)
	}
}

// sampleLocally is the sampler for this machine.
func (s *settings) sampleLocally(ctx context.Context, cfg plan.Config, unbound source.Model, in source.Request) (results.Draws, modeldata.Model, error) {
	m, err := source.Bind(unbound, in)
	if err != nil {
		return nil, modeldata.Model{}, err
	}
	m.Notice = s.notice
	r, err := local.Run(ctx, cfg, m, s.update())
	if r == nil {
		return nil, m, err
	}
	return r.Draws, m, err
}

// PriorPredictive draws all sites of a model, including its observations, from the prior. Options that do not apply are
// ignored.
func PriorPredictive[D any](ctx context.Context, fn func(*model.Context, D), data Data, options ...Option) (*Posterior, error) {
	s, m, err := prepare(fn, options)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return s.priorPredictive(ctx, m, data)
}

// priorPredictive draws from the prior.
func (s *settings) priorPredictive(ctx context.Context, unbound source.Model, given Data) (*Posterior, error) {
	s.config.StreamRows = "" // it does not apply
	m, err := s.bind(unbound, given)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	seed := s.config.Seed
	if seed == nil {
		if seed, err = prepared.DrawSeed(); err != nil {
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

// prepare applies the options to a model function.
func prepare[D any](fn func(*model.Context, D), options []Option) (*settings, source.Model, error) {
	s, err := newSettings(options)
	if err != nil {
		return nil, source.Model{}, err
	}
	name, err := s.modelName(fn)
	if err != nil {
		name = "model" // only run directories need a name
	}
	return s, source.OfGo(model.FunctionOf(fn).WithGuide(s.guide), name, s.precision), nil
}

// bind returns the model with its data in memory.
func (s *settings) bind(m source.Model, given Data) (modeldata.Model, error) {
	in, err := s.data(given, nil)
	if err != nil {
		return modeldata.Model{}, err
	}
	return source.Bind(m, in)
}

// data locates the given data, or those of the options. run is as in source.Request.
func (s *settings) data(given Data, run *plan.Config) (source.Request, error) {
	r := source.Request{Load: s.load, Name: s.source(), StreamRows: s.config.StreamRows, Memory: s.config.Memory, Run: run}
	r.Options.Context = s.reading
	switch {
	case given != nil && s.load != nil:
		return r, errors.New("data are given both as an argument and by an option")
	case given != nil:
		r.Load = func() (Data, error) { return given, nil }
	case run != nil: // nothing else can use streamed rows
		r.Path = dataPath(s.file)
	}
	return r, nil
}

func (s *settings) bindAndSample(ctx context.Context, unbound source.Model, given Data) (*Posterior, error) {
	cfg := plan.Config{Run: s.config, Funnel: s.funnel, Notice: s.notice, Began: time.Now()}
	// The posterior may read streamed rows again after ctx has ended.
	reading, interrupt := context.WithCancelCause(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, func() { interrupt(context.Cause(ctx)) })()
	s.reading = objectstore.WithRetries(reading, s.notice)
	in, err := s.data(given, &cfg)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	draw := s.sampleLocally
	if s.cluster != nil {
		draw = s.cluster
	}
	draws, m, err := draw(ctx, cfg, unbound, in)
	if closing := m.Rows.Close(); err == nil {
		err = closing
	}
	if err != nil {
		err = fmt.Errorf("drey: %w", err)
	}
	if draws == nil {
		return nil, err
	}
	p := newPosterior(draws, m)
	p.sampledHere = true
	return p, err
}

// source returns the base name of the file that load reads, "" if it reads none.
func (s *settings) source() string {
	if s.file == "" {
		return ""
	}
	return filepath.Base(s.file)
}

// update returns the progress callback, or nil.
func (s *settings) update() func(local.Progress) {
	if s.progress == nil {
		return nil
	}
	lines := progress.NewLines(s.progress)
	return func(p local.Progress) { lines.Update(progress.Run{Progress: p}) }
}

// notice writes a line to the progress writer, if there is one.
func (s *settings) notice(line string) {
	if s.progress != nil {
		_, _ = fmt.Fprintln(s.progress, line)
	}
}
