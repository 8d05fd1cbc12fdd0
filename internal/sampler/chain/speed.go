package chain

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A speed measurement is the fastest of the trials that fit in speedTime, since other load can only slow them down. A
// busy system runs a thread for a few milliseconds at a time, so most trials of speedTrial are undisturbed. There are
// at least speedTrials of them, unless calls are so slow that this would exceed maxSpeedTime.
const (
	speedTime    = 24 * time.Millisecond
	speedTrial   = 250 * time.Microsecond
	speedTrials  = 10
	maxSpeedTime = 200 * time.Millisecond
)

// GradientSeconds measures the time of one chain's log density and gradient, which dominates a leapfrog step. It runs
// packs of lanes chains at the origin on each of threads threads, and divides the time of a call by both numbers. It
// compiles one program and then takes a few hundredths of a second, or longer for a slow gradient. A first gradient
// slower than limit is not measured further.
func GradientSeconds(eng engine.Engine, b *bundle.Bundle, columns []dataset.Column, lanes, threads int, limit float64) (seconds float64, err error) {
	c, err := newGradient(eng, b, columns, lanes)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	sessions := make([]engine.Session, threads)
	defer func() {
		for _, s := range sessions {
			if s != nil {
				err = errors.Join(err, s.Close())
			}
		}
	}()
	for i := range sessions {
		if sessions[i], err = c.NewSession(); err != nil {
			return 0, err
		}
		begin := time.Now()
		if err := sessions[i].Run(); err != nil { // warms up memory and threads
			return 0, err
		}
		if t := time.Since(begin).Seconds() / float64(lanes); t > limit {
			return t, nil
		}
	}
	quantile := 0.0
	if lanes > 1 { // a batched engine has its own threads, so its fastest call also used the other sessions' cores
		quantile = 0.5
	}
	t, err := timeCalls(sessions, quantile)
	return t / float64(lanes), err
}

// newGradient compiles the log density and gradient, vectorised if lanes > 1.
func newGradient(eng engine.Engine, b *bundle.Bundle, columns []dataset.Column, lanes int) (*compiled.Func, error) {
	if len(b.LogDensity.In) != 1+len(columns) {
		return nil, fmt.Errorf("model %s: %d data columns for a program that takes %d", b.Manifest.Model, len(columns), len(b.LogDensity.In)-1)
	}
	return compiled.Compile(eng, b.LogDensity, compiled.Data(columns), engine.Options{}, func(f *tensor.Func) (*tensor.Func, error) {
		if lanes <= 1 {
			return f, nil
		}
		batched := make([]bool, len(f.In))
		batched[0] = true
		return vectorize(eng, f, lanes, batched, true)
	})
}

// timeCalls runs all sessions concurrently, and returns a quantile of the time per call divided by the number of
// sessions.
func timeCalls(sessions []engine.Session, quantile float64) (float64, error) {
	seconds := make([]float64, len(sessions))
	err := concurrent.For(len(sessions), len(sessions), func(_, i int) error {
		var trials []float64
		begin := time.Now()
		for len(trials) == 0 || time.Since(begin) < speedTime || len(trials) < speedTrials && time.Since(begin) < maxSpeedTime {
			t, err := timeTrial(sessions[i])
			if err != nil {
				return err
			}
			trials = append(trials, t)
		}
		slices.Sort(trials)
		seconds[i] = trials[int(quantile*float64(len(trials)))]
		return nil
	})
	total := 0.0
	for _, t := range seconds {
		total += t
	}
	return total / float64(len(sessions)*len(sessions)), err
}

// timeTrial returns the mean seconds per call in one trial.
func timeTrial(s engine.Session) (float64, error) {
	begin, calls := time.Now(), 0
	for n := 1; time.Since(begin) < speedTrial; n *= 2 { // reading the clock costs as much as a small gradient
		for range n {
			if err := s.Run(); err != nil {
				return 0, err
			}
		}
		calls += n
	}
	return time.Since(begin).Seconds() / float64(calls), nil
}
