package summary_test

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestSmoothsDoNotWarn samples smooths whose weights the data determine well, and one of pure noise.
func TestSmoothsDoNotWarn(t *testing.T) {
	r, columns := rand.New(rand.NewPCG(testseed.Shift(1), 1)), map[string][]float64{}
	for range 300 {
		x, z, noise := r.Float64(), r.Float64(), 0.3*r.NormFloat64()
		for name, v := range map[string]float64{"x": x, "z": z, "noise": noise,
			"surface": 10*math.Sin(3*x)*z + noise, "wave": 10*math.Sin(2*math.Pi*x) + noise} {
			columns[name] = append(columns[name], v)
		}
	}
	data := model.Data{}
	for name, x := range columns {
		data[name] = x
	}
	for _, text := range []string{"surface ~ te(x, z)", `wave ~ s(x, bs = "cc", k = 6, knots = c(0, 1))`, "wave ~ s(x)", "noise ~ s(x)"} {
		f, err := formula.Read(text)
		if err != nil {
			t.Fatal(err)
		}
		m, err := f.New(model.F64, "m", data)
		if err != nil {
			t.Fatal(err)
		}
		cfg := localtest.Config(testseed.Shift(1))
		cfg.TargetAccept = settings.FunnelTargetAccept
		if all := summary.Advice(explained(t, cfg, m)); len(all) > 0 {
			t.Errorf("%s: %q", text, all)
		}
	}
}

// TestNeckOfFormula: the remedy for a neck names a parameter only if a formula can set its prior.
func TestNeckOfFormula(t *testing.T) {
	for parameter, want := range map[string]string{
		"s(x)[1]":          "use narrower priors, or fewer terms",
		"te(x:z)[1]":       "fewer terms",
		"gp(x)_weights[0]": "fewer terms",
		"r_shop[3]":        "fewer terms",
		"sd_s(x)":          `give sd_s(x) a prior that keeps it away from 0, as in "; prior sd_s(x) ~ Gamma(`,
	} {
		s := good()
		s.Run.Language = string(model.Formula)
		for _, name := range []string{"sd_s(x)", "sd_te(x:z)_x", "sd_gp(x)", "sd_shop"} {
			s.Run.Schema.Sites = append(s.Run.Schema.Sites, store.Site{Name: name, Kind: store.Latent})
		}
		s.Halving = &results.Halving{Neck: &results.Neck{Parameter: parameter, Label: parameter, Scale: true}}
		if all := strings.Join(summary.Advice(s), "\n"); !strings.Contains(all, want) || strings.Contains(all, "non-centre") {
			t.Errorf("%q does not say %q", all, want)
		}
	}
}
