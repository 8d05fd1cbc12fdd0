package lockstep

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file defines the tasks of a round as lists of numbers, for both the host and the traced programs.

// Map runs the tasks of a round. A result depends only on the run, on shared and on its own task.
type Map interface {
	Run(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error)
}

// Program is the kind of a round's tasks.
type Program int

// The programs.
const (
	Climb Program = iota
	Trajectory
	Programs // their number
)

// The shared numbers of a round. In a Trajectory the metric follows them, and in a Climb a factor of each element's step.
const (
	sharedProgram = iota
	sharedRound
	sharedSteps
	sharedRotates
	sharedMetric
)

// A task is the chain's index, the step size and a point. A result is the point, and then the steps of a Climb, or the
// energy error and the middle point of a Trajectory. A point is the log density, the position and the gradient.
const (
	taskChain = iota
	taskStep
	taskPoint
)

// RoundOf returns the index of a round that ProgramOf accepts.
func RoundOf(shared []float64) int { return int(shared[sharedRound]) }

// ProgramOf returns the program of a round, and the number of gradients that each of its tasks takes.
func ProgramOf(shared []float64) (p Program, gradients int, err error) {
	if len(shared) < sharedMetric || shared[sharedProgram] != float64(Climb) && shared[sharedProgram] != float64(Trajectory) ||
		!(shared[sharedSteps] >= 1 && shared[sharedSteps] <= maxSteps) {
		return 0, 0, fmt.Errorf("a round of lockstep warmup begins with %v", shared[:min(len(shared), sharedMetric)])
	}
	return Program(shared[sharedProgram]), int(shared[sharedSteps]), nil
}

// Shape is the size of a model's position and the form of its metric.
type Shape struct {
	Dim    int
	Metric adapt.MetricKind
}

func (s Shape) pointWidth() int { return 1 + 2*s.Dim }

// Widths returns how many numbers a program's round shares, and those of a task and of a result.
func (s Shape) Widths(p Program) (shared, task, result int) {
	if task = taskPoint + s.pointWidth(); p == Climb {
		return sharedMetric + s.Dim, task, s.pointWidth() + s.Dim
	}
	return sharedMetric + s.metricWidth(), task, 2*s.pointWidth() + 1
}

// point is a position with its log density and gradient. It is never modified, so chains may share one.
type point []float64

func (p point) logDensity() float64 { return p[0] }
func (p point) position() []float64 { return p[1 : 1+len(p)/2] }
func (p point) gradient() []float64 { return p[1+len(p)/2:] }

// largeGain is the rise in log density beyond which a chain can't have come from the typical set. The log density of a
// normal distribution has the variance D/2, and lies D/2 below the mode's.
func (s Shape) largeGain() float64 { return float64(s.Dim + 20) }

// Trace computes a task's result. The key holds only the seed.
func (s Shape) Trace(p Program, k rng.Key, t kernels.Target, e bundle.Env, shared, task tensor.Value) tensor.Value {
	at := task.Slice(0, taskPoint, taskPoint+s.pointWidth())
	from := kernels.Point{LogDensity: at.At(0), Position: at.Slice(0, 1, 1+s.Dim), Gradient: at.Slice(0, 1+s.Dim, 1+2*s.Dim), Energy: at.At(0)}
	flat := func(x kernels.Point) tensor.Value {
		return tensor.Concat(0, x.LogDensity.Reshape(1), x.Position, x.Gradient)
	}
	steps := shared.At(sharedSteps).Convert(tensor.I32)
	k.Chain, k.Draw = task.At(taskChain).Convert(tensor.U32), shared.At(sharedRound).Convert(tensor.U32)
	k = k.Fold(0) // since sampling counts its draws from 0 too
	if p == Climb {
		end, last := traceClimb(k, t, e, from, shared.Slice(0, sharedMetric, sharedMetric+s.Dim).Mul(task.At(taskStep)), steps)
		return tensor.Concat(0, flat(end), last)
	}
	round := kernels.Round{
		Params: Params(s.traceMetric(task.At(taskStep), shared.Slice(0, sharedMetric, sharedMetric+s.metricWidth())), e.Accelerator),
		Steps:  steps, Rotates: shared.At(sharedRotates).Ne(0.0),
	}
	r := round.Run(k, t, e, from, s.largeGain())
	return tensor.Concat(0, flat(r.End), r.EnergyError.Reshape(1), flat(r.Middle))
}

// Params returns the kernel's parameters in an adaptation state. accelerator is as in bundle.Env.
func Params(s adapt.State, accelerator bool) kernels.Params {
	form := s.Form()
	if accelerator {
		form = s.MatrixForm()
	}
	return kernels.Params{StepSize: s.StepSize, Metric: kernels.Metric{Factor: s.Factor, Form: form}}
}

// result is the outcome of a task.
type result struct {
	end         point
	steps       []float64 // of a Climb
	energyError float64   // of a Trajectory
	middle      point     // likewise
}

// evaluate returns the point at each position, in as many rounds as that takes. Its log density is -Inf unless that and its
// gradient are finite.
func (w *warmup) evaluate(positions [][]float64) (ends []point, _ error) {
	for round := range slices.Chunk(positions, w.Chains) {
		var from []point
		for _, position := range round {
			from = append(from, slices.Concat([]float64{math.Inf(-1)}, position, make([]float64, len(position))))
		}
		results, err := w.runClimbs(from, func(int) float64 { return 0 }, 1, nil)
		if err != nil {
			return nil, err
		}
		for _, r := range results {
			ends = append(ends, r.end)
		}
	}
	return ends, nil
}

// runClimbs runs a round in which each point climbs, with some of its elements held fixed.
func (w *warmup) runClimbs(from []point, step func(chain int) float64, steps int, fixed []int) ([]result, error) {
	shared := slices.Repeat([]float64{1}, sharedMetric+w.Dim)
	for _, k := range fixed {
		shared[sharedMetric+k] = 0
	}
	return w.run(Climb, shared, from, step, steps)
}

// runTrajectories runs a round with a trajectory from each point.
func (w *warmup) runTrajectories(from []point, step func(chain int) float64, steps int, rotates bool, m *metric) ([]result, error) {
	shared := append(make([]float64, sharedMetric), m.numbers...)
	if rotates {
		shared[sharedRotates] = 1
	}
	return w.run(Trajectory, shared, from, step, steps)
}

// run completes the shared numbers of a round, runs a task for each point, and counts the gradients.
func (w *warmup) run(program Program, shared []float64, from []point, step func(chain int) float64, steps int) ([]result, error) {
	shared[sharedProgram], shared[sharedRound], shared[sharedSteps] = float64(program), float64(w.Rounds), float64(steps)
	tasks := make([][]float64, len(from))
	w.pool.Ranges(len(from), func(first, end int) {
		for i := first; i < end; i++ {
			tasks[i] = slices.Concat([]float64{float64(w.FirstChain + i), step(i)}, from[i])
		}
	})
	all, err := w.tasks.Run(w.ctx, shared, tasks)
	if err != nil {
		return nil, err
	}
	_, _, width := w.Widths(program)
	if len(all) != len(tasks) || slices.ContainsFunc(all, func(r []float64) bool { return len(r) != width }) {
		return nil, fmt.Errorf("a round of lockstep warmup did not return %d results of %d numbers", len(tasks), width)
	}
	w.Rounds, w.Gradients, w.AllGradients = w.Rounds+1, w.Gradients+steps, w.AllGradients+steps*len(tasks)
	if w.OnRound != nil {
		w.OnRound(w.Progress)
	}
	out, n := make([]result, len(all)), w.pointWidth()
	for i, r := range all {
		if out[i].end = r[:n:n]; program == Climb {
			out[i].steps = r[n:]
		} else {
			out[i].energyError, out[i].middle = r[n], r[n+1:]
		}
	}
	return out, nil
}
