package local_test

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
)

// TestTrial checks that among flows with uneven importance weights, a run keeps one that removes a funnel and rejects
// one that does not help the chains.
func TestTrial(t *testing.T) {
	centred := modeldata.Model{Model: localtest.Bind(t, localtest.EightSchools, localtest.SchoolsData())}
	for guide, m := range map[string]modeldata.Model{"coupling": centred, "normal": localtest.Schools(t)} {
		fit := localtest.Config(1)
		fit.Settings = fit.Fitting()
		fit.Guide, fit.Draws, fit.Dir = guide, 10, filepath.Join(t.TempDir(), "fit")
		r, err := local.Run(context.Background(), fit, m, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Draws.Close()
		flow, note, err := local.Keep(context.Background(), fit, m, &results.Fit{Guide: guide}, 1)
		if err != nil || (flow.Text != nil) != (guide == "coupling") {
			t.Errorf("%s: %s: %v", guide, note, err)
		}
	}
}
