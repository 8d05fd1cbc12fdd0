package cli

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/store"
)

// again returns the command line that makes a run's draws again: flags for what drey would choose otherwise, or might.
func (c *command) again(run *store.Run, dir string) string {
	verb, defaults, fit := "run", settings.Default(), run.Settings.Traits().Variational
	if fit {
		verb, defaults = fitCommand, defaults.Fitting()
	}
	line := []string{c.call(), verb}
	if kind, kept, ok := c.textOf(run); ok {
		if line = append(line, shellWord(kept.Source)); kind.flags != nil {
			line = append(line, kind.flags(filepath.Join(dir, kept.Name))...)
		}
	} else if run.Program.BuiltIn {
		line = append(line, run.Model)
	} else {
		line = []string{"drey", verb, "."}
	}
	if i := slices.IndexFunc(run.Files, func(f store.Input) bool { return f.Name == store.DataFile && f.Source != "" }); i >= 0 {
		line = append(line, "--data", shellWord(run.Files[i].Source))
	}
	for _, f := range run.Files {
		if flag := map[string]string{store.InitFile: "--init", store.InverseMassMatrixFile: "--inverse-mass-matrix", store.TransportFile: "--transport"}[f.Name]; flag != "" {
			line = append(line, flag, shellWord(cmp.Or(f.Source, f.Name)))
		}
	}
	line = append(line, "--seed", fmt.Sprint(run.Seed))
	texts, standard := plan.FlagValues(run.Settings), defaults.Texts()
	for _, d := range settings.All() {
		if !run.Settings.Has(&d) || !d.Offered(fit) || !saidAgain(&d, &run.Settings, texts[d.Name] != standard[d.Name]) {
			continue
		}
		switch value := d.Field(&run.Settings).(type) {
		case *bool:
			line = append(line, fmt.Sprintf("--%s", d.Flag))
		case *[]string:
			line = append(line, "--"+d.Flag, shellWord(strings.Join(*value, ",")))
		default:
			line = append(line, "--"+d.Flag, shellWord(texts[d.Name]))
		}
	}
	return strings.Join(append(line, "--out", "result"), " ")
}

// saidAgain reports whether a setting has to be said for a run to be the same. A run has what drey chose where nobody said anything, and saying that changes other
// choices.
func saidAgain(d *settings.Definition, s *settings.Settings, differs bool) bool {
	if s.Traits().Lacks(d.Name) {
		return false
	}
	switch d.Name {
	case "engine", "batch", "share-rows", "shorten-steps", "whole-warmup", "transitions":
		return false // they follow from the others, or change no draw
	case "precision":
		return s.Precision != "f64"
	case warmupFlag:
		return differs || s.WholeWarmup
	case "block-sums":
		return s.BlockSums == plan.No
	case "halve-steps":
		return s.Traits().Has(d.Name) && s.HalveSteps == plan.No
	case "target-accept":
		if !s.Traits().Has("shorten-steps") {
			return s.TargetAccept > 0 && s.TargetAccept != s.Traits().TargetAccept
		}
		return s.TargetAccept > 0 && !s.ShortenSteps
	case "adapt":
		return s.Adapt != plan.DefaultAdapt(*s)
	}
	return differs
}

// shellWord quotes a word that a shell would change.
func shellWord(word string) string {
	if word != "" && !strings.ContainsFunc(word, func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./,=+:@%", r)
	}) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
