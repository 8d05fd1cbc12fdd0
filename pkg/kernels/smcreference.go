package kernels

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// reference is the diagonal normal distribution that SMC particles start from. Its fields broadcast against positions.
type reference struct{ mean, sd, precision tensor.Value }

// referenceOf returns the reference of SMC for positions of shape f[D] or f[N, D].
func (c SMC) referenceOf(position tensor.Value) reference {
	r, dim := c.Reference, position.Dim(position.Rank()-1)
	if r == nil {
		r = &bundle.Reference{Mean: make([]float64, dim), SD: slices.Repeat([]float64{c.Reach}, dim)}
	}
	sd := tensor.In(position, r.SD)
	return reference{tensor.In(position, r.Mean), sd, sd.Square().Reciprocal()}
}

// forBatch reshapes the reference for positions f[D, L].
func (r reference) forBatch() reference {
	return reference{r.mean.ExpandDims(1), r.sd.ExpandDims(1), r.precision.ExpandDims(1)}
}

// negGradient returns the negative gradient of the log density.
func (r reference) negGradient(positions tensor.Value) tensor.Value {
	return positions.Sub(r.mean).Mul(r.precision)
}

// squares returns the squared standardised residual of each element.
func (r reference) squares(positions tensor.Value) tensor.Value {
	return positions.Sub(r.mean).Square().Mul(r.precision)
}

// logNormalizer returns the log integral of the unnormalised density, which is 1 at the mean.
func (r reference) logNormalizer() tensor.Value { return r.sd.Mul(math.Sqrt(2 * math.Pi)).Log().Sum() }
