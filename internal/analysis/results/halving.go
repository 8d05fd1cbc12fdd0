package results

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
)

// Halving sums up the step halving of NUTS after warmup. Halving removes most divergences but not the bias that they
// stand for: a chain still may never enter the neck of a funnel. So its record replaces them as the diagnostic.
type Halving struct {
	Transitions int `json:"transitions"` // with at least one halved step
	Steps       int `json:"steps"`       // leapfrog steps that were halved
	Abandoned   int `json:"abandoned"`   // trajectories that ended early, because a halved step was not reversible
	// Averted counts the transitions that did not diverge, but would have in a single step without halving. The steps of
	// lockstep are shorter than those that this rule was made for, so there an energy error above 100 counts.
	Averted int   `json:"averted_divergences"`
	Neck    *Neck `json:"neck"` // nil where none is found
	// Spike locates the averted divergences. It is nil unless they cause a warning, cluster somewhere, and Neck is nil.
	Spike *Spike `json:"spike,omitempty"`
	// Funnel is nil unless it is the only reason for a warning.
	Funnel *Funnel `json:"funnel,omitempty"`

	draws int         // of all chains
	limit float64     // the energy error beyond which Averted counts a transition
	marks []drawIndex // the transitions that Averted counts
}

// Neck is a tail of a parameter where the chains stop because the posterior gets too narrow, and not because it ends.
type Neck struct {
	Parameter string      `json:"parameter"` // flat name
	Label     string      `json:"-"`
	Side      string      `json:"side"`  // "low" or "high"
	From      store.Float `json:"from"`  // the tail begins here
	Limit     store.Float `json:"limit"` // no draw lies beyond
	// Share is the part of the transitions into and out of the tail's draws that had a halved step.
	Share store.Float `json:"share_halved"`
	// Scale says that the parameter is positive and that the tail lies towards zero.
	Scale bool `json:"-"`

	score float64
	marks []drawIndex // the halved transitions that Share counts
}

// drawIndex names a draw, or the transition that ended in it.
type drawIndex struct{ chain, draw int }

// The rule for a neck is empirical: ADR 0035 has its reasons, and make traps its error rates.
const (
	// A tail is the most extreme 0.5 % of the draws, and at least 10.
	tailPart, fewestInTail = 200, 10
	// A tail's score is the share of its transitions that were halved, plus densityWeight for each unit by which its
	// mean log density exceeds that of all draws. In an ordinary tail the density falls; in a neck it rises.
	densityWeight = 0.04
	neckScore     = 0.64
	// scaleBonus is added where a positive parameter tends to zero. The likelihood of a scale levels off there, so
	// that any amount of mass may lie beyond.
	scaleBonus = 0.43
	leastShare = 0.1
	// neckChance bounds the probability that so many halved transitions meet in any one tail by accident.
	neckChance = 0.01

	divergentError = 1000.0 // the energy error that Stan calls a divergence
	// Averted divergences are a warning from 5 in 4,000 draws on. Healthy targets of make traps have up to 3.
	avertedPart, fewestAverted = 800, 5
)

// Warns reports whether the chains may have missed a part of the posterior.
func (h *Halving) Warns() bool {
	return h != nil && (h.Neck != nil || h.Funnel != nil || h.Averted >= max(fewestAverted, h.draws/avertedPart))
}

// unstableLimit returns the energy error beyond which a step is evidence of a Funnel. It is lower under lockstep, as limit is.
func (h *Halving) unstableLimit() float64 {
	return cmp.Or(h.limit, divergentError) * unstableError / divergentError
}

// Symptom says what Warns is about, in a clause without a capital or a full stop.
func (h *Halving) Symptom() string {
	n := h.Neck
	if f := h.Funnel; f != nil {
		return fmt.Sprintf("%s is centred and weakly identified, and a step had an energy error above %g in %d of %d transitions",
			f.Site, h.unstableLimit(), f.Transitions, h.draws)
	}
	if n == nil && h.limit == unstableError {
		return fmt.Sprintf("%d transitions had a step with an energy error above %g, %s", h.Averted, h.limit, h.where())
	}
	if n == nil {
		return fmt.Sprintf("%d transitions would have diverged without step halving, %s", h.Averted, h.where())
	}
	side := "below"
	if n.Side == "high" {
		side = "above"
	}
	return fmt.Sprintf("%.0f %% of the transitions with %s %s %.3g needed halved steps (%.1f %% of all did), and no draw is %[3]s %.3[6]g",
		100*float64(n.Share), n.Label, side, float64(n.From), 100*float64(h.Transitions)/float64(h.draws), float64(n.Limit))
}

// where locates the averted divergences: in a range of a parameter if they cluster there, and otherwise in the run.
func (h *Halving) where() string {
	s := h.Spike
	if s == nil {
		return fmt.Sprintf("the first at draw %d of chain %d (they cluster in no parameter)", h.marks[0].draw, h.marks[0].chain)
	}
	digits := 3
	for digits < 15 && fmt.Sprintf("%.*g", digits, float64(s.From)) == fmt.Sprintf("%.*g", digits, float64(s.To)) {
		digits++
	}
	return fmt.Sprintf("%d of them starting or ending with %s between %.*g and %.*g (%.1f %% of the draws)",
		s.Transitions, s.Label, digits, float64(s.From), digits, float64(s.To), 100*float64(s.Mass))
}

// Marked returns the draws of a chain whose transitions are the reason for the warning, ascending; none without one.
func (h *Halving) Marked(chain int) (draws []int) {
	if !h.Warns() {
		return nil
	}
	spots := h.marks
	if h.Neck != nil {
		spots = slices.Concat(spots, h.Neck.marks)
	} else if h.Funnel != nil {
		spots = h.Funnel.marks
	}
	for _, s := range spots {
		if s.chain == chain {
			draws = append(draws, s.draw)
		}
	}
	slices.Sort(draws)
	return slices.Compact(draws)
}

// HalvingOf reads a run's record of step halving and looks for a neck. It returns nil for a run without that record.
func HalvingOf(d Draws) (*Halving, error) {
	if !slices.ContainsFunc(d.Run().Schema.Stats, func(s store.Site) bool { return s.Name == "halved_steps" }) {
		return nil, nil
	}
	var failed error
	stat := func(name string) (x [][]float64) {
		a, err := d.Stat(name, store.Sampling)
		if err == nil {
			x, err = a.Element(0)
		}
		failed = errors.Join(failed, err)
		return x
	}
	halved, abandoned, stepError, diverging := stat("halved_steps"), stat("abandoned"), stat("max_step_error"), stat("diverging")
	search := neckSearch{halved: halved, density: stat("lp")}
	if failed != nil {
		return nil, failed
	}
	h := &Halving{Transitions: countAtLeast(halved, 1), Steps: int(total(halved)), Abandoned: countAtLeast(abandoned, 1)}
	if h.limit = divergentError; settings.TraitsOf(d.Run().Settings.Kernel).Lockstep {
		h.limit = unstableError
	}
	for c, chain := range stepError {
		for i, x := range chain {
			if !(x <= h.limit) && diverging[c][i] == 0 {
				h.marks = append(h.marks, drawIndex{c, i})
			}
			search.meanDensity += search.density[c][i]
		}
		h.draws += len(chain)
	}
	h.Averted, search.size = len(h.marks), max(fewestInTail, h.draws/tailPart)
	var err error
	// With too few draws there are no tails, and with too few halved transitions no tail can reach leastShare.
	if h.draws >= 10*search.size && float64(h.Transitions) >= leastShare*float64(search.size) {
		search.meanDensity, search.rate = search.meanDensity/float64(h.draws), float64(h.Transitions)/float64(h.draws)
		h.Neck, err = search.run(d)
	}
	if err == nil && h.Neck == nil && h.Warns() {
		h.Spike, err = h.findSpike(d)
	} else if err == nil && h.Neck == nil {
		h.Funnel, err = findFunnel(d, stepError, h.unstableLimit())
	}
	return h, err
}

// neckSearch compares the tails of the parameters with the record of step halving.
type neckSearch struct {
	halved, density   [][]float64 // chain, draw
	rate, meanDensity float64     // of all draws
	size              int         // draws in a tail
	tails             int         // that are looked at
}

// run returns the tail with the highest score among those that are necks, or nil.
func (s neckSearch) run(d Draws) (best *Neck, err error) {
	for _, site := range d.Run().Schema.Sites {
		if site.Kind == store.Latent {
			s.tails += 2 * site.Size()
		}
	}
	err = eachLatent(d, func(name, label string, draws [][]float64) {
		for _, sign := range []float64{1, -1} {
			if n := s.tail(draws, sign); n != nil && (best == nil || n.score > best.score) {
				best, n.Parameter, n.Label = n, name, label
			}
		}
	})
	return best, err
}

// eachLatent calls visit with the draws, by chain, of every element of the latent sites.
func eachLatent(d Draws, visit func(name, label string, draws [][]float64)) error {
	var sites []store.Site
	var names, labels []string
	for _, site := range d.Run().Schema.Sites {
		if site.Kind == store.Latent {
			sites, names, labels = append(sites, site), append(names, store.FlatNames(site)...), append(labels, store.Labels(site)...)
		}
	}
	return eachBatch(d, sites, d.Len(store.Sampling), func(first int, draws [][][]float64) error {
		for i, x := range draws {
			visit(names[first+i], labels[first+i], x)
		}
		return nil
	})
}

// tail returns the lower (sign 1) or upper (sign -1) tail of a parameter if it is a neck, or nil.
func (s neckSearch) tail(draws [][]float64, sign float64) *Neck {
	spots := smallest(draws, sign, s.size)
	if len(spots) < s.size {
		return nil
	}
	at := func(i int) float64 { return draws[spots[i].chain][spots[i].draw] }
	varies := func(chain []float64) bool {
		return slices.ContainsFunc(chain, func(x float64) bool { return x != at(0) })
	}
	if !slices.ContainsFunc(draws, varies) { // a constant, such as a zero of a Cholesky factor, has no tails
		return nil
	}
	n := &Neck{Side: "low", From: store.Float(at(s.size - 1)), Limit: store.Float(at(0))}
	excess := -s.meanDensity
	for _, spot := range spots {
		excess += s.density[spot.chain][spot.draw] / float64(s.size)
		for i := spot.draw; i <= spot.draw+1 && i < len(s.halved[spot.chain]); i++ {
			if s.halved[spot.chain][i] > 0 {
				n.marks = append(n.marks, drawIndex{spot.chain, i})
			}
		}
	}
	share := float64(len(n.marks)) / float64(2*s.size)
	if share < leastShare || !s.unlikely(share) {
		return nil
	}
	n.Share, n.score = store.Float(share), share+float64(densityWeight*excess)
	if sign < 0 {
		n.Side = "high"
	} else if at(0) >= 0 && 2*countAtLeast(draws, 2*at(0)) > len(draws)*len(draws[0]) { // it gets below half its median
		n.Scale, n.score = true, n.score+scaleBonus
	}
	if !(n.score >= neckScore) {
		return nil
	}
	return n
}

// unlikely reports whether a tail has more halved transitions than any of the tails would by accident: the Chernoff
// bound of the binomial distribution, with Bonferroni's correction.
func (s neckSearch) unlikely(share float64) bool {
	return share > s.rate && float64(2*s.size)*bernoulliKL(share, s.rate) >= math.Log(float64(s.tails)/neckChance)
}

// smallest returns where the n smallest values of sign·draws are, ascending, without NaN. It takes linear time for
// small n: only values below the n-th smallest so far are ever sorted.
func smallest(draws [][]float64, sign float64, n int) []drawIndex {
	spots, bound := make([]drawIndex, 0, 2*n), math.Inf(1)
	value := func(s drawIndex) float64 { return sign * draws[s.chain][s.draw] }
	prune := func() {
		slices.SortStableFunc(spots, func(a, b drawIndex) int { return cmp.Compare(value(a), value(b)) })
		spots = spots[:min(n, len(spots))]
	}
	for c, chain := range draws {
		for i, x := range chain {
			if !(sign*x < bound) {
				continue
			}
			if spots = append(spots, drawIndex{c, i}); len(spots) == 2*n {
				prune()
				bound = value(spots[n-1])
			}
		}
	}
	prune()
	return spots
}
