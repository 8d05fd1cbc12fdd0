package report

import (
	"cmp"
	"fmt"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
)

// reproduction says how to get the same draws again.
func (b *builder) reproduction() []Block {
	run := b.run.Info
	rows := [][]string{{"drey version", cmp.Or(run.Versions.Drey, "unknown")}}
	values := plan.FlagValues(run.Settings)
	for _, d := range settings.All() {
		if value := values[d.Name]; run.Settings.Has(&d) && value != "" && value != "null" {
			rows = append(rows, []string{d.Name, value})
		}
	}
	for _, f := range run.Files {
		if f.Role == "data" {
			rows = append(rows, []string{"SHA-256 of the data", f.SHA256})
		}
	}
	all := Block{Summary: "All settings", Details: []Block{{Table: &Table{Header: []string{"Setting", "Value"}, Rows: rows, Prose: true}}}}
	if b.Rerun == "" {
		return []Block{{Text: fmt.Sprintf("The draws were made with the seed %d and the settings below.", run.Seed)}, all}
	}
	text := "These commands reproduce the draws and this report:"
	switch {
	case run.TimingDependent:
		text = "This run depended on timing, so these commands give different draws, which should lead to the same conclusions:"
	case !run.Program.BuiltIn && run.Program.ImportPath != "":
		text = fmt.Sprintf("In the folder of the program %s, these commands reproduce the draws and this report:", run.Program.ImportPath)
	}
	return []Block{{Text: text}, {Code: b.Rerun + "\ndrey report result"}, all}
}
