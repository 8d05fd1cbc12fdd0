package summary

import (
	"encoding/binary"
	"encoding/json"
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
)

// This file tests the text of warnings that a sampler gives only with some seeds. integration/traps and the script
// manyrows of cmd/drey test how often they are given.

// neckDraws returns a chain in which tau takes each of the values 0.01, 0.02, …, 10 once. The transitions into the ten
// smallest have two halved steps each, and the search for modes has found one below them.
func neckDraws() results.Draws {
	const draws, inNeck = 1000, 10
	run := store.Run{State: store.Done}
	run.Settings.Kernel, run.Settings.Chains, run.Settings.Draws, run.Settings.MaxTreeDepth = "nuts", 1, draws, 10
	run.Schema.SampleStats = true
	run.Schema.Sites = []store.Site{{Name: "tau", DType: store.F64, Kind: store.Latent}}
	for _, name := range []string{"halved_steps", "abandoned", "max_step_error"} {
		run.Schema.Stats = append(run.Schema.Stats, store.Site{Name: name, DType: store.F64})
	}
	run.ModeSearch = &store.ModeSearch{Others: []store.OtherMode{{
		LogMassRatio: store.Float(math.Log(0.25)),
		Parameters:   []store.ModeParameter{{Site: "tau", Label: "tau", Main: 0.015, Value: 0.001}},
	}}}
	sites := append(run.Schema.StatSites(), run.Schema.Sites...)
	columns := make([][]byte, len(sites))
	for i := range draws {
		rank := i*383%draws + 1 // a permutation in which neighbours lie far apart
		row := map[string]float64{"tau": float64(rank) / 100, "energy": float64(rank), "acceptance_rate": 0.9, "step_size": 0.5}
		if rank <= inNeck {
			row["halved_steps"] = 2
		}
		if rank == 1 {
			row["abandoned"] = 1
		}
		for k, site := range sites {
			bits := binary.LittleEndian.AppendUint64(nil, math.Float64bits(row[site.Name]))
			columns[k] = append(columns[k], bits[:site.DType.Size()]...) // all narrower statistics are 0
		}
	}
	d := results.NewMemory(run)
	d.Add(&store.Block{Phase: store.Sampling, Chains: 1, Draws: draws, Columns: columns})
	return d
}

func wantAdvice(t *testing.T, s *results.Summary, parts ...string) {
	t.Helper()
	got := strings.Join(Advice(s), "\n")
	for _, want := range parts {
		if !strings.Contains(got, want) {
			t.Errorf("%q does not say %q", got, want)
		}
	}
}

// TestNeckText checks that a run without divergences says where its neck is, in words and in JSON.
func TestNeckText(t *testing.T) {
	s, err := results.Summarise(neckDraws(), 0.9)
	if err != nil {
		t.Fatal(err)
	}
	wantAdvice(t, s,
		"50 % of the transitions with tau below 0.1 needed halved steps (1.0 % of all did), and no draw is below 0.01.",
		"give tau a prior that keeps it away from 0, or non-centre the parameters that it scales",
		"a second mode, where tau is near 0.001 instead of 0.015, with about 20 % of the two modes' mass and none of the draws")
	if advice := Advice(s); len(advice) != 2 {
		t.Errorf("want only those two warnings, got %q", advice)
	}
	const want = `"halving":{"transitions":10,"steps":20,"abandoned":1,"averted_divergences":0,` +
		`"neck":{"parameter":"tau","side":"low","from":0.1,"limit":0.01,"share_halved":0.5}}`
	if got, err := json.Marshal(s); err != nil || !strings.Contains(string(got), want) {
		t.Errorf("%s, %v: want %s in it", got, err, want)
	}
}

func TestLostModeText(t *testing.T) {
	for logMass, share := range map[float64]string{math.Log(0.25): "perhaps 20 %", -6: "perhaps 1 %", -7: "an unknown share"} {
		s := &results.Summary{
			Run:      &store.Run{Schema: store.Schema{SampleStats: true}},
			Lockstep: &results.Lockstep{OtherMode: store.Float(logMass)},
		}
		wantAdvice(t, s, "another mode, with "+share+" of the mass, which warmup found and the draws lack")
	}
}

func TestSmallSubsampleText(t *testing.T) {
	run := &store.Run{Schema: store.Schema{SampleStats: true}, SubsampleOf: 272}
	run.Settings.Subsample = "value=20"
	for variance, want := range map[float64]string{
		6.2: "is 6.2, and should be about 1: use a larger subsample (--subsample value=130), or --kernel nuts",
		14:  "is 14, and should be about 1: use --kernel nuts",
	} {
		subsampling := &results.Subsampling{Variance: variance, Reweighted: 100}
		wantAdvice(t, &results.Summary{Run: run, Subsampling: subsampling}, want)
	}
}

func TestNegligibleBiasIsNoWarning(t *testing.T) {
	for name, c := range map[string]struct {
		results.Subsampling
		warns bool
	}{
		"tiny, heavy-tailed weights": {results.Subsampling{Reweighted: 128, Spread: 0.004, Shift: 0.001, ParetoK: 0.9}, false},
		"noise":                      {results.Subsampling{Reweighted: 128, Variance: 1, Spread: 1, Shift: 0.2, ParetoK: 0.9}, false},
		"a shift":                    {results.Subsampling{Reweighted: 128, Spread: 0.3, Shift: 0.2}, true},
		"heavy tails":                {results.Subsampling{Reweighted: 128, Spread: 0.3, Shift: 0.01, ParetoK: 0.9}, true},
		"rows never drawn":           {results.Subsampling{Reweighted: 128, Spread: 9, Shift: 1}, true},
		"two checks":                 {results.Subsampling{Reweighted: 2, Spread: 0.001}, true},
	} {
		s := &results.Summary{Run: &store.Run{}, Subsampling: &c.Subsampling}
		if text := subsamplingWarning(s); (text != "") != c.warns {
			t.Errorf("%s: %q", name, text)
		}
	}
}

func TestSeparationWithoutData(t *testing.T) {
	run := &store.Run{Events: map[string]string{"y": "1"}, ReferenceLevels: map[string]string{"g": "a"}}
	for want, scales := range map[string][]float64{
		"within g[c],":                         {0.1, -75},
		`within g = "a" (the reference level)`: {75, 75},
		"within 2 elements of g,":              {75, -75},
		"":                                     {0.1, 2},
	} {
		s := &results.Summary{Run: run}
		for i, label := range []string{"g[b]", "g[c]"} {
			p := results.Parameter{Site: "g", Label: label, Kind: store.Latent}
			p.Mean, p.Median, p.SD = 0.8*scales[i], 0.67*scales[i], 0.6*math.Abs(scales[i]) // of a half-normal distribution
			s.Parameters = append(s.Parameters, p)
		}
		if text := separationWarning(s, &Data{}); !strings.Contains(text, want) || (text == "") != (want == "") {
			t.Errorf("%q, want %q", text, want)
		}
	}
}
