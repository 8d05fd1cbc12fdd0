package summary

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/diag"
)

// derivedRun has sound sampled parameters a and b, and a derived site d, all of which are AR(1) chains.
type derivedRun struct {
	chains, draws, derived int
	phi                    float64 // the autocorrelation of d
	diverges               bool    // after d[100] was small
	// plant changes the standard normal draws of d; nil leaves them.
	plant func(element, chain, draw int, x float64) float64
}

func (c derivedRun) make(seed uint64) results.Draws {
	r := rand.New(rand.NewPCG(testseed.Shift(seed), 0))
	run := store.Run{State: store.Done, Model: "m"}
	run.Settings.Kernel, run.Settings.Chains, run.Settings.Draws, run.Settings.MaxTreeDepth = "nuts", c.chains, c.draws, 10
	run.Settings.Warmup, run.Schema.SampleStats = 1000, true
	run.Schema.Sites = []store.Site{
		{Name: "a", DType: store.F64, Kind: store.Latent},
		{Name: "b", DType: store.F64, Kind: store.Deterministic},
		{Name: "b_base", DType: store.F64, Kind: store.Auxiliary},
		{Name: "d", Shape: []int{c.derived}, DType: store.F64, Kind: store.Deterministic},
	}
	sites := append(run.Schema.StatSites(), run.Schema.Sites...)
	columns := make([][]byte, len(sites))
	put := func(k int, x float64) {
		columns[k] = binary.LittleEndian.AppendUint64(columns[k], math.Float64bits(x))
	}
	for chain := range c.chains {
		d := make([]float64, c.derived)
		for e := range d {
			d[e] = r.NormFloat64()
		}
		for draw := range c.draws {
			diverged := c.diverges && d[100] < -2
			for k, site := range sites[:len(sites)-1] {
				if site.Name == "diverging" && diverged {
					columns[k] = append(columns[k], 1)
					run.Counts.Divergences++
				} else if site.DType == store.F64 {
					put(k, r.NormFloat64())
				} else {
					columns[k] = append(columns[k], make([]byte, site.DType.Size())...)
				}
			}
			for e := range d {
				d[e] = c.phi*d[e] + math.Sqrt(1-c.phi*c.phi)*r.NormFloat64()
				if c.plant == nil {
					put(len(sites)-1, d[e])
				} else {
					put(len(sites)-1, c.plant(e, chain, draw, d[e]))
				}
			}
		}
	}
	m := results.NewMemory(run)
	m.Add(&store.Block{Phase: store.Sampling, Chains: c.chains, Draws: c.draws, Columns: columns})
	return m
}

// printed returns all that the command line shows of a summary, in views that don't need all figures.
func printed(t *testing.T, summarise func(results.Draws, float64) (*results.Summary, error), d results.Draws) (text string, screened int) {
	t.Helper()
	s, err := summarise(d, 0.9)
	if err == nil {
		err = Explain(s, d, func() Data { return Data{} })
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range s.Parameters {
		if p.Screened && p.Site != "d" {
			t.Errorf("the sampled parameter %s was screened", p.Name)
		} else if p.Screened {
			screened++
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s %+v %v %v\n", s.Verdict().Label(), s.Verdict(), s.MinESS(), s.ESSThreshold())
	for _, v := range []View{{}, {Sort: "sd"}, {Sites: []string{"d[77]"}, File: true}} {
		if err := Table(&b, s, v); err != nil || v.NeedsAll() {
			t.Fatalf("%+v: NeedsAll is %v, error %v", v, v.NeedsAll(), err)
		}
	}
	return b.String(), screened
}

// inOne plants a change in d[100] alone.
func inOne(change func(chain, draw int, x float64) float64) func(element, chain, draw int, x float64) float64 {
	return func(element, chain, draw int, x float64) float64 {
		if element != 100 {
			return x
		}
		return change(chain, draw, x)
	}
}

// atOne plants a value in one draw of d[100].
func atOne(value float64) func(element, chain, draw int, x float64) float64 {
	return inOne(func(chain, draw int, x float64) float64 {
		if chain == 1 && draw == 3 {
			return value
		}
		return x
	})
}

func TestScreenedSummaryPrintsTheSame(t *testing.T) {
	few, many := derivedRun{chains: 4, draws: 500, derived: 110}, derivedRun{chains: 64, draws: 25, derived: 110}
	for name, c := range map[string]struct {
		plant    func(element, chain, draw int, x float64) float64
		diverges bool
		says     string
	}{
		"sound":       {says: verdict.LabelConverged},
		"skewed":      {plant: func(_, _, _ int, x float64) float64 { return math.Exp(x) }, says: verdict.LabelConverged},
		"constant":    {plant: inOne(func(_, _ int, x float64) float64 { return 1 + 2e-16*x }), says: verdict.LabelConverged},
		"NaN":         {plant: atOne(math.NaN()), says: "no summary for d[100] (1 of"},
		"infinite":    {plant: atOne(math.Inf(-1)), says: "no mean for d[100]"},
		"location":    {plant: inOne(func(c, _ int, x float64) float64 { return x + 2*float64(c%2) }), says: "d[100]"},
		"scale":       {plant: inOne(func(c, _ int, x float64) float64 { return x * float64(1+9*(c%2)) }), says: "above 1.01 for d[100]"},
		"modes":       {plant: inOne(func(c, _ int, x float64) float64 { return x + 20*float64(min(c, 1)) }), says: "d[100]"},
		"divergences": {diverges: true, says: "mostly where d[100] is small"},
	} {
		for _, run := range []derivedRun{few, many} {
			run.plant, run.diverges = c.plant, c.diverges
			d := run.make(1)
			want, _ := printed(t, results.Brief, d)
			got, screened := printed(t, results.Screened, d)
			if got != want || screened < run.derived/4 {
				t.Errorf("%s, %d chains: with %d screened:\n%s\nwant:\n%s", name, run.chains, screened, got, want)
			}
			if !strings.Contains(strings.ReplaceAll(want, "\n", " "), c.says) {
				t.Errorf("%s, %d chains: want %q in:\n%s", name, run.chains, c.says, want)
			}
		}
	}
}

// Near the thresholds, whether a column fails depends on all the others.
func TestScreenedSummaryNearThresholds(t *testing.T) {
	allowed := 0 // runs in which the threshold decides
	for seed := range uint64(12) {
		run := derivedRun{chains: 4, draws: 300, derived: 200, phi: 0.15 + 0.02*float64(seed)}
		if seed%3 == 2 {
			run.chains, run.draws, run.phi = 16, 50, run.phi-0.1
		}
		d := run.make(seed)
		want, _ := printed(t, results.Brief, d)
		if got, _ := printed(t, results.Screened, d); got != want {
			t.Errorf("seed %d:\n%s\nwant:\n%s", seed, got, want)
		}
		s, err := results.Screened(d, 0.9)
		if err != nil {
			t.Fatal(err)
		}
		if s.RHatThreshold() > diag.MaxRHat && slices.ContainsFunc(s.Parameters, func(p results.Parameter) bool { return p.RHat > diag.MaxRHat }) {
			allowed++
		}
	}
	if allowed == 0 {
		t.Error("no run had an R-hat above 1.01 and an allowance")
	}
}

// Elements that repeat another get its figures. Those that differ from it in a single draw don't.
func TestRepeatedDerivedValues(t *testing.T) {
	var first float64
	run := derivedRun{chains: 2, draws: 50, derived: 6, plant: func(element, chain, draw int, x float64) float64 {
		if element == 0 {
			first = x
		}
		if element%3 == 2 && chain == 1 && draw == 20 {
			return 9
		}
		return first
	}}
	d := run.make(1)
	s, err := results.Summarise(d, 0.9)
	if err != nil {
		t.Fatal(err)
	}
	site, err := d.Site("d", store.Sampling)
	if err != nil {
		t.Fatal(err)
	}
	for i, p := range s.Parameters[2:] {
		draws, err := site.Element(i)
		if want := diag.Summarise(draws, 0.9); err != nil || !reflect.DeepEqual(p.Summary, want) || p.Name != fmt.Sprintf("d[%d]", i) {
			t.Errorf("element %d is %s, %+v, want %+v (%v)", i, p.Name, p.Summary, want, err)
		}
	}
}

func TestViewsThatNeedAllFigures(t *testing.T) {
	for _, v := range []View{{All: true}, {File: true}, {Sort: "r_hat"}, {Sort: "ess_bulk"}, {Sort: "ess_tail", Sites: []string{"d"}}} {
		if !v.NeedsAll() {
			t.Errorf("%+v would be screened", v)
		}
	}
}
