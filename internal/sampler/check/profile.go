package check

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file times the parts of a log density. The compiler fuses operations across statements, so a line or a profile block
// has no start and end in the sampler's gradient. Instead its forward and reverse pass are compiled on their own, and run on
// the values that reach it at the initial point.

// Programs are timed in turn, and each keeps its best time, which other processes disturb least.
const (
	timingRounds = 10
	timingBatch  = 200 * time.Microsecond // long for the clock, short for the scheduler
	timingBudget = 200 * time.Millisecond // after which two rounds suffice
)

var timePrograms = (*checker).time // tests replace it

// profiles returns a line for each profile block with its share of the gradient's time, and one for the total.
func (k *checker) profiles() ([]string, error) {
	a, err := k.model.Debugger.Profiles(&k.bundle.Manifest)
	if a == nil || err != nil {
		return nil, err
	}
	c := newPartition(a)
	seconds, err := k.timeParts(c, false)
	if err != nil {
		return nil, err
	}
	var lines []string
	total := numeric.Sum(seconds)
	for _, label := range a.Labels {
		own, shared := costOf(label, c.parts, seconds)
		text := fmt.Sprintf("%.0f%%, %s", 100*(own+shared)/total, formatSeconds(own+shared))
		if shared > 0 {
			text += ", estimated from the time of its loop"
		} else if own == 0 {
			text = "not timed: it adds nothing to the gradient, or is inside a solver"
		}
		lines = append(lines, label+": "+text)
	}
	return append(lines, fmt.Sprintf("the gradient takes %s in parts, and %s as a run compiles it", formatSeconds(total), formatSeconds(k.seconds))), nil
}

func formatSeconds(s float64) string {
	for _, unit := range []string{"s", "ms", "µs"} {
		if s >= 0.9995 {
			return fmt.Sprintf("%.3g %s", s, unit)
		}
		s *= 1000
	}
	return fmt.Sprintf("%.0f ns", s)
}

// boundFunc is a program with its arguments.
type boundFunc struct {
	f       *tensor.Func
	in      [][]byte
	columns []model.Column // its last arguments
}

// evaluate runs a function with the parameters of a meter.Attribution's density at the initial point.
func (k *checker) evaluate(f *tensor.Func) ([]*tensor.Array, error) {
	e, err := compiled.NewEvaluator(k.engine, f, k.model.Columns[:len(f.In)-1]...)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	return e.At(k.position)
}

// timeParts returns the seconds of each part at the initial point.
func (k *checker) timeParts(c *partition, forwardOnly bool) ([]float64, error) {
	if len(c.parts) == 0 {
		return nil, nil
	}
	recorder, err := c.recorder()
	if err != nil {
		return nil, err
	}
	recorded, err := k.evaluate(recorder)
	if err != nil {
		return nil, err
	}
	var programs []boundFunc
	for _, p := range c.parts {
		in := recorded[:len(p.inputs)]
		recorded = recorded[len(in):]
		f, wrt, err := c.objective(p)
		if err != nil {
			return nil, err
		}
		if len(k.plan.Run.Sums) > 0 || bundle.HasLookups(k.plan.Run) {
			f, wrt, in = withStatistics(f, wrt, in)
		}
		g := boundFunc{f: f}
		if !forwardOnly && len(wrt) > 0 {
			if g.f, err = grad.ValueAndGrad(f, wrt...); err != nil {
				return nil, err
			}
		}
		for _, a := range in {
			g.in = append(g.in, engine.Bytes(a))
		}
		programs = append(programs, g)
	}
	return timePrograms(k, programs)
}

// withStatistics returns an objective, its variables and its arguments with sufficient statistics, or else as they are.
// Package reduce takes the variables as one vector, before the data.
func withStatistics(f *tensor.Func, wrt []int, in []*tensor.Array) (*tensor.Func, []int, []*tensor.Array) {
	var x []float64
	for _, i := range wrt {
		x = append(x, in[i].Float64s()...)
	}
	params := append([]tensor.Param{{Name: "position", DType: f.Float, Shape: []int{len(x)}}}, f.In...)
	args := append([]*tensor.Array{tensor.ArrayOf(f.Float, params[0].Shape, x)}, in...)
	packed, err := tensor.Trace(f.Name, f.Float, params, func(v []tensor.Value) []tensor.Value {
		own, at := slices.Clone(v[1:]), 0
		for _, i := range wrt {
			own[i], at = v[0].Slice(0, at, at+own[i].Size()).Reshape(own[i].Shape()...), at+own[i].Size()
		}
		return f.ApplyWith(nil, own...)
	})
	if err != nil {
		return f, wrt, in
	}
	r, err := reduce.Run(packed, func(i int) *tensor.Array { return args[i] })
	if r == nil || err != nil {
		return f, wrt, in
	}
	return r.Func, []int{0}, append(args, r.Data...)
}

// time returns the seconds of one run of each program.
func (k *checker) time(programs []boundFunc) (seconds []float64, err error) {
	var loaded []*compiled.Evaluator
	for _, p := range programs {
		e, err := compiled.NewEvaluator(k.engine, p.f, p.columns...)
		if err != nil {
			return nil, err
		}
		defer e.Close()
		for i, b := range p.in {
			err = errors.Join(err, e.Put(i, b))
		}
		if loaded = append(loaded, e); err != nil {
			return nil, err
		}
	}
	seconds, runs := slices.Repeat([]float64{math.Inf(1)}, len(loaded)), slices.Repeat([]int{1}, len(loaded))
	for round, began := 0, time.Now(); round < 2 || round < timingRounds && time.Since(began) < timingBudget; round++ {
		for i, e := range loaded {
			took, err := timeRuns(e, runs[i])
			for ; took < timingBatch && err == nil; took, err = timeRuns(e, runs[i]) {
				runs[i] *= 2
			}
			if err = errors.Join(err, context.Cause(k.ctx)); err != nil {
				return nil, err
			}
			seconds[i] = min(seconds[i], took.Seconds()/float64(runs[i]))
		}
	}
	return seconds, nil
}

// timeRuns returns the elapsed time of some runs, or the process's CPU time if that is less. On a busy machine, every run of
// a slow gradient waits for other processes.
func timeRuns(e *compiled.Evaluator, runs int) (time.Duration, error) {
	before := watchdog.CPUTime()
	elapsed, err := e.Time(runs)
	if busy := watchdog.CPUTime() - before; busy > 0 {
		return min(elapsed, busy), err
	}
	return elapsed, err
}
