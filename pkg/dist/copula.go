package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// GaussianCopulaDist joins the marginal distributions along Marginal's last batch axis with a Gaussian copula: their
// normal scores are correlated.
type GaussianCopulaDist struct {
	shape
	Marginal Distribution

	marginal quantiler
	factor   tensor.Value // […, n, n], the Cholesky factor of the correlation matrix
}

// GaussianCopula returns the distribution of vectors whose marginals are the distributions along the last batch axis of
// marginal. correlation […, n, n] is the correlation matrix of the underlying normal variables.
func GaussianCopula(marginal Distribution, correlation any) GaussianCopulaDist {
	return copula("GaussianCopula", marginal, "correlation_matrix", correlation, tensor.Value.Cholesky)
}

// GaussianCopulaTril is GaussianCopula parameterised by the lower Cholesky factor of the correlation matrix, such as a
// draw from LKJCholesky.
func GaussianCopulaTril(marginal Distribution, correlationTril any) GaussianCopulaDist {
	return copula("GaussianCopulaTril", marginal, "correlation_cholesky", correlationTril, asItIs)
}

func copula(name string, marginal Distribution, matrix string, m any, factor func(tensor.Value) tensor.Value) GaussianCopulaDist {
	q, ok := quantilerOf(marginal)
	if !ok || len(marginal.Batch()) == 0 {
		tensor.Fail(name, "a marginal %s of batch shape %v: want one with a quantile function, and a batch axis for the entries, as Expand(d, n) has", familyName(marginal), marginal.Batch())
	}
	batch := marginal.Batch()
	n := batch[len(batch)-1]
	p := newParams(name)
	v := p.take(matrix, m, 2, "a finite number", isFinite)
	if v.Dim(-1) != n || v.Dim(-2) != n {
		tensor.Fail(name, "%s is %s for %d marginals, want %d×%[4]d", matrix, v, n, n)
	}
	both, ok := tensor.BroadcastShapes(batch[:len(batch)-1], p.shape().batch)
	if !ok {
		tensor.Fail(name, "%s %s does not broadcast with batch shape %v of the marginal", matrix, v, batch)
	}
	return GaussianCopulaDist{shape{both, []int{n}}, marginal, q, factor(v)}
}

func (d GaussianCopulaDist) Support() Constraint               { return Independent(d.Marginal.Support(), 1) }
func (d GaussianCopulaDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb adds the log copula density to the marginal log densities. The copula density is the ratio of the correlated
// to the independent normal density of the scores z.
func (d GaussianCopulaDist) LogProb(x tensor.Value) tensor.Value {
	z := normalQuantile(d.marginal.LogCDF(x), d.marginal.LogSF(x))
	joint := solveFactor(d.factor, z, false).Square().Sub(z.Square()).Sum(-1).Mul(-0.5)
	return d.full(d.Marginal.LogProb(x).Sum(-1).Add(joint).Sub(d.factor.Diagonal().Log().Sum(-1)))
}

func (d GaussianCopulaDist) Sample(k rng.Key, sample ...int) tensor.Value {
	z := applyFactor(d.factor, k.Normal(d.whole(sample)...), false)
	return d.marginal.quantile(logNormalCDF(z), logNormalCDF(z.Neg()))
}
