package prepared

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// orPanic returns a test fixture that must not fail.
func orPanic[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

type groupedCounts struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y"`
	G model.Groups `drey:"g"`
}

func countModel(c *model.Context, d groupedCounts) {
	b, s := c.Sample("b", dist.Normal(0, 1)), c.Sample("s", dist.HalfNormal(1))
	a := c.Plate("g", d.G.Len()).Sample("z", dist.Normal(0, 1)).Mul(s)
	c.Plate("row", d.Y.Dim(0)).Observe("y", dist.Poisson(a.At(d.G).Add(b.Mul(d.X)).Exp()), d.Y)
}

const countProgram = `data { int N; vector[N] x; array[N] int y; array[N] int g; }
parameters { real b; real<lower=0> s; vector[8] z; }
model { b ~ normal(0, 1); s ~ normal(0, 1); z ~ normal(0, 1); y ~ poisson_log(s * z[g] + b * x); }`

// countData returns rows that are sorted by group, periodic in y, and exact in f32.
func countData(n int, seed uint64) model.Data {
	r := rand.New(rand.NewPCG(seed, 2))
	x, y, g := make([]float64, n), make([]int, n), make([]int, n)
	for i := range n {
		x[i], g[i] = float64(r.Float32()), 1+8*i/n
		y[i] = g[i] + i%2*4
	}
	return model.Data{"x": x, "y": y, "g": g, "N": n}
}

func plannedWith(m modeldata.Model, change func(*plan.Config)) *Sampler {
	cfg := plan.DefaultConfig()
	cfg.Engine, cfg.Kernel, cfg.Seed = "wasm", "nuts", new(uint64)
	if change != nil {
		change(&cfg)
	}
	return orPanic(New(cfg, m))
}

// probePosition has elements of one sign, so that the groups' terms do not cancel in the gradient of their scale.
func probePosition(dimension int) []float64 {
	x := make([]float64, dimension)
	for i := range x {
		x[i] = -0.2 + 0.1*math.Sin(float64(i+1))
	}
	return x
}

// resultsAtProbe returns the elements of all results of a program.
func resultsAtProbe(f *tensor.Func, columns []model.Column) (all []float64) {
	e := orPanic(compiled.NewEvaluator(wasm.Engine{}, f, columns...))
	defer e.Close()
	for _, a := range orPanic(e.At(probePosition(f.In[0].Shape[0]))) {
		all = append(all, a.Float64s()...)
	}
	return all
}

// plainResults returns the log density followed by its gradient, and the constrained sites.
func plainResults(m *model.Model) (density, sites []float64) {
	b := orPanic(model.Compile(m, model.Options{AllRows: true, Chains: true}))
	return resultsAtProbe(b.LogDensity, m.Columns), resultsAtProbe(b.Constrain, m.Columns)
}

func requireRelative(t *testing.T, what string, got, want []float64, tolerance float64) {
	t.Helper()
	near := func(x, y float64) bool { return math.Abs(x-y) <= tolerance*(1+math.Abs(y)) }
	if !slices.EqualFunc(got, want, near) {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

func requireLogDensity(t *testing.T, p *Sampler, want, tolerance float64) {
	t.Helper()
	d := orPanic(p.OpenLogDensity())
	requireRelative(t, "At", []float64{d.At(probePosition(p.Bundle.Manifest.Dimension))}, []float64{want}, tolerance)
	if err := d.Close(); err != nil || !(d.Seconds > 0 && d.Seconds < 1) {
		t.Errorf("a bound of %v s, error %v", d.Seconds, err)
	}
}

const (
	roundingError = 1e-10 // of sums of 40,000 rows in f64, and far below that of f32
	// The first group's 250 residuals have mean 2 and sd 2, so their sum has a relative error of 6 %.
	samplingError = 0.25
)

// TestPosterior compares each form with the plain f64 density.
func TestPosterior(t *testing.T) {
	data := countData(20_000, 1)
	for name, in := range map[string]func(model.Precision) *model.Model{
		"go": func(p model.Precision) *model.Model { return orPanic(model.NewIn(p, "m", countModel, data)) },
		"formula": func(p model.Precision) *model.Model {
			return orPanic(orPanic(formula.Read("y ~ 0 + x + (1 | g); family poisson")).New(p, "m", data))
		},
		"stan": func(p model.Precision) *model.Model {
			m, _, err := orPanic(stan.Read(countProgram, nil)).New(p, "m", data)
			return orPanic(m, err)
		},
	} {
		want, sites := plainResults(in(model.F64))
		for _, precision := range []model.Precision{model.F64, model.Mixed, model.F32} {
			t.Run(name+"/"+string(precision), func(t *testing.T) {
				p := plannedWith(modeldata.Model{Model: in(precision)}, nil)
				d := orPanic(p.Posterior())
				// The subsample has a tenth of the rows, and influential ones add at most an eighth to that.
				if d.Subsample == nil || d.Weight > 10 || d.Weight < 10/1.125 || (d.Run == p.Run) != (precision == model.F64) {
					t.Fatalf("density %+v, where the chains have %p", d, p.Run)
				}
				tolerance := roundingError
				if precision == model.F32 && name != "go" { // their priors and dropped terms are constants, rounded to f32
					tolerance = 0x1p-23
				}
				requireRelative(t, "Model", resultsAtProbe(d.Model.LogDensity, d.Model.Columns), want, tolerance)
				requireRelative(t, "Run", resultsAtProbe(d.Run.LogDensity, d.Run.Columns), want, tolerance)
				requireRelative(t, "Subsample", resultsAtProbe(d.Subsample.LogDensity, d.Subsample.Columns), want, samplingError)
				for _, form := range []*model.Reduced{d.Run, d.Subsample} {
					requireRelative(t, "Constrain", resultsAtProbe(form.Constrain, form.Columns), sites, roundingError)
				}
				if some, all := workload.Of(d.Subsample.LogDensity.Body, 0).Seconds, workload.Of(d.Run.LogDensity.Body, 0).Seconds; some > all/5 {
					t.Errorf("a tenth of the rows is bounded by %v s, and all by %v s", some, all)
				}
				requireLogDensity(t, p, want[0], tolerance)
				orPanic(structure.Analyse(d.Model.Bundle, d.Model.Columns))
				orPanic(structure.FindCut(d.Model.Bundle))
			})
		}
	}
}

// TestPosteriorRoutes checks that the way of sampling does not change the density.
func TestPosteriorRoutes(t *testing.T) {
	m := modeldata.Model{Model: orPanic(model.NewIn(model.F64, "m", countModel, countData(300, 1)))}
	want, _ := plainResults(m.Model)
	manifest := &plannedWith(m, nil).Bundle.Manifest
	guide := orPanic(svi.Config{Guide: svi.GuideNormal}.Complete(manifest, false))
	flow := fitted{Fit: settings.Fit(guide), Params: probePosition(guide.Map(manifest).Size())}
	for name, change := range map[string]func(*plan.Config){
		"surrogate": func(c *plan.Config) { c.Kernel = "surrogate" },
		"hmcecs":    func(c *plan.Config) { c.Kernel = "hmcecs" },
		"shared":    func(c *plan.Config) { c.ShareRows = plan.Yes },
		"gibbs":     func(c *plan.Config) { c.Gibbs = "nuts: b" },
		"transport": func(c *plan.Config) { c.Transport.Text = orPanic(json.Marshal(flow)) },
	} {
		t.Run(name, func(t *testing.T) {
			p := plannedWith(m, change)
			requireLogDensity(t, p, want[0], roundingError)
			if d := orPanic(p.Posterior()); d.Subsample != nil || d.Tall != nil {
				t.Errorf("few rows have the density %+v", d)
			}
		})
	}
}

func TestPosteriorOfSeries(t *testing.T) {
	cfg := plan.DefaultConfig()
	cfg.Engine, cfg.Kernel, cfg.Seed = "wasm", "nuts", new(uint64)
	series := NewSeries(cfg)
	for seed := range uint64(3) {
		m := orPanic(model.NewIn(model.F64, "m", countModel, countData(40, seed)))
		want, _ := plainResults(m)
		requireLogDensity(t, orPanic(series.Plan(modeldata.Model{Model: m})).Sampler, want[0], roundingError)
	}
}

// TestNoSubsample checks many rows that have sufficient statistics, or that cannot be cut.
func TestNoSubsample(t *testing.T) {
	for name, likelihood := range map[string]func(mean tensor.Value) dist.Distribution{
		"summed":    func(mean tensor.Value) dist.Distribution { return dist.Normal(mean, 1) },
		"dependent": func(mean tensor.Value) dist.Distribution { return dist.Cauchy(mean.Tanh().Cumsum(0), 1) },
	} {
		m := orPanic(model.NewIn(model.F64, "m", func(c *model.Context, d outcomes) {
			c.Plate("row", d.Y.Dim(0)).Observe("y", likelihood(c.Sample("b", dist.Normal(0, 1)).Mul(d.X)), d.Y)
		}, countData(20_000, 1)))
		if orPanic(plannedWith(modeldata.Model{Model: m}, nil).Posterior()).Subsample != nil {
			t.Errorf("%s rows have a subsample", name)
		}
	}
}

func TestNoPosterior(t *testing.T) {
	m := orPanic(model.NewIn(model.F64, "m", func(c *model.Context, _ struct{}) {
		c.Sample("x", dist.Normal(c.Sample("k", dist.Poisson(3)).Float(), 1))
	}, nil))
	if _, err := plannedWith(modeldata.Model{Model: m}, nil).Posterior(); err == nil || !strings.Contains(err.Error(), "discrete") {
		t.Errorf("with a sampled discrete site: %v", err)
	}
}

// countParts is countData as one part.
type countParts struct {
	rows  int
	reads atomic.Int64
}

func (p *countParts) Rows() []int { return []int{p.rows} }

func (p *countParts) Part(int, []string) (model.Data, error) {
	p.reads.Add(1)
	data := countData(p.rows, 1)
	delete(data, "N")
	return data, nil
}

func TestStreamedPosterior(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	for _, c := range []struct {
		precision      model.Precision
		rows           int
		kernel         string
		subsampleError float64
	}{
		{model.F64, 2*pass.ShardRows + 1000, "nuts", samplingError},
		{model.Mixed, 20_000, "surrogate", samplingError},
		{model.F32, 500, "nuts", 1e-6}, // all rows; the sums that depend only on the data were made in f32
	} {
		t.Run(string(c.precision), func(t *testing.T) {
			want, sites := plainResults(orPanic(model.NewIn(model.F64, "m", countModel, countData(c.rows, 1))))
			parts := &countParts{rows: c.rows}
			outline := orPanic(model.FunctionOf(countModel).NewOfParts(c.precision, "m", parts))
			m := orPanic(modeldata.OutOfCore(outline, parts, 1<<10, plan.Document{Text: []byte("{}")}))
			defer m.Rows.Close()
			p := plannedWith(m, func(cfg *plan.Config) { cfg.Kernel = c.kernel })
			reads := parts.reads.Load()
			d := orPanic(p.Posterior())
			if more := parts.reads.Load() - reads; more != 0 || d.Run != d.Subsample {
				t.Errorf("%d more reads for the density %+v", more, d)
			}
			for _, form := range []*model.Reduced{d.Model, d.Run} {
				requireRelative(t, "Subsample", resultsAtProbe(form.LogDensity, form.Columns), want, c.subsampleError)
				requireRelative(t, "Constrain", resultsAtProbe(form.Constrain, form.Columns), sites, roundingError)
			}
			for range 2 {
				probe := probePosition(len(want) - 1)
				values, gradients, err := d.Tall.Pass([][]float64{make([]float64, len(probe)), probe})
				requireRelative(t, "value of Pass", orPanic(values, err)[1:], want[:1], 1e-6)
				requireRelative(t, "gradient of Pass", gradients[1], want[1:], roundingError)
				corrected := orPanic(d.Tall.Corrected([][]float64{probe}))
				requireRelative(t, "Corrected", resultsAtProbe(corrected.LogDensity, corrected.Columns), want, 1e-6)
				if err := d.Close(); err != nil {
					t.Fatal(err)
				}
			}
			if c.kernel == "surrogate" {
				want = resultsAtProbe(p.Run.LogDensity, p.Run.Columns)
			}
			requireLogDensity(t, p, want[0], 1e-6)
			if s := orPanic(structure.Analyse(d.Model.Bundle, d.Model.Columns)); len(s.Local) != 8 {
				t.Errorf("the local parameters are %v, want the 8 groups", s.Local)
			}
			orPanic(structure.FindCut(d.Model.Bundle))
		})
	}
}
