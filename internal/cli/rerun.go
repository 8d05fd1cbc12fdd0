package cli

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/view/report"
)

// rerunCommand returns the command line that reproduces a run's draws. draws is the number that each chain has.
func (c *command) rerunCommand(run store.Run, draws int, dir string) string {
	verb := "run"
	if settings.TraitsOf(run.Settings.Kernel).Variational {
		verb = fitCommand
	}
	line := []string{c.call(), verb}
	if kind, kept, ok := c.storedFormat(&run); ok {
		if line = append(line, phrase.ShellQuote(kept.Source)); kind.flags != nil {
			line = append(line, kind.flags(filepath.Join(dir, kept.Name))...)
		}
	} else if run.Program.BuiltIn {
		line = append(line, run.Model)
	} else {
		line = []string{"drey", verb, "."}
	}
	return strings.Join(slices.Concat(line, report.RerunFlags(run, draws), []string{"--out", "result"}), " ")
}
