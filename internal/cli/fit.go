package cli

import (
	"cmp"
	"fmt"
	"maps"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/view/summary"
)

const fitCommand = "fit"

func (c *command) fit() *cobra.Command {
	return c.runCommand(fitCommand, "Approximate the posterior: variational inference, MAP or Pathfinder")
}

// withFitValues adds the legal values of the variational settings.
func withFitValues(words map[string][]string) map[string][]string {
	maps.Copy(words, svi.Choices())
	return words
}

// runTitle describes the run that is starting.
func runTitle(name string, cfg *plan.Config) string {
	if cfg.IsVariational() {
		guide := cmp.Or(cfg.Guide, svi.GuideNormal)
		return fmt.Sprintf("%s: fitting the guide %s, seed %d", name, guide, *cfg.Seed)
	}
	if cfg.ChoosesChains() {
		return fmt.Sprintf("%s: sampling until the chains have converged, seed %d", name, *cfg.Seed)
	}
	if cfg.MayRunInLockstep() { // whose warmup has no set length
		return fmt.Sprintf("%s: %s of %s, seed %d", name, summary.Count(cfg.Chains, "chain"), summary.Count(cfg.Draws, "kept draw"), *cfg.Seed)
	}
	most := ""
	if !cfg.WarmupGiven || cfg.WarmupIsLimit {
		most = "at most "
	}
	return fmt.Sprintf("%s: %s of %s%d warmup and %s, seed %d", name, summary.Count(cfg.Chains, "chain"), most, cfg.Warmup, summary.Count(cfg.Draws, "kept draw"), *cfg.Seed)
}
