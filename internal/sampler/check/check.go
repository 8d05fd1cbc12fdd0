// Package check tries a model once, as a run and predictive draws would use it.
package check

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Report is what Model found.
type Report struct {
	Model      string
	Dimension  int     // of unconstrained space
	LogDensity float64 // at the start
	Sites      []Site
	Notes      []string // what run does otherwise than the model says, and what predict can't do
}

// Site is what Model found about a site.
type Site struct {
	Name       string
	Kind       model.Kind
	Shape      []int
	Constraint string
	LogDensity float64 // of all elements, without Jacobians; NaN for a site that has none
	// Compared is the number of elements on unconstrained space whose derivative was compared with finite differences, 0 for a
	// site that has no part of the position; Error is the largest deviation, relative to the larger of 1 and the derivative.
	Compared int
	Error    float64
	OK       bool
	// Values is how many values a discrete site has, and Terms how many numbers are added up to sum it out; 0 for other sites.
	Values, Terms int
	// StepByStep says that its elements are a chain, summed out one after another.
	StepByStep bool
	// Solved says that the deviation is one that solvers of equations in adaptive steps leave, whose gradient is solved for too.
	Solved bool
}

// OK reports whether all sites are.
func (r *Report) OK() bool {
	for _, s := range r.Sites {
		if !s.OK {
			return false
		}
	}
	return true
}

// String returns a line for the site.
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
		parts = append(parts, fmt.Sprintf("summed out%s: %d values, %d terms", how, s.Values, s.Terms))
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
	solverError   = 0.2 // of a derivative that an adjoint equation is solved for: jax's odeint with rtol 1e-6 is up to 0.1 off
	checkStarts   = 100 // attempts, as a chain makes
	checkElements = 64  // compared of a site, evenly spread
	lostDigits    = 0.1 // deviation beyond which agreement, within what rounding allows, says nothing
)

// Config says what a check is of.
type Config struct {
	Seed    uint64 // of the start
	AllRows bool   // a run that reads all rows of the data, where sums of them would do
}

// Model does once what a run with the defaults and predictive draws do: it binds and checks the data, compiles the programs,
// finds a start where the density and its gradient are finite, and compares the gradient there with finite differences.
// Only a model that can't run is an error; a gradient that differs is in the report.
func Model(ctx context.Context, m plan.Model, c Config) (*Report, error) {
	cfg := plan.DefaultConfig()
	cfg.Seed, cfg.Engine, cfg.Reduce, cfg.Predictions = &c.Seed, engines.Wasm, !c.AllRows, true
	p, err := plan.New(cfg, m)
	if err != nil {
		return nil, err
	}
	if err := compileAll(p); err != nil {
		return nil, err
	}
	many, err := rows(ctx, p)
	if err != nil {
		return nil, err
	}
	k := &checker{ctx: ctx, model: m, reductions: append(p.Reductions(), many...), bundle: p.Bundle, engine: p.Engine, narrow: m.Precision() != model.F64}
	if k.density, err = chain.NewEvaluator(k.engine, k.bundle.LogDensity); err != nil {
		return nil, err
	}
	defer k.density.Close()
	for i, c := range m.Columns {
		if err := k.density.Put(1+i, c.Bytes); err != nil {
			return nil, err
		}
	}
	if err := k.start(c.Seed); err != nil {
		return nil, err
	}
	return k.report()
}

// compileAll compiles what runs chains and what makes predictive draws, to see that the engine can.
func compileAll(p *plan.Plan) error {
	program, err := chain.Compile(p.Engine, p.Run.Bundle, p.Run.Columns, p.Chain, p.Starts[:1])
	if err != nil {
		return err
	}
	err = program.Close()
	if p.Bundle.Predictive == nil || err != nil {
		return err
	}
	draw, err := chain.NewEvaluator(p.Engine, p.Bundle.Predictive)
	if err != nil {
		return fmt.Errorf("predictive draws can't be made: %w", err)
	}
	return draw.Close()
}

// checker is a check under way.
type checker struct {
	ctx     context.Context
	model   plan.Model
	bundle  *model.Bundle
	engine  engine.Engine
	density *chain.Evaluator
	// reductions are what chains read instead of rows, in words.
	reductions []string
	narrow     bool // the terms of the density are f32
	position   []float64
	value      float64
	gradient   []float64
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

// start finds a start as chain 0 does.
func (k *checker) start(seed uint64) error {
	e, err := chain.NewEvaluator(k.engine, k.bundle.Init)
	if err != nil {
		return err
	}
	defer e.Close()
	for i, c := range k.model.Columns {
		err = errors.Join(err, e.Put(3+i, c.Bytes))
	}
	err = errors.Join(err, e.Put(0, binary.LittleEndian.AppendUint64(nil, seed)))
	for attempt := range uint32(checkStarts) {
		err = errors.Join(err, e.Put(2, binary.LittleEndian.AppendUint32(nil, attempt)))
		if err != nil {
			return err
		}
		if err = e.Run(); err != nil {
			return err
		}
		k.position = e.Results()[0].Float64s()
		if k.value, k.gradient, err = k.at(k.position); err != nil {
			return err
		}
		if finite(k.value) && !containsNonFinite(k.gradient) {
			return nil
		}
	}
	why, err := chain.SolverGaveUp(k.engine, k.bundle.SiteLogDensity, k.inputs())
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
	where := k.bundle.NonFinite(sites)
	if where == "" {
		where = "a derivative"
	}
	return fmt.Errorf("the log density or its gradient is not finite at any of %d starting points: at the last one %s: check the data and the priors of this site", checkStarts, where)
}

func finite(x float64) bool { return !math.IsNaN(x) && !math.IsInf(x, 0) }

func containsNonFinite(x []float64) bool {
	for _, v := range x {
		if !finite(v) {
			return true
		}
	}
	return false
}

// sites returns the sites' log densities at the position.
func (k *checker) sites() ([]*tensor.Array, error) {
	return chain.Evaluate(k.engine, k.bundle.SiteLogDensity, k.inputs())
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
	r := &Report{Model: manifest.Model, Dimension: manifest.Dimension, LogDensity: k.value, Notes: slices.Concat(k.model.Notes, k.bundle.Notes)}
	r.Notes = append(r.Notes, plan.WholePlates(settings.Default().Kernel, manifest)...)
	r.Notes = append(r.Notes, k.reductions...)
	for _, program := range slices.Sorted(maps.Keys(manifest.Unavailable)) {
		r.Notes = append(r.Notes, fmt.Sprintf("no %s draws can be made: %s", program, manifest.Unavailable[program]))
	}
	arrays, err := k.sites()
	if err != nil {
		return nil, err
	}
	densities := map[string]float64{}
	var factors []Site // the manifest has none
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
		r.Notes = append(r.Notes, "the gradient comes from a solver: draws are right all the same; smaller tolerances (RelTol and AbsTol of package ode, rtol and atol in JAX) make it exact, "+
			"and chains quicker where few of their steps are accepted")
	}
	r.Sites = append(r.Sites, factors...)
	return r, nil
}

// compare compares derivatives with respect to n elements of the position from offset on.
func (k *checker) compare(c *Site, offset, n int) error {
	c.Compared = min(n, checkElements)
	for i := range c.Compared {
		deviation, allowed, err := k.deviation(offset + i*n/c.Compared)
		if err != nil {
			return err
		}
		c.Error = math.Max(c.Error, deviation)
		if !(deviation <= allowed) {
			c.Solved = deviation <= solverError && adapts(k.bundle.LogDensity.Body)
			c.OK = c.OK && c.Solved
		}
	}
	return nil
}

// adapts reports whether a program repeats something until numbers are near enough, as solvers in adaptive steps do.
func adapts(r *tensor.Region) bool {
	for _, n := range r.Nodes {
		if n.Op == tensor.OpWhile {
			for _, r := range n.Regions { // ode's solvers compare errors in their steps
				if slices.ContainsFunc(r.Nodes, func(c *tensor.Node) bool { return c.Op.IsCompare() && c.In[0].DType().IsFloat() }) {
					return true
				}
			}
		}
		if slices.ContainsFunc(n.Regions, adapts) {
			return true
		}
	}
	return false
}

// deviation compares one derivative with central differences of three step sizes, and returns the smallest deviation,
// relative to the larger of 1 and the derivative, and what rounding allows. A step of the cube root of the unit roundoff
// balances rounding and truncation where derivatives are of the order of 1; smaller ones help where the density bends more.
func (k *checker) deviation(i int) (least, allowed float64, err error) {
	epsilon, tolerance := 0x1p-52, 1e-4
	if k.narrow {
		epsilon, tolerance = 0x1p-23, 2e-2
	}
	g := k.gradient[i]
	scale := math.Max(1, math.Abs(g))
	x := append([]float64(nil), k.position...)
	least = math.Inf(1)
	for _, shrink := range []float64{1, 8, 64} {
		h := math.Cbrt(epsilon) * math.Max(1, math.Abs(k.position[i])) / shrink
		x[i] = k.position[i] + h
		up, _, err := k.at(x)
		if err != nil {
			return 0, 0, err
		}
		x[i] = k.position[i] - h
		down, _, err := k.at(x)
		if err != nil {
			return 0, 0, err
		}
		rounding := 8 * epsilon * math.Max(math.Abs(up), math.Abs(down)) / h / scale
		if d := math.Abs((up-down)/(2*h)-g) / scale; d-rounding < least-allowed {
			least, allowed = d, rounding
		}
	}
	return least, tolerance + allowed, nil
}
