package model

import (
	"math"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// imputeVectors implements Impute for vectors with missing entries. Each completed vector has one joint density.
func (c *Context) imputeVectors(name string, d dist.Distribution, y Partial, opts []SiteOption) tensor.Value {
	if !dist.Unbounded(d.Support()) && !c.predicts() {
		tensor.Fail("impute", "site %q: column %q has missing elements, which can be inferred only for an unconstrained vector (not %s)", name, y.name, d.Support())
	}
	part := c.partOf(name, d, y)
	s := &Site{Name: name + missingSuffix, Kind: Latent, Dist: missingEntries{part}, imputed: true}
	alone := *c
	alone.plates = nil
	whole := part.in(alone.visit(s, []SiteOption{Dims(dataset.MissingRow(y.name))}))
	c.Observe(name, d, whole, append(opts, func(s *Site) { s.known, s.partly = whole, y.column })...)
	return whole
}

// observeEntries implements Observe for vectors with missing entries, using the marginal density of the known entries.
func (c *Context) observeEntries(name string, d dist.Distribution, y Partial, opts []SiteOption) tensor.Value {
	if c.predicts() && c.inner == nil && y.column.Rank() == len(d.Event()) { // one vector over all rows, conditioned on its known entries
		of := partlyKnown{d, func(d dist.Distribution, k rng.Key) tensor.Value { return givenEntries(d, y, k) }}
		return c.Observe(name, of, tensor.Select(y.column.IsNaN(), 0.0, y.column), append(opts, func(s *Site) { s.partly = y.column })...)
	}
	normal, ok := d.(dist.MultivariateNormalDist)
	if !ok || c.inner != nil {
		tensor.Fail("observe", "site %q: column %q has missing elements, but only a MultivariateNormal outside a Scan can be partially observed: drop those rows, or infer the missing elements with Impute", name, y.name)
	}
	filled := tensor.Select(y.column.IsNaN(), 0.0, y.column)
	v := c.Observe(name, knownEntries{normal, y.column}, filled, append(opts, func(s *Site) { s.partly = y.column })...)
	if v == filled {
		return y.column
	}
	return v
}

// knownEntries is a multivariate normal whose density marginalises the entries missing from column. Draws are complete.
type knownEntries struct {
	dist.MultivariateNormalDist
	column tensor.Value // NaN for the others
}

// Name returns the distribution's name for messages.
func (d knownEntries) Name() string { return "MultivariateNormal" }

func (d knownEntries) ExpandTo(batch []int) dist.Distribution {
	d.MultivariateNormalDist = d.MultivariateNormalDist.ExpandTo(batch).(dist.MultivariateNormalDist)
	return d
}

func (d knownEntries) LogProb(x tensor.Value) tensor.Value {
	known := d.column.IsNaN().Not().Float()
	factor, off := amongKnown(d.CovarianceMatrix(), known, x.Sub(d.Loc))
	whitened := factor.TriangularSolve(off, true, false).Squeeze(-1)
	return whitened.Square().Sum(-1).Add(known.Sum(-1).Mul(math.Log(2 * math.Pi))).Mul(-0.5).Sub(factor.Diagonal().Log().Sum(-1))
}

// amongKnown returns the Cholesky factor of the covariance of the known entries, and their residuals. Missing entries
// are replaced with independent ones of variance 1 and residual 0.
func amongKnown(covariance, known, distance tensor.Value) (factor, off tensor.Value) {
	among := covariance.Mul(known.ExpandDims(-1)).Mul(known.ExpandDims(-2)).Add(tensor.Sub(1, known).Diag())
	return among.Cholesky(), distance.Mul(known).ExpandDims(-1)
}

// leaveOut replaces the density of an observed vector with the marginal density of its known entries, and returns which
// vectors count: those with a known entry. The marginal is available only for normal vectors; for other distributions
// only complete vectors count.
func (s *Site) leaveOut() tensor.Value {
	known := s.partly.IsNaN().Not()
	switch d := s.Dist.(type) {
	case knownEntries:
	case dist.MultivariateNormalDist:
		s.logProb = knownEntries{d, s.partly}.LogProb(tensor.Select(known, s.partly, 0.0))
	default:
		counts := known.All(-1)
		s.logProb = tensor.Select(counts, s.logProb, 0.0)
		return counts
	}
	return known.Any(-1)
}

// missingEntries is a flat prior on the missing entries, whose density comes from the observed vectors. Draws are
// conditioned on the known entries.
type missingEntries struct{ imputedDist }

func (missingEntries) Support() dist.Constraint            { return dist.Real }
func (missingEntries) LogProb(x tensor.Value) tensor.Value { return tensor.ZerosLike(x) }

func (d missingEntries) Sample(k rng.Key, sample ...int) tensor.Value {
	if len(sample) > 0 {
		tensor.Fail("impute", "missing entries can be sampled only one draw at a time")
	}
	return d.at(givenEntries(d.base, d.of, k))
}

// partlyKnown is a predictive distribution for partly known values. Its density is not meaningful.
type partlyKnown struct {
	dist.Distribution
	draw func(d dist.Distribution, k rng.Key) tensor.Value
}

// Name returns the distribution's name for messages.
func (d partlyKnown) Name() string { return (&Site{Dist: d.Distribution}).distribution() }

func (d partlyKnown) ExpandTo(batch []int) dist.Distribution {
	d.Distribution = dist.Expand(d.Distribution, batch...)
	return d
}

func (d partlyKnown) LogProb(tensor.Value) tensor.Value { return tensor.Lift(0.0) }

func (d partlyKnown) Sample(k rng.Key, sample ...int) tensor.Value {
	if len(sample) > 0 {
		tensor.Fail("observe", "a partially observed value can be sampled only one draw at a time")
	}
	return d.draw(d.Distribution, k)
}

// predictStep implements Impute for vectors in a Scan step, for predictions.
func (c *Context) predictStep(name string, d dist.Distribution, y Partial, opts []SiteOption) tensor.Value {
	s := &Site{Name: name, inner: c.inner}
	column := s.part("column", y.column, y.column.Rank()-len(s.steps()))
	of := partlyKnown{d, func(d dist.Distribution, k rng.Key) tensor.Value {
		if normal, ok := d.(dist.MultivariateNormalDist); ok {
			return givenNormal(normal, column, k)
		}
		return d.Sample(k)
	}}
	drawn := c.Observe(name, of, tensor.Absent(column.DType()), append(opts, func(s *Site) { s.known = y.column })...)
	return tensor.Select(column.IsNaN(), drawn, column)
}

// givenEntries samples d conditioned on the known entries of y.
func givenEntries(d dist.Distribution, y Partial, k rng.Key) tensor.Value {
	known, onlyLast := y.leading(len(d.Event()))
	normal, ok := d.(dist.MultivariateNormalDist)
	if !ok && known == 0 && onlyLast {
		return d.Sample(k)
	}
	if !ok && onlyLast {
		if x, ok := dist.GoOn(d, y.column.Slice(y.column.Rank()-len(d.Event()), 0, known), k); ok {
			return x
		}
	} else if !ok {
		normal, ok = dist.NormalOf(d, k.Seed)
	}
	if !ok {
		tensor.Fail("impute", "missing entries of %s can't be predicted from those that column %q has: this needs a MultivariateNormal, or a series in which only the last values are missing", (&Site{Dist: d}).distribution(), y.name)
	}
	return givenNormal(normal, y.column, k)
}

// leading returns the length of the complete prefix along the first event axis, for events of the given rank, and
// whether all later elements are missing.
func (p Partial) leading(events int) (known int, onlyLast bool) {
	shape := p.column.Shape()
	axis := len(shape) - events
	known = shape[axis]
	for _, name := range p.missing {
		i, _ := strconv.Atoi(strings.Split(name, ",")[axis])
		known = min(known, i)
	}
	return known, len(p.missing) == p.column.Size()/shape[axis]*(shape[axis]-known)
}

// givenNormal samples a conditional normal by correcting an unconditional draw with the regression on the known entries
// (Journel & Huijbregts 1978, Mining Geostatistics, section VII.A).
func givenNormal(d dist.MultivariateNormalDist, column tensor.Value, k rng.Key) tensor.Value {
	covariance := d.CovarianceMatrix()
	x := d.Sample(k)
	known := column.IsNaN().Not().Float()
	factor, off := amongKnown(covariance, known, tensor.Select(column.IsNaN(), 0.0, column).Sub(x))
	weights := factor.TriangularSolve(factor.TriangularSolve(off, true, false), true, true).Mul(known.ExpandDims(-1))
	return x.Add(covariance.MatMul(weights).Squeeze(-1))
}
