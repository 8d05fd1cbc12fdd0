package imported

import (
	"context"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
)

// TestCheckOfSolvedGradients: gradients that odeint solves for with loose tolerances are no mistake of the model.
func TestCheckOfSolvedGradients(t *testing.T) {
	f, err := dreyfile.Read("testdata/checked/hares.drey")
	if err != nil {
		t.Fatal(err)
	}
	r, err := check.Model(context.Background(), modeldata.Model{Model: f.Model}, check.Config{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if !r.OK() || !strings.Contains(strings.Join(r.Notes, " "), "comes from a solver") {
		t.Errorf("OK is %v, notes %q", r.OK(), r.Notes)
	}
	for _, s := range r.Sites {
		if s.Name == "rate" && (!s.Solved || s.Error < 1e-3) {
			t.Errorf("rate: solved is %v with a deviation of %.1e", s.Solved, s.Error)
		}
	}
}
