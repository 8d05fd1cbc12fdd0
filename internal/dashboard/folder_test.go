package dashboard

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// sampled makes a run of eight schools with short blocks in a folder, and returns its directory.
func sampled(t *testing.T, folder string, draws int) string {
	t.Helper()
	cfg := plan.DefaultConfig()
	seed := uint64(7)
	cfg.Seed, cfg.Dir, cfg.Chains, cfg.Warmup, cfg.Draws = &seed, filepath.Join(folder, "schools"), 3, 200, draws
	r, err := local.Run(t.Context(), cfg, localtest.Schools(t), nil)
	if err == nil {
		err = r.Draws.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return cfg.Dir
}

// TestFolder checks that a run on disk shows the diagnostics of all its draws, a history that ends at them, and the
// draws themselves.
func TestFolder(t *testing.T) {
	folder := t.TempDir()
	dir := sampled(t, folder, 2500)
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	if err := os.Mkdir(filepath.Join(folder, "no run"), 0o755); err != nil {
		t.Fatal(err)
	}
	f := NewFolder(folder)
	defer f.Close()
	o, err := f.Overview(t.Context())
	if err != nil || len(o.Runs) != 1 || o.Runs[0].Name != "schools" || o.Runs[0].State != "done" || o.Runs[0].Committed != 7500 {
		t.Fatalf("%+v, %v", o, err)
	}
	id := o.Runs[0].ID
	s, err := f.Detail(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	r, err := store.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	for _, p := range s.Status.Parameters {
		at, err := elementOf(&r.Run().Schema, p.Name)
		if err != nil {
			t.Fatal(err)
		}
		all, err := r.Elements(t.Context(), store.Sampling, r.Len(store.Sampling), []store.Element{at})
		if err != nil {
			t.Fatal(err)
		}
		draws := slices.Concat(all[0]...)
		mean := 0.0
		for _, x := range draws {
			mean += x / float64(len(draws))
		}
		if math.Abs(p.Mean-mean) > 1e-9*p.SD || !(p.ESS > 100) || !(p.RHat < 1.05) { // sums in another order
			t.Errorf("%+v, want the mean %v", p, mean)
		}
	}
	if c := viewOf(s).History; len(s.Status.Parameters) < 5 || len(c.Draws) < 5 || c.Draws[len(c.Draws)-1] != 2500 || c.Parameters[0].RHat[4] == c.Parameters[0].RHat[5] {
		t.Errorf("%d parameters, history of %v draws", len(s.Status.Parameters), c.Draws)
	}
	line := checkedRun(t, f)
	if s, err = f.Detail(t.Context(), id); err != nil {
		t.Fatal(err)
	}
	agreesWithSummary(t, dir, viewOf(s))
	if v := viewOf(s); line.RHat != v.RHat || line.ESS != v.ESS || line.Verdict != v.Verdict || line.Assessment.Text != v.Assessment.Text {
		t.Errorf("the list has %+v, the run's page R-hat %v, ESS %v and %q", line, v.RHat, v.ESS, v.Verdict)
	}
	if err := f.Apply(t.Context(), id, Action{Do: Remove}); transport.KindOf(err) != transport.Invalid {
		t.Errorf("an order: %v", err)
	}
	if _, err := f.Detail(t.Context(), "nobody"); transport.KindOf(err) != transport.NotFound {
		t.Errorf("a run that is not there: %v", err)
	}
}

// TestOwn checks that the dashboard shows the reported status of a run in this process, and can stop it.
func TestOwn(t *testing.T) {
	dir := sampled(t, t.TempDir(), 10)
	f := NewFolder(filepath.Join(t.TempDir(), "runs")) // which is not there
	defer f.Close()
	stopped := false
	take := f.Show(dir, transport.StopRule{ESS: 400}, func() { stopped = true })
	status := after(100)
	status.Chains = make([]transport.ChainStatus, 4)
	status.Target = 1600
	take(Progress{Status: status})
	o, err := f.Overview(t.Context())
	if err != nil || len(o.Runs) != 1 || o.Runs[0].Progress != 0.25 || o.Runs[0].Ended {
		t.Fatalf("%+v, %v", o, err)
	}
	id := o.Runs[0].ID
	s, err := f.Detail(t.Context(), id)
	if err != nil || s.Rule.ESS != 400 || !slices.Equal(s.Actions, []string{Stop}) {
		t.Errorf("%+v, %v", s, err)
	}
	if err := f.Apply(t.Context(), id, Action{Do: Stop}); err != nil || !stopped {
		t.Errorf("it was not stopped: %v", err)
	}
	over := *status
	over.State = transport.Stopped
	take(Progress{Status: &over})
	if err := f.Apply(t.Context(), id, Action{Do: Stop}); err == nil {
		t.Error("a run that has ended is stopped")
	}
}

// TestReel checks that a traceCache filled incrementally equals one filled at once, and holds the run's thinned draws
// and all divergent ones.
func TestReel(t *testing.T) {
	dir := sampled(t, t.TempDir(), 2500)
	r, err := store.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	l := newTraceCache([]int{2, 0})
	x, err := l.get(t.Context(), r, "mu")
	if err != nil {
		t.Fatal(err)
	}
	a, err := r.Draws("mu", store.Sampling)
	if err != nil {
		t.Fatal(err)
	}
	all, err := a.Element(0)
	if err != nil {
		t.Fatal(err)
	}
	if x.step != 4 || !slices.Equal(x.chains, []int{0, 2}) || len(x.values[0][1]) != 625 {
		t.Fatalf("every %d-th draw of chains %v: %d", x.step, x.chains, len(x.values[0][1]))
	}
	for i, got := range x.values[0][1] {
		if got != all[2][4*i] {
			t.Fatalf("draw %d of chain 2 is %v, want %v", 4*i, got, all[2][4*i])
		}
	}
	if _, err := l.get(t.Context(), r, "nobody"); transport.KindOf(err) != transport.NotFound {
		t.Errorf("a parameter that is not there: %v", err)
	}
	whole, parts := &series{step: 1, values: make([][]float64, 1), divergent: make([][]float64, 1)}, &series{step: 1, values: make([][]float64, 1), divergent: make([][]float64, 1)}
	diverged := make([]float64, 2500)
	diverged[7], diverged[2001] = 1, 1
	whole.add([][][]float64{{all[0]}, {diverged}})
	for first := 0; first < 2500; first += 100 {
		parts.add([][][]float64{{all[0][first : first+100]}, {diverged[first : first+100]}})
	}
	if !slices.Equal(whole.values[0], parts.values[0]) || !slices.Equal(parts.divergent[0], []float64{all[0][7], all[0][2001]}) || whole.step != parts.step {
		t.Errorf("read in parts there are %d draws, every %d-th, and %v diverged; at once %d, every %d-th", len(parts.values[0]), parts.step, parts.divergent[0], len(whole.values[0]), whole.step)
	}
}

// TestSearch checks that parameters are found by a case-insensitive substring of their names.
func TestSearch(t *testing.T) {
	schema := &store.Schema{Sites: []store.Site{{Name: "mu", DType: store.F64}, {Name: "theta", Shape: []int{3}, DType: store.F64, Dims: []string{"city"}, Coords: map[string][]string{"city": {"Graz", "Linz", "<b>"}}}}}
	for text, want := range map[string]string{"": "mu theta[Graz]", "LINZ": "theta[Linz]", "<b>": "theta[<b>]", "x": ""} {
		if names, _ := search(schema, text, 2); strings.Join(names, " ") != want {
			t.Errorf("%q finds %v, want %s", text, names, want)
		}
	}
	for name, want := range map[string]int{"theta[Linz]": 1, "theta[2]": 2} {
		if at, err := elementOf(schema, name); err != nil || at.Index != want {
			t.Errorf("%s is %v, %v", name, at, err)
		}
	}
	if _, err := elementOf(schema, "the"); err == nil || errors.Is(err, errInvalidKey) {
		t.Error("a part of a name is a parameter")
	}
}
