package results

import (
	"testing"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// TestStates checks that a discrete variable gets a row with the probability of each value, unless it has many values
// and is summarised as a number.
func TestStates(t *testing.T) {
	p := &Parameter{Name: "z[1]", Label: "z[Linz]", Site: "z", Kind: store.Discrete}
	got := p.probabilities(&diag.Workspace{}, [][]float64{{0, 2, 2, 2}, {2, 0, 2, 2}}, 0.9, divergenceStarts{})
	if len(got) != 2 || got[0].Name != "z[1]=0" || got[1].Label != "z[Linz] = 2" || got[0].Mean != 0.25 || got[1].Mean != 0.75 {
		t.Errorf("%+v", got)
	}
	many := make([]float64, 40)
	for i := range many {
		many[i] = float64(i)
	}
	if got := p.probabilities(&diag.Workspace{}, [][]float64{many}, 0.9, divergenceStarts{}); got != nil {
		t.Errorf("%+v", got)
	}
}
