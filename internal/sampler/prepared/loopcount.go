package prepared

// This file counts the work in a gradient's loops of unknown length, at initial points.

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/meter"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Resource bounds of the count. Seconds are those of the static cost model.
const (
	// An equation can be stiff at one random point, so the count is the median of countedPoints with a finite density.
	countedPoints, maxCountAttempts = 3, 20
	// The loops at one point are cut off after maxCountedSeconds, which is slow by every threshold of the plan.
	maxCountedSeconds = 2.0
	maxCountedBytes   = 1 << 30
)

// countLoops returns plan.Facts.Loops. Starts must still take the model's own columns. A gradient that is too large to count
// gets one iteration of each loop, and so does one that fails on wasm: its chains report that, unless they run on XLA.
func (p *Sampler) countLoops() plan.Loops {
	body := p.Bundle.LogDensity.Body
	if !body.Contains(tensor.OpWhile) {
		return plan.Loops{}
	}
	loops := plan.Loops{Iterations: 1, Adaptive: meter.IsAdaptive(body)}
	if peak, _ := compiled.PeakBytes(body); p.Model.Rows != nil || peak > maxCountedBytes {
		return loops
	}
	once := workload.Of(body, 1).Iteration
	if seconds, err := p.loopSeconds(); err == nil && once > 0 {
		loops.Iterations = seconds / once
	}
	return loops
}

// LoopsMayBeEndless reports whether the count was cut off, in loops that no solver's tolerance or limit ends.
func LoopsMayBeEndless(f plan.Facts) bool {
	const rounding = 0.99 // sufficient statistics may also have shortened an iteration
	return !f.Loops.Adaptive && f.Loops.Iterations > 1 && f.Loops.Iterations*f.Gradient.Iteration >= rounding*maxCountedSeconds
}

// loopSeconds returns the bound on the time of a gradient's loops at the initial points of the first chain. Their seed is
// fixed, so that drey check and all runs of a model agree.
func (p *Sampler) loopSeconds() (float64, error) {
	const keyParams = 3
	start := p.Starts[0]
	f, err := meteredGradient(start.Init, p.Bundle.LogDensity, len(p.Model.Columns))
	if err != nil {
		return 0, err
	}
	// The meter ends the loops. A time limit would make the plan, and so the draws, depend on the machine's speed.
	e, err := compiled.NewEvaluator(watchdog.Untimed(p.Engines.Host), f, p.Model.Columns...)
	if err != nil {
		return 0, err
	}
	defer e.Close()
	for i, given := range start.Given {
		if err := e.Put(keyParams+i, given); err != nil {
			return 0, err
		}
	}
	var all, valid []float64
	for spent := 0.0; len(valid) < countedPoints && len(all) < maxCountAttempts && spent < 2*maxCountedSeconds; {
		if err := errors.Join(e.PutKey(0, 0, 0, len(all)), e.Run()); err != nil {
			return 0, err
		}
		out := e.Results()
		density, seconds := out[0].Float64s()[0], out[1].Float64s()[0]
		all = append(all, seconds)
		if numeric.IsFinite(density) && seconds < maxCountedSeconds {
			valid = append(valid, seconds)
		}
		spent += seconds
	}
	if valid == nil {
		valid = all
	}
	slices.Sort(valid)
	return valid[(len(valid)-1)/2], nil
}

// meteredGradient returns a program with the parameters of init. Its results are the log density at the initial point, and
// the seconds of the gradient's loops. The gradient itself is no result, so little but counters remains of the reverse pass.
func meteredGradient(init, density *tensor.Func, columns int) (*tensor.Func, error) {
	prices := map[*tensor.Region]float64{}
	priceLoops(init.Body, false, prices) // only to end them
	priceLoops(density.Body, false, prices)
	m := meter.Meter{
		Count: func(r *tensor.Region, _, seconds []tensor.Value) {
			if prices[r] > 0 {
				seconds[0] = seconds[0].Add(prices[r])
			}
		},
		Allows: func(seconds []tensor.Value) tensor.Value { return seconds[0].Lt(maxCountedSeconds) },
	}
	f, err := tensor.Trace("loop_count", density.Float, init.In, func(in []tensor.Value) []tensor.Value {
		position, _ := m.Apply(init, in, 1)
		args := slices.Concat(position[:1], in[len(in)-columns:])
		for _, index := range density.In[len(args):] { // a subsample repeats the first row
			args = append(args, tensor.In(in[0], tensor.Zeros(index.DType, index.Shape...)))
		}
		out, seconds := m.Apply(density, args, 1)
		return []tensor.Value{out[0], seconds[0]}
	})
	if err != nil {
		return nil, err
	}
	return simplify.Exact(f), nil
}

// priceLoops records the seconds of each region within a While, without those of the regions that it contains.
func priceLoops(r *tensor.Region, inLoop bool, prices map[*tensor.Region]float64) {
	for _, n := range r.Nodes {
		if inLoop {
			prices[r] += workload.IterationSeconds.Price(n)
		}
		for _, inner := range n.Regions {
			priceLoops(inner, inLoop || n.Op == tensor.OpWhile, prices)
		}
		if n.Op == tensor.OpWhile { // the body pays for the condition and the jump, so no iteration is free
			prices[n.Regions[1]] += prices[n.Regions[0]] + plan.PlainSeconds
		}
	}
}
