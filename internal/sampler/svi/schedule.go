package svi

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Schedule names a learning rate schedule.
type Schedule string

// The schedules.
const (
	// Plateau reduces the rate whenever the loss stops decreasing, stops after a fixed number of reductions, and
	// averages the last iterates. It follows Welandawe, Andersen, Vehtari & Huggins (2024), "A framework for improving
	// the reliability of black-box variational inference", but monitors the loss instead of the parameters.
	Plateau     Schedule = "plateau"
	Constant    Schedule = "constant"
	Cosine      Schedule = "cosine"      // cosine decay to 0: Loshchilov & Hutter (2017)
	Exponential Schedule = "exponential" // decay to 1% of the initial rate
)

// Schedules returns all valid schedules.
func Schedules() []Schedule { return []Schedule{Plateau, Constant, Cosine, Exponential} }

// multiplier returns the fraction of the initial rate, f[], to use when the given share of the steps is done.
func (s Schedule) multiplier(share tensor.Value, w LossMonitor) tensor.Value {
	switch s {
	case Cosine:
		return share.Mul(math.Pi).Cos().Add(1).Mul(0.5)
	case Exponential:
		return share.Mul(-2 * math.Ln10).Exp()
	case Plateau:
		return w.Part
	}
	return filled(share, 1)
}

// Plateau ends at 1/27 of the initial rate, with windows at least 8 times as long as the first.
const (
	cuts       = 3
	cutFactor  = 3
	longWindow = 2000
)

// LossMonitor compares the mean loss of each window of steps with that of the previous window.
type LossMonitor struct {
	Steps, Length   tensor.Value // i32[], steps made in the window, and its length
	Count, Mean, M2 tensor.Value // f[], Welford accumulators of its finite losses
	Last            tensor.Value // f[], mean of the previous window
	Part            tensor.Value // f[], fraction of the initial rate
	Cuts            tensor.Value // i32[]
}

func newLossMonitor(v tensor.Value, length int) LossMonitor {
	zero, count := filled(v, 0), tensor.In(v, int32(0))
	return LossMonitor{Steps: count, Length: count.Add(length), Count: zero, Mean: zero, M2: zero, Last: filled(v, math.Inf(1)), Part: filled(v, 1), Cuts: count}
}

// add counts a step, and its loss unless it was skipped.
func (w LossMonitor) add(loss, taken tensor.Value) LossMonitor {
	loss = tensor.Select(taken, loss, w.Mean)
	off := loss.Sub(w.Mean)
	w.Steps, w.Count = w.Steps.Add(1), w.Count.Add(taken.Convert(loss.DType()))
	w.Mean = w.Mean.Add(off.Div(w.Count.Max(1)))
	w.M2 = w.M2.Add(off.Mul(loss.Sub(w.Mean)))
	return w
}

// improved reports whether the window's mean loss is below the previous one by more than the given standard errors plus
// gain. The standard error uses only this window, since the previous one may contain the huge initial losses.
func (w LossMonitor) improved(errors, gain float64) tensor.Value {
	noise := w.M2.Mul(2).Sqrt().Div(w.Count)
	return w.Last.Sub(w.Mean).Gt(noise.Mul(errors).Add(gain))
}

// diverged reports whether the window's mean loss exceeds the previous one by more than margin, other than through a
// single outlier. An outlier would raise the mean by only one standard error and leave the latest loss unchanged.
func (w LossMonitor) diverged(latest tensor.Value, margin float64) tensor.Value {
	rise := w.Mean.Sub(w.Last)
	return rise.Gt(margin).And(rise.Gt(w.M2.Sqrt().Div(w.Count).Mul(3)).Or(latest.Sub(w.Last).Lt(margin).Not()))
}

// restart resets the monitor for a fit that restarts at a lower rate.
func (w LossMonitor) restart() LossMonitor {
	w = w.nextWindow()
	w.Last, w.Part, w.Cuts = filled(w.Last, math.Inf(1)), w.Part.Div(cutFactor), tensor.ZerosLike(w.Cuts)
	return w
}

// nextWindow starts the next window.
func (w LossMonitor) nextWindow() LossMonitor {
	w.Last = tensor.Select(w.Count.Gt(0), w.Mean, w.Last)
	w.Steps, w.Count, w.Mean, w.M2 = tensor.ZerosLike(w.Steps), tensor.ZerosLike(w.Count), tensor.ZerosLike(w.Mean), tensor.ZerosLike(w.M2)
	return w
}

// reduceOnPlateau updates the rate and the window length, depending on whether the loss fell. Longer windows detect
// slower progress, up to a length that is no longer worth waiting for.
func (w LossMonitor) reduceOnPlateau(fell tensor.Value) LossMonitor {
	w.Length = w.Length.Add(tensor.Select(fell, tensor.Select(w.Length.Lt(longWindow), w.Length.Div(4), 0), w.Length))
	w.Part, w.Cuts = tensor.Select(fell, w.Part, w.Part.Div(cutFactor)), tensor.Select(fell, w.Cuts, w.Cuts.Add(1))
	return w
}
