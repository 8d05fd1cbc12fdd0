// Package refit fits one model repeatedly: to each of many data sets, without held-out observations for
// cross-validation, or warm-started from an earlier run.
package refit

import (
	"context"
	"errors"
	"runtime"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// Fitter samples a model with one data set after another, on this machine or on a cluster. It is safe for concurrent use.
type Fitter interface {
	// Fit returns the draws of the model that bind returns, checked for prior-data conflict. Calls of bind do not
	// overlap.
	Fit(ctx context.Context, bind func() (modeldata.Model, error)) (results.Draws, error)
	// Concurrency returns how many calls of Fit should be under way at once.
	Concurrency() int
}

// A fit leaves megabytes of garbage and keeps almost nothing, so the collector would run for each one. A ballast of this
// many bytes raises its threshold, and takes no memory because it is never written.
const ballast = 64 << 20

// DataSets are the data sets to fit.
type DataSets struct {
	Names []string
	Bind  func(name string) (modeldata.Model, error) // returns the model with one data set
	Done  func()                                     // if not nil, called after each fit, from several goroutines
}

// Result is the outcome for one data set: a summary or an error. It has neither if the fit was interrupted or never
// began.
type Result struct {
	Name    string
	Summary *results.Summary
	Err     error
}

// Each fits the model to each data set, and returns the results in the order of the names. It keeps summaries, with
// credible intervals of probability prob, and frees the draws. A data set that fails does not affect the others.
func Each(ctx context.Context, f Fitter, sets DataSets, prob float64) ([]Result, error) {
	defer runtime.KeepAlive(make([]byte, ballast))
	out := make([]Result, len(sets.Names))
	return out, concurrent.For(f.Concurrency(), len(out), func(_, i int) error {
		name := sets.Names[i]
		if out[i].Name = name; ctx.Err() != nil {
			return nil
		}
		s, err := summarise(ctx, f, func() (modeldata.Model, error) { return sets.Bind(name) }, prob)
		if err == nil || ctx.Err() == nil {
			out[i].Summary, out[i].Err = s, err
		}
		if sets.Done != nil {
			sets.Done()
		}
		return nil
	})
}

func summarise(ctx context.Context, f Fitter, bind func() (modeldata.Model, error), prob float64) (s *results.Summary, err error) {
	err = chain.Guard(func() error {
		d, err := f.Fit(ctx, bind)
		if err != nil {
			return err
		}
		if s, err = results.Brief(d, prob); err == nil {
			s.StoreVerdict(d)
			run := *s.Run // a copy, because the description is part of the draws and would keep them alive
			s.Run, s.Transient = &run, true
		}
		return errors.Join(err, d.Close())
	})
	if err != nil {
		return nil, err
	}
	return s, nil
}
