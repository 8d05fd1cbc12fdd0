package summary

import (
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
	"github.com/drey-sampler/drey/internal/settings"
)

// This file has what is particular to runs whose chains warmed up in lockstep.

// lockstepModeWarning returns the warning that warmup found a mode which the draws lack, or "". It serves where
// the audit could not name that mode.
func lockstepModeWarning(s *results.Summary) string {
	if !s.LacksWarmupMode() {
		return ""
	}
	// The guard's estimate can be off by a factor of ten. It reports a negligible one only because it may be that far off.
	share := fmt.Sprintf("perhaps %.0f %%", min(max(100/(1+math.Exp(-float64(s.Lockstep.OtherMode))), 1), 99))
	if float64(s.Lockstep.OtherMode) < modemass.Negligible {
		share = "an unknown share"
	}
	neck := ""
	if s.HasCentred() {
		neck = " It may lie where a scale is near 0, if that has a prior like gamma(0.05, 0.05): then use a half-normal one."
	}
	return fmt.Sprintf("The posterior has another mode, with %s of the mass, which warmup found and the draws lack. "+
		"Means and intervals may be wrong, and more draws will not help; %s.%s", share, modesRemedy(s, "", "the parameters"), neck)
}

// inLockstep reports whether a run's warmup was in lockstep, which has no length to change.
func inLockstep(s *results.Summary) bool { return settings.TraitsOf(s.Run.Settings.Kernel).Lockstep }

// longerWarmup returns the advice to warm up for longer, as a phrase that follows "run with".
func longerWarmup(s *results.Summary) string {
	if inLockstep(s) {
		return s.Style.Sprintf("--kernel nuts")
	}
	return s.Style.Sprintf("a longer --warmup")
}
