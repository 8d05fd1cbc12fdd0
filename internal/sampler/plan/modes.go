package plan

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/lbfgs"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/svi"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// The mode search gets searchPerWarmup gradients per warmup transition, about a tenth of what four default chains
	// use. The budget is at most searchSeconds by the plan's static estimate, and at least minSearchGradients.
	searchPerWarmup, searchSeconds, minSearchGradients = 50, 10, 2000
	// searchHistory is the L-BFGS history size. Stan's default is 5.
	searchHistory = 8
	// Chains jump to modes whose Laplace mass is at least e^-jumpRange (a thousandth) of the largest. Their Cholesky
	// factors may have at most jumpNumbers elements in total, since each proposal reads them all.
	jumpRange, jumpNumbers = 7, 1 << 16
)

// keepsConstants reports whether the log density needs all normalising constants, because the run reports an evidence
// or an ELBO.
func (c Config) keepsConstants() bool {
	return !c.DropConstants && (c.Traits().Tempers() && c.Gibbs == "" || c.IsVariational() && c.Guide != svi.GuideDelta)
}

// HasEvidence reports whether the run estimates the log evidence.
func (p *Plan) HasEvidence() bool { return p.Config.Traits().Tempers() && !p.usesGibbs() }

// findModes searches for the posterior's modes, and enables mode jumps if there are several.
func (p *Plan) findModes() error {
	if !p.HasEvidence() || p.searchesLater() || p.Bundle.Manifest.Dimension > maxSearchDim || p.densityUnavailable() != nil {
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

// searchesLater reports whether the chains cannot use modes, so that the search is deferred to Modes.
func (p *Plan) searchesLater() bool { return p.Config.series || len(p.Config.Transport.Text) > 0 }

// Modes returns the modes that multi-start optimisation finds, heaviest first. d is from OpenDensity.
func (p *Plan) Modes(d *Density) []bundle.Mode {
	if p.searchesLater() {
		return p.search(d)
	}
	return p.modes
}

// search draws its starting points from the kernel's reference distribution.
func (p *Plan) search(d *Density) []bundle.Mode {
	dim := p.Bundle.Manifest.Dimension
	s := modeSearch{Centre: make([]float64, dim), Scale: slices.Repeat([]float64{p.Config.Reach}, dim), Seed: *p.Config.Seed}
	if r := p.Bundle.Manifest.Reference; r != nil {
		s.Centre, s.Scale = r.Mean, r.SD
	}
	s.Evaluations = int(max(minSearchGradients, min(searchPerWarmup*float64(p.Config.Warmup), searchSeconds/p.gradientSeconds())))
	return searchModes(d, s)
}

// densityUnavailable explains why the model's density cannot be optimised and integrated outside the chains; nil if it
// can.
func (p *Plan) densityUnavailable() error {
	switch {
	case p.Model.BlackBox() != nil:
		return errors.New("the density is a black-box function")
	case p.Model.Rows != nil:
		return errors.New("the data do not fit in memory")
	case slices.ContainsFunc(p.Bundle.Manifest.Sites, func(s model.SiteInfo) bool { return s.IsLatent() && s.Constraint == "in [-π, π]" }):
		return errors.New("the density is periodic in a circular parameter") // as in PyMC's transform
	}
	return nil
}

// Density is a model's log density compiled together with L-BFGS. It is not safe for concurrent use.
type Density struct {
	program *compiled.Session
	float   tensor.DType
	err     error
}

// OpenDensity compiles the model's density on unconstrained space. The caller closes it.
func (p *Plan) OpenDensity() (*Density, error) {
	if err := p.densityUnavailable(); err != nil {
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
	program, err := compiled.Open(wasm.Engine{}, f, run.Columns)
	if err != nil {
		return nil, err
	}
	return &Density{program: program, float: f.Float}, nil
}

// normalisedRun returns the model's bundle with all normalising constants and in its own coordinates. That is usually
// the one that the chains run.
func (p *Plan) normalisedRun() (*model.Reduced, error) {
	switch options := p.Config.ModelOptions(nil); {
	case p.Model.DropsConstants() && !options.Normalised: // the chains dropped them: see Config.DropConstants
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

// optimiserOf traces the program (maximum evaluations, start, columns…) → the fields of Optimum.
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

// Maximise runs L-BFGS from start for at most the given evaluations; with 1 it just evaluates the density. After an
// engine error, which Close returns, the density is 0 everywhere.
func (d *Density) Maximise(start []float64, evaluations int) Optimum {
	var out []*tensor.Array
	if d.err == nil {
		limit, from := tensor.ArrayOf(tensor.I32, nil, []float64{float64(evaluations)}), tensor.ArrayOf(d.float, []int{len(start)}, start)
		out, d.err = d.program.Call(limit, from)
	}
	if d.err != nil {
		return Optimum{LogDensity: math.Inf(-1), Evaluations: evaluations}
	}
	return Optimum{
		Position: out[0].Float64s(), Gradient: out[1].Float64s(), LogDensity: out[2].Float64s()[0],
		Evaluations: int(out[3].Float64s()[0]), Converged: out[4].Float64s()[0] != 0,
	}
}

// epsilon returns the machine epsilon of the density's float type.
func (d *Density) epsilon() float64 {
	if d.float == tensor.F32 {
		return 0x1p-23
	}
	return 0x1p-52
}

// Close frees the program, and returns the first error of its evaluations.
func (d *Density) Close() error { return errors.Join(d.err, d.program.Close()) }
