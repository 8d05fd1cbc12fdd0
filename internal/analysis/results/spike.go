package results

import (
	"math"
	"slices"
	"sort"

	"github.com/drey-sampler/drey/internal/store"
)

// Spike is a range of a parameter in which the transitions that only step halving kept from diverging start or end far
// more often than chance allows. It locates a spike or a steep wall of the density.
type Spike struct {
	Parameter string      `json:"parameter"` // flat name
	Label     string      `json:"-"`
	From      store.Float `json:"from"`
	To        store.Float `json:"to"`
	// Transitions counts the averted divergences with an end point in the range.
	Transitions int `json:"averted_divergences"`
	// Mass is the share of all draws in the range.
	Mass store.Float `json:"share_of_draws"`

	score float64
}

// spikeChance bounds the probability that a range of any parameter is reported by accident, for independent draws.
const spikeChance = 0.01

// findSpike returns the range in which the averted divergences cluster most, or nil if they cluster nowhere.
func (h *Halving) findSpike(d Draws) (best *Spike, err error) {
	parameters := 0
	err = eachLatent(d, func(name, label string, draws [][]float64) {
		parameters++
		if s := densestRange(draws, h.marks); s != nil && (best == nil || s.score > best.score) {
			best, s.Parameter, s.Label = s, name, label
		}
	})
	if best == nil || best.score < math.Log(float64(parameters)/spikeChance) {
		return nil, err
	}
	return best, err
}

// densestRange scans ranges of one parameter for an excess of end points of the marked transitions. A range holds
// one or more eighths of these points. Its score is the negative log of the Chernoff bound on the
// binomial tail, with Bonferroni's correction for the ranges tried.
func densestRange(draws [][]float64, marks []drawIndex) (best *Spike) {
	ends := func(m drawIndex) []float64 { return draws[m.chain][max(0, m.draw-1) : m.draw+1] }
	var points []float64
	for i, m := range marks {
		if i > 0 && marks[i-1] == (drawIndex{m.chain, m.draw - 1}) { // consecutive transitions share a point
			points = points[:len(points)-1]
		}
		points = append(points, ends(m)...)
	}
	all := slices.Concat(draws...)
	slices.Sort(all)
	slices.Sort(points)
	n := len(points)
	const sizes = 8
	for size := 1; size <= sizes; size++ {
		k := max(3, n*size/sizes)
		for i := 0; i+k <= n; i++ {
			from, to := points[i], points[i+k-1]
			inside := sort.Search(len(all), func(j int) bool { return all[j] > to }) - sort.SearchFloat64s(all, from)
			// The point that starts the range is in it by construction, so it is no evidence.
			share, mass := float64(k-1)/float64(n-1), float64(inside)/float64(len(all))
			score := float64(float64(n-1)*bernoulliKL(share, mass)) - math.Log(float64(sizes*n))
			if share > mass && to > from && (best == nil || score > best.score) {
				best = &Spike{From: store.Float(from), To: store.Float(to), Mass: store.Float(mass), score: score}
			}
		}
	}
	if best == nil {
		return nil
	}
	within := func(x float64) bool { return x >= float64(best.From) && x <= float64(best.To) }
	for _, m := range marks {
		if slices.ContainsFunc(ends(m), within) {
			best.Transitions++
		}
	}
	return best
}

// bernoulliKL returns the Kullback-Leibler divergence of Bernoulli(p) from Bernoulli(q), for p > 0.
func bernoulliKL(p, q float64) float64 {
	kl := float64(p * math.Log(p/q))
	if p < 1 {
		kl += float64((1 - p) * math.Log((1-p)/(1-q)))
	}
	return kl
}
