package audit

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/bundle"
)

// This file recognises modes that are relabellings or sign flips of each other. Jumps between them would change no
// prediction, and make the means of the parameters useless. Neither error is silent: a false symmetry leaves a missed mode,
// of which the summary warns, and after an overlooked one the draws are still those of the posterior.

// sameFit bounds the squared distance between the pointwise log likelihoods of two such modes, as a share of that within
// a mode. Tuned: the noise of the search gives sign-loadings up to 0.11.
const sameFit = 0.25

// sameFactors bounds it in a model with only a few factors, and each local parameter adds as much. A factor may then be a whole
// density, so that only its height tells two modes apart. Derived: a search ends within about 0.05 of a mode's height, and
// the modes of a mixture with the weights 0.45 and 0.55 differ by 0.2.
const sameFactors = 0.02

// From pointwiseFactors on, factors are taken to be observations. Tuned: labels-slopes has 604, whose noise exceeds sameFactors.
const pointwiseFactors = 20

// leastMatches is the share of the differing elements that must have a partner. Tuned: at 1, the noise of the search hides
// the symmetry of sign-table-wide.
const leastMatches = 0.75

// anySymmetric reports whether two modes have the same values up to order and sign, and the same pointwise log likelihood.
func (a *Audit) anySymmetric(modes []*optimum) (_ bool, err error) {
	var latent []store.Site
	for _, s := range a.target.Run.Manifest.Kept() {
		if s.IsLatent() {
			latent = append(latent, store.Site{Name: s.Name, Shape: s.Shape})
		}
	}
	v, err := a.openValues(latent, a.target.Structure.Coordinates)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, v.close()) }()

	// The elements of a simplex are exchanged on the constrained scale, and a probability p becomes 1 − p by a change of
	// sign on the unconstrained one.
	var constrained, unconstrained []moments
	for _, o := range modes {
		constrained = append(constrained, v.summarise(o.Mode))
		unconstrained = append(unconstrained, moments{slices.Concat(o.Theta, o.Mean), slices.Concat(o.Deviation, o.SD)})
	}
	for j := range modes {
		for i := range j {
			if !sameMagnitudes(constrained[i], constrained[j]) && !sameMagnitudes(unconstrained[i], unconstrained[j]) {
				continue
			}
			if same, err := a.fitAlike(modes[i].Mode, modes[j].Mode); same || err != nil {
				return same, err
			}
		}
	}
	return false, nil
}

// sameMagnitudes reports whether the elements in which two modes differ have the same absolute values in some order. Among
// hundreds of other elements, any value would find a partner.
func sameMagnitudes(a, b moments) bool {
	differing := slices.DeleteFunc(vec.Indices(len(a.centre)), func(i int) bool {
		return math.Abs(a.centre[i]-b.centre[i]) <= minDifference*math.Sqrt(a.sd[i]*b.sd[i])
	})
	byMagnitude := func(m moments) []int {
		order := slices.Clone(differing)
		slices.SortStableFunc(order, func(i, j int) int { return cmp.Compare(math.Abs(m.centre[i]), math.Abs(m.centre[j])) })
		return order
	}
	inB, matches := byMagnitude(b), 0
	for rank, i := range byMagnitude(a) {
		j := inB[rank]
		if math.Abs(math.Abs(a.centre[i])-math.Abs(b.centre[j])) <= minDifference*min(a.sd[i], b.sd[j]) {
			matches++
		}
	}
	return float64(matches) > leastMatches*float64(len(differing))
}

// fitAlike compares the log densities of the observations in two modes. Factors may be priors, so they count only in a model
// without observed sites. There a factor with more terms than parameters is taken for the observations. Without one, all terms
// are compared in sorted order, since labels exchange those of a prior, as in Stan's loop over mu[k] ~ normal(0, 5).
func (a *Audit) fitAlike(first, second *marginal.Mode) (_ bool, err error) {
	s, run := a.search, a.target.Run
	program, err := marginal.OpenPosition(run, a.target.Structure.Coordinates, run.Columns, run.SiteLogDensity)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, program.Close()) }()
	hasObserved := slices.ContainsFunc(run.Manifest.Sites, func(s bundle.SiteInfo) bool { return s.Kind == bundle.Observed })
	isLikelihood := func(term string) bool {
		site := run.Manifest.Site(term)
		if site == nil { // a factor
			return !hasObserved
		}
		return site.Kind == bundle.Observed
	}
	terms := func(theta, x []float64) (all []float64) {
		out, failure := program.Call(vec.Vector(s.Joined(theta, x)))
		err = cmp.Or(err, failure)
		var exchangeable []float64
		for i, array := range out {
			switch values := array.Float64s(); {
			case !isLikelihood(run.SiteLogDensity.Out[i].Name):
			case !hasObserved && len(values) <= len(s.Order):
				exchangeable = append(exchangeable, values...)
			default:
				all = append(all, values...)
			}
		}
		if len(all) > 0 {
			return all
		}
		slices.Sort(exchangeable)
		return exchangeable
	}
	centre := terms(first.Theta, first.Mean)
	squaredChanges := func(theta, x []float64) []float64 {
		other := terms(theta, x)
		if err != nil {
			return make([]float64, len(centre))
		}
		return vec.Each(vec.Plus(other, -1, centre), vec.Square)
	}
	within := make([]float64, len(centre))
	root, r := first.Root(), stream(s.seed, 0, 2)
	for range spreadDraws {
		vec.AddScaled(within, 1.0/spreadDraws, squaredChanges(s.Draw(first, root, r)))
	}
	between := squaredChanges(second.Theta, second.Mean)
	for i, change := range between { // a few terms that differ would be lost in the sum over many
		if change > vec.Square(minDifference)*within[i] {
			return false, err
		}
	}
	bound := float64(sameFit * numeric.Sum(within))
	if !hasObserved && len(between) < pointwiseFactors {
		bound = min(bound, sameFactors*float64(1+len(s.Z)))
	}
	return numeric.Sum(between) <= bound, err
}
