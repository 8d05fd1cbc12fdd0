package predict

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/version"
	"github.com/drey-sampler/drey/pkg/model"
)

// Run makes a posterior or prior predictive draw for each draw of the run in dir. It stores them in the directory to,
// or if that is "" in a subdirectory of dir, replacing earlier ones. The draws are reproducible, and those of an
// extended run begin with those of the original.
func Run(ctx context.Context, dir, to string, m modeldata.Model, prior bool) (results.Draws, error) {
	if prior {
		return inDirectory(ctx, dir, cmp.Or(to, filepath.Join(dir, store.PriorPredictive)), m, nil, fromPrior)
	}
	return inDirectory(ctx, dir, cmp.Or(to, filepath.Join(dir, store.PosteriorPredictive)), m, nil, fromPosterior)
}

// MostLikely is Run, but marginalised discrete sites take their most probable values given each draw.
func MostLikely(ctx context.Context, dir, to string, m modeldata.Model) (results.Draws, error) {
	return inDirectory(ctx, dir, cmp.Or(to, filepath.Join(dir, store.PosteriorPredictive)), m, nil, mostLikely)
}

// source says what predictions are drawn from.
type source int

const (
	fromPosterior source = iota
	fromPrior
	mostLikely
)

// Rows is Run for new rows of data. m is the run's model, and rows has the same model with the new data.
func Rows(ctx context.Context, dir, to string, m modeldata.Model, rows NewRows) (results.Draws, error) {
	return inDirectory(ctx, dir, cmp.Or(to, filepath.Join(dir, store.Predictions)), m, &rows, fromPosterior)
}

// NewRows is a run's model bound to new rows of data.
type NewRows struct {
	modeldata.Model
	Draw     bool     // draw the latent values of unseen rows and groups from the model
	Complete Complete // which rows of the user's table these are

	variant *Variant
}

func inDirectory(ctx context.Context, dir, to string, m modeldata.Model, rows *NewRows, from source) (results.Draws, error) {
	posterior, err := results.Open(dir)
	if err != nil {
		return nil, err
	}
	defer posterior.Close()
	if err := posterior.Damage(); err != nil && from != fromPrior {
		return nil, fmt.Errorf("predictive draws can't be made: %w", err)
	}
	p, of := (*predictor)(nil), m
	if rows != nil {
		of = rows.Model
	}
	if from == fromPrior {
		s := &posterior.Run().Settings
		p, err = newPrior(m, plan.LocalEngine(posterior.Run()), s.Chains, s.Draws, posterior.Run().Seed)
	} else {
		p, err = newPosterior(posterior, m, rows, from == mostLikely)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	d := directory{path: to, run: p.describe(of)}
	d.run.Program, d.run.Files = posterior.Run().Program, nil
	apart := filepath.Dir(filepath.Clean(to)) != filepath.Clean(dir) // not inside the run, which has the data
	if rows != nil || apart {
		if err := d.keep(of, p); err != nil {
			return nil, err
		}
	}
	if rows == nil && apart {
		d.keepSource(m)
	}
	return p.store(ctx, d, m.Notice)
}

// PriorIn stores draws of all sites from a model's prior in the directory to. It needs no run.
func PriorIn(ctx context.Context, to string, m modeldata.Model, chains, draws int, seed uint64) (results.Draws, error) {
	if m.Rows != nil {
		return nil, fitted.Invalidf("--data has %w: draw from the prior for some of them", fitted.ErrTooManyRows)
	}
	p, err := newPrior(m, engines.Auto, chains, draws, seed)
	if err != nil {
		return nil, err
	}
	d := directory{path: to, run: p.describe(m)}
	d.run.Files = nil
	if err := d.keep(m, p); err != nil {
		return nil, err
	}
	d.keepSource(m)
	return p.store(ctx, d, m.Notice)
}

// directory is a run directory for predictive draws.
type directory struct {
	path   string
	run    store.Run
	copies []store.Copy
}

// keep adds copies of the data and of the log likelihood program, with which plots find predictors and responses.
func (d *directory) keep(m modeldata.Model, p *predictor) error {
	if len(m.DataColumns()) == 0 {
		return nil
	}
	data, written, err := m.DataCopy()
	if err != nil {
		return err
	}
	d.run.Files, d.copies = []store.Input{data}, []store.Copy{written}
	p.labelMatrixColumns(m.Columns)
	b := p.bundle
	if b.LogDensity == nil { // the prior, or new rows
		if b, err = model.Compile(m.Model, plan.Config{}.ModelOptions(nil)); err != nil {
			return nil // new rows may lack the response
		}
	}
	d.run.Files, d.copies = m.KeepLikelihood(b, d.run.Files, d.copies)
	return nil
}

// keepSource adds a copy of the model's formula or Stan program, from which a predictive check learns the weights and
// the censoring. A program file is not copied: it contains all the data again.
func (d *directory) keepSource(m modeldata.Model) {
	if len(m.File.Text) == 0 || m.File.Whole {
		return
	}
	digest := fmt.Sprintf("%x", sha256.Sum256(m.File.Text))
	d.run.Files = append(d.run.Files, store.Input{Role: "program", Name: m.File.Name, Source: m.File.Source, SHA256: digest})
	d.copies = append(d.copies, store.Copy{Name: m.File.Name, Write: m.File.Write})
}

// store makes the draws and writes them, replacing earlier ones.
func (p *predictor) store(ctx context.Context, to directory, notice func(line string)) (results.Draws, error) {
	threads, err := p.open()
	if err != nil {
		return nil, err
	}
	to.run.Versions, to.run.Settings.Engine = version.Of(p.engine), p.engine.Name()
	w, err := store.Create(to.path, to.run, to.copies, true, store.Options{})
	if err != nil {
		return nil, errors.Join(err, threads.close())
	}
	begin := time.Now()
	cause := errors.Join(p.run(ctx, threads, func() chain.Sink { return results.NewRowWriter(w) }), threads.close())
	state := store.Done
	if cause != nil {
		state = store.Failed
	} else {
		p.reportNaN(notice)
	}
	finished := w.Finish(state, cause, func(r *store.Run) { r.Seconds.Total = store.Float(time.Since(begin).Seconds()) })
	if err := errors.Join(cause, finished, w.Close()); err != nil {
		return nil, err
	}
	return results.Open(w.Dir())
}
