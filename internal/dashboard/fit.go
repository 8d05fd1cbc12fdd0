package dashboard

import (
	"math"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
)

// Fit is the state of a variational fit. Unknown numbers are NaN.
type Fit struct {
	Guide  string `json:"guide"`
	Steps  int    `json:"steps"`
	At     []int  `json:"at"`     // the step counts of Losses
	Losses []loss `json:"losses"` // of the first chain
	// ELBO is estimated from the draws, once there are some. If Point is set, it is the log density.
	ELBO      loss   `json:"elbo"`
	ELBOError Number `json:"elbo_se"`
	Point     bool   `json:"point"` // the guide consists of points
	ParetoK   Number `json:"pareto_k"`
}

// loss keeps all its digits in JSON, unlike Number: only the differences between losses matter.
type loss = store.Float

// newFit returns the state of a fit without steps, or nil if the run is not a fit.
func newFit(run *store.Run) *Fit {
	if !verdict.IsFit(run) {
		return nil
	}
	set, nan := &run.Settings, math.NaN()
	return &Fit{
		Guide: set.Guide, At: []int{}, Losses: []loss{}, ELBO: loss(nan), ELBOError: Number(nan), ParetoK: Number(nan),
		Point: set.Guide == svi.GuideDelta || svi.Config(set.Fit).Atoms(),
	}
}

// fitOf converts the stored results of a fit.
func fitOf(f *results.Fit, run *store.Run) *Fit {
	out := newFit(run)
	out.Steps, out.ELBO, out.ELBOError, out.ParetoK = f.Steps, -f.Loss, Number(f.LossError), Number(max(0, f.ParetoK))
	for i, x := range f.Losses {
		out.add(f.Ends[i], float64(x))
	}
	return out
}

// add appends a loss, unless it is still the last one. It may be called on a copy of a Fit that others
// are reading.
func (f *Fit) add(steps int, x float64) {
	n := len(f.At)
	f.Steps = max(f.Steps, steps)
	if steps == 0 || n > 0 && (steps <= f.At[n-1] || loss(x) == f.Losses[n-1]) || math.IsNaN(x) || math.IsInf(x, 0) {
		return
	}
	if n >= 4*maxPoints { // keep every other point
		at, losses := f.At, f.Losses
		f.At, f.Losses = nil, nil
		for i := 0; i < n; i += 2 {
			f.At, f.Losses = append(f.At, at[i]), append(f.Losses, losses[i])
		}
	}
	f.At, f.Losses = append(f.At, steps), append(f.Losses, loss(x))
}

// storedFit caches the state of a fit that another process writes.
type storedFit struct{ cached[*Fit] }

// read returns the state of the fit in dir, or nil if the run is not a fit.
func (s *storedFit) read(dir string, run *store.Run) *Fit {
	out := newFit(run)
	if out == nil {
		return nil
	}
	if last, at := s.last(); time.Since(at) < statusTime {
		return last
	}
	if d, err := results.OpenOwn(dir); err == nil { // otherwise nothing is stored yet
		if f, err := results.FitOf(d); err == nil {
			out = fitOf(f, run)
		}
		_ = d.Close() // read-only
	}
	s.set(out)
	return out
}
