package calibrate

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

const (
	// FalseAlarms bounds the probability that a right model fails. Bonferroni's correction divides it among the
	// quantities.
	FalseAlarms = 0.01
	// LogLikelihood is the name of the quantity that is the joint log likelihood.
	LogLikelihood = "log likelihood"
)

// Result is the outcome of a calibration.
type Result struct {
	Model       string `json:"model"`
	Generator   string `json:"generator,omitempty"` // "" if it is the model itself
	Seed        uint64 `json:"seed"`
	Simulations int    `json:"simulations"`
	// Failed counts the simulations that gave no ranks, and FirstError is the error of the first.
	Failed     int    `json:"failed"`
	FirstError string `json:"first_error,omitempty"`
	// Unconverged counts the fits with an R-hat above refit.MaxRHat, and Divergent those with divergences.
	Unconverged int `json:"unconverged"`
	Divergent   int `json:"divergent"`

	Prob      float64 `json:"prob"`      // of the intervals of Quantity.Coverage: the nearest that the ranks allow
	Threshold float64 `json:"threshold"` // p-values below it are flagged
	// Passed says that no quantity is flagged, and that at most a tenth of the simulations failed.
	Passed     bool       `json:"passed"`
	Verdict    string     `json:"verdict"`
	Quantities []Quantity `json:"parameters"`
	// Lower and Upper bound the number of simulations with at most each rank, simultaneously at the Threshold.
	Lower []int `json:"ecdf_lower"`
	Upper []int `json:"ecdf_upper"`
}

// Quantity holds the calibration and the recovery of a parameter, or of the log likelihood.
type Quantity struct {
	Name        string      `json:"name"`
	Label       string      `json:"label"`             // Name with the labels of its coordinates
	PValue      store.Float `json:"p_value"`           // of the test that the ranks are uniform
	Problem     Problem     `json:"problem,omitempty"` // "" unless PValue is below the threshold
	Coverage    store.Float `json:"coverage"`          // the fraction of central intervals that contain the true value
	ZScore      store.Float `json:"z_score"`           // the mean of (posterior mean − true value) / posterior sd
	Contraction store.Float `json:"contraction"`       // 1 − mean posterior variance / prior variance
	RMSE        store.Float `json:"rmse"`              // of the posterior mean
	Ranks       []int       `json:"rank_counts"`       // the number of simulations with each rank, 0 … RankDraws

	Truths []float64 `json:"-"` // by simulation
	Means  []float64 `json:"-"` // the posterior means, likewise
}

// Problem says how a posterior differs from the right one.
type Problem string

// The problems.
const (
	TooHigh   Problem = "too high"
	TooLow    Problem = "too low"
	TooNarrow Problem = "too narrow"
	TooWide   Problem = "too wide"
)

// result summarises the simulations, at least one of which succeeded.
func (c *calibration) result(all []simulation) *Result {
	tail := max(1, min(RankDraws/2, int(math.Round((1-c.Prob)/2*(RankDraws+1))))) // ranks on each side of the interval
	r := &Result{Model: c.model.Name, Seed: c.seed, Simulations: len(all), Prob: float64(RankDraws+1-2*tail) / (RankDraws + 1)}
	if c.Generator != nil {
		r.Generator = c.Generator.Name
	}
	all = r.count(all)
	var names, labels []string
	for _, site := range c.sites {
		names, labels = append(names, store.FlatNames(site)...), append(labels, store.Labels(site)...)
	}
	if c.likelihood != nil {
		names, labels = append(names, LogLikelihood), append(labels, LogLikelihood)
	}
	for k, name := range names {
		q := quantityOf(all, k, tail)
		if q.Name, q.Label = name, labels[k]; q.varies() {
			r.Quantities = append(r.Quantities, q)
		}
	}
	test := newUniformity(len(all))
	r.Threshold = FalseAlarms / float64(max(1, len(r.Quantities)))
	r.Lower, r.Upper = test.band(r.Threshold)
	for k := range r.Quantities {
		q := &r.Quantities[k]
		if q.PValue = store.Float(test.pValue(q.Ranks)); float64(q.PValue) < r.Threshold {
			q.Problem = problemOf(q.Ranks)
		}
	}
	r.judge()
	return r
}

// count records the failures and the diagnostics, and returns the simulations that succeeded.
func (r *Result) count(all []simulation) (done []simulation) {
	for _, s := range all {
		if s.err != nil {
			r.Failed, r.FirstError = r.Failed+1, cmp.Or(r.FirstError, s.err.Error())
			continue
		}
		if done = append(done, s); s.Unconverged {
			r.Unconverged++
		}
		if s.Divergences > 0 {
			r.Divergent++
		}
	}
	return done
}

// quantityOf summarises the k-th estimate of each simulation. The z-score and the contraction are those of Schad,
// Betancourt and Vasishth (2021).
func quantityOf(all []simulation, k, tail int) Quantity {
	q, n := Quantity{Ranks: make([]int, RankDraws+1)}, float64(len(all))
	var covered, z, variance, squares float64
	for _, s := range all {
		e := s.estimates[k]
		q.Ranks[e.rank]++
		q.Truths, q.Means = append(q.Truths, e.truth), append(q.Means, e.mean)
		if e.rank >= tail && e.rank <= RankDraws-tail {
			covered++
		}
		if e.mean != e.truth { // a discrete site may be known for certain
			z += (e.mean - e.truth) / e.sd
		}
		variance, squares = variance+float64(e.sd*e.sd), squares+float64((e.mean-e.truth)*(e.mean-e.truth))
	}
	_, prior := moments(q.Truths)
	q.Coverage, q.ZScore = store.Float(covered/n), store.Float(z/n)
	q.Contraction, q.RMSE = store.Float(1-variance/n/(prior*prior)), store.Float(math.Sqrt(squares/n))
	return q
}

// varies reports whether the true values differ by more than rounding. The diagonal of a correlation matrix does not,
// and its ranks would be those of rounding errors.
func (q *Quantity) varies() bool {
	const rounding = 1e-6 // covers f32
	low, high := slices.Min(q.Truths), slices.Max(q.Truths)
	return len(q.Truths) == 1 || !math.IsNaN(low) && !(high-low <= rounding*math.Abs(high) && numeric.IsFinite(high))
}

// problemOf interprets a histogram of ranks that is not uniform, by the larger of its first two components in Neyman's
// smooth test. A true value with a high rank is above most draws.
func problemOf(counts []int) Problem {
	var location, spread float64
	for rank, n := range counts {
		x := (2*float64(rank) - RankDraws) / (RankDraws + 1) // in (-1, 1)
		location += float64(float64(n) * math.Sqrt(3) * x)
		spread += float64(float64(n) * math.Sqrt(5) * (float64(3*x*x) - 1) / 2)
	}
	switch shifted := math.Abs(location) >= math.Abs(spread)/2; { // a large shift also puts the ranks at one end
	case shifted && location > 0:
		return TooLow
	case shifted:
		return TooHigh
	case spread > 0:
		return TooNarrow
	}
	return TooWide
}

// Worst returns the n quantities with the smallest p-values, in that order, or all in their own order if there are no
// more than n.
func (r *Result) Worst(n int) []Quantity {
	if len(r.Quantities) <= n {
		return r.Quantities
	}
	return slices.SortedStableFunc(slices.Values(r.Quantities), func(a, b Quantity) int { return cmp.Compare(a.PValue, b.PValue) })[:n]
}

// judge sets Passed and Verdict.
func (r *Result) judge() {
	const listed = 4
	var flagged []string
	for _, q := range r.Worst(len(r.Quantities)) {
		if q.Problem != "" {
			flagged = append(flagged, fmt.Sprintf("%s for %s", q.Problem, q.Label))
		}
	}
	if more := len(flagged) - listed; more > 0 {
		flagged = append(flagged[:listed], fmt.Sprintf("wrong for %d more", more))
	}
	switch done := r.Simulations - r.Failed; {
	case len(flagged) > 0 && r.Generator != "":
		r.Verdict = fmt.Sprintf("Not calibrated: the posterior is %s. The model differs from the generator in a prior or in "+
			"the likelihood, or the sampler fails on it: calibrate without the generator to tell which.", phrase.List(flagged))
	case len(flagged) > 0:
		r.Verdict = fmt.Sprintf("Not calibrated: the posterior is %s. Either the chains miss part of it or are too short for "+
			"%d independent draws, or a distribution's density does not match its random draws.", phrase.List(flagged), RankDraws)
	case 10*r.Failed > r.Simulations:
		r.Verdict = fmt.Sprintf("Inconclusive: the ranks are consistent with a uniform distribution, but only %d of %d simulations "+
			"could be fitted.", done, r.Simulations)
	default:
		r.Passed = true
		r.Verdict = fmt.Sprintf("No miscalibration found: in %d simulations, all ranks are consistent with a uniform distribution.", done)
	}
}
