// Package check validates a model without sampling it, like CmdStan's diagnose method. It compiles the model's
// programs, finds a finite initial point, and compares the automatic gradient there with central finite differences.
package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/freemem"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Report is the result of Model.
type Report struct {
	Model      string
	Dimension  int     // of unconstrained space
	LogDensity float64 // at the initial point
	Sites      []Site
	Notes      []string  // how a run deviates from the model as written, and what predict cannot do
	Sections   []Section // from the model's Debugger
	Timing     *Timing
	Plan       *store.Plan // of a run with the defaults
}

// Site is the result for one site.
type Site struct {
	Name       string
	Kind       model.Kind
	Shape      []int
	Constraint string
	LogDensity float64 // sum over elements, without Jacobians; NaN if the site has none
	// Compared is the number of unconstrained elements whose derivative was compared with finite differences; 0 if the
	// site is not part of the position. Error is the largest deviation, relative to max(1, |derivative|).
	Compared int
	Error    float64
	OK       bool
	// Values is the support size of a marginalised discrete site, and Terms the number of terms in its sum; 0 for other
	// sites.
	Values, Terms int
	// StepByStep says that its elements form a Markov chain, marginalised by the forward algorithm.
	StepByStep bool
	// Solved says that the deviation is within what an adaptive ODE solver with an adjoint gradient can cause.
	Solved bool
}

// OK reports whether all sites passed.
func (r *Report) OK() bool {
	for _, s := range r.Sites {
		if !s.OK {
			return false
		}
	}
	return true
}

// String returns a one-line description of the site.
func (s *Site) String() string {
	shape := "scalar"
	if len(s.Shape) > 0 {
		shape = strings.ReplaceAll(strings.Trim(fmt.Sprint(s.Shape), "[]"), " ", "×")
	}
	parts := []string{fmt.Sprintf("%s: %s, %s", s.Name, s.Kind, shape)}
	if s.Constraint != "" {
		parts = append(parts, s.Constraint)
	}
	if !math.IsNaN(s.LogDensity) {
		parts = append(parts, fmt.Sprintf("log density %.6g", s.LogDensity))
	}
	if s.Values > 0 {
		how := ""
		if s.StepByStep {
			how = " step by step"
		}
		parts = append(parts, fmt.Sprintf("marginalised%s: %d values, %d terms", how, s.Values, s.Terms))
	}
	if s.Compared > 0 {
		verdict := "agrees with"
		switch {
		case !s.OK:
			verdict = "DIFFERS from"
		case s.Solved:
			verdict = "is close to"
		case s.Error > lostDigits:
			verdict = "is lost in the rounding of"
		}
		parts = append(parts, fmt.Sprintf("gradient %s finite differences (elements: %d, largest deviation %.1e)", verdict, s.Compared, s.Error))
	}
	return strings.Join(parts, ", ")
}

const (
	solverError   = 0.2 // for an adjoint derivative: JAX's odeint with rtol 1e-6 is off by up to 0.1
	checkStarts   = 100 // initialisation attempts, as for a chain
	checkElements = 64  // elements compared per site, evenly spaced
	lostDigits    = 0.1 // if rounding allows a larger deviation, agreement is meaningless
)

// Config configures a check.
type Config struct {
	Seed    uint64 // for the initial point
	AllRows bool   // check the run without sufficient statistics
}

// Model does once what a default run and its predictive draws would do. It binds and checks the data, compiles the
// programs, finds an initial point with a finite density and gradient, and compares that gradient with finite
// differences. It returns an error only if the model cannot run; a gradient mismatch goes in the report.
func Model(ctx context.Context, m modeldata.Model, c Config) (*Report, error) {
	cfg := plan.DefaultConfig()
	cfg.Seed, cfg.Engine, cfg.Reduce, cfg.Predictions = &c.Seed, engines.Wasm, !c.AllRows, true
	cfg.DryRun = true
	p, err := prepared.New(cfg, m)
	if err != nil {
		return nil, err
	}
	if err := Memory(p, freemem.Bytes()); err != nil {
		return nil, err
	}
	if err := compileAll(p); err != nil {
		return nil, err
	}
	k := &checker{ctx: ctx, plan: p, model: m, bundle: p.Bundle, engine: p.Engines.Main, narrow: m.Precision() != model.F64}
	err = k.compileDensity()
	defer k.density.Close()
	defer k.values.Close()
	if err != nil {
		return nil, err
	}
	return k.run(c.Seed)
}

// run finds an initial point and reports on it. If there is none, the error includes what the model printed.
func (k *checker) run(seed uint64) (*Report, error) {
	if err := k.start(seed); err != nil {
		if k.position == nil {
			return nil, err
		}
		sections, _ := k.sections(seed, false) // if they fail too, the first error stands alone
		for _, s := range sections {
			err = fmt.Errorf("%w\n%s", err, s)
		}
		return nil, err
	}
	r, err := k.report()
	if err != nil {
		return nil, err
	}
	if r.Timing, err = k.timing(); err != nil {
		return nil, err
	}
	k.seconds = r.Timing.Seconds
	r.Sections, err = k.sections(seed, true)
	for _, s := range r.Sections { // the notes repeat what the model printed of its data
		r.Notes = slices.DeleteFunc(r.Notes, func(note string) bool { return slices.Contains(s.Lines, note) })
	}
	return r, err
}

// compileAll verifies that the engine can compile the sampler and the predictive program, and that each fits in memory.
func compileAll(p *prepared.Sampler) error {
	program, err := chain.Compile(p.Engines.Main, p.Run.Bundle, p.Run.Columns, p.Chain, p.Starts[:1])
	if err != nil {
		return err
	}
	err = errors.Join(SamplerMemory(p, program, 1, freemem.For), program.Close())
	if p.Bundle.Predictive == nil || err != nil {
		return err
	}
	draw, err := compiled.NewEvaluator(p.Engines.Main, p.Bundle.Predictive)
	if err != nil {
		return fmt.Errorf("predictive draws can't be made: %w", err)
	}
	return draw.Close()
}

// checker holds the state of a check.
type checker struct {
	ctx      context.Context
	plan     *prepared.Sampler
	model    modeldata.Model
	bundle   *model.Bundle
	engine   engine.Engine
	whole    boundFunc // the program of density
	density  *compiled.Evaluator
	values   *compiled.Evaluator // density without its gradient
	narrow   bool                // the terms of the density are f32
	position []float64
	value    float64
	gradient []float64
	seconds  float64 // of a gradient, once it is measured
}

// at evaluates the density.
func (k *checker) at(position []float64) (float64, []float64, error) {
	if err := k.ctx.Err(); err != nil {
		return 0, nil, context.Cause(k.ctx)
	}
	if err := k.density.Put(0, k.bytes(position)); err != nil {
		return 0, nil, err
	}
	if err := k.density.Run(); err != nil {
		return 0, nil, err
	}
	out := k.density.Results()
	return out[0].Float64s()[0], out[1].Float64s(), nil
}

func (k *checker) bytes(position []float64) []byte {
	return engine.Bytes(tensor.ArrayOf(k.bundle.LogDensity.Float, []int{len(position)}, position))
}

// start finds the initial point of chain 0.
func (k *checker) start(seed uint64) error {
	var found bool
	var failed error
	err := initialPoints(k.plan, k.plan.Starts[0], seed, 0, func(x []float64) bool {
		k.position = x
		k.value, k.gradient, failed = k.at(x)
		found = numeric.IsFinite(k.value) && !slices.ContainsFunc(k.gradient, numeric.NotFinite)
		return !found && failed == nil
	})
	if err = cmp.Or(err, failed); err != nil || found {
		return err
	}
	why, err := chain.SolverFailure(k.engine, k.bundle.SiteLogDensity, k.inputs())
	if err != nil {
		return err
	}
	if why != "" {
		return fmt.Errorf("the log density or its gradient is not finite at any of %d starting points: at the last one %s", checkStarts, why)
	}
	sites, err := k.sites()
	if err != nil {
		return err
	}
	where := cmp.Or(k.bundle.NonFinite(sites), "a derivative")
	return fmt.Errorf("the log density or its gradient is not finite at any of %d starting points: at the last one %s: check the data and the priors there", checkStarts, where)
}

// sites returns the sites' log densities at the position.
func (k *checker) sites() ([]*tensor.Array, error) {
	return compiled.Evaluate(k.engine, k.bundle.SiteLogDensity, k.inputs())
}

// inputs returns the position and the data.
func (k *checker) inputs() [][]byte {
	in := [][]byte{k.bytes(k.position)}
	for _, c := range k.model.Columns {
		in = append(in, c.Bytes)
	}
	return in
}

func (k *checker) report() (*Report, error) {
	manifest := &k.bundle.Manifest
	r := &Report{Model: manifest.Model, Dimension: manifest.Dimension, LogDensity: k.value, Plan: k.plan.Record(), Notes: slices.Concat(k.model.Notes, k.bundle.Notes)}
	r.Notes = append(r.Notes, prepared.SubsampleNotes(settings.BaseKernel, manifest)...)
	r.Notes = append(r.Notes, k.plan.Reductions()...)
	for _, program := range slices.Sorted(maps.Keys(manifest.Unavailable)) {
		if program == "prior" && k.model.Language == model.Stan { // true of every Stan program
			continue
		}
		r.Notes = append(r.Notes, fmt.Sprintf("no %s draws can be made: %s", program, manifest.Unavailable[program]))
	}
	arrays, err := k.sites()
	if err != nil {
		return nil, err
	}
	densities := map[string]float64{}
	var factors []Site // the manifest does not list them
	for i, out := range k.bundle.SiteLogDensity.Out {
		sum := 0.0
		for _, x := range arrays[i].Float64s() {
			sum += x
		}
		densities[out.Name] = sum
		if manifest.Site(out.Name) == nil {
			factors = append(factors, Site{Name: out.Name, Kind: model.FactorSite, Shape: out.Shape, LogDensity: sum, OK: true})
		}
	}
	for _, s := range manifest.Sites {
		c := Site{Name: s.Name, Kind: s.Kind, Shape: s.Shape, Constraint: s.Constraint, LogDensity: math.NaN(), OK: true}
		if s.SummedOut {
			c.Values, c.Terms, c.StepByStep = s.Values, s.Terms, s.StepByStep
		}
		if d, ok := densities[s.Name]; ok && c.Values == 0 {
			c.LogDensity = d
		}
		if s.Kind == model.Latent || s.Kind == model.Auxiliary {
			if err := k.compare(&c, s.Offset, s.UnconstrainedSize); err != nil {
				return nil, err
			}
		}
		r.Sites = append(r.Sites, c)
	}
	if slices.ContainsFunc(r.Sites, func(s Site) bool { return s.Solved }) {
		r.Notes = append(r.Notes, "the gradient comes from a solver: the draws are still valid; smaller tolerances (RelTol and AbsTol of package ode, rtol and atol in JAX) make it exact, "+
			"and speed up chains with a low acceptance rate")
	}
	r.Sites = append(r.Sites, factors...)
	return r, nil
}
