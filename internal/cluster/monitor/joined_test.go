package monitor

import (
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/transport"
)

// oneColumn is a run with a single parameter.
type oneColumn struct {
	verdict.Draws
	chains [][]float64
}

func (d oneColumn) Run() *store.Run {
	sites := []store.Site{{Name: "x", Kind: store.Latent}}
	return &store.Run{Settings: store.Settings{Chains: len(d.chains)}, Schema: store.Schema{Sites: sites}}
}

func (d oneColumn) Elements(context.Context, store.Phase, int, []store.Element) ([][][]float64, error) {
	return [][][]float64{d.chains}, nil
}

// TestRuleCoversJoinedChains: AR(1) chains with an ESS just above 400 often pass the rule of earlier versions, and yet have a
// standard R-hat above 1.01 when they are joined. Exactly those runs go on.
func TestRuleCoversJoinedChains(t *testing.T) {
	const phi = 0.65
	random := rand.New(rand.NewPCG(testseed.Shift(1), 2))
	for _, c := range []struct{ chains, draws, joined int }{{128, 16, 4}, {18, 122, 4}, {63, 35, 5}} {
		outcomes := map[bool]int{}
		for range 100 {
			flat := make([]float64, c.chains*c.draws)
			for i := range flat {
				if flat[i] = random.NormFloat64(); i%c.draws > 0 {
					flat[i] = phi*flat[i-1] + math.Sqrt(1-phi*phi)*flat[i]
				}
			}
			d := oneColumn{chains: slices.Collect(slices.Chunk(flat, c.draws))}
			holds := func(about string) bool {
				m := &transport.Manifest{About: []byte(about), Stop: transport.StopRule{ESS: 400}}
				ok, _, err := new(ruleState).check(t.Context(), d, m, ruleParameters(&d.Run().Schema), c.draws)
				if err != nil {
					t.Fatal(err)
				}
				return ok
			}
			rhat := diag.RHat(slices.Collect(slices.Chunk(flat, len(flat)/c.joined)))
			earlier, now := holds(`{"stop_rule": {}}`), holds(`{"stop_rule": {"joined_chains": true}}`)
			if now != (earlier && rhat <= diag.MaxRHat) {
				t.Fatalf("%+v, joined R-hat %v: the rule holds: %v; that of earlier versions: %v", c, rhat, now, earlier)
			}
			if earlier {
				outcomes[now]++
			}
		}
		if len(outcomes) != 2 {
			t.Errorf("%+v: only the outcomes %v were tested", c, outcomes)
		}
	}
}
