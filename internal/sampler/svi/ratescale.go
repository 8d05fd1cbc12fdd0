package svi

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// fullRateInputs is the largest number of coordinates for which a flow's weights use the full learning rate.
const fullRateInputs = 10

// rateScaleFor returns the learning rate multiplier for the weights of a unit with the given fan-in. Adam moves every
// weight by about the learning rate, however unimportant it is, so a unit's noise grows with its fan-in. A flow
// exponentiates that noise and feeds it to the next flow.
func rateScaleFor(coordinates int) float64 {
	return min(1, fullRateInputs/float64(max(1, coordinates)))
}

// rateScalesOf returns the learning rate multiplier for each of arraysOf(g).
func rateScalesOf(g Guide) []float64 {
	if x, ok := g.(interface{ rateScales() []float64 }); ok {
		return x.rateScales()
	}
	return slices.Repeat([]float64{1}, len(arraysOf(g)))
}

// scaleStep applies each array's multiplier to a step f[P].
func scaleStep(g Guide, step tensor.Value) tensor.Value {
	paces := rateScalesOf(g)
	if !slices.ContainsFunc(paces, func(x float64) bool { return x != 1 }) {
		return step
	}
	r, parts := reader{from: step}, make([]tensor.Value, len(paces))
	for i, shape := range arraysOf(g) {
		parts[i] = r.next(tensor.NumElements(shape)).Mul(paces[i])
	}
	return ravel(parts...)
}

// clipFactor bounds a gradient's norm relative to the typical norm. Normal noise exceeds it once in 10²³ steps, so
// clipped gradients are true outliers.
const clipFactor = 10

// adaptiveClip clips a gradient to clipFactor times the norm implied by Adam's second moments. A single draw far in a
// tail can have an arbitrarily large gradient. Adam would follow it for dozens of steps and then stall until its square
// has decayed. With other optimisers the gradient is unchanged.
func adaptiveClip(gradient tensor.Value, m Moments) tensor.Value {
	if !m.SecondWeight.IsValid() {
		return gradient
	}
	most, square := m.Second.Sum().Mul(clipFactor*clipFactor), gradient.Square().Sum().Mul(m.SecondWeight)
	return gradient.Mul(tensor.Select(square.Gt(most).And(most.Gt(0)), most.Div(square).Sqrt(), 1))
}
