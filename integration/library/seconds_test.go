package library

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/store"
)

// TestSecondsOfSummary checks that a run's first summary counts as a stage, and that later ones leave the timings alone.
func TestSecondsOfSummary(t *testing.T) {
	seconds := func(p *drey.Posterior) store.Seconds {
		t.Helper()
		var summary struct{ Seconds store.Seconds }
		text, err := json.Marshal(p.Summary())
		if err == nil {
			err = json.Unmarshal(text, &summary)
		}
		if err != nil {
			t.Fatal(err)
		}
		return summary.Seconds
	}
	dir := filepath.Join(t.TempDir(), "run")
	post := sample(t, drey.Out(dir))
	first := seconds(post)
	if first.Read <= 0 || first.Checks <= 0 || first.Summary <= 0 {
		t.Errorf("a stage is missing from %+v", first)
	}
	second := seconds(post)
	opened, err := drey.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Close()
	if stored := seconds(opened); second != first || stored != first {
		t.Errorf("%+v, then %+v, and in the directory %+v", first, second, stored)
	}
}
