package chain

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A measurement of speed is the best of the trials that fit into its time: what else runs on the machine only ever makes them
// slower. A busy system lets a thread run for some milliseconds before others have their turn, so that trials this much
// shorter are undisturbed, but for a few: of those there are speedTrials at least, unless calls are long themselves.
const (
	speedTime   = 24 * time.Millisecond
	speedTrial  = 250 * time.Microsecond
	speedTrials = 10
	longestTime = 200 * time.Millisecond
)

// GradientSeconds returns the time in which an engine computes the log density and gradient of one chain, most of a leapfrog
// step, while so many threads do so, each for packs of so many lanes: the time of a call divided by lanes and threads. The
// chains stand at the origin. It compiles one program and takes some hundredths of a second besides, longer where a gradient
// does: one that takes more than limit on a thread alone is not measured further.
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
		if err := sessions[i].Run(); err != nil { // finds memory, wakes threads
			return 0, err
		}
		if t := time.Since(begin).Seconds() / float64(lanes); t > limit {
			return t, nil
		}
	}
	quantile := 0.0
	if lanes > 1 { // an engine of packs has threads of its own: its fastest call had the cores of the other sessions too
		quantile = 0.5
	}
	t, err := timeCalls(sessions, quantile)
	return t / float64(lanes), err
}

// newGradient compiles the log density and gradient for packs of lanes, alone for one.
func newGradient(eng engine.Engine, b *bundle.Bundle, columns []dataset.Column, lanes int) (*compiled.Func, error) {
	if len(b.LogDensity.In) != 1+len(columns) {
		return nil, fmt.Errorf("model %s: %d data columns for a program that takes %d", b.Manifest.Model, len(columns), len(b.LogDensity.In)-1)
	}
	var data [][]byte
	for _, c := range columns {
		data = append(data, c.Bytes)
	}
	return compiled.Compile(eng, b.LogDensity, data, engine.Options{}, func(f *tensor.Func) (*tensor.Func, error) {
		if lanes <= 1 {
			return f, nil
		}
		batched := make([]bool, len(f.In))
		batched[0] = true
		return overLanes(eng, f, lanes, batched)
	})
}

// timeCalls returns the time of a call of a session divided by their number, while all run: a quantile of its trials.
func timeCalls(sessions []engine.Session, quantile float64) (float64, error) {
	var wg sync.WaitGroup
	seconds, errs := make([]float64, len(sessions)), make([]error, len(sessions))
	for i, s := range sessions {
		wg.Go(func() {
			errs[i] = Guard(func() error {
				var trials []float64
				begin := time.Now()
				for len(trials) == 0 || time.Since(begin) < speedTime || len(trials) < speedTrials && time.Since(begin) < longestTime {
					t, err := timeTrial(s)
					if err != nil {
						return err
					}
					trials = append(trials, t)
				}
				slices.Sort(trials)
				seconds[i] = trials[int(quantile*float64(len(trials)))]
				return nil
			})
		})
	}
	wg.Wait()
	total := 0.0
	for _, t := range seconds {
		total += t
	}
	return total / float64(len(sessions)*len(sessions)), errors.Join(errs...)
}

// timeTrial returns the seconds of a call in one trial.
func timeTrial(s engine.Session) (float64, error) {
	begin, calls := time.Now(), 0
	for n := 1; time.Since(begin) < speedTrial; n *= 2 { // the clock costs as much as a small gradient
		for range n {
			if err := s.Run(); err != nil {
				return 0, err
			}
		}
		calls += n
	}
	return time.Since(begin).Seconds() / float64(calls), nil
}
