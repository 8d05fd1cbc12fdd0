package summary

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// shortWarmup is the number of transitions that Stan's warmup takes for its first estimate of the metric: 75 + 25.
const shortWarmup = 100

// adaptationWarning warns that the chains mix poorly with a metric that warmup could not adapt. Tree depth, tails and
// more draws are then the wrong things to change.
func adaptationWarning(s *results.Summary) string {
	set := &s.Run.Settings
	if tooFewDraws(s) || !mixesPoorly(s) {
		return ""
	}
	given := slices.ContainsFunc(s.Run.Files, func(f store.Input) bool { return f.Name == store.InverseMassMatrixFile })
	var remedy string
	switch fixed := set.Metric == string(adapt.MetricUnit); {
	case set.Warmup > 0 && multimodalityWarning(s) != "": // without warmup, chains that don't move look like modes
		return ""
	case s.Run.Like != "":
		remedy = s.Style.Sprintf("the metric and initial values of the earlier run may not suit these data; omit --like")
	case set.Warmup < shortWarmup && set.StepSize == 0 && !inLockstep(s):
		remedy = s.Style.Sprintf("warmup was too short to find the posterior and adapt the sampler; run again with --warmup %d", settings.Default().Warmup)
	case fixed && given && s.Run.Defaults["inverse_mass_matrix"] == "":
		remedy = s.Style.Sprintf("the given metric may not suit these data; omit --inverse-mass-matrix and --metric")
	default:
		return ""
	}
	return fmt.Sprintf("The chains mix poorly (%s): %s.", symptomList(s), remedy)
}

// mixesPoorly reports whether a run has more wrong with it than being short.
func mixesPoorly(s *results.Summary) bool {
	_, least := lowESS(s)
	return divergenceRate(s) >= manyDivergences || shareOfDraws(s, s.Saturated) >= manySaturated || mixesSlowly(s, least)
}
