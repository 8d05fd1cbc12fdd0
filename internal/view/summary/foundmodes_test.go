package summary

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
)

// TestModeIsReportedOnce: the search, a lockstep warmup and the check of tails have all found it.
func TestModeIsReportedOnce(t *testing.T) {
	s, err := results.Summarise(neckDraws(), 0.9)
	if err != nil {
		t.Fatal(err)
	}
	s.Halving = nil
	s.Lockstep = &results.Lockstep{OtherMode: -1}
	s.Run.TailCheck = &store.TailCheck{Draws: s.Draws, MissedMass: 0.2}
	got := strings.Join(Notes(s), "\n")
	if strings.Count(got, "posterior has") != 1 || strings.Contains(got, "beyond all draws") {
		t.Error(got)
	}
}

func TestNoteOnSharedStart(t *testing.T) {
	for _, c := range []struct {
		start  string
		search *store.ModeSearch
		notes  int
	}{
		{"", nil, 0},
		{"", &store.ModeSearch{NotMade: "the density is a black-box function"}, 0},
		{"", &store.ModeSearch{NotMade: "index out of range", Crashed: true}, 1},
		{"shared", nil, 1},
		{"shared", &store.ModeSearch{Searches: 4, NotMade: "why"}, 1},
		{"shared", &store.ModeSearch{Searches: 4, Coarse: true}, 0},
	} {
		run := &store.Run{Schema: store.Schema{SampleStats: true}, ModeSearch: c.search}
		if got := dataNotes(&results.Summary{Run: run, Draws: 10, SharedStart: c.start}); len(got) != c.notes {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestPlateauIsNamed(t *testing.T) {
	s, err := results.Summarise(neckDraws(), 0.9)
	if err != nil {
		t.Fatal(err)
	}
	plateau := store.OtherMode{Plateau: true, Parameters: []store.ModeParameter{{Site: "a", Label: "a", Main: 0.5, Value: 9}}}
	s.Run.ModeSearch = &store.ModeSearch{Searches: 32, Optima: 1, Others: []store.OtherMode{plateau}}
	s.Modes = []results.OtherMode{{OtherMode: plateau, Mass: 0.13, Share: 0.05}}
	const want = "The posterior has a plateau, where a is near 9 instead of 0.5, with about 13 % of the mass and about 5 % of the draws, " +
		"which the chains rarely enter or leave. Means and intervals may be wrong; the data can't tell such values of a apart"
	if got := foundModesWarning(s); !strings.HasPrefix(got, want) {
		t.Error(got)
	}
}
