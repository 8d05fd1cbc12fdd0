package report

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/view/plot"
)

// TestTestStatistics checks the table against values computed by hand. The row that was not observed must not count.
func TestTestStatistics(t *testing.T) {
	c := plot.CheckData{
		Observed:  []float64{0, 0, 2, 3, 5, math.NaN()},
		Predicted: [][]float64{{1, 1, 1, 1, 1, 99}, {0, 1, 2, 3, 4, 99}, {1, 2, 3, 4, 5, 99}, {2, 2, 2, 2, 12, 99}},
	}
	var got []string
	for _, row := range testStatistics(c, 0.5).Rows {
		got = append(got, row[0]+" "+row[1]+" "+row[2]+" "+row[4])
	}
	want := []string{"Mean 2 2.5 0.62", "SD 2.1 1.6 0.25", "Minimum 0 1 0.88", "Maximum 5 4.5 0.38", "Share of zeros 0.4 0 0.00"}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	for name, change := range map[string]func(*plot.CheckData){
		"weighted":    func(c *plot.CheckData) { c.Weights = []float64{1, 2, 1, 1, 1, 1} },
		"censored":    func(c *plot.CheckData) { c.Lower, c.Upper = c.Observed, []float64{0, 0, 2, 3, math.Inf(1), 0} },
		"categorical": func(c *plot.CheckData) { c.Levels = []string{"a"} },
		"binary":      func(c *plot.CheckData) { c.Observed = []float64{0, 1, 1, 0, 1, 0} },
		"empty":       func(c *plot.CheckData) { c.Observed = nil },
	} {
		other := c
		if change(&other); testStatistics(other, 0.5) != nil {
			t.Errorf("%s data have a table", name)
		}
	}
}

func TestResolved(t *testing.T) {
	for _, c := range []struct {
		x, spread float64
		want      string
	}{
		{2019.46, 3.1, "2019.46"}, {1234567.8, 250000, "1234568"}, {0.000123456, 0.0004, "0.000123"}, {0, 1, "0"},
		{1.23456, 0, "1.235"}, {1.23456, math.NaN(), "1.235"}, {math.Inf(1), 1, "+Inf"},
	} {
		if got := resolved(c.x, c.spread); got != c.want {
			t.Errorf("%v with a spread of %v is %s, want %s", c.x, c.spread, got, c.want)
		}
	}
}
