package jumps

// This file finds wide components of a posterior that have no maximum of their own, such as the slab of a
// spike-and-slab mixture. Tempering passes between a spike and its slab only at the very end of its path, so it can
// lose either. Once both count as modes, jumps give each its weight.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/normal"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/pkg/bundle"
)

const (
	// An axis is probed from nearestProbe standard deviations on, at axisProbes doubling distances. A component that is
	// 10⁶ times as wide in MaxDim coordinates dominates from 53 on, which leaves the three probes that it needs.
	nearestProbe, axisProbes = 4, 7
	// A wide component has at most 1/flatter of the mode's curvature: twice the standard deviation.
	flatter = 4
	// A tail counts as normal where its curvature changes by less than this factor over a doubling of the distance.
	// That of a power law is negative, and that of an exponential tail vanishes.
	steadyCurvature = 1.25
)

// addWideComponents searches the tails of each mode, and of each component that it adds, until the finder has made the
// given number of evaluations.
func (f *finder) addWideComponents(evaluations int) {
	f.modes = f.heaviest()
	for k := 0; k < min(len(f.modes), maxModes); k++ {
		for axis := range f.modes[k].Position {
			if f.evaluations >= evaluations {
				return
			}
			f.searchTail(f.modes[k], axis)
		}
	}
}

// searchTail adds a component for each flat, normal stretch of the density along an axis that no known mode explains.
// One side is enough, since a wide component dominates both. The line passes through a typical point of the mode,
// because the centre of a wide component lies within the narrow one.
func (f *finder) searchTail(m bundle.Mode, axis int) {
	row := m.Factor[axis*len(m.Position):][:axis+1]
	precision, typical := lanes.Dot(row, row), normal.Laplace(m).Transform(slices.Repeat([]float64{1}, len(m.Position)))
	var last density.Optimum
	before := 0.0 // the curvature between the two previous probes
	for i := range axisProbes {
		x := slices.Clone(typical)
		x[axis] += math.Ldexp(nearestProbe, i) / math.Sqrt(precision)
		at := f.at(x)
		if math.IsInf(at.LogDensity, 0) {
			return
		}
		if i > 0 {
			curvature := (last.Gradient[axis] - at.Gradient[axis]) / (x[axis] - last.Position[axis])
			if steady(curvature, before) && flatter*curvature < precision && !f.explains(last) {
				// The Hessian's finite differences may reach back into the narrow component. The next probe then serves.
				if h := f.hessian(last); steady(curvature, h[axis*len(x)+axis]) && !f.addComponent(last, h) {
					return
				}
			}
			before = curvature
		}
		last = at
	}
}

// steady reports whether two curvatures are positive and about equal.
func steady(a, b float64) bool { return a < steadyCurvature*b && b < steadyCurvature*a }

// explains reports whether a known mode's approximation has about the density at a point. The tolerance grows with the
// distance, as the effect of an error in the curvature does.
func (f *finder) explains(at density.Optimum) bool {
	return slices.ContainsFunc(f.modes, func(m bundle.Mode) bool {
		fall := float64(normal.Laplace(m).SquaredDistance(at.Position) / 2)
		return math.Abs(m.LogDensity-fall-at.LogDensity) < 1+float64(fall*(steadyCurvature-1))
	})
}

// addComponent adds the normal density that matches the posterior to second order at a point, and reports whether it
// did. That is exact where one component of a normal mixture dominates. A component lies below the posterior
// everywhere; the tail of a prior that the likelihood cuts off on the other side does not.
// It overwrites factor, the result of hessian.
func (f *finder) addComponent(at density.Optimum, factor []float64) bool {
	if !lanes.Factor(factor, len(at.Position)) {
		return false
	}
	// A Newton step leads to the centre: with the negative Hessian LLᵀ, it is L⁻ᵀw for w = L⁻¹ gradient.
	w := normal.Normal{Mean: make([]float64, len(at.Position)), Factor: factor}.Whiten(at.Gradient)
	centre := normal.Normal{Mean: at.Position, Factor: factor, OfPrecision: true}.Transform(w)
	m := bundle.Mode{Position: centre, Factor: factor, LogDensity: at.LogDensity + float64(lanes.Dot(w, w)/2)}
	if !(m.LogDensity < min(f.at(m.Position).LogDensity+sameMode, f.probe(m))) {
		return false
	}
	f.modes = append(f.modes, m)
	return true
}
