package results

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

func TestChecks(t *testing.T) {
	const draws = 10
	untested := []store.UncheckedPrior{{Site: "a", Reason: PriorWithoutOptimum}}
	for _, c := range []struct {
		run  store.Run
		want string // the beginning of a row
	}{
		{store.Run{}, "modes not_made false the run records no search"},
		{store.Run{}, "tails not_made false no check is stored"},
		{store.Run{}, "solvers not_made false no check is stored"},
		{store.Run{}, "priors not_made false no check is stored"},
		{store.Run{ModeSearch: &store.ModeSearch{Searches: 8}}, "modes passed false"},
		{store.Run{ModeSearch: &store.ModeSearch{Searches: 8, Coarse: true}}, "modes passed true"},
		{store.Run{ModeSearch: &store.ModeSearch{Searches: 8, NotMade: "why"}}, "modes not_made false why"},
		{store.Run{ModeSearch: &store.ModeSearch{Searches: 1, Failed: 7}}, "modes not_made"},
		{store.Run{ModeSearch: &store.ModeSearch{Searches: 8, Others: []store.OtherMode{{}}}}, "modes not_made"},
		{store.Run{ModeSearch: &store.ModeSearch{Incomplete: true, NotMade: "why"}}, "modes failed"},
		{store.Run{TailCheck: &store.TailCheck{Draws: draws, Coarse: true}}, "tails passed true"},
		{store.Run{TailCheck: &store.TailCheck{Draws: draws - 1}}, "tails not_made"},
		{store.Run{TailCheck: &store.TailCheck{Draws: draws, MissedMass: 0.05}}, "tails failed false about 5 %"},
		{store.Run{ChecksNotMade: &store.ChecksNotMade{Draws: draws, Tails: "why"}}, "tails not_made false why"},
		{store.Run{ChecksNotMade: &store.ChecksNotMade{Draws: draws - 1, Tails: "why"}}, "tails not_made false no check"},
		{store.Run{SolverCheck: &store.SolverCheck{Draws: draws, Checked: true}}, "solvers passed"},
		{store.Run{SolverCheck: &store.SolverCheck{Draws: draws, Checked: true, Shift: 1}}, "solvers failed"},
		{store.Run{SolverCheck: &store.SolverCheck{Draws: draws, Reason: "why"}}, "solvers not_made false why"},
		{store.Run{PriorCheck: &store.PriorCheck{Draws: draws, Checked: true}}, "priors passed"},
		{store.Run{PriorCheck: &store.PriorCheck{Draws: draws, Checked: true, Unchecked: untested}}, "priors not_made"},
		{store.Run{PriorCheck: &store.PriorCheck{Draws: draws, Checked: true, Conflicts: []store.PriorConflict{{}}}}, "priors failed"},
	} {
		c.run.Schema.SampleStats = true
		rows := ""
		for _, check := range (&Summary{Run: &c.run, Draws: draws}).Checks() {
			rows += fmt.Sprintln(check.Key, check.Status, check.Coarse, check.Reason)
		}
		if !strings.Contains(rows, c.want) {
			t.Errorf("want %q in\n%s", c.want, rows)
		}
	}
}

func TestSharedStart(t *testing.T) {
	for _, c := range []struct {
		kernel, file     string
		chains, replaced int
		shared           bool
	}{
		{"nuts", "", 4, 0, false},
		{"nuts", store.InitFile, 4, 0, true},
		{"nuts", store.InitFile, 1, 0, false},
		{"tempering", store.InitFile, 4, 0, false},
		{"split", store.TransportFile, 4, 0, true},
		{"surrogate", "", 4, 0, true},
		{"hmcecs", "", 4, 0, true},
		{"lockstep", "", 64, 0, false},
		{"lockstep", "", 64, 3, true},
	} {
		run := store.Run{Files: []store.Input{{Name: c.file}}}
		run.Settings.Kernel, run.Settings.Chains = c.kernel, c.chains
		if got := sharedStart(NewMemory(run), &Lockstep{Replaced: c.replaced}); (got != "") != c.shared {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
