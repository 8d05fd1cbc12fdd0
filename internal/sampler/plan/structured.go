package plan

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/laplace"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/internal/sampler/warmstart"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// This file decides whether a run samples in the coordinates of a transport map from package laplace, with the split
// kernel. The decision depends on the model, the data and the settings, the seed among them, and never on a clock.
// docs/adr/0062-laplace-transport.md has the measurements behind the constants.

const (
	// The default tries a map for minLocal or more local parameters, or for minCoupledLocal if they depend on each other,
	// as nested or correlated effects do. NUTS samples smaller models in less time than the fit takes.
	minLocal, minCoupledLocal = 200, 30
	// It also tries one if the static bound on a gradient's time is at least minMapSeconds, whatever the structure. With
	// fewer than minOrdinary parameters NUTS needs few steps too, and its dispersed chains are worth more than the gain.
	minMapSeconds, minOrdinary = 1e-3, 10
	// minMapTransitions is the least work, over all chains, that repays the fit.
	minMapTransitions = 1000
	// NUTS needs about nutsStructured gradients per effective draw if there are many local parameters, and nutsOrdinary
	// if a dense metric suits the posterior. A map must beat that.
	nutsStructured, nutsOrdinary = 100, 12
	// burnIn is the warmup of chains that start where their searches ended, with the pilot chain's step size.
	burnIn = 50
	// Chains are thinned until the autocorrelation of their draws is below maxCorrelation, but by at most maxThin. A
	// transition costs about as much as storing and summarising its draw.
	maxCorrelation, maxThin = 0.35, 4
)

// MapRole is the role of a run's input that holds its transport map.
const MapRole = "map"

// chooseMap returns the transport map for p.Run, or nil. If the user has left the kernel to drey, it tries a map where one
// may pay, and changes the kernel if it does. arranged returns the run that the map is fitted to.
func (p *Plan) chooseMap(arranged func() (*model.Reduced, error)) (*laplace.Map, error) {
	c := &p.Config
	if len(c.Map.Text) > 0 {
		return p.storedMap()
	}
	asked := c.Traits().FitsMap
	if c.stored || !asked && !p.mayChooseSplit() {
		return nil, nil
	}
	fit, s, err := p.fitMap(asked, arranged)
	if err == nil && fit != nil && !asked {
		err = p.mapPays(fit, s)
	}
	var refusal *laplace.Refusal
	if errors.As(err, &refusal) {
		p.modeStarts = refusal.Starts
	}
	switch {
	case refusal != nil && asked:
		p.announce(fmt.Sprintf("no transport map, because %v", err))
		return nil, nil
	case err != nil && c.Context != nil && c.Context.Err() != nil:
		return nil, fmt.Errorf("interrupted: %w", context.Cause(c.Context))
	case err != nil && !asked: // NUTS may well work where the fit could not even be compiled
		p.announce(fmt.Sprintf("a transport map was tried and rejected, because %v", err))
		return nil, nil
	case fit == nil || err != nil:
		return nil, err
	}
	p.useMap(fit, s)
	c.Map.Text, err = fit.Map.Encode()
	return fit.Map, err
}

// inHeaviestMode returns the plan of cfg whose chains start in the only mode that matters, after its map was refused. If
// the model takes no initial values, it returns p, whose summary will warn if the chains end elsewhere.
func (p *Plan) inHeaviestMode(cfg Config) *Plan {
	starts := make([]map[string]any, cfg.Chains)
	for i := range starts {
		starts[i] = map[string]any{}
		for name, x := range p.modeStarts[i%len(p.modeStarts)] {
			if len(x) > 0 {
				starts[i][name] = warmstart.Nested(x, p.Bundle.Manifest.Site(name).Shape)
			}
		}
	}
	var err error
	if cfg.Init.Text, err = json.Marshal(starts); err != nil {
		return p
	}
	quiet := p.Model
	cfg.Seed, cfg.Began, quiet.Notice = p.Config.Seed, p.Began, nil
	q, err := New(cfg, quiet)
	if err != nil {
		return p
	}
	q.Model.Notice, q.modeSearch, q.reasons["kernel"] = p.Model.Notice, p.modeSearch, p.reasons["kernel"]
	q.reasons["init"] = "the chains start in the only mode that has appreciable mass"
	return q
}

// announce records and reports the choice of kernel.
func (p *Plan) announce(why string) {
	p.reasons["kernel"] = why
	if p.Model.Notice != nil {
		p.Model.Notice(fmt.Sprintf("sampler: %s: %s", p.Config.Kernel, why))
	}
}

// mayChooseSplit reports whether nothing that the user set asks for NUTS, or for a start in the model's coordinates.
func (p *Plan) mayChooseSplit() bool {
	c, standard := &p.Config, settings.Default()
	if c.KernelGiven || c.Kernel != standard.Kernel || c.series || p.onXLA() || c.SaveWarmup {
		return false
	}
	tuned := c.Kernels
	tuned.ShareRows, tuned.WholeWarmup = standard.ShareRows, standard.WholeWarmup
	if tuned != standard.Kernels || c.TargetAccept != 0 || c.StepSize != 0 || c.Metric != standard.Metric || c.InitStrategy != standard.InitStrategy {
		return false
	}
	return c.Warmup >= burnIn && float64(c.Chains)*(float64(c.Warmup)+float64(c.Draws)*float64(c.Thin)) >= minMapTransitions &&
		(p.Bundle.Manifest.Dimension >= minCoupledLocal || p.slowGradient()) && p.whyNoMap() == ""
}

// slowGradient reports whether a model without local parameters is slow enough for a map.
func (p *Plan) slowGradient() bool {
	w, ok := workOf(p.Run.LogDensity.Body)
	return ok && w.all >= minMapSeconds && p.Bundle.Manifest.Dimension >= minOrdinary
}

// whyNoMap explains why the run can't have a map; "" if it can.
func (p *Plan) whyNoMap() string {
	switch c := &p.Config; {
	case len(c.Init.Text)+len(c.InverseMassMatrix.Text)+len(c.Transport.Text) > 0:
		return "initial values, a mass matrix or another map were given"
	case p.usesGibbs():
		return "the model is sampled in Gibbs blocks"
	case p.Model.Precision() != model.F64:
		return "fitting one needs the precision f64"
	case c.series:
		return "each data set would need its own"
	case p.Bundle.Manifest.Dimension == 0:
		return "the model has no continuous parameters"
	}
	if err := p.densityUnavailable(); err != nil {
		return err.Error()
	}
	return ""
}

// fitMap analyses the model and fits its map. Unless a map was asked for, it returns nil where one is not worth trying.
func (p *Plan) fitMap(asked bool, arranged func() (*model.Reduced, error)) (*laplace.Result, *structure.Structure, error) {
	if why := p.whyNoMap(); why != "" {
		return nil, nil, &laplace.Refusal{Reason: errors.New(why)}
	}
	s, err := structure.Analyse(p.Bundle, p.Model.Columns)
	structured := err == nil && (len(s.Local) >= minLocal || len(s.Local) >= minCoupledLocal && len(s.Graph.Adjacent) > 0)
	dimension := p.Bundle.Manifest.Dimension
	switch {
	case !asked && (structured && len(s.Global) > laplace.MaxGlobal || !structured && (!p.slowGradient() || dimension > laplace.MaxGlobal)):
		return nil, nil, nil
	case err != nil && dimension > laplace.MaxGlobal:
		return nil, nil, &laplace.Refusal{Reason: err}
	case err != nil:
		s = &structure.Structure{}
		for i := range dimension {
			s.Global = append(s.Global, int32(i))
		}
	}
	run, err := arranged()
	if err != nil {
		return nil, nil, err
	}
	if p.Config.OnMapFit != nil {
		p.Config.OnMapFit()
	}
	schema, _ := schemaOf(p.Config, &p.Bundle.Manifest) // Outline reports its error
	options := laplace.Options{TargetAccept: p.Config.TargetAccept, Seed: *p.Config.Seed, Chains: p.Config.Chains, Sites: schema.Sites}
	var fit *laplace.Result
	err = chain.Guard(func() (err error) {
		fit, p.modeSearch, err = laplace.Fit(cmp.Or(p.Config.Context, context.Background()), run, s, options)
		return err
	})
	return fit, s, err
}

// mapPays returns a Refusal unless the pilot chain promises more effective draws per second than NUTS.
func (p *Plan) mapPays(fit *laplace.Result, s *structure.Structure) error {
	// Clients of CmdStan make a run of each chain. Only their own R-hat warns of modes, and it needs dispersed chains.
	if p.Config.Chains == 1 && fit.Multimodal {
		return &laplace.Refusal{Reason: errors.New("the posterior has several modes")}
	}
	gradient, _ := workOf(p.Run.LogDensity.Body)
	step := gradient.all + wasmOverheadSeconds*float64(p.Bundle.Manifest.Dimension)
	mapped := step + plainSeconds*float64(fit.Map.Numbers())
	limit := float64(nutsStructured)
	if len(s.Local) < minCoupledLocal {
		limit = nutsOrdinary
	}
	if cost := fit.Steps * mapped / step * (1 + fit.Correlation) / (1 - fit.Correlation); !(cost < limit) {
		return &laplace.Refusal{Reason: errors.New("its pilot chain was no faster")}
	}
	return nil
}

// useMap changes the settings that the user left to drey to those that suit a map.
func (p *Plan) useMap(fit *laplace.Result, s *structure.Structure) {
	c := &p.Config
	c.Kernel = string(chain.Split)
	if c.StepSize == 0 {
		c.StepSize, p.reasons["step_size"] = fit.StepSize, "the pilot chain adapted it, and checked it in the tails"
	}
	if !c.WarmupGiven && c.Warmup == settings.Default().Warmup {
		c.Warmup, p.reasons["warmup"] = burnIn, "the chains start where their searches for the mode ended"
	}
	if c.Thin == 1 && fit.Correlation > maxCorrelation && float64(c.Draws)*maxThin < math.MaxInt32 {
		for correlation := fit.Correlation; correlation > maxCorrelation && c.Thin < maxThin; c.Thin++ {
			correlation *= fit.Correlation
		}
		p.reasons["thin"] = "the pilot chain's draws were autocorrelated, and its transitions are cheap"
	}
	what := fmt.Sprintf("%d parameters", len(s.Global))
	if len(s.Local) > 0 {
		what = fmt.Sprintf("%d local and %d global parameters", len(s.Local), len(s.Global))
	}
	p.announce(fmt.Sprintf("a transport map for %s needs %.1f gradients per draw", what, fit.Steps*float64(c.Thin)))
}

// hasMap reports whether the chains move in the coordinates of a map.
func (p *Plan) hasMap() bool { return len(p.Config.Map.Text) > 0 }

// HasMap reports whether a stored run did.
func HasMap(run *store.Run) bool {
	return slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Role == MapRole })
}
