package loo

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
)

// The reasons why the prior of a site is not checked: store.UncheckedPrior.Reason.
const (
	ReasonNotTopLevel  = "flat, hierarchical, or part of the likelihood's statements"
	ReasonFlat         = "flat wherever there are draws"
	ReasonNaturalLimit = "uniform, with draws up to a natural limit"
	ReasonReachesBound = results.PriorReachesBound
	ReasonNoOptimum    = results.PriorWithoutOptimum
)

// findings are the results of the tests of a check.
type findings struct {
	gross, local []store.PriorConflict // those at an optimum or a bound, and those of power-scaling
	favoured     []string              // the sites whose priors prefer the likelihood's optimum to the draws
	skipped      map[string]string     // the reason, by site
}

func (f *findings) skip(reason string, sites ...string) {
	for _, site := range sites {
		if f.skipped[site] != ReasonReachesBound { // it says more than the other bound's reason
			f.skipped[site] = reason
		}
	}
}

// record fills in a check. Each latent site is either among its priors or among the unchecked ones.
func (k *priorChecker) record(f *findings, out *store.PriorCheck) {
	has := func(list []store.PriorConflict, site string) bool {
		return slices.ContainsFunc(list, func(c store.PriorConflict) bool { return c.Site == site })
	}
	for _, c := range f.gross {
		if !has(f.local, c.Site) && !has(out.Conflicts, c.Site) {
			out.Conflicts = append(out.Conflicts, c)
		}
	}
	// A scale that has absorbed a conflict is far out in its own prior too, which is not at fault.
	absorbed := slices.ContainsFunc(f.gross, func(c store.PriorConflict) bool { return c.Method == store.ConflictAtOptimum })
	for _, c := range f.local {
		if !absorbed || !slices.ContainsFunc(f.favoured, func(site string) bool { return k.publicName(site) == c.Site }) {
			out.Conflicts = append(out.Conflicts, c)
		}
	}
	var sites []string
	for _, p := range k.priors {
		sites = append(sites, p.Sites...)
	}
	for _, s := range k.bundle.Manifest.Sites {
		if s.IsLatent() && k.priorOf(s.Name) < 0 {
			sites = append(sites, s.Name)
		}
	}
	seen := map[string]bool{}
	for _, site := range sites {
		switch name := k.publicName(site); {
		case seen[name]:
		case f.skipped[site] == "" || has(out.Conflicts, name):
			out.Priors, seen[name] = append(out.Priors, name), true
		default:
			out.Unchecked, seen[name] = append(out.Unchecked, store.UncheckedPrior{Site: name, Reason: f.skipped[site]}), true
		}
	}
}

// conflictAt returns a conflict that power-scaling did not find, and so has no measures of.
func (k *priorChecker) conflictAt(method, site string, element int, value float64) store.PriorConflict {
	none := store.Float(math.NaN())
	return store.PriorConflict{
		Site: k.publicName(site), Parameter: k.label(site, element), Method: method, Value: store.Float(value),
		Shift: none, Prior: none, Likelihood: none,
	}
}

// label returns the public name of an element of a site.
func (k *priorChecker) label(site string, element int) string {
	s := *k.draws.Run().Schema.Site(site)
	s.Name = k.publicName(site)
	return store.Labels(s)[element]
}
