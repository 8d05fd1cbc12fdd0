package cli

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/store"
)

// rerunCommand returns the command line that reproduces a run's draws. It has flags for every setting that drey would, or
// might, choose differently.
func (c *command) rerunCommand(run *store.Run, dir string) string {
	verb, defaults, fit := "run", settings.Default(), settings.TraitsOf(run.Settings.Kernel).Variational
	if fit {
		verb, defaults = fitCommand, defaults.Fitting()
	}
	line := []string{c.call(), verb}
	if kind, kept, ok := c.storedFormat(run); ok {
		if line = append(line, shellQuote(kept.Source)); kind.flags != nil {
			line = append(line, kind.flags(filepath.Join(dir, kept.Name))...)
		}
	} else if run.Program.BuiltIn {
		line = append(line, run.Model)
	} else {
		line = []string{"drey", verb, "."}
	}
	if i := slices.IndexFunc(run.Files, func(f store.Input) bool { return f.Name == store.DataFile && f.Source != "" }); i >= 0 {
		line = append(line, "--data", shellQuote(run.Files[i].Source))
	}
	planned := run.Plan != nil // the same plan will make the same choices again
	for _, f := range run.Files {
		if flag := map[string]string{store.InitFile: "--init", store.InverseMassMatrixFile: "--inverse-mass-matrix", store.TransportFile: "--transport"}[f.Name]; flag != "" && f.Role != plan.MapRole && !(planned && run.Defaults[f.Role] != "") {
			line = append(line, flag, shellQuote(cmp.Or(f.Source, f.Name)))
		}
	}
	line = append(line, "--seed", fmt.Sprint(run.Seed))
	texts, standard := plan.FlagValues(run.Settings), defaults.Texts()
	for _, d := range settings.All() {
		differs := texts[d.Name] != standard[d.Name]
		needed := neededToRerun(&d, &run.Settings, differs) || planned && differs && d.Name == "target-accept"
		chosen := planned && run.Defaults[d.Key] != ""
		if d.Name == chainsFlag || d.Name == "kernel" && (run.Defaults[chainsFlag] != "" || settings.TraitsOf(run.Settings.Kernel).Lockstep) {
			chosen = false // another machine would choose differently
		}
		if !needed || chosen || !run.Settings.Has(&d) || !d.Offered(fit) {
			continue
		}
		switch value := d.Field(&run.Settings).(type) {
		case *bool:
			line = append(line, fmt.Sprintf("--%s", d.Flag))
		case *[]string:
			line = append(line, "--"+d.Flag, shellQuote(strings.Join(*value, ",")))
		default:
			line = append(line, "--"+d.Flag, shellQuote(texts[d.Name]))
		}
	}
	return strings.Join(append(line, "--out", "result"), " ")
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
	case "precision":
		return s.Precision != "f64" || engines.EmulatesF64(s.Engine)
	case warmupFlag:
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

// shellQuote quotes a word if a shell would interpret it.
func shellQuote(word string) string {
	if word != "" && !strings.ContainsFunc(word, func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./,=+:@%", r)
	}) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
