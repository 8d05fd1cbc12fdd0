package summary_test

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

func modelOf(t *testing.T, fn func(*model.Context, visits)) *model.Model {
	t.Helper()
	m, err := model.New("visits", tensor.F64, fn, visited())
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// twinPeaks has n independent parameters. The first is an equal mixture of unit normals at ±distance, so its mean is 0.
func twinPeaks(t *testing.T, n int, distance float64) *model.Model {
	return modelOf(t, func(c *model.Context, _ visits) {
		x := c.Plate("of", n).Sample("x", dist.Normal(0, 1)).Take(0, 0).Mul(distance)
		c.Factor("peaks", x.Add(x.Mul(-2.0).Softplus())) // log 2·cosh
	})
}

// followed returns the part of a summary's advice that a pattern captures.
func followed(t *testing.T, s *results.Summary, pattern string) string {
	t.Helper()
	all := strings.Join(summary.Advice(s), "\n")
	match := regexp.MustCompile(pattern).FindStringSubmatch(all)
	if match == nil {
		t.Fatalf("%q does not match %q", all, pattern)
	}
	return match[1]
}

// requireBothPeaks checks a run of twinPeaks.
func requireBothPeaks(t *testing.T, s *results.Summary) {
	t.Helper()
	if x, all := s.Parameters[0], summary.Advice(s); len(all) > 0 || math.Abs(x.Mean) > 4*x.MCSEMean {
		t.Errorf("the advice was followed: the mean is %v ± %v, and there is more: %q", x.Mean, x.MCSEMean, all)
	}
}

// TestRareSwitches: chains that switch modes now and then are told how many draws they need, and those are enough.
// The draws are clustered only if R-hat fails. A run whose R-hat passes by chance must still warn.
func TestRareSwitches(t *testing.T) {
	m, cfg := twinPeaks(t, 3, 2.8), localtest.Config(testseed.Shift(1))
	s := explained(t, cfg, m)
	for seed := uint64(2); seed <= 6 && s.Parameters[0].RHat <= diag.MaxRHat; seed++ {
		followed(t, s, `(?:effective sample size is below 400 for|a second mode, where) (x\[0\])`)
		cfg = localtest.Config(testseed.Shift(seed))
		s = explained(t, cfg, m)
	}
	more, _ := strconv.Atoi(followed(t, s, `switch between the modes of x\[0\] .* only \d+ times.*--draws (\d+)`))
	cfg.Draws += more
	requireBothPeaks(t, explained(t, cfg, m))
}

// TestSignBesideRidge: the modes of a sign are reported before a ridge in other parameters, which is reported once they
// are gone.
func TestSignBesideRidge(t *testing.T) {
	table := func(prior dist.Distribution) *model.Model {
		return modelOf(t, func(c *model.Context, d visits) {
			wide := dist.Normal(0, 20)
			rows, columns := c.Plate("row", 3).Sample("a", wide), c.Plate("column", 3).Sample("b", wide)
			c.Factor("cells", rows.ExpandDims(1).Add(columns).Square().Sum().Neg())
			c.Factor("square", c.Sample("k", prior).Square().Sub(1.0).Square().Mul(-50.0))
		})
	}
	cfg := localtest.Config(testseed.Shift(1))
	cfg.Kernel, cfg.Metric, cfg.Chains, cfg.MaxTreeDepth = "nuts", "diag", 8, 6
	followed(t, explained(t, cfg, table(dist.Normal(0, 1))), `(different modes of k .* constrain the order or the sign)`)
	followed(t, explained(t, cfg, table(dist.HalfNormal(1))), `(only the sums of a and b .*: constrain b to sum to 0)`)
}

// TestTemperedElement: one bimodal element of a large site is tempered alone.
func TestTemperedElement(t *testing.T) {
	m, cfg := twinPeaks(t, 120, 4), localtest.Config(testseed.Shift(1))
	followed(t, explained(t, cfg, m), `(second mode, where x\[0\] is near)`)
	cfg.Kernel = "nuts"
	if err := cfg.SetKernel(followed(t, explained(t, cfg, m), `--kernel '(gibbs\(tempering: x\[0\]\))'`)); err != nil {
		t.Fatal(err)
	}
	requireBothPeaks(t, explained(t, cfg, m))
}
