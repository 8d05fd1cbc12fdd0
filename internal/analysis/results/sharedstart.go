package results

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// sharedStart says, as a clause, why the chains of an MCMC run did not find their mode independently, so that R-hat can't
// reveal another one. It is "" if they did, or there is only one. lockstep may be nil.
func sharedStart(d Draws, lockstep *Lockstep) string {
	run := d.Run()
	keeps := func(name string) bool {
		return slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Name == name })
	}
	traits := settings.TraitsOf(run.Settings.Kernel)
	central := []model.InitStrategy{model.InitFeasible, model.InitMedian, model.InitMean}
	switch {
	case run.Settings.Chains < 2 || traits.Tempers():
		return ""
	case keeps(store.TransportFile):
		return "the chains share one transport map"
	case traits.Likelihood != settings.FullLikelihood || run.Defaults["init"] != "":
		return "the chains start near one optimum"
	case lockstep != nil && lockstep.Replaced > 0:
		return "warmup replaced some chains by copies of others"
	case run.Like != "":
		return "the chains start at draws of an earlier run"
	case keeps(store.InitFile) && !listsStarts(d):
		return "the chains start at the given values"
	case !keeps(store.InitFile) && slices.Contains(central, model.InitStrategy(run.Settings.InitStrategy)):
		return "the chains start near one point"
	}
	return ""
}

// listsStarts reports whether a run is known to have separate initial values for each chain.
func listsStarts(d Draws) bool {
	r := ReaderOf(d)
	if r == nil {
		return false
	}
	text, err := os.ReadFile(filepath.Join(r.Dir(), store.InitFile))
	return err == nil && bytes.HasPrefix(bytes.TrimSpace(text), []byte("["))
}
