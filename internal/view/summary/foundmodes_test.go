package summary

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/pkg/store"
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
