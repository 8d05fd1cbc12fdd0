package main

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
)

// TestManualTables: the report has the manual's tables, with their columns, and speed-ups that point the right way.
func TestManualTables(t *testing.T) {
	total := func(tool string, seconds float64) Record {
		return Record{Case: "hmm-total", Tool: tool, Measurement: Measurement{SecondsTotal: &seconds}}
	}
	rate := func(tool string, ess float64) Record {
		return Record{Case: "many-rows-200000x54", Tool: tool, Measurement: Measurement{MinESSPerSecond: &ess}}
	}
	posterior := func(tool string, ess float64) Record {
		return Record{Case: "sblrc-blr", Tool: tool, Measurement: Measurement{MinESSPerSecond: &ess}}
	}
	r := &Results{Records: []Record{
		recorded("hmm", "drey", 0, 20), recorded("hmm", "numpyro", 0, 80),
		total("drey", 7), total("numpyro-parallel", 50), total("numpyro-vectorized", 45), total("numpyro-parallel-dense", 40),
		rate(toolNUTS, 10), rate(toolHMCECS, 2000),
		posterior("drey", 900), posterior("numpyro", 20), posterior("numpyro-dense", 300),
	}}
	text := r.markdown(plan(), nil)
	if err := benchtable.Check("../../../docs", text); err != nil {
		t.Error(err)
	}
	tables := benchtable.Tables(text)
	for name, want := range map[string]string{
		"latent": "| hmm | 20 | 80 | 4× | 7 | 40 |", "many-rows": "| 200000 × 54 | hmcecs | 2000 | – | – | 200× |",
		"xla": "| radon, 64 chains, f32 | drey |", "best": "| radon | – |", "posteriors": "| sblrc-blr | – | – | – | – | 900, 300 |",
	} {
		if !strings.Contains(tables[name], want) {
			t.Errorf("table %s lacks %q:\n%s", name, want, tables[name])
		}
	}
	for _, r := range []*Results{{Quick: true}, {Skipped: map[string]string{programNutpie: "no Python"}}} {
		if tables := benchtable.Tables(r.markdown(plan(), nil)); len(tables) > 0 {
			t.Errorf("%+v: %d tables are marked for the manual", r, len(tables))
		}
	}
}
