package cli

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestHelpFits checks that no help line is wider than a terminal, and that the top-level help fits one screen with the
// prompt.
func TestHelpFits(t *testing.T) {
	models := []Model{{Name: "line"}}
	for _, p := range []*Program{Drey(Daemons{}, models), {Name: "line", Config: plan.DefaultConfig(), Precision: model.F64, Models: models}} {
		help := func(args ...string) string { return helpOf(t, p, args...) }
		first := help("--help")
		if n := strings.Count(first, "\n"); n >= screen.Rows {
			t.Errorf("the first help has %d lines:\n%s", n, first)
		}
		if _, examples, _ := strings.Cut(first, "Examples:\n"); strings.Count(strings.Split(examples, "\n\n")[0], "\n") != 3 {
			t.Errorf("the first help has not three examples:\n%s", first)
		}
		all := help("help", "all")
		for _, cmd := range (&command{Program: p}).root().Commands() {
			if cmd.IsAvailableCommand() {
				if name := cmd.Name(); !strings.Contains(all, "\n  "+name+" ") || !strings.Contains(first, name) {
					t.Errorf("a help lacks %s", name)
				}
				help(cmd.Name(), "--help")
			}
		}
	}
}
