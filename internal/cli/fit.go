package cli

import (
	"fmt"
	"maps"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/svi"
)

const fitCommand = "fit"

func (c *command) fit() *cobra.Command {
	return c.beginning(fitCommand, "Approximate the posterior: variational inference, MAP or Pathfinder")
}

// withFitWords adds the legal values of the settings of fits.
func withFitWords(words map[string][]string) map[string][]string {
	maps.Copy(words, svi.Choices())
	return words
}

// title says what begins.
func title(name string, cfg *plan.Config) string {
	if cfg.Fits() {
		guide := cfg.Guide
		if guide == "" {
			guide = svi.GuideNormal
		}
		return fmt.Sprintf("%s: fitting the guide %s, seed %d", name, guide, *cfg.Seed)
	}
	most := ""
	if !cfg.WarmupGiven {
		most = "at most "
	}
	return fmt.Sprintf("%s: %s of %s%d warmup and %s, seed %d", name, summary.Count(cfg.Chains, "chain"), most, cfg.Warmup, summary.Count(cfg.Draws, "kept draw"), *cfg.Seed)
}

const lossKind = "loss"

// losses draws how the loss of a fit fell. The first tenth of the steps is left out where its losses would flatten the rest.
func losses(d results.Draws) (canvas.Picture, error) {
	if d.Run().Settings.Guide == "" {
		return canvas.Picture{}, usage("--kind %s is for what drey fit has made: --kind %s shows chains", lossKind, traceKind)
	}
	f, err := results.FitOf(d)
	if err != nil {
		return canvas.Picture{}, err
	}
	if len(f.Losses) == 0 {
		return canvas.Picture{}, usage("--kind %s: the fit has no loss that is finite", lossKind)
	}
	last, early := len(f.Losses)-1, 0
	for f.Ends[early] < f.Ends[last]/10 {
		early++
	}
	var steps, losses []float64
	for i, loss := range f.Losses {
		if i >= early || loss-f.Losses[last] <= max(10, 10*(f.Losses[early]-f.Losses[last])) {
			steps, losses = append(steps, float64(f.Ends[i])), append(losses, float64(loss))
		}
	}
	return plot.Scatter("step", "loss", steps, losses), nil
}
