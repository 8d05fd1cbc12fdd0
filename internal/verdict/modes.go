package verdict

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// OtherMode is a mode of store.ModeSearch, compared with the draws.
type OtherMode struct {
	store.OtherMode
	// Mass is its estimated share of itself and the heaviest mode together, and Share the same for the draws. Mass is NaN if
	// the mode could not be weighed.
	Mass  store.Float `json:"mass"`
	Share store.Float `json:"share_of_draws"`
	// Mixed says that the chains often move between the two modes, or all stay in one.
	Mixed bool `json:"mixed"`

	joined    bool // the draws peak between the two optima, which are therefore bumps of one mode
	plausible bool // a kernel that weighs modes gave it this share, and Mass is no evidence against that
}

// shareTolerance is the factor by which the draws may contradict an estimated mass. Where chains move between modes, they
// weigh them better than Laplace's method does.
const shareTolerance = 5

// Weighed reports whether its mass is known.
func (m OtherMode) Weighed() bool { return !math.IsNaN(float64(m.Mass)) }

// unvisited reports whether the draws can't tell the mass of an unweighed mode either, because they are all in one of the two.
func (m OtherMode) unvisited() bool { return !m.Weighed() && (m.Share == 0 || m.Share == 1) }

// Matters reports whether the mode has enough mass or draws to change a summary, or may have.
func (m OtherMode) Matters() bool {
	return !m.joined && (m.Mass >= store.NegligibleMass || m.Share >= store.NegligibleMass || m.unvisited())
}

// Missed reports whether the draws misrepresent the mode's mass, or that of the heaviest one.
func (m OtherMode) Missed() bool {
	return m.Matters() && !m.plausible && (!m.Mixed || m.unvisited() || m.Share < m.Mass/shareTolerance || 1-m.Share < (1-m.Mass)/shareTolerance)
}

// MayLackHeavierMode reports whether the search kept finding new optima, and the kernel does not look for modes itself.
func MayLackHeavierMode(run *store.Run) bool {
	search := run.ModeSearch
	return run.Schema.SampleStats && search != nil && search.Incomplete && !weighsModes(run)
}

// LacksWarmupMode reports whether a lockstep warmup found a mode that the draws lack, unless the audit has shown it to be
// negligible. logMass is the statistic other_mode.
func LacksWarmupMode(run *store.Run, logMass float64) bool {
	dismissed := run.ModeSearch != nil && run.ModeSearch.Warmup == store.WarmupModesNegligible
	return !math.IsNaN(logMass) && !dismissed
}

// ModesFinding says how the draws misrepresent the modes that were found, or may; "" if nothing suggests that.
func (e *Evidence) ModesFinding() string {
	missed := slices.IndexFunc(e.Modes, OtherMode.Missed)
	switch {
	case missed >= 0:
		return fmt.Sprintf("the posterior has %s", e.Modes[missed])
	case MayLackHeavierMode(e.Run):
		search := e.Run.ModeSearch
		return fmt.Sprintf("%d searches ended in %d modes, and a heavier one may exist", search.Searches, search.Optima)
	case e.WarmupMode:
		return "warmup found a mode that the draws lack"
	}
	return ""
}

// Foreseen returns the verdict on a run without draws: NotConverged if the audit has found a mode that matters, and the chains
// neither look for modes nor jump between them. Draws that move between the modes overturn it.
func Foreseen(run *store.Run) Verdict {
	v := Verdict{Pending: "there are no draws yet"}
	if run.ModeSearch == nil || weighsModes(run) {
		return v
	}
	for _, found := range run.ModeSearch.Others {
		jumpedTo := len(run.SampledModes) > 0 && !found.Plateau
		if m := (OtherMode{OtherMode: found, Mass: store.Float(massOf(found))}); m.Matters() && !jumpedTo {
			v.Add(Reason{Modes, fmt.Sprintf("the posterior has %s, and the chains are unlikely to move between them", m.describe())})
		}
	}
	v.Add(Reason{Modes, (&Evidence{Run: run}).ModesFinding()})
	return v
}

// massOf returns OtherMode.Mass.
func massOf(found store.OtherMode) float64 {
	return max(math.SmallestNonzeroFloat64, 1/(1+math.Exp(-float64(found.LogMassRatio))))
}

// weighsModes reports whether a run tempers all of its parameters.
func weighsModes(run *store.Run) bool {
	return settings.TraitsOf(run.Settings.Kernel).Tempers() && run.Settings.Gibbs == ""
}

// ModesOf compares the modes that a run's search found with its draws. It omits those whose parameters were not stored.
func ModesOf(d Draws) (modes []OtherMode, _ error) {
	run, length := d.Run(), d.Len(store.Sampling)
	search := run.ModeSearch
	if search == nil || length == 0 {
		return nil, nil
	}
	sampled, err := sampledModesOf(d)
	if err != nil {
		return nil, err
	}
	for _, found := range search.Others {
		p, stored := storedParameter(run, found)
		if !stored {
			continue
		}
		if k := slices.IndexFunc(sampled, func(m OtherMode) bool { return slices.Equal(m.Parameters, found.Parameters) }); k >= 0 {
			modes = append(modes, sampled[k])
			sampled = slices.Delete(sampled, k, k+1)
			continue
		}
		draws, err := d.Elements(context.Background(), store.Sampling, length, []store.Element{{Site: p.Site, Index: p.Element}})
		if err != nil {
			return nil, err
		}
		mode := compareMode(draws[0], float64(p.Main), float64(p.Value), massOf(found), weighsModes(run))
		mode.OtherMode = found
		modes = append(modes, mode)
	}
	// The search's record lacks some that the chains should visit, such as combinations of the others.
	return append(modes, slices.DeleteFunc(sampled, func(m OtherMode) bool { return !m.Missed() })...), nil
}

// storedParameter returns the most telling parameter of a mode that a run stores, if there is one.
func storedParameter(run *store.Run, found store.OtherMode) (store.ModeParameter, bool) {
	for _, p := range found.Parameters {
		if site := run.Schema.Site(p.Site); site != nil && p.Element >= 0 && p.Element < site.Size() {
			return p, true
		}
	}
	return store.ModeParameter{}, false
}

// minExpected is the number of draws that a mode's mass must promise before their absence is evidence: by chance it has
// the probability exp(-minExpected).
const minExpected = 5

// compareMode compares the draws of a parameter, by chain, with its values in two modes and the second one's mass.
//
// tempered draws have their own diagnostics of mixing, and the order of SMC particles says nothing about it. Where they
// visit both modes often, they weigh them better than Laplace's method does.
func compareMode(draws [][]float64, main, other, mass float64, tempered bool) OtherMode {
	counts, mixed := visits(draws, main, other)
	total := float64(max(1, counts[0]+counts[1]))
	m := OtherMode{Mass: store.Float(mass), Share: store.Float(float64(counts[1]) / total), Mixed: mixed || tempered}
	m.joined = m.Mixed && peaksBetween(draws, main, other)
	tooLightToShow := mass*total < minExpected && counts[1] < counts[0]
	m.plausible = tempered && (min(counts[0], counts[1]) >= minAtCentre || tooLightToShow)
	return m
}

// String compares the mode with the heaviest one. Of the two, it calls second the one with fewer draws: the reader takes the
// other, which the summary's table describes, for the first.
func (m OtherMode) String() string {
	if m.Share > 0.5 && !m.Plateau {
		m = m.reversed()
	}
	return fmt.Sprintf("%s and %s of the draws", m.describe(), roughPercent(float64(m.Share)))
}

// reversed returns the heaviest mode, compared with m.
func (m OtherMode) reversed() OtherMode {
	m.Mass = min(1-m.Mass, store.Float(math.Nextafter(1, 0))) // an estimate is never all
	m.Share = 1 - m.Share
	m.Parameters = slices.Clone(m.Parameters)
	for i, p := range m.Parameters {
		m.Parameters[i].Main, m.Parameters[i].Value = p.Value, p.Main
	}
	return m
}

// Location formats a parameter's value in a mode, given that in another. An optimiser's 1e-22 is 0.
func Location(value, other store.Float) string {
	const resolution = 1e-9 // of their distance; far below what three digits show of a scale on a plateau
	if math.Abs(float64(value)) < resolution*math.Abs(float64(other-value)) {
		value = 0
	}
	// Three digits would show the years 1996 and 2003 both as 2e+03.
	size, digits := math.Abs(float64(value)), 3.0
	if ratio := size / math.Abs(float64(other-value)); ratio >= 10 && ratio < 1/resolution {
		digits += math.Floor(math.Log10(ratio))
	}
	if size >= 1 && size < 1/resolution {
		digits = max(digits, math.Floor(math.Log10(size+0.5))+1)
	}
	return fmt.Sprintf("%.*g", int(digits), value)
}

// describe is String without the draws.
func (m OtherMode) describe() string {
	var where []string
	for _, p := range m.Parameters {
		where = append(where, fmt.Sprintf("%s is near %s instead of %s", p.Label, Location(p.Value, p.Main), Location(p.Main, p.Value)))
	}
	format := "a second mode, where %s, with %s of the two modes' mass"
	if m.Plateau {
		format = "a plateau, where %s, with %s of the mass"
	}
	return fmt.Sprintf(format, phrase.List(where), roughPercent(float64(m.Mass)))
}

// roughPercent formats an estimated share.
func roughPercent(share float64) string {
	switch {
	case math.IsNaN(share):
		return "an unknown share"
	case share == 0:
		return "none"
	case share == 1:
		return "all"
	case share < 0.001:
		return "less than 0.1 %"
	case share < 0.01:
		return fmt.Sprintf("about %.1f %%", 100*share)
	}
	return fmt.Sprintf("about %.0f %%", min(100*share, 99))
}

// minSwitches between two modes give their shares to about 0.05.
const minSwitches = 100

// Half as many serve if a visit to the rarer mode lasts at most briefVisit of its counted draws, on average. The chains then
// move freely, and the ESS says whether the run is long enough. Tuned: in NumPyro's hmm.py a chain of 1,000 draws makes 76 to 172
// switches with visits of about 2 to 5 draws, and a stuck one at most 29.
const briefVisit = 10

// visits returns the draws in each of two modes, given their centres, and Mixed. It counts the draws beyond each centre, on
// the side away from the other. That is half of a mode's draws, and excludes the other's tail.
func visits(draws [][]float64, main, other float64) (counts [2]int, mixed bool) {
	switches, pairs := 0, 0
	for _, chain := range draws {
		last := -1
		for _, x := range chain {
			at := (x - main) / (other - main)
			if !(at <= 0 || at >= 1) {
				continue
			}
			mode := int(min(max(at, 0), 1))
			if counts[mode]++; last == 1-mode {
				switches++
			}
			if last >= 0 {
				pairs++
			}
			last = mode
		}
	}
	// The few draws of a light mode can't bring many switches.
	rarer := min(counts[0], counts[1])
	needed := min(minSwitches, rarer/2, max(minSwitches/2, 2*rarer/briefVisit))
	// Nor can the first draw of a chain, and many short chains consist largely of those.
	observable := float64(max(1, pairs)) / float64(max(1, counts[0]+counts[1]))
	return counts, float64(switches) >= observable*float64(needed)
}

// minAtCentre draws near an optimum show that the chains reach it.
const minAtCentre = 50

// peaksBetween reports whether the draws reach two centres, and are denser halfway than at either.
func peaksBetween(draws [][]float64, main, other float64) bool {
	var counts [3]int // in bins of equal width around main, the midpoint and other
	for _, chain := range draws {
		for _, x := range chain {
			if bin := math.Round(2 * (x - main) / (other - main)); bin >= 0 && bin <= 2 {
				counts[int(bin)]++
			}
		}
	}
	return min(counts[0], counts[2]) >= minAtCentre && counts[1] > max(counts[0], counts[2])
}
