package marginal

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/dense"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/vec"
)

// This file finds the mode of θ's marginal density by a damped Newton method. The joint mode would be useless: it has
// the scales of centred effects at 0.

const (
	maxClimb = 60
	// Without Hessians a search is cheap and nothing else is left to try, so FindMode has as many dispersed starts as Stan has
	// chains. Newton's method gets one: where it succeeds only by luck, the searches for other modes would fail.
	lastResortStarts = 4
	// roughTolerance is the tolerance of Conditional while θ is still moving.
	roughTolerance = 1
	// minCurvature is the least curvature assumed for a transformed element, whose density can be flat far from its mode.
	minCurvature = 0.25
	// With more colours than costlyColours, one iteration of Climb costs about as much as a whole search by L-BFGS.
	costlyColours = 16
	// wellConditioned is the least eigenvalue of the whitened Hessian for which the usual tolerances suffice.
	wellConditioned = 0.02
	// A step that gains less than stalledShare of its promise may have met a kink. Testing for one takes about ten gradients.
	stalledShare = 0.01
)

// ErrNoMode says that a search has failed.
var ErrNoMode = errors.New("the search for the mode of the global parameters did not converge")

// Mode is the Laplace approximation of the posterior at the mode of θ.
type Mode struct {
	*Normal
	Tangent    *LocalMap // from linearise
	Covariance []float64 // of θ
	Precision  []float64 // its inverse
	Deviation  []float64 // the standard deviations of θ
	Saddle     bool      // the curvature had to be made positive definite
	Kinked     bool      // the mode lies on a kink, so θ has the mean and the covariance matrix of a variational approximation
	Via        *Normal   // the optimum of the mean-field bound from which Search came here, or nil
	// Spans has, for the scales among θ, the range over which the profile with all other parameters free has mass. It is
	// nil unless the audit has made those profiles.
	Spans map[int]float64
	// Wide lists the elements of θ that need a path in package regression's map of θ, and Narrow the others.
	Wide, Narrow []int
	OneSided     []int // the wide coefficients that the data bound on one side only
}

// FindMode searches from near the origin, failing that from a random point, and last from dispersed ones. It returns nil
// if all fail.
func (p *Problem) FindMode() *Mode {
	for _, spread := range []float64{1e-3, 1} {
		if m := p.Search(p.Start(spread), nil); m != nil {
			return m
		}
	}
	starts := 1
	if p.Diagonal {
		starts = lastResortStarts
	}
	for range starts {
		guess := p.Dispersed(p.Random, Dispersal{})
		if guess == nil {
			break
		}
		if m := p.Search(guess, nil); m != nil {
			return m
		}
	}
	return nil
}

// Polish makes linear solves more accurate if the Hessian is ill-conditioned, and then corrects the mode. With many rows
// per level, only the priors say how a constant is shared between crossed factors. A residual r along such a direction,
// of eigenvalue λ, is an error of r/√λ standard deviations, so two searches would end at different points.
func (p *Problem) Polish(m *Mode) *Mode {
	least := p.leastEigenvalue(m.Normal)
	if least >= min(wellConditioned, vec.Square(p.Tighten)/2) {
		return m
	}
	p.Tighten = math.Sqrt(least)
	return cmp.Or(p.Climb(m.Normal, nil), m)
}

// Search is Climb from a distant guess, which L-BFGS moves first if Climb fails without it, or unless FitsFromAfar.
func (p *Problem) Search(guess *Normal, known func(*Normal) bool) *Mode {
	if !p.At(guess.Theta, guess.Mean).IsFinite() {
		return nil
	}
	if p.Diagonal || !p.NeedsLocalMap() {
		return p.Climb(guess, known)
	}
	if p.FitsFromAfar() {
		if m := p.Climb(guess, known); m != nil {
			return m
		}
	}
	nearer, converged := p.MeanField(guess, MaxQuasiNewton)
	m := p.Climb(nearer, known)
	if m == nil && !p.FitsFromAfar() {
		return p.Climb(guess, known)
	}
	if m != nil && converged {
		m.Via = nearer
	}
	return m
}

// FitsFromAfar reports whether Newton's method should fit x even far from a mode. Elsewhere the Hessians are costly or
// indefinite there, and MeanField comes near in fewer gradients. A field is too correlated for that.
func (p *Problem) FitsFromAfar() bool {
	oneStep := p.Quadratic && p.Exact()
	return len(p.Z) == 0 || (p.Layout.Colours <= costlyColours && (oneStep || p.field))
}

// Start returns a random guess around the origin.
func (p *Problem) Start(spread float64) *Normal {
	theta := vec.Each(p.Normals(len(p.Transformed)), func(x float64) float64 { return vec.Clamp(x, -2, 2) * vec.Square(spread) })
	return &Normal{
		Theta: theta, Mean: vec.Scale(p.Signs(len(p.Z)), spread), Lower: make([]float64, len(p.Layout.Row)), SD: slices.Repeat([]float64{0.1}, len(p.Z)),
	}
}

// Climb searches from a guess. It returns nil if it fails. It stops as soon as known, if not nil, holds, and the mode
// then has only its Normal.
func (p *Problem) Climb(guess *Normal, known func(*Normal) bool) *Mode {
	if p.Diagonal {
		return p.meanFieldMode(guess, known)
	}
	theta, g := guess.Theta, p.Conditional(guess, roughTolerance)
	value := p.Bound(g)
	m := &Mode{Deviation: slices.Repeat([]float64{0.01}, len(theta))}
	all := vec.Indices(len(theta))
	triedKinks := false
	for i := 0; i < maxClimb && numeric.IsFinite(value); i++ {
		if known != nil && known(g) {
			return &Mode{Normal: g}
		}
		m.Normal, m.Tangent = g, p.linearise(g, m.Deviation, m.Tangent)
		_, gradient := p.Marginal(m.Tangent, g.Theta)
		curvature, saddle := p.Curvature(m.Tangent, g.Theta, gradient, all, m.Deviation)
		if m.Saddle = saddle; curvature == nil && saddle { // the density is linear in an element, as between two kinks
			return p.climbKinks(m, known)
		} else if curvature == nil {
			return nil
		}
		m.setCurvature(curvature)
		step := p.NewtonStep(curvature, gradient, all)
		gain := vec.Dot(step, gradient) / 2
		if gain < 0.05 && i > 0 {
			return p.correctForKink(m, known)
		}
		next, nextValue, refused := p.lineSearch(m, value, step, gain)
		stalled := next == nil || nextValue-value < stalledShare*gain
		if stalled && !triedKinks && p.crossesKink(m.Tangent, g.Theta, vec.Scale(step, refused)) {
			if found := p.climbKinks(m, known); found != nil {
				return found
			}
			triedKinks = true
		}
		if next == nil { // within the noise of the bound
			if gain < 2+float64(len(theta)) {
				return m
			}
			return nil
		}
		g, value = next, nextValue
	}
	return nil
}

// setCurvature sets the covariance matrix and the standard deviations of θ.
func (m *Mode) setCurvature(curvature []float64) {
	n := len(m.Theta)
	m.Precision = curvature
	m.Covariance = vec.Inverse(n, curvature)
	for k := range n {
		m.Deviation[k] = math.Sqrt(m.Covariance[k*n+k])
	}
}

// ClimbCost returns about the least number of gradients of a search. It makes three iterations, each with a Hessian for
// every element of θ.
func (p *Problem) ClimbCost() int {
	hessians := 3 * (1 + len(p.Transformed))
	if !p.Quadratic {
		hessians *= 2 // at both points of the bound
	}
	return hessians * (1 + p.Layout.Colours)
}

// Within reports whether each element of θ is at most so many standard deviations from the mode.
func (m *Mode) Within(theta []float64, deviations float64) bool {
	for k, t := range theta {
		if math.Abs(t-m.Theta[k]) > deviations*m.Deviation[k] {
			return false
		}
	}
	return true
}

// lineSearch returns the first point along a step that raises the bound, or nil. It doubles a step that gains more than
// predicted, since Newton's method approaches a large scale by only a factor of √e per step. refused is the least
// share of the step that lowered the bound, or 0.
func (p *Problem) lineSearch(m *Mode, value float64, step []float64, gain float64) (_ *Normal, bound, refused float64) {
	g := m.Normal
	try := func(by float64) (*Normal, float64) {
		guess := *g
		guess.Theta = vec.Plus(g.Theta, by, step)
		if guess.Mean = m.Tangent.At(guess.Theta).Mean; !p.Quadratic {
			guess.Mean = p.Better(&guess, g.Mean)
		}
		next := p.Conditional(&guess, roughTolerance)
		return next, p.Bound(next)
	}
	for by := 1.0; by > 1e-3; by /= 3 {
		next, v := try(by)
		if by == 1 && v-value > max(1.15*gain, 10) {
			if further, w := try(2); w > v {
				return further, w, refused
			}
		}
		if v > value {
			return next, v, refused
		}
		refused = by
		if by*gain < 0.5 {
			break
		}
	}
	return nil, 0, refused
}

// Better returns g.Mean or another value of x, whichever has the higher density.
func (p *Problem) Better(g *Normal, other []float64) []float64 {
	if len(other) == 0 {
		return g.Mean
	}
	if own, at := p.atBoth(g.Theta, g.Mean, other); own.Value > at.Value {
		return g.Mean
	}
	return other
}

// NewtonStep returns a step in all of θ that changes only the free elements. It damps the transformed elements until
// none moves by more than 1, and lets coefficients, which can be in any units, go all the way.
func (p *Problem) NewtonStep(curvature, gradient []float64, free []int) []float64 {
	n, step := len(free), make([]float64, len(gradient))
	right := make([]float64, n)
	for i, k := range free {
		right[i] = gradient[k]
	}
	damping := make([]float64, n)
	for range 200 {
		a := slices.Clone(curvature)
		for i := range free {
			a[i*n+i] += damping[i]
		}
		lanes.Factor(a, n)
		long := false
		for i, s := range dense.CholeskySolve(n, a, right) {
			if step[free[i]] = s; p.Transformed[free[i]] && math.Abs(s) > 1 {
				damping[i], long = max(float64(1.5*damping[i]), curvature[i*n+i]/64), true
			}
		}
		if !long {
			break
		}
	}
	return step
}

// Draw returns θ and x from the Laplace approximation of a mode. root is the mode's.
func (p *Problem) Draw(m *Mode, root [][]float64, r vec.Random) (theta, x []float64) {
	theta = slices.Clone(m.Theta)
	for k, u := range r.Normals(len(theta)) {
		vec.AddScaled(theta, u, root[k])
	}
	return theta, vec.Plus(m.MeanAt(theta), 1, p.Spread(m.Normal, r.Normals(len(p.Z))))
}

// MeanAt extrapolates the mean of x from the mode to another θ.
func (m *Mode) MeanAt(theta []float64) []float64 {
	values, _ := FeatureValues(m.Tangent.Features, theta)
	shift := m.Tangent.Mean.at(values)
	values, _ = FeatureValues(m.Tangent.Features, m.Theta)
	vec.AddScaled(shift, -1, m.Tangent.Mean.at(values))
	return vec.Plus(m.Mean, 1, shift)
}

// Root returns the columns of a square root of the covariance matrix of θ.
func (m *Mode) Root() [][]float64 {
	k := len(m.Theta)
	return vec.RootOf(m.Precision, vec.Indices(k), k)
}
