//go:build unix

package main

import (
	"context"
	"errors"
	"math"
	"syscall"

	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// trials is of how many the quickest counts, here as for the peers: other work on the machine only ever makes one slower.
const trials = 3

// loop is the processor time, in seconds, that compiled programs take to make the draws of a run again, in memory.
type loop struct {
	Warmup float64 `json:"warmup"`
	All    float64 `json:"all"`
}

// loopOf measures the run of a directory.
func loopOf(fn func(*model.Context, struct{}), dir string) (l loop, err error) {
	run, err := store.ReadRun(dir)
	if err != nil {
		return l, err
	}
	cfg := plan.ConfigOf(run)
	m, err := model.NewIn(model.F64, run.Model, fn, nil)
	if err != nil {
		return l, err
	}
	if l.All, err = quickest(cfg, m); err != nil {
		return l, err
	}
	cfg.Draws = 1
	l.Warmup, err = quickest(cfg, m)
	return l, err
}

// quickest returns the seconds of a fit, after one that compiles.
func quickest(cfg plan.Config, m *model.Model) (least float64, err error) {
	fitter, err := local.NewFitter(cfg)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, fitter.Close()) }()
	least = math.Inf(1)
	for range 1 + trials {
		var before, after syscall.Rusage
		began := syscall.Getrusage(syscall.RUSAGE_SELF, &before)
		draws, err := fitter.Fit(context.Background(), func() (prepared.Model, error) { return prepared.Model{Model: m}, nil })
		if err != nil {
			return 0, err
		}
		if err := errors.Join(began, syscall.Getrusage(syscall.RUSAGE_SELF, &after), draws.Close()); err != nil {
			return 0, err
		}
		least = min(least, float64(after.Utime.Nano()+after.Stime.Nano()-before.Utime.Nano()-before.Stime.Nano())/1e9)
	}
	return least, nil
}
