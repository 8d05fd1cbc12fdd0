package regression

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

// This file fits the globalMap. It follows each wide element of θ far into both tails, integrates the later elements out
// by Laplace's method (Tierney & Kadane 1986), and matches the quantiles of the result to those of a normal distribution.

const (
	// The width of an element of θ is how much one standard deviation of it changes a scale, on the log scale. Between
	// these limits it counts as wide if its tails are not normal.
	neverWide, alwaysWide = 0.1, 0.28
	// A thorough fit tests the tails from this width on. Tuned: TestJumpsReachSkewedTail's coefficient has 0.097.
	neverSkewed = 0.03
	// maxWide bounds the wide elements. A map that is a sum over them describes a few only, and the work of the regression
	// grows as their cube: with four correlated effects per group, it took six times as long as NUTS.
	maxWide = 4
	// maxWideAlone is the same without local parameters, where there is no regression.
	maxWideAlone = 16
	// A profile ends where the log density has fallen by profileDrop, which leaves out about 10⁻⁵ of the mass.
	profileDrop = 10
	maxStations = 16 // on each side
	// Far out on a profile the other elements usually level off. Elements with a correlation above steepRidge may
	// instead go on, as the two shapes of a beta distribution do, so both are tried. A resource bound.
	steepRidge = 0.7
)

var (
	errTooWide = errors.New("too many scale parameters are poorly determined")
	errTail    = errors.New("a global parameter has a tail that the map cannot follow")
)

// station is a point on a profile.
type station struct {
	*marginal.Normal
	value     float64
	logScales []float64 // of the narrow elements
}

// classify sorts the elements of θ into wide and narrow ones.
func classify(p *marginal.Problem, m *marginal.Mode) {
	top := p.Bound(m.Normal)
	for k, isWide := range marginal.Parallel(p, len(m.Theta), func(p *marginal.Problem, k int) bool {
		width := widthOf(p, m, k)
		return width > alwaysWide || width > neverWide && !normalTails(p, m, k, top)
	}) {
		if isWide {
			m.Wide = append(m.Wide, k)
		} else {
			m.Narrow = append(m.Narrow, k)
		}
	}
	m.OneSided = oneSided(p, m, wideLimit(p)-len(m.Wide))
	for _, k := range m.OneSided {
		if i := slices.Index(m.Narrow, k); i >= 0 {
			m.Narrow = slices.Delete(m.Narrow, i, i+1)
			m.Wide = append(m.Wide, k)
		}
	}
}

// widthOf returns how much one standard deviation of element k changes a scale, on the log scale.
func widthOf(p *marginal.Problem, m *marginal.Mode, k int) float64 {
	sensitivity := 0.0
	if p.Transformed[k] {
		sensitivity = 1
	} else if len(p.Z) > 0 {
		if i := slices.Index(m.Tangent.LogSD[0].Terms, marginal.Term{1 + k}); i >= 0 {
			sensitivity = vec.Norm(m.Tangent.LogSD[0].Coefficients[i]) / math.Sqrt(float64(len(p.Z)))
		}
	}
	return sensitivity * m.Deviation[k]
}

// widenSkewed makes further elements wide whose tails are not normal, while there is room. The long tail of a coefficient that
// multiplies the local parameters lies beyond the design, where chains rarely get under an extrapolated map.
func widenSkewed(p *marginal.Problem, m *marginal.Mode) {
	top := p.Bound(m.Normal)
	for _, k := range slices.Clone(m.Narrow) {
		width := widthOf(p, m, k)
		if len(m.Wide) < wideLimit(p) && width > neverSkewed && width <= neverWide && !normalTails(p, m, k, top) {
			m.Narrow = slices.DeleteFunc(m.Narrow, func(other int) bool { return other == k })
			m.Wide = append(m.Wide, k)
		}
	}
}

func wideLimit(p *marginal.Problem) int {
	if len(p.Z) > 0 {
		return maxWide
	}
	return maxWideAlone
}

func tooWide(p *marginal.Problem, m *marginal.Mode) bool { return len(m.Wide) > wideLimit(p) }

// normalTails reports whether the log density falls by about 4.5 within three standard deviations of element k, on both
// sides.
func normalTails(p *marginal.Problem, m *marginal.Mode, k int, top float64) bool {
	n := len(m.Theta)
	for _, distance := range []float64{-3, 3} {
		guess := m.Tangent.At(vec.Plus(m.Theta, distance/m.Deviation[k], m.Covariance[k*n:][:n]))
		if drop := top - p.Bound(p.Conditional(guess, fineTolerance)); !(drop > 3 && drop < 8) {
			return false
		}
	}
	return true
}

// profiler fits a globalMap.
type profiler struct {
	*marginal.Problem
	mode     *marginal.Mode
	local    *marginal.LocalMap // a map for the whole range of θ; nil if there is none yet
	narrow   []int
	out      *globalMap
	stations []*marginal.Normal
}

// On returns a shallow copy for a task on another thread.
func (f profiler) On(d *marginal.Density) *profiler {
	f.Problem = f.Problem.On(d)
	return &f
}

// fitGlobal returns the map of θ, and the conditional distributions that it computed on the way. Without a local map it
// can't optimise the other elements along a profile, and takes them from the covariance matrix.
func fitGlobal(p *marginal.Problem, m *marginal.Mode, local *marginal.LocalMap) (*globalMap, []*marginal.Normal, error) {
	wide, narrow := m.Wide, m.Narrow
	k := len(m.Theta)
	f := &profiler{Problem: p, mode: m, local: local, narrow: narrow, out: &globalMap{
		shift: make([]float64, k), gain: slices.Repeat([]float64{1}, k), centre: m.Theta,
		root: vec.RootOf(vec.Submatrix(vec.Inverse(k, m.Covariance), k, narrow), narrow, k),
	}}
	for i, axis := range wide {
		// The optimum of a one-sided coefficient is so flat that a path through it would shift the wall at random.
		later := slices.DeleteFunc(slices.Clone(wide[i+1:]), func(k int) bool { return slices.Contains(m.OneSided, k) })
		stations := f.profile(axis, slices.Concat(narrow, later))
		if stations == nil {
			return nil, nil, errTail
		}
		f.addPath(axis, stations)
	}
	return f.out, f.stations, nil
}

// profile returns the stations along an axis in ascending order, or nil if a tail does not end.
func (f *profiler) profile(axis int, free []int) []station {
	middle := f.visit(f.mode.Normal, f.out.centre, free)
	if !numeric.IsFinite(middle.value) {
		return nil
	}
	below, above := marginal.Both(f,
		func(f *profiler) []station { return f.walk(middle, axis, free, -1) },
		func(f *profiler) []station { return f.walk(middle, axis, free, 1) })
	if below == nil || above == nil {
		return nil
	}
	for _, s := range slices.Concat(below, above) {
		f.stations = append(f.stations, s.Normal)
	}
	slices.Reverse(below)
	return slices.Concat(below, []station{middle}, above)
}

// walk goes outwards in steps that lower the density by about as much as one standard deviation of a normal would.
func (f *profiler) walk(from station, axis int, free []int, sign float64) (out []station) {
	k, top, start := len(from.Theta), from.value, from.Theta[axis]
	sd := f.mode.Deviation[axis]
	isCoefficient := slices.Contains(f.mode.OneSided, axis)
	depth := func(s station) float64 { return math.Sqrt(2 * max(0, top-s.value)) }
	ridge := vec.Scale(slices.Clone(f.mode.Covariance[axis*k:][:k]), 1/vec.Square(sd)) // the change in θ for a unit step
	if len(f.mode.OneSided) > 0 {                                                      // the free elements must not follow those, which stay
		ridge = ridgeOf(f.mode, axis, free)
	}
	stations := maxStations
	if isCoefficient { // the steps must grow to the width of its prior, and shrink to that of its wall
		stations *= 3
	}
	for step, tries := min(sd, 0.7), 0; len(out) < stations && tries < 2*stations; tries++ {
		level := vec.Moved(from.Theta, axis, sign*step)
		sloped := slices.Clone(level)
		for _, j := range free {
			sloped[j] += float64(sign * step * ridge[j])
		}
		isFar := math.Abs(level[axis]-start) >= 2*sd
		isSteep := isCoefficient || slices.ContainsFunc(free, func(j int) bool { return math.Abs(ridge[j])*sd > steepRidge*f.mode.Deviation[j] })
		guesses := [][]float64{sloped}
		if isFar && isSteep {
			guesses = append(guesses, level)
		} else if isFar {
			guesses[0] = level
		}
		visited := marginal.Collect(f, len(guesses), func(f *profiler, i int) station { return f.visit(from.Normal, guesses[i], free) })
		next := slices.MaxFunc(visited, func(a, b station) int { return cmp.Compare(a.value, b.value) })
		change := depth(next) - depth(from)
		if !(change < 2) {
			step /= 2
			continue
		}
		if isFar {
			ridge = vec.Slope(from.Theta, next.Theta, sign*step)
		}
		out, from, top = append(out, next), next, max(top, next.value)
		if top-next.value > profileDrop {
			return out
		}
		step *= vec.Clamp(1/max(change, 0.1), 0.6, 1.7)
		if !isCoefficient { // whose long tail is that of its prior
			step = min(step, max(3, sd))
		}
	}
	return nil
}

// visit returns the station near θ. Its value comes from a new conditional fit and not from the local map, whose errors
// would otherwise hide the tail in which it is wrong.
func (f *profiler) visit(last *marginal.Normal, theta []float64, free []int) station {
	s := station{logScales: make([]float64, len(f.narrow))}
	guess, logVolume := *last, 0.0
	if f.local != nil && !f.mode.Kinked { // at a kink, Laplace's method gives no volume
		var curvature []float64
		if theta, curvature = f.optimise(theta, free); curvature == nil {
			return station{value: math.Inf(-1)}
		}
		f.measure(&s, curvature, len(free))
		lanes.Factor(curvature, len(free))
		for i := range free {
			logVolume -= numeric.Log(curvature[i*len(free)+i])
		}
	}
	if f.local != nil {
		guess = *f.local.At(theta)
	}
	guess.Theta = theta
	if f.local != nil && !f.Quadratic {
		guess.Mean = f.Better(&guess, last.Mean)
	}
	s.Normal = f.Conditional(&guess, fineTolerance)
	s.value = f.Bound(s.Normal) + logVolume
	return s
}

// measure sets a station's scales from the curvature of n free elements, of which the narrow ones come first.
func (f *profiler) measure(s *station, curvature []float64, n int) {
	for i, r := range f.out.root {
		precision := 0.0
		for a, j := range f.narrow[:i+1] {
			for b, l := range f.narrow[:i+1] {
				precision += float64(r[j] * curvature[a*n+b] * r[l])
			}
		}
		s.logScales[i] = -numeric.Log(precision) / 2
	}
}

// optimise maximises the marginal density over the free elements, and returns its curvature there; nil if it fails.
func (f *profiler) optimise(theta []float64, free []int) (_, curvature []float64) {
	value, gradient := f.Marginal(f.local, theta)
	if len(free) == 0 {
		return theta, []float64{}
	}
	for range 4 {
		if curvature, _ = f.Curvature(f.local, theta, gradient, free, f.mode.Deviation); curvature == nil {
			break
		}
		step := f.NewtonStep(curvature, gradient, free)
		gain := vec.Dot(step, gradient) / 2
		for by := 1.0; by > 0.1; by /= 3 {
			next := vec.Plus(theta, by, step)
			if v, g := f.Marginal(f.local, next); v > value {
				theta, value, gradient = next, v, g
				break
			}
		}
		if gain < 1 {
			break
		}
	}
	return theta, curvature
}

// normalCDF has the standard normal distribution function at −3.5, −3, …, 0.
var normalCDF = [knots + 1]float64{0.000232629, 0.001349898, 0.006209665, 0.022750132, 0.066807201, 0.158655254, 0.308537539, 0.5}

// addPath appends the path through a profile, and moves the centre to its median.
func (f *profiler) addPath(axis int, stations []station) {
	quantile := quantileFunction(axis, stations)
	at := func(halves int) (theta, logScales []float64) { // halves/2 standard deviations from the median
		probability := normalCDF[knots-max(halves, -halves)]
		if halves > 0 {
			probability = 1 - probability
		}
		i, share := quantile(probability)
		between := func(a, b []float64) []float64 { return vec.Plus(a, share, vec.Plus(b, -1, a)) }
		return between(stations[i].Theta, stations[i+1].Theta), between(stations[i].logScales, stations[i+1].logScales)
	}
	path := path{axis: axis}
	centre, atCentre := at(0)
	for j := range knots {
		below, _ := at(2*(j-lastKnot) - 1)
		above, _ := at(2*(j-lastKnot) + 1)
		_, logScales := at(2 * (j - lastKnot))
		path.slopes[j], path.logScales[j] = vec.Plus(above, -1, below), vec.Plus(logScales, -1, atCentre)
	}
	if slices.Contains(f.mode.OneSided, axis) {
		centre = path.through(func(u int) []float64 {
			theta, _ := at(2 * u)
			return theta
		})
	}
	for i, r := range f.out.root {
		vec.Scale(r, numeric.Exp(atCentre[i]))
	}
	f.out.centre, f.out.paths = centre, append(f.out.paths, path)
}

// quantileFunction integrates a profile. The result gives the station below a quantile, and the share of the way to the
// next one.
func quantileFunction(axis int, stations []station) func(probability float64) (int, float64) {
	const cells = 32 // between two stations
	last, top := len(stations)-1, math.Inf(-1)
	for _, s := range stations {
		top = max(top, s.value)
	}
	width := func(i, j int) float64 { return stations[j].Theta[axis] - stations[i].Theta[axis] }
	rise := func(i int) float64 { return (stations[i+1].value - stations[i].value) / width(i, i+1) }
	bend := func(i int) float64 { // half the second derivative near station i
		i = min(max(i, 1), last-1)
		return (rise(i) - rise(i-1)) / width(i-1, i+1)
	}
	mass := []float64{0}
	for i := range last {
		h := width(i, i+1)
		for c := range cells {
			share := float64((float64(c) + 0.5) / cells)
			curve := float64((1-share)*bend(i)) + float64(share*bend(i+1))
			value := stations[i].value - top + float64(share*h*(rise(i)-float64((1-share)*h*curve)))
			mass = append(mass, mass[len(mass)-1]+float64(h*numeric.Exp(value)))
		}
	}
	return func(probability float64) (int, float64) {
		target := float64(probability * mass[len(mass)-1])
		c, _ := slices.BinarySearch(mass[1:], target)
		return c / cells, (float64(c%cells) + (target-mass[c])/(mass[c+1]-mass[c])) / cells
	}
}

// wideFeatures returns the features of an element of θ with the given quantiles at −1.5, 0, 1.5 and 3 standard
// deviations.
func wideFeatures(axis int, quantiles [4]float64) (features []marginal.Feature) {
	// Far below a knot the features are powers of the scale itself, and at 0 they are functions of a correlation.
	knots := append(quantiles[:], quantiles[3]+2)
	if quantiles[0] < 1 && quantiles[2] > -1 {
		knots = append(knots, 0)
	}
	for _, c := range knots {
		features = append(features,
			marginal.Feature{Shape: marginal.Logistic, Axis: axis, Centre: c, Slope: 2},
			marginal.Feature{Shape: marginal.Logistic, Axis: axis, Centre: c, Slope: -2},
			marginal.Feature{Shape: marginal.Softplus, Axis: axis, Centre: c, Slope: 2},
			marginal.Feature{Shape: marginal.Sech, Axis: axis, Centre: c, Slope: 1})
	}
	return features
}
