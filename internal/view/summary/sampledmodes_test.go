package summary

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
)

// TestJumpsAreJudgedByMode has modes that no single parameter can count.
func TestJumpsAreJudgedByMode(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*store.Run)
		warns  bool
	}{
		{"the second mode's draws all fall short of its value", func(r *store.Run) {
			saturated := []store.ModeParameter{{Site: "indicator", Label: "indicator", Main: 0, Value: 1.001}}
			r.ModeSearch.Others[0].Parameters, r.SampledModes[1].Parameters = saturated, saturated
		}, false},
		{"a combination of modes has no draws, and shares its most telling value with another", func(r *store.Run) {
			both := append(slices.Clone(r.SampledModes[1].Parameters), store.ModeParameter{Site: "near", Label: "near", Value: 9})
			r.SampledModes = append(r.SampledModes, store.SampledMode{LogMassRatio: -1, Parameters: both})
		}, true},
	} {
		s := jumping(t, 1, c.change)
		if slices.ContainsFunc(s.Warnings, func(w message.Warning) bool { return w.Kind == message.Multimodality }) != c.warns {
			t.Errorf("%s: %q", c.name, s.Advice)
		}
	}
}
