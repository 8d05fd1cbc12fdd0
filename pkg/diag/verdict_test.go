package diag_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"gonum.org/v1/gonum/mathext"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/diag"
)

// stationary returns columns of standard normal AR(1) chains with autocorrelation time tau, as [column][chain][draw].
func stationary(r *rand.Rand, columns, chains, draws int, tau float64) [][][]float64 {
	phi := (tau - 1) / (tau + 1)
	out := make([][][]float64, columns)
	for k := range out {
		for range chains {
			x := make([]float64, draws)
			x[0] = r.NormFloat64()
			for t := 1; t < draws; t++ {
				x[t] = phi*x[t-1] + math.Sqrt(1-phi*phi)*r.NormFloat64()
			}
			out[k] = append(out[k], x)
		}
	}
	return out
}

// trueESS returns the bulk ESS of such chains. Their tail ESS is no smaller.
func trueESS(chains, draws int, tau float64) float64 {
	time := 1.0
	for k := 1; k < draws; k++ {
		time += 2 * (1 - float64(k)/float64(draws)) * math.Pow((tau-1)/(tau+1), float64(k))
	}
	return float64(chains*draws) / time
}

func firstDraws(chains [][]float64, n int) (out [][]float64) {
	for _, x := range chains {
		out = append(out, x[:n])
	}
	return out
}

// converged returns the verdict on the first n draws of some columns, in a run that has all columns in total.
func converged(t *testing.T, columns [][][]float64, all, n int) bool {
	chains := len(columns[0])
	w, target := diag.Workspace{Columns: all}, diag.MinESS(chains)
	var ess []float64
	for _, x := range columns {
		f, err := w.Meet(t.Context(), firstDraws(x, n), diag.Bound{RHat: diag.MaxRHat, ESS: diag.LeastESSThreshold(target, chains, all)})
		if err != nil || !f.Meet {
			return false
		}
		ess = append(ess, f.ESS)
	}
	return diag.EnoughDraws(chains, n) && slices.Min(ess) >= diag.ESSThreshold(target, chains, ess)
}

// TestVerdictStopsNearTheIdeal: stationary chains that are checked after each block pass about when their true ESS reaches
// 400, and the MCSE at that moment covers the true mean. With -v it prints the figures of the manual.
func TestVerdictStopsNearTheIdeal(t *testing.T) {
	for _, c := range []struct{ chains, block int }{{16, 32}, {128, 4}, {1024, 4}} {
		for _, tau := range []float64{1, 3, 10} {
			for _, size := range []struct{ columns, runs int }{{1, 60}, {10, 10}, {1000, 1}} {
				if size.columns > 10 && (require.Size(c.chains != 128 || tau != 3, false) || c.chains > 128 && tau < 10) {
					continue
				}
				r := rand.New(rand.NewPCG(testseed.Shift(1), 2))
				ideal := c.block
				for trueESS(c.chains, ideal, tau) < 400 {
					ideal += c.block
				}
				ratio, covered, least := 0.0, 0.0, math.Inf(1)
				for range size.runs {
					x, n := stationary(r, size.columns, c.chains, 3*ideal, tau), c.block
					for n < 3*ideal && !converged(t, x, len(x), n) {
						n += c.block
					}
					ratio, least = ratio+float64(n)/float64(ideal*size.runs), min(least, trueESS(c.chains, n, tau))
					w := diag.Workspace{Columns: len(x), Brief: true}
					for _, column := range x[:min(len(x), 200)] {
						if s := w.Summarise(firstDraws(column, n), 0.9); math.Abs(s.Mean) < mathext.NormalQuantile(0.975)*s.MCSEMean {
							covered += 1 / float64(size.runs*min(len(x), 200))
						}
					}
				}
				t.Logf("%4d chains, time %2g, %4d columns: %.2f times the ideal %d draws, true ESS at least %.0f, coverage %.2f", c.chains, tau, size.columns, ratio, ideal, least, covered)
				// The coverage of 60 intervals has a standard error of 0.028.
				if ratio > max(1.4, 1.01+float64(c.block)/float64(ideal)) || ratio < 0.8 || least < 250 || covered < 0.95-4*0.028 {
					t.Errorf("%d chains, time %g, %d columns: out of bounds", c.chains, tau, size.columns)
				}
			}
		}
	}
}

// TestVerdictFailsWrongRuns: one wrong column fails at every length, even with the allowances of a thousand columns.
func TestVerdictFailsWrongRuns(t *testing.T) {
	apart := func(some int, by float64) func(x [][]float64, c, i int) float64 {
		return func(x [][]float64, c, i int) float64 { return x[c][i] + by*float64(min(1, max(0, some-c))) }
	}
	frozen := func(x [][]float64, c, i int) float64 { return x[c][i*min(1, c/3)] }
	drift := func(x [][]float64, c, i int) float64 { return x[c][i] + 1.5*float64(i)/float64(len(x[c])) }
	for _, c := range []struct {
		name   string
		chains int
		value  func(x [][]float64, c, i int) float64
	}{
		{"2 in another mode", 16, apart(2, 6)}, {"5 in another mode", 128, apart(5, 6)}, {"half in another mode", 1024, apart(512, 6)},
		{"1 in a distant mode", 128, apart(1, 15)}, {"1 in a distant mode", 1024, apart(1, 15)},
		{"3 frozen", 16, frozen}, {"3 frozen", 128, frozen}, {"3 frozen", 1024, frozen},
		{"drift", 16, drift}, {"drift", 128, drift}, {"drift", 1024, drift},
	} {
		r := rand.New(rand.NewPCG(testseed.Shift(3), 4))
		for _, tau := range []float64{1, 3, 10} {
			for n := 4; n*c.chains <= 1<<15; n *= 2 {
				runs, allowed, passed := max(1, 1<<14/(n*c.chains)), 0, 0
				if c.name == "half in another mode" && n == 4 && tau == 3 {
					// The ranks of a chain's halves then correlate about as much as autocorrelation may explain, and 23 of
					// 500 runs passed. At that rate, more than 8 of 40 has a probability of 1e-4.
					runs, allowed = 40, 8
				}
				for range runs {
					x := stationary(r, 1, c.chains, n, tau)[0]
					wrong := mapped(x, func(chain, i int, _ float64) float64 { return c.value(x, chain, i) })
					if converged(t, [][][]float64{wrong}, 1000, n) {
						passed++
					}
				}
				if passed > allowed {
					t.Errorf("%s: %d of %d runs pass with %d chains of %d draws and time %g", c.name, passed, runs, c.chains, n, tau)
				}
			}
		}
	}
}

// TestLiveEstimatesOfManyChains: after every block, the smallest live ESS of 50 columns is near the true ESS and the
// largest R-hat passes, also where the chains reach 100 draws. Each estimate has a relative error of √(2/255) at most.
func TestLiveEstimatesOfManyChains(t *testing.T) {
	const columns, chains, block, draws, tau = 50, 256, 10, 200, 10
	x := stationary(rand.New(rand.NewPCG(testseed.Shift(5), 6)), columns, chains, draws, tau)
	s := diag.NewStream(chains, columns, 16)
	s.Columns = columns
	for end := block; end <= draws; end += block {
		b, values := diag.NewBlockMoments(0, chains, columns), make([][]float64, columns)
		for c := range chains {
			for k := range values {
				values[k] = x[k][c][end-block : end]
			}
			b.Set(c, values, values[0], 0)
		}
		if err := s.Add(b); err != nil {
			t.Fatal(err)
		}
		for k := range columns {
			p := s.Parameter(k)
			if off := math.Log(p.ESS / trueESS(chains, s.Draws(), tau)); math.Abs(off) > 4*math.Sqrt(2.0/255) || p.RHat > diag.MaxRHat {
				t.Errorf("column %d after %d draws: %+v, true ESS %.0f", k, end, p, trueESS(chains, s.Draws(), tau))
			}
		}
	}
}

// TestSkewedColumnsPass: a chain that lingers in a heavy tail is not in another mode.
func TestSkewedColumnsPass(t *testing.T) {
	x := stationary(rand.New(rand.NewPCG(testseed.Shift(13), 14)), 300, 128, 16, 3)
	for k := range x {
		x[k] = mapped(x[k], func(_, _ int, v float64) float64 { return math.Exp(2 * v) })
	}
	if !converged(t, x, len(x), 16) {
		t.Error("log-normal columns with an ESS of 740 fail")
	}
}

// TestFewChainsKeepTheirVerdict: Columns changes no bit for four chains, nor for more if they are long.
func TestFewChainsKeepTheirVerdict(t *testing.T) {
	for _, size := range [][2]int{{2, 50}, {4, 8}, {4, 301}, {8, 1000}} {
		x := stationary(rand.New(rand.NewPCG(testseed.Shift(7), 8)), 1, size[0], size[1], 3)[0]
		if got, want := (&diag.Workspace{Columns: 1000}).Summarise(x, 0.9), diag.Summarise(x, 0.9); got != want {
			t.Errorf("%v: %+v, want %+v", size, got, want)
		}
	}
	near := slices.Repeat([]float64{390}, 100)
	for _, c := range []struct {
		chains int
		ess    []float64
		lower  bool
	}{{4, near, false}, {128, near, true}, {128, []float64{390, 2000, 3000}, false}, {128, slices.Repeat([]float64{300}, 100), false}} {
		if got := diag.ESSThreshold(400, c.chains, c.ess); got > 400 || got < 400 != c.lower {
			t.Errorf("%d chains, %d columns from %v: threshold %v", c.chains, len(c.ess), c.ess[0], got)
		}
	}
}

// TestPooledEBFMI: AR(1) energies have an E-BFMI of 2(1 − φ), which single chains of eight draws overstate.
func TestPooledEBFMI(t *testing.T) {
	x := stationary(rand.New(rand.NewPCG(testseed.Shift(9), 10)), 1, 1024, 8, 19)[0] // φ = 0.9
	if got := diag.PooledEBFMI(x); math.Abs(got/0.2-1) > 4*math.Sqrt(2.0/1024) {
		t.Errorf("E-BFMI %v, want 0.2", got)
	}
}

// TestRHatOfManyColumns: four stationary chains with an ESS of 700 exceed 1.01 in some of 2,000 columns, and pass. One
// column with a chain that is shifted, too wide or drifting fails among them.
func TestRHatOfManyColumns(t *testing.T) {
	const columns, chains, draws, tau = 2000, 4, 350, 2
	x := stationary(rand.New(rand.NewPCG(testseed.Shift(15), 16)), columns, chains, draws, tau)
	rhats := make([]float64, columns)
	for k := range x {
		rhats[k] = diag.RHat(x[k])
	}
	threshold := diag.RHatThreshold(chains, columns, rhats)
	t.Logf("largest R-hat %.4f, threshold %.4f", slices.Max(rhats), threshold)
	// The threshold is meant to fail the largest with a few seeds in a hundred, but hardly ever the second largest.
	if second := slices.Sorted(slices.Values(rhats))[columns-2]; second <= diag.MaxRHat || second > threshold {
		t.Errorf("the second largest R-hat is %v, and the threshold %v", second, threshold)
	}
	for name, spoil := range map[string]func(i int, v float64) float64{
		"shifted":  func(_ int, v float64) float64 { return v + 1 },
		"wide":     func(_ int, v float64) float64 { return 3 * v },
		"drifting": func(i int, v float64) float64 { return v + 2*float64(i)/draws },
	} {
		rhats[0] = diag.RHat(mapped(x[0], func(chain, i int, v float64) float64 {
			if chain == 0 {
				return spoil(i, v)
			}
			return v
		}))
		if rhats[0] <= diag.RHatThreshold(chains, columns, rhats) {
			t.Errorf("a %s chain passes with an R-hat of %v", name, rhats[0])
		}
	}
}

// TestNoAllowanceForRHat lists the runs whose threshold stays at 1.01.
func TestNoAllowanceForRHat(t *testing.T) {
	for _, c := range []struct {
		chains, columns int
		typical         float64
	}{
		{4, 0, 1.009}, {4, 1, 1.009}, {4, 2, 1.009}, {4, 99, 1.009}, // few columns
		{4, 5000, 1.003}, {4, 5000, 0.99}, // chance explains no R-hat above 1.01
		{4, 5000, 1.011}, {4, 5000, math.NaN()}, {1, 5000, 1.009}, {128, 5000, 1.009},
	} {
		if got := diag.RHatThreshold(c.chains, c.columns, slices.Repeat([]float64{c.typical}, c.columns)); got != diag.MaxRHat {
			t.Errorf("%+v: threshold %v", c, got)
		}
	}
}
