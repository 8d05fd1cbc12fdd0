package gmrf

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// forecast is the distribution of a field for new rows, given its fitted values. How far those rows reach beyond the
// time axis is not known when the program is traced. So a draw is a vector: the field on its axes, followed by the
// centred value for each row, which is valid if the row is beyond the time axis.
type forecast struct {
	field  field
	fitted tensor.Value
}

func (forecast) Batch() []int             { return nil }
func (forecast) Support() dist.Constraint { return dist.RealVector }
func (d forecast) Event() []int           { return []int{d.field.size() + d.field.axes[0].index.Dim(0)} }

func (forecast) LogProb(tensor.Value) tensor.Value {
	tensor.Fail("gmrf", "a forecast has draws, but no log density")
	return tensor.Value{}
}

func (d forecast) Sample(k rng.Key, sample ...int) tensor.Value {
	if len(sample) > 0 {
		tensor.Fail("gmrf", "draws of shape %v: a forecast is drawn once", sample)
	}
	f, u := d.field, d.fitted
	if !slices.Equal(u.Shape(), f.Event()) { // new levels, which are independent of the others
		u = f.Sample(k).DynamicUpdate(u, slices.Repeat([]any{int32(0)}, u.Rank())...)
	}
	time := f.axes[len(f.axes)-1]
	beyond := tensor.ZerosLike(time.index.Float())
	if n := time.size(); time.isTime() {
		series := f.centre(u).Reshape(f.size()/n, n)
		later := f.extend(k.Fold(1), lags{series.Take(n-1, 1), series.Take(max(0, n-2), 1)}, time.index.Sub(n-1))
		earlier := f.extend(k.Fold(2), lags{series.Take(0, 1), series.Take(min(1, n-1), 1)}, time.index.Neg())
		beyond = tensor.Select(time.index.Lt(0), earlier, later)
	}
	return tensor.Concat(0, u.Reshape(f.size()), beyond)
}

// split separates the value of a field's site into the field and, if it is a draw of a forecast, the rows' values.
func (f field) split(x tensor.Value) (u, beyond tensor.Value) {
	if n := f.size(); x.Size() > n {
		return x.Slice(0, 0, n).Reshape(f.Event()...), x.Slice(0, n, x.Size())
	}
	return x, tensor.Value{}
}

// extend continues all series from start, and returns for each row the value of its series after ahead steps: NaN
// unless that is from 1 to maxSteps. Rows share one path, which is simulated in blocks of a fixed number of steps.
func (f field) extend(k rng.Key, start lags, ahead tensor.Value) tensor.Value {
	type state struct{ Steps, Last, Before, Rows tensor.Value }
	const largestBlock = 256 // many rows per time would otherwise draw far more steps than they need
	rows, width := ahead.Dim(0), start.Last.Dim(0)
	block := min((rows+width-1)/width, largestBlock)
	of := tensor.ZerosLike(ahead)
	if len(f.axes) == 2 {
		of = f.axes[0].index
	}
	horizon := tensor.Select(ahead.Le(maxSteps), ahead, 0).MaxOver()
	unknown := tensor.In(ahead, tensor.Full(math.NaN(), rows))
	return tensor.While(state{tensor.In(ahead, int32(0)), start.Last, start.Before, unknown},
		func(s state) tensor.Value { return s.Steps.Lt(horizon) },
		func(s state) state {
			innovations := f.innovations(k.FoldAt(s.Steps), block)
			end, path := simulate(f.precisions[len(f.axes)-1].(series), lags{s.Last, s.Before}, innovations)
			step := ahead.Sub(s.Steps).Sub(1)
			values := tensor.Select(step.Ge(0).And(step.Lt(block)), path.At(step, of), s.Rows)
			return state{s.Steps.Add(block), end.Last, end.Before, values}
		}).Rows
}

// innovations draws [steps, series] numbers. In an interaction, each step has the structure of the other axis.
func (f field) innovations(k rng.Key, steps int) tensor.Value {
	if len(f.axes) == 1 {
		return k.Normal(steps, 1)
	}
	other := field{f.axes[:1], f.precisions[:1]}
	return other.centre(other.Sample(k, steps))
}
