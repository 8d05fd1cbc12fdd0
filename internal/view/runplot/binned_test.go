package runplot

import (
	"math"
	"reflect"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/pkg/diag"
)

// TestBins: bins have about equal sizes, and ties share a bin.
func TestBins(t *testing.T) {
	for _, c := range []struct {
		x     []float64
		every int
		want  [][]int
	}{
		{nil, 1, nil},
		{[]float64{3, 1, 2}, 1, [][]int{{1}, {2}, {0}}},
		{[]float64{1, 0, 1, 0, math.NaN()}, 1, [][]int{{1, 3}, {0, 2}}},
		{[]float64{9, 8, 7, 6}, 2, [][]int{{2}, {0}}},
	} {
		if got := bins(c.x, c.every, maxBins); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%v, one in %d: %v, want %v", c.x, c.every, got, c.want)
		}
	}
	x := make([]float64, 300)
	for i := range x {
		x[i] = float64(-i)
	}
	if got := bins(x, 1, maxBins); len(got) != maxBins || len(got[14]) != 20 || got[0][0] != 299 {
		t.Errorf("300 rows are in %d groups", len(got))
	}
}

func TestIsBinary(t *testing.T) {
	site := func(meansAndSDs ...float64) (out []*results.Parameter) {
		for i := 0; i < len(meansAndSDs); i += 2 {
			out = append(out, &results.Parameter{Summary: diag.Summary{Mean: meansAndSDs[i], SD: meansAndSDs[i+1]}})
		}
		return out
	}
	for name, c := range map[string]struct {
		site []*results.Parameter
		want bool
	}{
		"Bernoulli":      {site(0.5, math.Sqrt(0.25*50/49), 0.2, math.Sqrt(0.16*50/49), 0, 0), true},
		"a constant":     {site(1, 0, 1, 0), false},
		"a probability":  {site(0.5, 0.1), false},
		"a rare count":   {site(0.04, math.Sqrt((0.04*2-0.04*0.04)*50/49)), false}, // a single 2
		"a count":        {site(0.5, 0.5, 1.5, 1.2), false},
		"without values": {site(math.NaN(), math.NaN()), false},
	} {
		if got := isBinary(c.site, 50); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
