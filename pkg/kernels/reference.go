package kernels

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// reference is the normal distribution that particles begin as, with numbers that broadcast along the axis of the elements.
type reference struct{ mean, sd, precision tensor.Value }

// referenceOf returns that of SMC for positions like one: f[D], or f[N, D].
func (c SMC) referenceOf(position tensor.Value) reference {
	r, dim := c.Reference, position.Dim(position.Rank()-1)
	if r == nil {
		r = &bundle.Reference{Mean: make([]float64, dim), SD: slices.Repeat([]float64{c.Reach}, dim)}
	}
	sd := tensor.In(position, r.SD)
	return reference{tensor.In(position, r.Mean), sd, sd.Square().Reciprocal()}
}

// ofFlock returns it for positions f[D, L].
func (r reference) ofFlock() reference {
	return reference{r.mean.ExpandDims(1), r.sd.ExpandDims(1), r.precision.ExpandDims(1)}
}

// pull returns minus the gradient of its log density.
func (r reference) pull(positions tensor.Value) tensor.Value {
	return positions.Sub(r.mean).Mul(r.precision)
}

// squares returns twice what each element takes from the log density.
func (r reference) squares(positions tensor.Value) tensor.Value {
	return positions.Sub(r.mean).Square().Mul(r.precision)
}

// logIntegral returns that of the density which is 1 at the mean.
func (r reference) logIntegral() tensor.Value { return r.sd.Mul(math.Sqrt(2 * math.Pi)).Log().Sum() }
