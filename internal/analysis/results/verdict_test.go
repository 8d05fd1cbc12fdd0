package results

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
)

// TestGatheredVerdictIsTheSummarys compares the two sources of evidence on each kind of column and of finding.
func TestGatheredVerdictIsTheSummarys(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Shift(1), 2))
	noise := func(int) float64 { return random.NormFloat64() }
	apart := func(chain int) float64 { return float64(chain % 2) }
	for _, c := range []struct {
		name          string
		chains, draws int
		values        map[string]func(chain int) float64 // by site or statistic; the others are 0
		want          verdict.Kind                       // one of the reasons
	}{
		{"sound", 4, 1000, map[string]func(int) float64{"x": noise, "unsaved": apart, "saved": apart}, ""},
		{"nested", 2048, 2, map[string]func(int) float64{"x": func(c int) float64 { return noise(c) + 9*float64(c/1024) }}, verdict.RHat},
		{"short", 4, 20, map[string]func(int) float64{"x": noise}, verdict.LowESS},
		{"constant", 4, 100, nil, verdict.StuckChains},
		{"rounding", 4, 1000, map[string]func(int) float64{"x": noise, "y": func(c int) float64 { return 1 + 0x1p-52*apart(c) }}, ""},
		{"NaN", 4, 1000, map[string]func(int) float64{"x": noise, "y": func(c int) float64 { return math.Sqrt(noise(c)) }}, ""},
		{"discrete", 4, 1000, map[string]func(int) float64{"x": noise, "z": func(c int) float64 { return float64(random.IntN(2 + c)) }}, verdict.RHat},
		{"stuck", 4, 1000, map[string]func(int) float64{"x": noise, "lp": func(c int) float64 { return -1000 * apart(c) }}, verdict.StuckChains},
		{"diverging", 4, 1000, map[string]func(int) float64{"x": noise, "diverging": apart}, verdict.Divergences},
		{"mode", 4, 1000, map[string]func(int) float64{"x": noise}, verdict.Modes},
	} {
		run := store.Run{State: store.Failed, Settings: store.Settings{Chains: c.chains, Kernel: "nuts", Adapt: "pooled", Save: []string{"saved"}}}
		run.Schema = store.Schema{SampleStats: true, Sites: []store.Site{
			{Name: "x", DType: store.F64, Kind: store.Latent}, {Name: "y", DType: store.F64, Kind: store.Deterministic}, {Name: "z", DType: store.F64, Kind: store.Discrete},
			{Name: "saved", DType: store.F64, Kind: store.Auxiliary}, {Name: "unsaved", DType: store.F64, Kind: store.Auxiliary},
		}}
		if c.want == verdict.Modes {
			run.ModeSearch = &store.ModeSearch{Others: []store.OtherMode{{Parameters: []store.ModeParameter{{Site: "x", Value: 20}}}}}
		}
		b := store.Block{Phase: store.Sampling, Chains: c.chains, Draws: c.draws}
		for _, site := range slices.Concat(run.Schema.StatSites(), run.Schema.Sites) {
			column := make([]byte, c.chains*c.draws*site.DType.Size())
			for row := 0; c.values[site.Name] != nil && row < c.chains*c.draws; row++ {
				if x := c.values[site.Name](row / c.draws); site.DType == store.Bool {
					column[row] = byte(x)
				} else {
					binary.LittleEndian.PutUint64(column[8*row:], math.Float64bits(x))
				}
			}
			b.Columns = append(b.Columns, column)
		}
		d := NewMemory(run)
		d.Limit(c.draws)
		d.Add(&b)

		s, err := Summarise(d, 0.5)
		if err != nil {
			t.Fatal(err)
		}
		e, err := verdict.Gather(t.Context(), withStatistics{d}, verdict.Scope{})
		if err != nil {
			t.Fatal(err)
		}
		got, want := e.Verdict(), s.Verdict()
		if !bytes.Equal(got.Encode(), want.Encode()) || len(e.Columns) != len(s.Parameters) {
			t.Errorf("%s: gathered %s, and the summary has %s", c.name, got.Encode(), want.Encode())
		}
		if isSound := got.State() == verdict.Converged; isSound != (c.want == "") || (!isSound && !got.Has(c.want)) {
			t.Errorf("%s: %s, want the reason %q", c.name, got.Encode(), c.want)
		}
	}
}
