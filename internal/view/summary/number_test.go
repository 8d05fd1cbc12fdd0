package summary

import (
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// TestCells checks that a row shows the digits that its errors justify, at any scale and location, and never a negative
// zero.
func TestCells(t *testing.T) {
	nan := math.NaN()
	for _, c := range []struct {
		mean, sd, mcse float64
		want           string // mean, sd, median, quantiles at ±1.64 standard deviations, mcse
	}{
		{4.4, 3.3, 0.055, "4.40 3.30 4.40 -1.01 9.81 0.055"},
		{5000.0000666667, 5.7735e-7, 9.2e-9, "5000.000066667 5.77e-07 5000.000066667 5000.000065720 5000.000067614 9.2e-09"},
		{-0.001, 1, 0.02, "0.00 1.00 0.00 -1.64 1.64 0.020"},
		{1.23456e-5, 3e-7, 5e-9, "1.2346e-05 3.00e-07 1.2346e-05 1.1854e-05 1.2838e-05 5.0e-09"},
		{-1e-10, 1e-6, 2e-8, "0 1.00e-06 0 -1.64e-06 1.64e-06 2.0e-08"},
		{0.5, 0.01, 0.0002, "0.5000 0.0100 0.5000 0.4836 0.5164 0.00020"},
		{6.02e23, 1e22, 1.67e20, "6.020e+23 1.00e+22 6.020e+23 5.856e+23 6.184e+23 1.7e+20"},
		{123456.7, 900, 15, "123457 900 123457 121981 124933 15"},
		{2, 0, 0, "2 0 2 2 2"},
		{5000.00006, 0, 0, "5000.00006 0 5000.00006 5000.00006 5000.00006"},
		{-0.25, 0, nan, "-0.25 0 -0.25 -0.25 -0.25"},
		{1e-300, 0, 0, "1e-300 0 1e-300 1e-300 1e-300"},
		{0, 0, 0, "0 0 0 0 0"},
		{1, 0.5, nan, "1.00 0.50 1.00 0.18 1.82 nan"},
		{nan, nan, nan, "nan nan nan nan nan nan"},
		{math.Inf(-1), nan, nan, "-Inf nan -Inf -Inf -Inf nan"},
	} {
		far := 1.64 * c.sd
		if c.sd == 0 || math.IsInf(c.mean, 0) {
			far = 0
		}
		p := results.Parameter{Name: "x", Summary: diag.Summary{
			Mean: c.mean, SD: c.sd, Median: c.mean, QLow: c.mean - far, QHigh: c.mean + far, MCSEMean: c.mcse, ESSBulk: 3000, ESSTail: 1e10, RHat: 1,
		}}
		var row []string
		run := &store.Run{Schema: store.Schema{SampleStats: true}}
		for _, col := range columnsOf(&results.Summary{Run: run, Prob: 0.9}) {
			if !strings.HasPrefix(col.name, "ess") && col.name != "r_hat" {
				row = append(row, col.cell(&p, formatOf(&p)))
			}
		}
		if got := strings.TrimSpace(strings.Join(row, " ")); got != c.want {
			t.Errorf("%v ± %v (%v):\n%s, want\n%s", c.mean, c.sd, c.mcse, got, c.want)
		}
	}
}
