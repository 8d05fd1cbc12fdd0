package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// RerunFlags returns the flags that reproduce a run's draws, quoted for a shell: one for every setting that drey would,
// or might, choose differently. draws is the number that each chain has.
func RerunFlags(run store.Run, draws int) (line []string) {
	// The kernel of such a run depends on the machine or the cluster, and a stop rule has usually ended it.
	pinned := run.Defaults["chains"] != "" || settings.TraitsOf(run.Settings.Kernel).Lockstep
	if pinned {
		run.Settings.Draws = draws
	}
	defaults, fit := settings.Default(), settings.TraitsOf(run.Settings.Kernel).Variational
	if fit {
		defaults = defaults.Fitting()
	}
	if i := slices.IndexFunc(run.Files, func(f store.Input) bool { return f.Role == "data" && f.Source != "" }); i >= 0 {
		line = append(line, "--data", phrase.ShellQuote(run.Files[i].Source))
		line = append(line, "--stream-rows", run.Settings.StreamRows) // left to drey, it would follow the free memory
	}
	planned := run.Plan != nil // the same plan will make the same choices again
	for _, f := range run.Files {
		if flag := map[string]string{store.InitFile: "--init", store.InverseMassMatrixFile: "--inverse-mass-matrix", store.TransportFile: "--transport"}[f.Name]; flag != "" && f.Role != plan.MapRole && !(planned && run.Defaults[f.Role] != "") {
			line = append(line, flag, phrase.ShellQuote(cmp.Or(f.Source, f.Name)))
		} else if f.Role == plan.MapRole && f.Source != "" {
			line = append(line, "--saved-map", phrase.ShellQuote(f.Source))
		}
	}
	line = append(line, "--seed", fmt.Sprint(run.Seed))
	texts, standard := plan.FlagValues(run.Settings), defaults.Texts()
	for _, d := range settings.All() {
		differs := texts[d.Name] != standard[d.Name]
		needed := neededToRerun(&d, &run.Settings, differs) || planned && differs && d.Name == "target-accept"
		chosen := planned && run.Defaults[d.Key] != ""
		if (pinned && (d.Name == "chains" || d.Name == "kernel")) || followsFromXLA(d.Name, &run) {
			needed, chosen = true, false
		}
		if !needed || chosen || !run.Settings.Has(&d) || !d.Offered(fit) {
			continue
		}
		switch value := d.Field(&run.Settings).(type) {
		case *bool:
			line = append(line, fmt.Sprintf("--%s", d.Flag))
		case *[]string:
			line = append(line, "--"+d.Flag, phrase.ShellQuote(strings.Join(*value, ",")))
		default:
			line = append(line, "--"+d.Flag, phrase.ShellQuote(texts[d.Name]))
		}
	}
	if !fit && slices.Contains(line, "--warmup") {
		line = append(line, wholeWarmupFlag(&run)...)
	}
	return line
}

// followsFromXLA reports whether a setting affects the draws, and may have its value because XLA was available.
func followsFromXLA(name string, run *store.Run) bool {
	onXLA := engines.Named(run.Settings.Engine).Vectorises()
	besideXLA := run.Cluster != "" && !onXLA // the plan suits XLA if any worker has it
	kernel := settings.TraitsOf(run.Settings.Kernel)
	switch name {
	case "engine", "batch": // XLA's rounding depends on the width of a pack
		return onXLA
	case "halve-steps":
		return besideXLA && kernel.Has(name) && run.Settings.HalveSteps == plan.No
	case "kernel":
		return besideXLA && kernel.ManyChains
	}
	return false
}

// wholeWarmupFlag returns the flag that says whether a given warmup may end early, if the run departs from the default.
func wholeWarmupFlag(run *store.Run) []string {
	set := &run.Settings
	limitByDefault := set.Chains >= adapt.MinPooledChains
	switch {
	case set.WholeWarmup && limitByDefault:
		return []string{"--whole-warmup"}
	case !set.WholeWarmup && !limitByDefault && set.Adapt == plan.AdaptPooled:
		return []string{"--whole-warmup=false"}
	}
	return nil
}

// neededToRerun reports whether a setting must be given to reproduce a run. A run also records the defaults that drey
// chose, and passing those explicitly would change other defaults.
func neededToRerun(d *settings.Definition, s *settings.Settings, differs bool) bool {
	if settings.TraitsOf(s.Kernel).Lacks(d.Name) {
		return false
	}
	switch d.Name {
	case "engine", "batch", "share-rows", "shorten-steps", "whole-warmup", "transitions":
		return false // they follow from the others, or do not affect the draws
	case "stream-rows":
		return false // it goes with --data
	case "precision":
		return s.Precision != "f64" || engines.EmulatesF64(s.Engine)
	case "warmup":
		return differs || s.WholeWarmup
	case "block-sums":
		return s.BlockSums == plan.No
	case "halve-steps":
		return settings.TraitsOf(s.Kernel).Has(d.Name) && s.HalveSteps == plan.No
	case "target-accept":
		if !settings.TraitsOf(s.Kernel).Has("shorten-steps") {
			return s.TargetAccept > 0 && s.TargetAccept != settings.TraitsOf(s.Kernel).TargetAccept
		}
		return s.TargetAccept > 0 && !s.ShortenSteps
	case "adapt":
		return s.Adapt != plan.DefaultAdapt(*s)
	}
	return differs
}
