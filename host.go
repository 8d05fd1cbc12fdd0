//go:build !dreytrace

package drey

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// analyse calls f with the draws as the run that the analysis packages work on. Each call has a run of its own, so
// methods that use it are safe for concurrent use.
func (p *Posterior) analyse(f func(*fitted.Run) error) error {
	r := p.asRun()
	if err := errors.Join(f(r), r.Close()); err != nil {
		return fmt.Errorf("drey: %w", err)
	}
	return nil
}

func (p *Posterior) asRun() *fitted.Run {
	host := &fitted.Host{Command: "drey", Load: loadModel, Estimates: &p.estimates}
	if notice := p.model.Notice; notice != nil {
		host.Notes = func(format string, args ...any) { notice(fmt.Sprintf(format, args...)) }
	}
	r := host.Wrap(p.draws, p.ownModel())
	if p.parent != nil {
		r.SetParent(p.parent.asRun().Inputs, p.role)
	}
	return r
}

// ownModel returns the model for one analysis, which may prepare streamed rows while another does.
func (p *Posterior) ownModel() modeldata.Model {
	m := p.model
	m.Rows = m.Rows.Clone()
	return m
}

// derive returns draws that were made from p, with their role in it: see fitted.Run.Role.
func (p *Posterior) derive(d results.Draws, m modeldata.Model, role string) *Posterior {
	return &Posterior{draws: d, model: m, parent: p, role: role}
}

// loadModel rebuilds the model of a run that Open has opened, from the copies in its directory.
func loadModel(in *fitted.Inputs) (modeldata.Model, error) {
	m, err := storedModel(in)
	if err != nil {
		return modeldata.Model{}, err
	}
	return source.Reopen(context.Background(), m, in.Info, in.Dir)
}

// storedModel reads a run's copy of its model.
func storedModel(in *fitted.Inputs) (m source.Model, err error) {
	name, precision := in.Info.Model, model.Precision(in.Info.Settings.Precision)
	for _, kept := range in.Info.Files {
		path := filepath.Join(in.Dir, kept.Name)
		switch kept.Name {
		case store.ProgramFile:
			f, err := dreyfile.Read(path)
			if err != nil {
				return m, err
			}
			return source.OfProgramFile(f, kept.Source), nil
		case source.StanFile:
			text, err := os.ReadFile(path)
			if err != nil {
				return m, err
			}
			p, err := stan.ReadStored(string(text))
			if err != nil {
				return m, err
			}
			return source.OfStan(p, source.Definition{Name: name, Precision: precision}, name+".stan"), nil
		case fitted.FormulaFile:
			text, err := os.ReadFile(path)
			if err != nil {
				return m, err
			}
			f, err := formula.ReadStored(string(text))
			if err != nil {
				return m, err
			}
			return source.OfFormula(f, name, precision, plan.Document{Text: text, Source: kept.Source}), nil
		}
	}
	return m, fmt.Errorf("the model %s cannot be rebuilt from %s: use the commands of the program that made the run",
		in.Info.Model, in.Name)
}

// attach makes predictive draws or a pointwise log likelihood part of a run, for an export or a report.
func attach(run *fitted.Run, include []*Posterior) error {
	seen := map[string]bool{}
	for _, p := range include {
		role := p.asRun().Role()
		switch fitted.KindOf(p.draws.Run()) {
		case fitted.Sampled:
			return errors.New("the draws to include are a posterior sample, not predictive draws")
		case fitted.FromPrior:
			role = store.PriorPredictive
		case fitted.Pointwise:
			role = store.LogLikelihood
		case fitted.Predictions:
			if role != store.PosteriorPredictive {
				role = store.Predictions
			}
		}
		if seen[role] {
			return fmt.Errorf("two sets of draws to include are both %s", role)
		}
		seen[role] = true
		run.Attach(p.draws, p.ownModel(), role)
	}
	return nil
}

// probOrDefault checks the probability of an interval, for which 0 means 0.9.
func probOrDefault(prob float64) (float64, error) {
	if !(prob >= 0 && prob < 1) {
		return 0, fmt.Errorf("intervals of probability %v: want more than 0 and less than 1", prob)
	}
	return cmp.Or(prob, 0.9), nil
}
