package plan

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/lbfgs"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/svi"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// The search for modes has searchPerWarmup gradients for each transition of warmup, about a tenth of what four chains take
	// by default. It has at most searchSeconds by the plan's estimate, which reads no clock, and at least leastSearch gradients.
	searchPerWarmup, searchSeconds, leastSearch = 50, 10, 2000
	// searchHistory is that of L-BFGS: Stan's default is 5.
	searchHistory = 8
	// Chains jump to modes whose Laplace mass is within e^-jumpRange, a thousandth, of the largest, as long as their Cholesky
	// factors have at most jumpNumbers elements together: each proposal reads them all.
	jumpRange, jumpNumbers = 7, 1 << 16
)

// keepsConstants reports whether the log density is to have all normalising constants: the run reports an evidence or an ELBO.
func (c Config) keepsConstants() bool {
	return !c.DropConstants && (c.Traits().Tempers() && c.Gibbs == "" || c.Fits() && c.Guide != svi.GuideDelta)
}

// HasEvidence reports whether the run estimates the log evidence.
func (p *Plan) HasEvidence() bool { return p.Config.Traits().Tempers() && !p.takesTurns() }

// findModes searches for the modes of the posterior, and has the chains jump between them if there are several.
func (p *Plan) findModes() error {
	if !p.HasEvidence() || p.searchesLater() || p.Bundle.Manifest.Dimension > maxSearchDim || p.noDensity() != nil {
		return nil
	}
	d, err := p.OpenDensity()
	if err != nil {
		return err
	}
	p.modes = p.search(d)
	dim := p.Bundle.Manifest.Dimension
	n := min(len(p.modes), jumpNumbers/(dim*dim))
	for n > 1 && laplaceMass(p.modes[n-1]) < laplaceMass(p.modes[0])-jumpRange {
		n--
	}
	if n > 1 {
		p.Run.Manifest.Modes = p.modes[:n]
	}
	return d.Close()
}

// searchesLater reports whether chains can't use modes, so that only Modes looks for them.
func (p *Plan) searchesLater() bool { return p.Config.series || len(p.Config.Transport.Text) > 0 }

// Modes returns the modes that multi-start optimisation finds, heaviest first. d is from OpenDensity.
func (p *Plan) Modes(d *Density) []bundle.Mode {
	if p.searchesLater() {
		return p.search(d)
	}
	return p.modes
}

// search starts from the reference distribution of the kernel.
func (p *Plan) search(d *Density) []bundle.Mode {
	dim := p.Bundle.Manifest.Dimension
	s := modeSearch{Centre: make([]float64, dim), Scale: slices.Repeat([]float64{p.Config.Reach}, dim), Seed: *p.Config.Seed}
	if r := p.Bundle.Manifest.Reference; r != nil {
		s.Centre, s.Scale = r.Mean, r.SD
	}
	s.Evaluations = int(max(leastSearch, min(searchPerWarmup*float64(p.Config.Warmup), searchSeconds/p.gradientSeconds())))
	return searchModes(d, s)
}

// noDensity says why the model's density can't be optimised and integrated outside of the chains; nil if it can.
func (p *Plan) noDensity() error {
	switch {
	case p.Model.Rows != nil:
		return errors.New("the data do not fit in memory")
	case slices.ContainsFunc(p.Bundle.Manifest.Sites, func(s model.SiteInfo) bool { return s.IsLatent() && s.Constraint == "in [-π, π]" }):
		return errors.New("the density is periodic in a circular parameter") // as PyMC transforms it
	}
	return nil
}

// Density is a model's log density, compiled with L-BFGS around it. One goroutine at a time may use it.
type Density struct {
	program *chain.Evaluator
	float   tensor.DType
	err     error
}

// OpenDensity compiles the model's density on unconstrained space. The caller closes it.
func (p *Plan) OpenDensity() (*Density, error) {
	if err := p.noDensity(); err != nil {
		return nil, err
	}
	run, err := p.normalisedRun()
	if err != nil {
		return nil, err
	}
	f, err := optimiserOf(run.Bundle)
	if err != nil {
		return nil, err
	}
	used, d := newOnData(f, 2), &Density{float: f.Float}
	if d.program, err = chain.NewEvaluator(wasm.Engine{}, used.f); err != nil {
		return nil, err
	}
	for i, column := range used.columns {
		if err := d.program.Put(2+i, run.Columns[column].Bytes); err != nil {
			return nil, errors.Join(err, d.Close())
		}
	}
	return d, nil
}

// normalisedRun returns the model's bundle with all normalising constants and in its own coordinates: what chains run, if that is so.
func (p *Plan) normalisedRun() (*model.Reduced, error) {
	switch options := p.Config.ModelOptions(nil); {
	case p.Model.DropsConstants() && !options.Normalised: // a run of an earlier version
		options.Normalised, options.Chains = true, true
		b, err := model.Compile(p.Model.Model, options)
		if err != nil {
			return nil, err
		}
		return p.Model.Whole(b), nil
	case len(p.Config.Transport.Text) > 0:
		return p.Model.Whole(p.Bundle), nil
	}
	return p.Run, nil
}

// optimiserOf returns the program (most evaluations, start, columns…) → the fields of Optimum.
func optimiserOf(b *model.Bundle) (*tensor.Func, error) {
	params := append([]tensor.Param{{Name: "evaluations", DType: tensor.I32}}, b.LogDensity.In...)
	return tensor.Trace("optimise", b.LogDensity.Float, params, func(in []tensor.Value) []tensor.Value {
		type progress struct {
			State       lbfgs.State
			Evaluations tensor.Value
		}
		env := b.Manifest.DataEnv(in[2:])
		end := tensor.While(progress{lbfgs.Init(in[1], searchHistory), tensor.ZerosLike(in[0])},
			func(x progress) tensor.Value { return x.State.Done.Not().And(x.Evaluations.Lt(in[0])) },
			func(x progress) progress {
				at := env.Apply(b.LogDensity, x.State.Trial)
				next, _ := x.State.Tell(at[0], at[1])
				return progress{next, x.Evaluations.Add(1)}
			})
		s := end.State
		return []tensor.Value{s.Position, s.Gradient, tensor.Select(s.Begun, s.LogDensity, math.Inf(-1)), end.Evaluations, s.Converged}
	})
}

// Maximise runs L-BFGS from start for at most so many evaluations; with 1 it evaluates the density there.
// After an error of the engine, which Close returns, the density is 0 everywhere.
func (d *Density) Maximise(start []float64, evaluations int) Optimum {
	if d.err == nil {
		limit, from := tensor.ArrayOf(tensor.I32, nil, []float64{float64(evaluations)}), tensor.ArrayOf(d.float, []int{len(start)}, start)
		d.err = errors.Join(d.program.Put(0, engine.Bytes(limit)), d.program.Put(1, engine.Bytes(from)), d.program.Run())
	}
	if d.err != nil {
		return Optimum{LogDensity: math.Inf(-1), Evaluations: evaluations}
	}
	out := d.program.Results()
	return Optimum{
		Position: out[0].Float64s(), Gradient: out[1].Float64s(), LogDensity: out[2].Float64s()[0],
		Evaluations: int(out[3].Float64s()[0]), Converged: out[4].Float64s()[0] != 0,
	}
}

// epsilon returns the relative rounding error of its floating-point type.
func (d *Density) epsilon() float64 {
	if d.float == tensor.F32 {
		return 0x1p-23
	}
	return 0x1p-52
}

// Close frees the program, and returns the first error of its evaluations.
func (d *Density) Close() error { return errors.Join(d.err, d.program.Close()) }
