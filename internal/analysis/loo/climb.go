package loo

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file maximises the log density without Jacobians, leaving out some of its priors.

const (
	// A climb has reached an optimum if no slope is steeper than this, per posterior standard deviation. A density
	// that grows without limit as a scale shrinks has a slope of 1 or more in the scale's logarithm.
	levelSlope  = 0.05
	stalledGain = 0.1 // of a whole climb; small beside the thresholds, which start at 3.3
)

// climber is the compiled optimiser. It is not safe for concurrent use.
type climber struct {
	source  *Source
	program *compiled.Evaluator
	scales  []float64 // of the coordinates; 0 holds one fixed
	budget  int       // gradients that are left
	err     error     // the first of the engine
}

// optimum is where a climb ended.
type optimum struct {
	position []float64
	rest     float64     // the log density without the optional priors
	priors   []float64   // the log density of each optional prior
	values   [][]float64 // of the sites of those priors, in their order
	level    bool        // the gradient vanishes
}

// with returns the log density with some of the optional priors.
func (o optimum) with(priors ...int) float64 {
	sum := o.rest
	for _, j := range priors {
		sum += o.priors[j]
	}
	return sum
}

// openClimber compiles the optimiser. Each climb may include or omit each of the optional priors.
func (k *priorChecker) openClimber(optional []model.TopLevelPrior) (*climber, error) {
	s, err := locked(k.tracing, func() (*Source, error) {
		f, err := k.traceObjective(optional)
		if err != nil {
			return nil, err
		}
		var traced tracedTerms
		if k.traced == nil {
			traced.program, traced.kept = simplify.Used(f, 1)
		} else if traced, err = k.traced.lifted(f); err != nil {
			return nil, err
		}
		s := &Source{program: traced.program, digest: traced.digest, evaluators: k.evaluators}
		s.columns = pick(slices.Concat(k.model.Columns, traced.constants), traced.kept)
		if err := s.useSufficientStatistics(); err != nil {
			return nil, err
		}
		return s, k.traced.wrapInClimb(s, k.bundle.Manifest.Dimension)
	})
	if err != nil {
		return nil, err
	}
	c := &climber{source: s}
	if c.program, err = s.evaluators.get(engines.Host(), s.program, s.digest); err != nil {
		return nil, err
	}
	c.err = c.program.PutColumns(climbInputs, s.columns)
	return c, nil
}

// wrapInClimb replaces the source's program, an objective, by its climb.
func (c *termsCache) wrapInClimb(s *Source, dimension int) (err error) {
	if c == nil || s.digest == "" {
		s.program, err = traceClimb(s.program, dimension)
		return err
	}
	key := "climb " + s.digest
	t, ok := c.byStructure[key]
	if !ok {
		if t.program, err = traceClimb(s.program, dimension); err != nil {
			return err
		}
		t.digest = t.program.Digest()
		remember(&c.byStructure, key, t)
	}
	s.program, s.digest = t.program, t.digest
	return nil
}

// close frees the program, and returns the first error of its climbs.
func (c *climber) close() error {
	return errors.Join(c.err, c.source.evaluators.put(c.source.program, c.source.digest, c.program))
}

// traceObjective traces (position and a weight for each optional prior, columns…) → the part of the weighted log
// density to differentiate, the gradient of its other part, the log density without those priors, theirs f[priors], and
// the values of each of their sites. The other part is a marginal density, whose derivative may be a custom one.
func (k *priorChecker) traceObjective(optional []model.TopLevelPrior) (*tensor.Func, error) {
	b, dimension := k.bundle, k.bundle.Manifest.Dimension
	var marginal *tensor.Func
	if k.marginalises() {
		whole, err := k.compileWithoutJacobians()
		if err != nil {
			return nil, err
		}
		marginal = whole.LogDensity
	}
	var sites []string
	for _, p := range optional {
		sites = append(sites, p.Sites...)
	}
	params := slices.Clone(b.SiteLogDensity.In)
	params[0].Shape = []int{dimension + len(optional)}
	return tensor.Trace("objective", b.SiteLogDensity.Float, params, func(in []tensor.Value) []tensor.Value {
		args := append([]tensor.Value{in[0].Slice(0, 0, dimension)}, in[1:]...)
		zero := tensor.ZerosLike(in[0]).Sum()
		rest, each := zero, slices.Repeat([]any{zero.Reshape(1)}, len(optional))
		for i, term := range b.SiteLogDensity.ApplyWith(nil, args...) {
			name := b.SiteLogDensity.Out[i].Name
			if j := slices.IndexFunc(optional, func(p model.TopLevelPrior) bool { return slices.Contains(p.Terms, name) }); j >= 0 {
				each[j] = term.Sum().Add(each[j])
			} else {
				rest = rest.Add(term.Sum())
			}
		}
		priors := tensor.Concat(0, each...)
		weighted := priors.Mul(in[0].Slice(0, dimension, in[0].Dim(0))).Sum()
		out := []tensor.Value{weighted.Add(rest), tensor.ZerosLike(args[0]), rest, priors}
		if marginal != nil {
			whole := marginal.ApplyWith(nil, args...)
			out = []tensor.Value{weighted.Sub(priors.Sum()), whole[1], whole[0].Sub(priors.Sum()), priors}
		}
		values, kept := b.Constrain.ApplyWith(nil, args...), b.Manifest.Kept()
		for _, site := range sites {
			out = append(out, values[slices.IndexFunc(kept, func(s model.SiteInfo) bool { return s.Name == site })])
		}
		return out
	})
}

// climbInputs is the number of parameters of the program of traceClimb before the columns.
const climbInputs = 3

// traceClimb traces (start and weights, scales, most evaluations, columns…) → the final position, its steepest slope,
// the evaluations used, and the last results of the objective there, from the third on.
func traceClimb(objective *tensor.Func, dimension int) (*tensor.Func, error) {
	g, err := grad.ValueAndGrad(objective, 0)
	if err != nil {
		return nil, err
	}
	params := slices.Insert(slices.Clone(objective.In), 1,
		tensor.Param{Name: "scales", DType: objective.In[0].DType, Shape: []int{dimension}},
		tensor.Param{Name: "evaluations", DType: tensor.I32})
	return tensor.Trace("climb", objective.Float, params, func(in []tensor.Value) []tensor.Value {
		start, weights, scales := in[0].Slice(0, 0, dimension), in[0].Slice(0, dimension, in[0].Dim(0)), in[1]
		var unknown []tensor.Value
		for _, p := range objective.Out[2:] {
			unknown = append(unknown, tensor.In(start, math.NaN()).Convert(p.DType).BroadcastTo(p.Shape...))
		}
		scaled := func(offset tensor.Value) (logDensity, slopes tensor.Value, results []tensor.Value) {
			trial := tensor.Concat(0, start.Add(offset.Mul(scales)), weights)
			at := g.ApplyWith(nil, append([]tensor.Value{trial}, in[climbInputs:]...)...)
			slopes = tensor.Select(scales.Gt(0), at[len(at)-1].Slice(0, 0, dimension).Add(at[1]).Mul(scales), 0)
			return at[2].Add(at[3].Mul(weights).Sum()), slopes, at[2:]
		}
		end := density.NewClimb(tensor.ZerosLike(start), density.History, unknown...).Run(scaled, in[2], in[2])
		steepest := tensor.Select(end.Begun, end.Gradient.Abs().MaxOver(), math.Inf(1))
		return append([]tensor.Value{start.Add(end.Position.Mul(scales)), steepest, end.Evaluations}, end.Results...)
	})
}

// climb maximises the log density with the given optional priors. It may use half of the remaining budget.
func (c *climber) climb(start []float64, priors ...int) optimum {
	return c.run(start, max(1, c.budget/2), priors)
}

// climbLikelihood is climb without optional priors. ok is false if the density is still rising. On a curved ridge it may
// have stopped rising without being level.
func (c *climber) climbLikelihood(start []float64) (best optimum, ok bool) {
	first := c.climb(start)
	if first.level {
		return first, true
	}
	best = c.climb(first.position)
	return best, best.level || best.rest-first.rest < stalledGain
}

// at evaluates the log densities at a position. They are NaN if one is not finite.
func (c *climber) at(position []float64) optimum { return c.run(position, 1, nil) }

func (c *climber) run(start []float64, evaluations int, priors []int) optimum {
	in := c.source.program.In
	first := make([]float64, in[0].Shape[0])
	copy(first, start)
	for _, j := range priors {
		first[len(start)+j] = 1
	}
	if c.err == nil {
		c.err = errors.Join(c.program.PutFloats(0, first), c.program.PutFloats(1, c.scales),
			c.program.PutFloats(2, []float64{float64(evaluations)}), c.program.Run())
	}
	var out [][]float64
	for _, a := range c.program.Results() {
		out = append(out, slices.Clone(a.Float64s()))
	}
	c.budget -= int(out[2][0])
	return optimum{position: out[0], level: c.err == nil && out[1][0] < levelSlope, rest: out[3][0], priors: out[4], values: out[5:]}
}
