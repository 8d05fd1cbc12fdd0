package laplace

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file gives NUTS what a failed attempt has learnt: initial values and an initial inverse mass matrix.

const (
	// typicalDraws test a mode's Laplace approximation, and varianceProbes estimate the variances of x within about 25 %.
	typicalDraws, varianceProbes = 12, 32
	// refusalGradients of the budget are reserved for this file.
	refusalGradients = 2*typicalDraws + 2 + MaxSearches
)

// A Refusal says why a posterior has no good map. Other errors are failures of the engine, or cancellation.
type Refusal struct {
	Reason error
	// Starts are set if the search for modes ran to its end. Each has the values of the latent sites, row-major, in a draw
	// from one of the modes that matter, which take turns. There is one for each chain, up to a limit.
	Starts []map[string][]float64
	// Multimodal is as in Result.
	Multimodal bool
	// Searched says that the search for modes ran to its end.
	Searched bool
	PilotModes
	// Variances are those of the position's elements under the Laplace approximation of the heaviest known mode. They are
	// nil if no mode was found, or only a joint mode far from the posterior's mass, as in the neck of a funnel.
	Variances []float64
	// Gradients is the number that the attempt took.
	Gradients int
}

func (r *Refusal) Error() string { return r.Reason.Error() }

// Unwrap returns the reason.
func (r *Refusal) Unwrap() error { return r.Reason }

// refuse returns a Refusal, or the error that prevented it. multimodal is as in Result.
func (j *job) refuse(d *density, reason error, multimodal bool) (err error) {
	r, c := &Refusal{Reason: reason, Multimodal: multimodal}, j.census
	d.err, d.limit, d.budget = nil, d.count+refusalGradients, d.count+refusalGradients
	if c != nil {
		best := c.found[0].mode
		r.Searched = c.checked
		typical := c.isTypical(best)
		if typical || len(c.z) > 0 { // integrating x out keeps the mode away from the neck of its funnel
			r.Variances, err = c.variances(j.run, j.structure.Coordinates, best)
		}
		// With several optima, even a poor start is better than a dispersed one that ends in a light mode.
		if err == nil && c.checked && !c.incomplete() && (typical || len(c.found) > 1) {
			r.Starts, err = c.initialValues(j.run, j.structure.Coordinates, j.Chains, multimodal)
		}
	}
	if err = errors.Join(err, d.err); err != nil {
		return err
	}
	r.Gradients = d.count
	return r
}

// isTypical reports whether a mode's Laplace approximation describes the density around it. The log density of k normal
// elements is on average k/2 below its maximum. In the neck of a funnel it falls by many times that.
func (p *problem) isTypical(m *mode) bool {
	r, root := random{rng.NewStream(0, 0, 1, rng.PurposeInit, 0)}, m.root()
	top, _ := p.marginal(m.tangent, m.theta)
	fall := 0.0
	for range typicalDraws {
		theta, _ := p.draw(m, root, r)
		value, _ := p.marginal(m.tangent, theta)
		fall += (top - value) / typicalDraws
	}
	return !m.saddle && fall < float64(2*len(m.theta)+4)
}

// variances returns Refusal.Variances, by the delta method. The part from θ is exact, and that from x is Hutchinson's
// estimate, which is exact if its elements are independent.
func (p *problem) variances(run *bundle.Reduced, coordinates *tensor.Func, m *mode) (out []float64, err error) {
	position := p.joined
	if coordinates, columns := p.toPosition(run, coordinates); coordinates != nil {
		program, failure := openPosition(run, coordinates, columns, nil)
		if failure != nil {
			return nil, failure
		}
		defer func() { err = errors.Join(err, failure, program.Close()) }()
		position = func(theta, x []float64) []float64 {
			results, err := program.Call(vector(p.joined(theta, x)))
			if err != nil {
				failure = err
				return make([]float64, len(p.order))
			}
			return results[0].Float64s()
		}
	}
	centre, r := position(m.theta, m.mean), random{rng.NewStream(0, 0, 2, rng.PurposeInit, 0)}
	out = make([]float64, len(centre))
	add := func(weight float64, theta, x []float64) {
		addScaled(out, weight, each(slope(centre, position(theta, x), differenceStep), square))
	}
	for _, column := range m.root() {
		theta := plus(m.theta, differenceStep, column)
		add(1, theta, m.meanAt(theta))
	}
	for range varianceProbes {
		add(1.0/varianceProbes, m.theta, plus(m.mean, differenceStep, p.spread(m.normal, r.signs(len(p.z)))))
	}
	if slices.ContainsFunc(out, func(v float64) bool { return !(v > 0 && finite(v)) }) {
		return nil, nil
	}
	return out, nil
}

// initialValues returns Refusal.Starts, for at most MaxSearches chains.
func (c *census) initialValues(run *bundle.Reduced, coordinates *tensor.Func, chains int, multimodal bool) (starts []map[string][]float64, err error) {
	var latent []store.Site
	for _, s := range run.Manifest.Kept() {
		if s.IsLatent() {
			latent = append(latent, store.Site{Name: s.Name, Shape: s.Shape})
		}
	}
	v, err := c.openValues(run, coordinates, latent)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, v.err, v.program.Close()) }()
	modes := c.found[:1:1]
	if multimodal {
		modes = append(modes, slices.DeleteFunc(c.others(), func(o *optimum) bool { return o.logMass <= modes[0].logMass+log(store.NegligibleMass) })...)
	}
	for i := range min(max(1, chains), MaxSearches) {
		m := modes[i%len(modes)].mode
		theta, x := c.draw(m, m.root(), c.stream(i, 1))
		if !finite(c.at(theta, x).value) {
			theta, x = m.theta, m.mean
		}
		start, rest := map[string][]float64{}, v.at(theta, x)
		for _, site := range v.sites {
			start[site.Name], rest = rest[:site.Size()], rest[site.Size():]
		}
		starts = append(starts, start)
	}
	return starts, nil
}
