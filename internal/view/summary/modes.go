package summary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/model"
)

// The warning about chains that never or rarely move between modes.

// maxLonger is the largest factor by which a run is worth lengthening, rather than changing its kernel or model.
const maxLonger = 20

// multimodalityWarning names the parameter whose chains switch least often and are in the most modes, and counts the
// other multimodal ones.
func multimodalityWarning(s *results.Summary) string {
	var worst *results.Parameter
	switches, others := 0, -1
	for i := range s.Parameters {
		p := &s.Parameters[i]
		if p.Kind == store.Auxiliary || p.Modes == nil {
			continue
		}
		others++
		if n := results.Switches(p.Modes); worst == nil || n < switches || n == switches && len(p.Modes) > len(worst.Modes) {
			worst, switches = p, n
		}
	}
	if worst == nil {
		return ""
	}
	var where []string
	for i, m := range worst.Modes {
		next := worst.Modes[(i+1)%len(worst.Modes)]
		near := "near " + verdict.Location(store.Float(m.Median), store.Float(next.Median))
		if where = append(where, near); switches == 0 {
			where[len(where)-1] = listChains(m) + " " + where[len(where)-1]
		}
	}
	name := fmt.Sprintf("%s (%s)", worst.Label, list(where))
	if others > 0 {
		name += " and of " + Count(others, "other parameter")
	}
	if switches == 0 {
		return fmt.Sprintf("The chains are in different modes of %s: more draws will not help, because the initial values decide "+
			"the weight of each mode; %s.", name, modesRemedy(s, worst.Site, worst.Label))
	}
	return fmt.Sprintf("The chains switch between the modes of %s only %s in all, too rarely to estimate the weight of each mode; %s.",
		name, Count(switches, "time"), moreSwitchesRemedy(s, switches, modesRemedy(s, worst.Site, worst.Label)))
}

// moreSwitchesRemedy advises the draws that would bring enough switches between modes, or the other remedy if they are too many.
func moreSwitchesRemedy(s *results.Summary, switches int, otherwise string) string {
	longer := float64(results.SwitchesPerChain*s.Run.Settings.Chains) / float64(switches)
	if longer > maxLonger {
		return otherwise
	}
	return moreDrawsRemedy(s, roundUp(max(1, longer-1)*float64(s.Draws)))
}

// modesRemedy says how to remove the modes of a parameter, or else how to sample them.
func modesRemedy(s *results.Summary, site, label string) string {
	// A bound on one of many elements that change sign together leaves a minor mode at that bound.
	oneMode := s.Style.Sprintf("start all chains at one draw (--init FILE)")
	hasInit := slices.ContainsFunc(s.Run.Files, func(f store.Input) bool { return f.Name == store.InitFile })
	if hasInit && staysInMainMode(s) {
		oneMode = "keep these draws of one of them"
	}
	remove := "if the modes differ only by label switching or a sign, constrain the order or the sign, or " + oneMode
	if languageOf(s) == model.Formula {
		remove = "if the modes differ only by label switching or a sign, set priors that exclude all but one, or " + oneMode
		if scaleOf(s, site) != "" {
			remove = fmt.Sprintf("if the rows behind %s form clusters, correct them or add a predictor that tells them apart", label)
		}
	}
	return remove + "; otherwise " + cmp.Or(temperingRemedy(s), separateFitsRemedy(label))
}

// staysInMainMode reports whether the search has found other modes, and no draw is in any of them.
func staysInMainMode(s *results.Summary) bool {
	return len(s.Modes) > 0 && !slices.ContainsFunc(s.Modes, func(m results.OtherMode) bool { return m.Share > 0 })
}

// separateFitsRemedy is the remedy for modes that no kernel weights.
func separateFitsRemedy(parameters string) string {
	return fmt.Sprintf("fit each plausible mode on its own, with bounds or a prior that keep %s near it", parameters)
}

// temperingRemedy suggests a kernel or settings that move between modes, or returns "" if there are none.
func temperingRemedy(s *results.Summary) string {
	switch {
	case s.Tempering == nil:
	case settings.TraitsOf(s.Run.Settings.Kernel).Tempering == settings.SequentialTempering:
		return s.Style.Sprintf("widen the search (--reference wide --reach %g, and a larger --population)", 10*s.Run.Settings.Reach)
	default:
		return s.Style.Sprintf("widen the search and use more temperatures (--reach %g, and more --replicas)", 10*s.Run.Settings.Reach)
	}
	all, multimodal := 0, 0
	var blocks []string
	for _, site := range s.Run.Schema.Sites {
		if site.Kind != store.Latent && site.Kind != store.Auxiliary {
			continue
		}
		all += site.Size()
		switch indices := multimodalElements(s, &site); {
		case indices == nil:
		case site.Size() <= maxTempered || len(indices) > maxElements:
			multimodal, blocks = multimodal+site.Size(), append(blocks, site.Name)
		default:
			names := store.FlatNames(store.Site{Name: site.Name, Shape: []int{site.Size()}, FromOne: site.FromOne})
			for _, i := range indices {
				multimodal, blocks = multimodal+1, append(blocks, names[i])
			}
		}
	}
	switch {
	// A block that was tempered in vain is tied to its mode by the other parameters.
	case all > maxTempered && multimodal > 0 && multimodal <= maxTempered && !strings.Contains(s.Run.Settings.Gibbs, "tempering"):
		return s.Style.Sprintf("use --kernel 'gibbs(tempering: %s)', which moves between modes", strings.Join(blocks, " "))
	case all <= 2*maxTempered:
		return s.Style.Sprintf("use --kernel tempering or --kernel smc, which weight the modes that they find")
	}
	return ""
}

// maxTempered is about the largest number of parameters for which parallel tempering works well. It fails with
// hundreds.
const maxTempered = 50

// maxElements is the largest number of single elements that advice lists.
const maxElements = 10

// multimodalElements returns the flat indices of the multimodal elements of a sampled site. Those of an auxiliary site
// are taken from the site that it stands for.
func multimodalElements(s *results.Summary, site *store.Site) (indices []int) {
	name := site.Name
	if site.Kind == store.Auxiliary {
		name = strings.TrimSuffix(name, "_base")
	}
	first := slices.IndexFunc(s.Parameters, func(p results.Parameter) bool { return p.Site == name })
	for i := first; first >= 0 && i < len(s.Parameters) && s.Parameters[i].Site == name; i++ {
		if s.Parameters[i].Modes != nil || inLocalMode(s, name, i-first) {
			indices = append(indices, i-first)
		}
	}
	return indices
}
