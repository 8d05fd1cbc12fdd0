package plan

import "testing"

func TestThinning(t *testing.T) {
	for _, c := range []struct {
		chains, rows int
		correlation  float64
		want         int
	}{
		{chains: 4, rows: 2000, correlation: 0.3, want: 1},
		{chains: 3, rows: 2000, correlation: 0.3, want: 2},
		{chains: 2, rows: 2000, correlation: 0.3, want: 4},
		{chains: 1, rows: 2000, correlation: 0.3, want: 1},
		{chains: 2, rows: 2000, correlation: 0.1, want: 2},
		{chains: 2, rows: 2000, correlation: 0, want: 1},
		{chains: 2, rows: 2000, correlation: 0.6, want: 4},
		{chains: 2, rows: 2000, correlation: 0.82, want: 6},
		{chains: 2, rows: 2000, correlation: 0.9, want: 8},
		{chains: 4, rows: 2000, correlation: 1, want: 8},
		{chains: 8, rows: 2000, correlation: 0.5, want: 2},
		{chains: 2, rows: 50_000, correlation: 0.3, want: 1},
		{chains: 2, rows: 50_000, correlation: 0.5, want: 2},
	} {
		for _, draws := range []int{100, 100_000} {
			p := Plan{given: DefaultConfig()}
			all(multilevel, rows(c.rows), set("chains", c.chains), set("draws", draws))(&p.Facts, &p.given)
			if got := p.thinning(&MapFit{Steps: 2, Correlation: c.correlation}); got != c.want {
				t.Errorf("%+v with %d draws: thinned by %d", c, draws, got)
			}
		}
	}
}
