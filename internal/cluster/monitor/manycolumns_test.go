package monitor

import (
	"context"
	"math/rand/v2"
	"testing"

	"gonum.org/v1/gonum/mathext"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// shiftedColumns are four chains with the same draws in each half, except that column k shifts one chain by shifts[k]. So
// R-hat² is about 1 − 2/draws + 3/14·shift², without noise.
type shiftedColumns struct {
	verdict.Draws
	half   []float64
	shifts []float64
}

func (d shiftedColumns) Run() *store.Run {
	sites := []store.Site{{Name: "x", Shape: []int{len(d.shifts)}, Kind: store.Latent}}
	return &store.Run{Settings: store.Settings{Chains: 4}, Schema: store.Schema{Sites: sites}}
}

func (d shiftedColumns) Elements(_ context.Context, _ store.Phase, draws int, wanted []store.Element) (out [][][]float64, _ error) {
	for _, e := range wanted {
		chains := make([][]float64, 4)
		for c := range chains {
			for i := range draws {
				chains[c] = append(chains[c], d.half[i%len(d.half)]+d.shifts[e.Index]*float64(c/3))
			}
		}
		out = append(out, chains)
	}
	return out, nil
}

// TestRuleAllowsForManyColumns: an R-hat of 1.013 passes among many of 1.007, unless the threshold was given or the run is of
// an earlier version.
func TestRuleAllowsForManyColumns(t *testing.T) {
	const recorded = `{"stop_rule": {"ess": 1}}`
	d := shiftedColumns{half: make([]float64, 200), shifts: make([]float64, 200)}
	for i, rank := range rand.New(rand.NewPCG(testseed.Shift(1), 2)).Perm(len(d.half)) {
		d.half[i] = mathext.NormalQuantile((float64(rank) + 0.5) / float64(len(d.half)))
	}
	for _, c := range []struct {
		about                 string
		given, typical, worst float64
		want                  bool
	}{
		{recorded, 0, 0.3, 0.38, true},
		{recorded, 0, 0.3, 0.5, false},
		{recorded, 0, 0, 0.38, false},
		{recorded, 1.01, 0.3, 0.38, false},
		{"{}", 0, 0.3, 0.38, false},
	} {
		for k := range d.shifts {
			d.shifts[k] = c.typical
		}
		d.shifts[77] = c.worst
		m := &transport.Manifest{About: []byte(c.about), Stop: transport.StopRule{RHat: c.given, ESS: 1}}
		holds, figures, err := new(ruleState).check(t.Context(), d, m, ruleParameters(&d.Run().Schema), 2*len(d.half))
		if err != nil || holds != c.want {
			t.Errorf("%+v: %v, %s, %v", c, holds, figures, err)
		}
	}
}
