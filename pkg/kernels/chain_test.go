package kernels_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// program is a compiled Func with the memory of one thread.
type program struct {
	t testing.TB
	f *tensor.Func
	s engine.Session
}

func load(t testing.TB, f *tensor.Func, err error, donate []engine.Donation) program {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	exe, err := engineUnderTest().Compile(f, engine.Options{Donate: donate})
	if err != nil {
		t.Fatal(err)
	}
	s, err := exe.NewSession()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close(); exe.Close() })
	return program{t, f, s}
}

func (p program) call(in ...*tensor.Array) []*tensor.Array {
	p.t.Helper()
	for i, a := range in {
		if err := p.s.Put(i, engine.Bytes(a)); err != nil {
			p.t.Fatal(err)
		}
	}
	if err := p.s.Run(); err != nil {
		p.t.Fatal(err)
	}
	out := make([]*tensor.Array, len(p.f.Out))
	for i, o := range p.f.Out {
		b := make([]byte, tensor.NumElements(o.Shape)*o.DType.Size())
		if err := p.s.Get(i, b); err != nil {
			p.t.Fatal(err)
		}
		out[i] = engine.ArrayOf(o.DType, o.Shape, b)
	}
	return out
}

// sampler runs the chains of a spec sequentially, with the warmup of package adapt.
type sampler[S kernels.Located] struct {
	spec                        kernels.Spec[kernels.Params, S, adapt.State]
	adapt                       adapt.Adaptation
	init, window, search, final program
	run                         *host
	data                        []*tensor.Array
}

func newSampler[S kernels.Located](t testing.TB, spec kernels.Spec[kernels.Params, S, adapt.State], a adapt.Adaptation, data ...*tensor.Array) *sampler[S] {
	t.Helper()
	spec.Adapt = adapter{a, spec.Target.Dim(), spec.Float}
	p, err := spec.Build()
	if err != nil {
		t.Fatal(err)
	}
	between := func(name string, fn func(k rng.Key, e model.Env, s S, x adapt.State) adapt.State) program {
		f, err := spec.Between(p, name, nil, func(k rng.Key, e model.Env, s S, x adapt.State, _ []tensor.Value) adapt.State { return fn(k, e, s, x) })
		return load(t, f, err, nil)
	}
	return &sampler[S]{
		spec: spec, adapt: a, init: load(t, p.Init, nil, nil), run: newHost(t, p), data: data,
		window: between("window", func(_ rng.Key, _ model.Env, _ S, x adapt.State) adapt.State { return a.EndWindow(x) }),
		final:  between("final", func(_ rng.Key, _ model.Env, _ S, x adapt.State) adapt.State { return a.Final(x) }),
		search: between("search", func(k rng.Key, e model.Env, s S, x adapt.State) adapt.State {
			k = k.With(rng.PurposeStepSize)
			return a.Search(x, func(trial, eps tensor.Value) tensor.Value {
				p := kernels.Params{StepSize: eps, Metric: kernels.Metric{Factor: x.Factor}}
				return kernels.EnergyDecrease(k.At(trial), spec.Target, e, p, s.Current())
			})
		}),
	}
}

// between runs a between-transitions program on the chain's state.
func (s *sampler[S]) between(p program, seed uint64, chain uint32) {
	in := []*tensor.Array{u64(seed), u32(chain), s.run.get("Counts.Draw")}
	for _, o := range p.f.In[3 : len(p.f.In)-len(s.data)] {
		in = append(in, s.run.get(o.Name))
	}
	for i, a := range p.call(append(in, s.data...)...) {
		s.run.set(p.f.Out[i].Name, a)
	}
}

// draw runs one chain from a position through warmup and sampling.
func (s *sampler[S]) draw(seed uint64, chain uint32, start []float64, warmup, draws, thin int) ([][]float64, []step) {
	h, d, first := s.run, len(start), 1.0
	factor := make([]float64, d)
	for i := range factor {
		factor[i] = 1
	}
	float := s.spec.Float
	in := []*tensor.Array{tensor.ArrayOf(float, []int{d}, start), tensor.ArrayOf(float, nil, []float64{first}), tensor.ArrayOf(float, []int{d}, factor)}
	if shape := s.init.f.In[2].Shape; len(shape) == 2 {
		eye := make([]float64, d*d)
		for i := range d {
			eye[i*d+i] = 1
		}
		in[2] = tensor.ArrayOf(float, shape, eye)
	}
	for i, a := range s.init.call(append(in, s.data...)...) {
		h.put(kernels.ControlInputs+i, a)
	}
	for i, a := range s.data {
		h.put(len(h.run.In)-len(s.data)+i, a)
	}
	h.set("Control.Seed", u64(seed))
	h.set("Control.Chain", u32(chain))
	s.warm(seed, chain, warmup)
	h.set("Counts.Skipped", i32(0))
	h.set("Counts.Leapfrogs", tensor.NewArray(tensor.I64, nil))
	return h.advance(1<<20, warmup+draws*thin, thin, 0)
}

// warm runs the windows of warmup.
func (s *sampler[S]) warm(seed uint64, chain uint32, warmup int) {
	s.between(s.search, seed, chain)
	for _, w := range s.adapt.Windows(warmup) {
		s.run.advance(1<<20, w.Last+1, 0, int(w.Kind))
		if w.Kind.AdaptsMetric() {
			s.between(s.window, seed, chain)
		}
		if w.Kind.Searches() {
			s.between(s.search, seed, chain)
		}
	}
	s.between(s.final, seed, chain)
}

// requireMoments checks that draws[chain][draw] match the exact mean and standard deviation within four Monte Carlo
// standard errors. An exact sampler fails once in 16,000 seeds, and the seed is fixed.
func requireMoments(t *testing.T, name string, draws [][]float64, mean, sd float64) {
	t.Helper()
	sum, squares, n := 0.0, 0.0, 0.0
	for _, c := range draws {
		for _, x := range c {
			sum += x
			squares += (x - mean) * (x - mean)
			n++
		}
	}
	gotMean, gotSD := sum/n, math.Sqrt(squares/n)
	if z := (gotMean - mean) / diag.MCSEMean(draws); !(math.Abs(z) < 4) {
		t.Errorf("%s: mean %v, want %v (%.1f standard errors)", name, gotMean, mean, z)
	}
	if z := (gotSD - sd) / diag.MCSESD(draws); !(math.Abs(z) < 4) {
		t.Errorf("%s: standard deviation %v, want %v (%.1f standard errors)", name, gotSD, sd, z)
	}
	if r := diag.RHat(draws); !(r < 1.02) {
		t.Errorf("%s: R-hat %v", name, r)
	}
}

// TestEightSchools checks each kernel and metric against exact moments computed by quadrature.
func TestEightSchools(t *testing.T) {
	for _, metric := range []adapt.MetricKind{adapt.MetricDraws, adapt.MetricGradients, adapt.MetricDense, adapt.MetricUnit} {
		a := adapt.DefaultAdaptation()
		a.Metric = metric
		t.Run("nuts "+string(metric), func(t *testing.T) { sampleSchools(t, schoolsSpec(kernels.DefaultNUTS(), 500), a) })
	}
	numpyro := kernels.DefaultNUTS()
	numpyro.Rule = kernels.NumPyroRule
	t.Run("nuts, NumPyro's rule", func(t *testing.T) { sampleSchools(t, schoolsSpec(numpyro, 500), adapt.DefaultAdaptation()) })
	hmc := kernels.DefaultHMC()
	hmc.TrajectoryLength, hmc.Jitter = 2.5, 0.5
	t.Run("hmc", func(t *testing.T) { sampleSchools(t, schoolsSpec(hmc, 500), adapt.DefaultAdaptation()) })
}

func sampleSchools[S kernels.Located](t *testing.T, spec kernels.Spec[kernels.Params, S, adapt.State], a adapt.Adaptation) {
	y, precision := schoolsData()
	s := newSampler(t, spec, a, y, precision)
	const chains, warmup, draws = 4, 500, 2000
	var quantities [10][][]float64
	leapfrogs, divergences := 0.0, 0
	for chain := range uint32(chains) {
		rows, stats := s.draw(20260101, chain, make([]float64, 10), warmup, draws, 1)
		leapfrogs += s.run.number("Counts.Leapfrogs")
		for i := range quantities {
			c := make([]float64, draws)
			for j, r := range rows {
				c[j] = r[i]
			}
			quantities[i] = append(quantities[i], c)
		}
		for _, x := range stats {
			if x.diverging {
				divergences++
			}
		}
	}
	requireMoments(t, "mu", quantities[0], 4.396820713833, 3.317704463139)
	least := math.Inf(1)
	for _, q := range quantities {
		least = min(least, diag.ESSBulk(q))
	}
	for _, c := range quantities[1] {
		for i := range c {
			c[i] = math.Exp(c[i])
		}
	}
	requireMoments(t, "tau", quantities[1], 3.597705484098, 3.219958414663)
	t.Logf("%.1f leapfrogs a draw, %d divergences, least bulk ESS a leapfrog %.3f", leapfrogs/chains/draws, divergences, least/leapfrogs)
	if divergences > chains*draws/100 {
		t.Errorf("%d divergences", divergences)
	}
}
