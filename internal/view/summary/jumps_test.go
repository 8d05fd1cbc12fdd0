package summary

import (
	"encoding/binary"
	"encoding/json"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
)

// jumping returns the summary of two chains whose modes have the masses 0.7 and 0.3. In the second, far has moved by 20 standard
// deviations and near by 1, and its indicator is 1. A chain is there for the last 3 of every 10 periods.
func jumping(t *testing.T, period int, change func(*store.Run)) *results.Summary {
	const chains, draws = 2, 1000
	run := store.Run{State: store.Done, Language: "stan"}
	run.Settings.Kernel, run.Settings.Chains, run.Settings.Draws = "split", chains, draws
	run.Schema.SampleStats = true
	run.Schema.Stats = []store.Site{{Name: "mode", DType: store.F64}}
	for _, name := range []string{"far", "near", "indicator"} {
		run.Schema.Sites = append(run.Schema.Sites, store.Site{Name: name, DType: store.F64, Kind: store.Latent})
	}
	differs := []store.ModeParameter{{Site: "far", Label: "far", Main: 1e-22, Value: 20}}
	logRatio := store.Float(math.Log(0.3 / 0.7))
	run.ModeSearch = &store.ModeSearch{Searches: 32, Optima: 2, Others: []store.OtherMode{{LogMassRatio: logRatio, Parameters: differs}}}
	run.SampledModes = []store.SampledMode{{}, {LogMassRatio: logRatio, Parameters: differs}}
	change(&run)
	random := rand.New(rand.NewPCG(testseed.Shift(1), 0))
	sites := append(run.Schema.StatSites(), run.Schema.Sites...)
	columns := make([][]byte, len(sites))
	for i := range chains * draws {
		row := map[string]float64{"far": random.NormFloat64(), "near": random.NormFloat64(), "energy": random.NormFloat64(), "acceptance_rate": 0.9}
		if i/period%10 >= 7 {
			row["mode"], row["indicator"] = 1, 1
			row["far"] += 20
			row["near"]++
		}
		for k, site := range sites {
			columns[k] = append(columns[k], binary.LittleEndian.AppendUint64(nil, math.Float64bits(row[site.Name]))[:site.DType.Size()]...)
		}
	}
	d := results.NewMemory(run)
	d.Add(&store.Block{Phase: store.Sampling, Chains: chains, Draws: draws, Columns: columns})
	s, err := results.Summarise(d, 0.9)
	if err != nil {
		t.Fatal(err)
	}
	Annotate(s, nil)
	return s
}

func TestSampledModesAreNamed(t *testing.T) {
	s := jumping(t, 1, func(*store.Run) {})
	want := []string{
		"Note: the chains jump between 2 modes: mode 0 has 70 % of the draws, near far = 0; mode 1 has 30 %, near far = 20. The search for modes can miss others.",
		"Note: the mean of far lies between the modes, where there are few draws: describe each mode instead.",
	}
	if !slices.Equal(s.Advice, want) || !slices.Equal(s.AllClear, want[:1]) {
		t.Errorf("got %q, of which %q are all clear", s.Advice, s.AllClear)
	}
	var got struct{ Jumps results.Jumps }
	if text, err := json.Marshal(s); err != nil || json.Unmarshal(text, &got) != nil {
		t.Fatal(err, string(text))
	}
	j := got.Jumps
	if m := j.Modes[1]; j.Switches != 398 || math.Abs(float64(m.Mass)-0.3) > 1e-12 || m.Draws != 0.3 || !slices.Equal(j.Between, []string{"far"}) {
		t.Errorf("%+v", j)
	}
}

func TestDoubtfulJumps(t *testing.T) {
	unchanged := func(*store.Run) {}
	modes := []message.Kind{message.Multimodality}
	for _, c := range []struct {
		name   string
		period int
		change func(*store.Run)
		warns  []message.Kind // about modes
		want   string
	}{
		{"rare", 10, unchanged, modes, "only 38 times in all, too rarely to estimate their shares, so means and intervals may be wrong; draw more (--draws 14000)"},
		{"hardly any", 100, unchanged, modes, "only 2 times in all, too rarely"},
		{"coarse", 1, func(r *store.Run) { r.ModeSearch.Coarse = true }, []message.Kind{message.CoarseSearch}, "The search for modes was coarse"},
		{"rare, and far was not stored", 100, func(r *store.Run) { r.Schema.Sites = r.Schema.Sites[1:2] }, nil, "the chains jumped only 2 times"},
	} {
		s := jumping(t, c.period, c.change)
		var warns []message.Kind
		for _, w := range s.Warnings {
			if w.Kind == message.Multimodality || w.Kind == message.CoarseSearch {
				warns = append(warns, w.Kind)
			}
		}
		if !slices.Equal(warns, c.warns) || !strings.Contains(strings.Join(s.Advice, "\n"), c.want) {
			t.Errorf("%s: %q", c.name, s.Advice)
		}
	}
}

func TestAdviceInGo(t *testing.T) {
	s := jumping(t, 10, func(r *store.Run) { r.StopRule = &store.StopRule{} })
	if got := strings.Join(GoLibrary.Advice(s), "\n"); !strings.Contains(got, "draw more (drey.Draws(14000), drey.StopESS(") {
		t.Error(got)
	}
}
