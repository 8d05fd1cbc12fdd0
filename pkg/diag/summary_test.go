package diag_test

import (
	"fmt"
	"math"
	"reflect"
	"testing"

	"github.com/drey-sampler/drey/pkg/diag"
)

// TestSummariseIsItsParts: sharing the sort and the buffers changes no field, whatever the number of draws and chains,
// and leaves the draws as they were.
func TestSummariseIsItsParts(t *testing.T) {
	prob := 0.8 // a variable: constants would be combined exactly
	var used diag.Workspace
	for _, size := range [][2]int{{4, 200}, {3, 201}, {1, 77}, {2, 4}, {2, 3}, {1, 1}, {4, 201}} {
		draws := ar1Chains(9, size[0], size[1], 0.5)
		before := mapped(draws, func(_, _ int, x float64) float64 { return x })
		s := diag.Summarise(draws, prob)
		want := diag.Summary{
			Mean: s.Mean, SD: s.SD,
			Median: diag.Quantile(draws, 0.5), QLow: diag.Quantile(draws, (1-prob)/2), QHigh: diag.Quantile(draws, 1-(1-prob)/2),
			MCSEMean: diag.MCSEMean(draws), MCSESD: diag.MCSESD(draws),
			ESSBulk: diag.ESSBulk(draws), ESSTail: diag.ESSTail(draws), RHat: diag.RHat(draws),
		}
		want.HPDILow, want.HPDIHigh = diag.HPDI(draws, prob)
		got, expected := reflect.ValueOf(s), reflect.ValueOf(want)
		for i := range got.NumField() {
			a, b := got.Field(i).Float(), expected.Field(i).Float()
			if a != b && !(math.IsNaN(a) && math.IsNaN(b)) {
				t.Errorf("%v: %s = %v, want %v", size, got.Type().Field(i).Name, a, b)
			}
		}
		if again := used.Summarise(draws, prob); fmt.Sprint(again) != fmt.Sprint(s) {
			t.Errorf("%v: %+v in memory that was used, %+v in new", size, again, s)
		}
		s.MCSESD = math.NaN()
		if brief := (&diag.Workspace{Brief: true}).Summarise(draws, prob); fmt.Sprint(brief) != fmt.Sprint(s) {
			t.Errorf("%v: %+v in brief, want %+v", size, brief, s)
		}
		if !reflect.DeepEqual(draws, before) {
			t.Errorf("%v: Summarise changed the draws", size)
		}
	}
}

func TestSummaryByHand(t *testing.T) {
	s := diag.Summarise([][]float64{{1, 2, 3}, {4, 5, 6}}, 0.9)
	if s.Mean != 3.5 || math.Abs(s.SD-math.Sqrt(3.5)) > 1e-15 || s.Median != 3.5 {
		t.Errorf("mean, sd, median = %v, %v, %v", s.Mean, s.SD, s.Median)
	}
	if !math.IsNaN(s.RHat) || !math.IsNaN(s.ESSBulk) {
		t.Errorf("R-hat, ESS of three draws a chain = %v, %v, want NaN", s.RHat, s.ESSBulk)
	}
}

func TestSummaryOfNothing(t *testing.T) {
	for _, draws := range [][][]float64{nil, {{}, {}}} {
		s := reflect.ValueOf(diag.Summarise(draws, 0.9))
		for i := range s.NumField() {
			if x := s.Field(i).Float(); !math.IsNaN(x) {
				t.Errorf("%s of no draws = %v, want NaN", s.Type().Field(i).Name, x)
			}
		}
	}
}

func TestCallersMistakesPanic(t *testing.T) {
	draws := normalChains(1, 3, 10)
	unequal := [][]float64{{1, 2, 3, 4}, {1, 2, 3}}
	for name, call := range map[string]func(){
		"unequal lengths":             func() { diag.Summarise(unequal, 0.9) },
		"unequal lengths, R-hat":      func() { diag.RHat(unequal) },
		"unequal lengths, classic":    func() { diag.GelmanRubin(unequal) },
		"probability above one":       func() { diag.Quantile(draws, 1.1) },
		"probability NaN":             func() { diag.HPDI(draws, math.NaN()) },
		"negative probability":        func() { diag.ESSQuantile(draws, -0.1) },
		"superchains of unequal size": func() { diag.NestedRHat(draws, 2) },
		"no superchains":              func() { diag.NestedRHat(draws, 0) },
	} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%s: no panic", name)
				}
			}()
			call()
		}()
	}
}

// BenchmarkSummarise takes as many draws as a run usually has of a parameter, of which it has many: of chains that mix, and of those
// that have some 150 effective draws.
func BenchmarkSummarise(b *testing.B) {
	for name, rho := range map[string]float64{"mixed": 0.5, "slow": 0.9926} {
		b.Run(name, func(b *testing.B) {
			draws := ar1Chains(1, 4, 10_000, rho)
			var w diag.Workspace
			b.ReportAllocs()
			for b.Loop() {
				w.Summarise(draws, 0.9)
			}
		})
	}
}

// BenchmarkSummariseMany is the summary of a large model: many parameters, so that branches cannot be learnt.
func BenchmarkSummariseMany(b *testing.B) {
	for _, c := range []struct {
		name  string
		draws int
		rho   float64
	}{{"mixed", 1000, 0.3}, {"antithetic", 1000, -0.4}, {"sticky", 1000, 0.85}, {"short", 40, 0.3}} {
		b.Run(c.name, func(b *testing.B) {
			var parameters [64][][]float64
			for i := range parameters {
				parameters[i] = ar1Chains(uint64(i), 4, c.draws, c.rho)
			}
			w := diag.Workspace{Brief: true}
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				w.Summarise(parameters[i%len(parameters)], 0.9)
			}
			b.ReportMetric(float64(b.Elapsed())/float64(b.N*4*c.draws), "ns/value")
		})
	}
}
