// Package series compares the time series in examples/ with the same models in NumPyro.
package series

import (
	"embed"
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/examples/ar2"
	"github.com/drey-sampler/drey/examples/hmm"
	holtwinters "github.com/drey-sampler/drey/examples/holt-winters"
	predatorprey "github.com/drey-sampler/drey/examples/predator-prey"
	randomwalk "github.com/drey-sampler/drey/examples/random-walk"
	stochasticvolatility "github.com/drey-sampler/drey/examples/stochastic-volatility"
	"github.com/drey-sampler/drey/examples/var2"
	"github.com/drey-sampler/drey/integration/internal/table"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

//go:embed testdata
var files embed.FS

// density is the log density of an example, and its gradient, on unconstrained space.
type density struct {
	manifest *model.Manifest
	at       func(u []float64) (float64, []float64)
}

func of[D any](t *testing.T, fn func(*model.Context, D), load func() (drey.Data, error)) density {
	t.Helper()
	data, err := load()
	if err != nil {
		t.Fatal(err)
	}
	m, err := model.New("example", tensor.F64, fn, data)
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return density{&b.Manifest, func(u []float64) (float64, []float64) {
		in := [][]byte{engine.Bytes(tensor.ArrayOf(tensor.F64, []int{len(u)}, u))}
		for _, c := range m.Columns {
			in = append(in, c.Bytes)
		}
		out, err := compiled.Evaluate(wasm.Engine{}, b.LogDensity, in)
		if err != nil {
			t.Fatal(err)
		}
		return out[0].Float64s()[0], out[1].Float64s()
	}}
}

// TestDensities: those of NumPyro, digit by digit. Its solution of a differential equation has the tolerance 1e-6, as drey's.
func TestDensities(t *testing.T) {
	examples := map[string]density{
		"ar2": of(t, ar2.AR2, ar2.Data), "var2": of(t, var2.VAR2, var2.Data), "hmm": of(t, hmm.HMM, hmm.Data),
		"holt-winters":  of(t, holtwinters.HoltWinters, holtwinters.Data),
		"predator-prey": of(t, predatorprey.PredatorPrey, predatorprey.Data),
		"random-walk":   of(t, randomwalk.RandomWalk, randomwalk.Data),
	}
	_, rows, err := table.Rows(files, "testdata/logjoint.csv")
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, r := range rows {
		name, tolerance := r[0], 1e-9
		if name == "predator-prey" {
			tolerance = 1e-3
		}
		seen[name] = true
		e := examples[name]
		u, places := place(t, e.manifest, strings.Fields(r[3]), numbers(t, r[4]))
		got, gradient := e.at(u)
		want, err := strconv.ParseFloat(r[2], 64)
		if err != nil {
			t.Fatal(err)
		}
		if !(math.Abs(got-want) <= tolerance*math.Max(1, math.Abs(want))) {
			t.Errorf("%s, point %s: log density %v, NumPyro's %v", name, r[1], got, want)
		}
		for i, w := range numbers(t, r[5]) {
			if g := gradient[places[i]]; !(math.Abs(g-w) <= tolerance*math.Max(1, math.Abs(want))) {
				t.Errorf("%s, point %s: derivative %d is %v, NumPyro's %v", name, r[1], i, g, w)
			}
		}
	}
	if len(seen) != len(examples) {
		t.Errorf("reference points of %d examples, want %d", len(seen), len(examples))
	}
}

// place puts numbers, which belong to sites one after another, where a model has them.
func place(t *testing.T, m *model.Manifest, sites []string, x []float64) (u []float64, places []int) {
	t.Helper()
	u = make([]float64, m.Dimension)
	for _, site := range sites {
		name, size, _ := strings.Cut(site, ":")
		s := m.Site(name)
		if s == nil || fmt.Sprint(s.UnconstrainedSize) != size {
			t.Fatalf("site %s: %+v", site, s)
		}
		for i := range s.UnconstrainedSize {
			places = append(places, s.Offset+i)
		}
	}
	if len(places) != len(x) || len(x) != len(u) {
		t.Fatalf("%d numbers for %d dimensions", len(x), len(u))
	}
	for i, k := range places {
		u[k] = x[i]
	}
	return u, places
}

func numbers(t *testing.T, text string) []float64 {
	t.Helper()
	x, err := table.Floats(text)
	if err != nil {
		t.Fatal(err)
	}
	return x
}

// TestStochasticVolatility: the model of steps has the density of the one with a vector.
func TestStochasticVolatility(t *testing.T) {
	steps := of(t, stochasticvolatility.StochasticVolatility, stochasticvolatility.Data)
	vector := of(t, func(c *model.Context, d stochasticvolatility.Returns) {
		sigma := c.Sample("sigma", dist.Exponential(50))
		nu := c.Sample("nu", dist.Exponential(0.1))
		s := c.Sample("s", dist.GaussianRandomWalk(sigma, d.Day.Dim(0)))
		c.Observe("return", dist.StudentT(nu, 0, s.Exp()), d.Return)
	}, stochasticvolatility.Data)
	u := make([]float64, steps.manifest.Dimension)
	for i := range u {
		u[i] = math.Sin(float64(i))
	}
	a, g := steps.at(u)
	b, h := vector.at(u)
	if math.Abs(a-b) > 1e-9*math.Abs(b) {
		t.Errorf("log density %v, of the vector %v", a, b)
	}
	for i := range g {
		if math.Abs(g[i]-h[i]) > 1e-9*math.Max(1, math.Abs(h[i])) {
			t.Errorf("derivative %d: %v, of the vector %v", i, g[i], h[i])
		}
	}
}
