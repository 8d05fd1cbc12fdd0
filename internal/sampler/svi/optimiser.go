package svi

import "github.com/drey-sampler/drey/pkg/tensor"

// Optimiser names a stochastic gradient update rule. The rules and constants are those of numpyro.optim, with momentum
// 0.9 where it has no default.
type Optimiser string

// The optimisers.
const (
	Adam            Optimiser = "adam"         // Kingma & Ba (2015)
	ClippedAdam     Optimiser = "clipped-adam" // Adam with each gradient element clipped to ±10
	Adagrad         Optimiser = "adagrad"
	RMSProp         Optimiser = "rmsprop"
	RMSPropMomentum Optimiser = "rmsprop-momentum"
	Momentum        Optimiser = "momentum"
	SGD             Optimiser = "sgd"
	// SM3 is a memory-efficient Adagrad that keeps one accumulator per row and column of a matrix: Anil, Gupta, Koren &
	// Singer (2019).
	SM3 Optimiser = "sm3"
)

// Optimisers returns all valid optimisers.
func Optimisers() []Optimiser {
	return []Optimiser{Adam, ClippedAdam, Adagrad, RMSProp, RMSPropMomentum, Momentum, SGD, SM3}
}

const (
	momentumDecay   = 0.9
	adamSecondDecay = 0.999 // decay of the second moment
	epsilon         = 1e-8
	adamClip        = 10
)

// Moments is an optimiser's state: moving averages of the gradient and its square, f[P], and Adam's bias corrections,
// f[]. Fields that an optimiser does not use are absent.
type Moments struct{ First, Second, FirstWeight, SecondWeight tensor.Value }

// Init returns the initial moments for the given parameters.
func (o Optimiser) Init(params tensor.Value) Moments {
	none := tensor.ZerosLike(params)
	switch o {
	case Adam, ClippedAdam:
		return Moments{none, none, filled(params, 0), filled(params, 0)}
	case Adagrad, SM3, RMSPropMomentum:
		return Moments{First: none, Second: none}
	case RMSProp:
		return Moments{Second: none}
	case Momentum:
		return Moments{First: none}
	}
	return Moments{}
}

// Step updates the moments with a gradient f[P], and returns the step for a learning rate f[].
func (o Optimiser) Step(m Moments, gradient, rate tensor.Value) (Moments, tensor.Value) {
	average := func(old tensor.Value, x any, keep float64) tensor.Value {
		return old.Mul(keep).Add(tensor.Mul(x, 1-keep))
	}
	switch o {
	case ClippedAdam:
		return Adam.Step(m, gradient.Clamp(-adamClip, adamClip), rate)
	case Adam:
		m = Moments{average(m.First, gradient, momentumDecay), average(m.Second, gradient.Square(), adamSecondDecay), average(m.FirstWeight, 1.0, momentumDecay), average(m.SecondWeight, 1.0, adamSecondDecay)}
		return m, m.First.Mul(rate.Div(m.FirstWeight)).Div(m.Second.Mul(m.SecondWeight.Reciprocal()).Sqrt().Add(epsilon))
	case Adagrad, SM3: // they coincide for a vector
		m.Second = m.Second.Add(gradient.Square())
		m.First = average(m.First, tensor.Select(m.Second.Gt(0), gradient.Div(m.Second.Sqrt()), 0), momentumDecay)
		return m, m.First.Mul(rate)
	case RMSProp, RMSPropMomentum:
		m.Second = average(m.Second, gradient.Square(), momentumDecay)
		step := gradient.Mul(rate).Div(m.Second.Add(epsilon).Sqrt())
		if o == RMSProp {
			return m, step
		}
		m.First = m.First.Mul(momentumDecay).Add(step)
		return m, m.First
	case Momentum:
		m.First = m.First.Mul(momentumDecay).Add(gradient)
		return m, m.First.Mul(rate)
	}
	return m, gradient.Mul(rate)
}

// rule is an Optimiser, possibly specialised to the parameters' shapes.
type rule interface {
	Init(params tensor.Value) Moments
	Step(m Moments, gradient, rate tensor.Value) (Moments, tensor.Value)
}

// of returns the rule for parameters made up of arrays with the given shapes.
func (o Optimiser) of(shapes [][]int) rule {
	if o == SM3 {
		return sm3Rule(shapes)
	}
	return o
}

// sm3Rule implements SM3. For each axis of each array, its second moments are the maxima of the sums of squares over
// the other axes.
type sm3Rule [][]int

// axes yields the shapes, treating a scalar as a vector of length 1.
func (c sm3Rule) axes(yield func([]int) bool) {
	for _, shape := range c {
		if len(shape) == 0 {
			shape = []int{1}
		}
		if !yield(shape) {
			return
		}
	}
}

func (c sm3Rule) Init(params tensor.Value) Moments {
	n := 0
	for shape := range c.axes {
		for _, length := range shape {
			n += length
		}
	}
	return Moments{First: tensor.ZerosLike(params), Second: filled(params, 0, n)}
}

func (c sm3Rule) Step(m Moments, gradient, rate tensor.Value) (Moments, tensor.Value) {
	var sums, largest []tensor.Value
	covers := reader{from: m.Second}
	for shape := range c.axes {
		least := covers.next(shape[0]).BroadcastInDim(shape, []int{0})
		for axis := 1; axis < len(shape); axis++ {
			least = least.Min(covers.next(shape[axis]).BroadcastInDim(shape, []int{axis}))
		}
		sums = append(sums, least)
	}
	m.Second = ravel(sums...)
	m, step := SM3.Step(m, gradient, rate)
	all := reader{from: m.Second}
	for shape := range c.axes {
		sum := all.next(shape...)
		for axis, length := range shape {
			largest = append(largest, sum.SwapAxes(0, axis).Reshape(length, -1).MaxOver(1))
		}
	}
	m.Second = ravel(largest...)
	return m, step
}

// clipByNorm rescales a gradient to a norm of at most longest. 0 disables clipping.
func clipByNorm(gradient tensor.Value, longest float64) tensor.Value {
	if longest == 0 {
		return gradient
	}
	return gradient.Mul(tensor.Div(longest, gradient.Square().Sum().Sqrt().Max(longest)))
}
