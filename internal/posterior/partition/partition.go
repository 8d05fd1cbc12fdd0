// Package partition divides a posterior π among its modes by a smooth partition of unity: weights wₖ(x) > 0 that sum to 1 at
// every position. Each π·wₖ then has one mode, and can get a transport map of its own. Their sum is π whatever the weights,
// so poor ones cost only mixing.
//
// The weights are the responsibilities of a mixture of Student-t densities, in a few elements that tell the modes apart.
package partition

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/numeric/normal"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// degrees of freedom of the components. With normal ones, the heavy tails of a narrow mode would belong to a wide one,
	// whose chains never get there. With very few, so would a share of its centre. Derived: at 8, two equal modes that are
	// ten standard deviations apart give each other 10⁻⁵ of their mass.
	degrees = 8
	// Elements are added until two modes are wellApart standard deviations apart, while each multiplies the squared distance
	// by leastGain. Few elements are safer than many, in which a curved mode is far from any Student-t density.
	wellApart, leastGain = 10, 1.5
)

// Mode describes a mode by unconstrained draws from an approximation of it.
type Mode struct {
	LogMass float64 // up to a constant
	Draws   [][]float64
}

// Partition has a weight function for each mode.
type Partition struct {
	elements   []int32 // of the position
	components []component
}

type component struct {
	normal.Normal // its location and scale
	logMass       float64
}

var errInseparable = errors.New("no parameter tells two of the modes apart")

// New returns the partition of some modes. eligible returns the elements of the position that may tell two of them apart.
func New(modes []Mode, eligible func(a, b int) []int32) (*Partition, error) {
	p := &Partition{}
	for b := range modes {
		for a := range b {
			if p.separate(modes[a], modes[b], eligible(a, b)) == 0 {
				return nil, errInseparable
			}
		}
	}
	for _, m := range modes {
		fit, ok := m.marginal(p.elements)
		if !ok {
			return nil, errInseparable
		}
		p.components = append(p.components, component{fit, m.LogMass - modes[0].LogMass})
	}
	return p, nil
}

// separate adds elements greedily, and returns the squared distance of two modes in them.
func (p *Partition) separate(a, b Mode, eligible []int32) float64 {
	distance := squaredDistance(a, b, p.elements)
	for distance < wellApart*wellApart {
		best, farthest := int32(-1), float64(leastGain*distance)
		for _, element := range eligible {
			if slices.Contains(p.elements, element) {
				continue
			}
			if d := squaredDistance(a, b, append(slices.Clip(p.elements), element)); d > farthest {
				best, farthest = element, d
			}
		}
		if best < 0 {
			break
		}
		p.elements, distance = append(p.elements, best), farthest
	}
	return distance
}

// squaredDistance returns the smaller Mahalanobis distance of one mode's mean from the other, in some elements.
func squaredDistance(a, b Mode, elements []int32) float64 {
	first, ok := a.marginal(elements)
	second, alsoOK := b.marginal(elements)
	if !ok || !alsoOK {
		return 0
	}
	return min(first.SquaredDistance(second.Mean), second.SquaredDistance(first.Mean))
}

// marginal fits a normal distribution to some elements, and reports whether there is one.
func (m Mode) marginal(elements []int32) (normal.Normal, bool) {
	if len(elements) == 0 {
		return normal.Normal{}, false
	}
	points := make([][]float64, len(m.Draws))
	for i, draw := range m.Draws {
		points[i] = vec.Permuted(draw, elements)
	}
	return normal.Fit(points, true)
}

// logDensity traces the log of the component's mass times its density at x, up to a constant that all share.
func (c component) logDensity(x tensor.Value) tensor.Value {
	n := len(c.Mean)
	centred := normal.Normal{Mean: make([]float64, n), Factor: c.Factor}
	var columns [][]float64 // of the inverse factor
	for i := range n {
		columns = append(columns, centred.Whiten(vec.Moved(centred.Mean, i, 1)))
	}
	z := x.Sub(vec.Vector(c.Mean)).MatMul(vec.Matrix(columns))
	fall := z.Square().Sum().Div(float64(degrees)).Log1p().Mul(float64(degrees+n) / 2)
	return tensor.Sub(c.logMass-c.LogVolume(), fall)
}

// LogWeight traces log wₖ, f[], and its gradient f[D] at a position f[D]. mode, i32[], is k.
func (p *Partition) LogWeight(mode, position tensor.Value) (logWeight, gradient tensor.Value) {
	return grad.Of(func(position tensor.Value) tensor.Value {
		x := position.Take(vec.Integers(p.elements), 0)
		own := p.components[0].logDensity(x)
		total := own
		for k, c := range p.components[1:] {
			other := c.logDensity(x)
			own = tensor.Select(mode.Eq(k+1), other, own)
			total = total.LogAddExp(other)
		}
		return own.Sub(total)
	}, position)
}

// Restrict returns a run in f64 whose LogDensity is that of π·wₖ for one mode.
func (p *Partition) Restrict(run *bundle.Reduced, mode int) (*bundle.Reduced, error) {
	whole := run.LogDensity
	restricted, err := tensor.Trace(whole.Name, whole.Float, whole.In, func(args []tensor.Value) []tensor.Value {
		out := whole.ApplyWith(nil, args...)
		logWeight, gradient := p.LogWeight(tensor.In(args[0], int32(mode)), args[0])
		return []tensor.Value{out[0].Add(logWeight), out[1].Add(gradient)}
	})
	if err != nil {
		return nil, err
	}
	copy(restricted.Out, whole.Out)
	out, b := *run, *run.Bundle
	b.LogDensity, b.Density = restricted, nil
	out.Bundle = &b
	return &out, nil
}
