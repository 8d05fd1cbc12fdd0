package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TriangularDist has a density that rises linearly from Low to Peak and falls linearly to High.
type TriangularDist struct {
	shape
	Low, High, Peak tensor.Value
}

// Triangular returns the triangular distribution on [low, high] with its mode at peak, low ≤ peak ≤ high.
func Triangular(low, high, peak any) TriangularDist {
	p := newParams("Triangular")
	d := TriangularDist{Low: p.real("low", low), High: p.real("high", high), Peak: p.real("peak", peak)}
	d.shape = p.shape()
	checkOrder("Triangular", d.Low, d.High)
	inside := bounded{lo: d.Low, hi: d.High}.Check(d.Peak)
	if e, ok := tensor.Static(inside); ok {
		for _, in := range e {
			if in == 0 {
				tensor.Fail("Triangular", "peak is outside of [low, high]")
			}
		}
	}
	return d
}

func (d TriangularDist) Support() Constraint               { return bounded{lo: d.Low, hi: d.High} }
func (d TriangularDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// side returns whether x is below the peak, its distance from the bound on that side, and the distance from that bound
// to the peak. It avoids a side of zero width when the peak is at a bound.
func (d TriangularDist) side(x tensor.Value) (rising, from, width tensor.Value) {
	rising = x.Lt(d.Peak)
	from = tensor.Select(rising, x.Sub(d.Low), d.High.Sub(x))
	width = tensor.Select(rising, d.Peak.Sub(d.Low), d.High.Sub(d.Peak))
	flat := width.Eq(0.0) // x and the peak are both at the upper bound
	return rising, tensor.Select(flat, 1.0, from), tensor.Select(flat, 1.0, width)
}

func (d TriangularDist) LogProb(x tensor.Value) tensor.Value {
	in := d.Support().Check(x)
	_, from, width := d.side(tensor.Select(in, x, d.Peak))
	return d.full(within(in, from.Log().Sub(width.Log()).Sub(d.High.Sub(d.Low).Log()).Add(log2)))
}

func (d TriangularDist) Sample(k rng.Key, sample ...int) tensor.Value {
	u := k.Uniform(d.whole(sample)...)
	return d.quantile(u.Log(), u.Neg().Log1p())
}

func (d TriangularDist) Mean() tensor.Value {
	return d.filled(d.Low.Add(d.High).Add(d.Peak).Mul(1.0 / 3))
}
func (d TriangularDist) Variance() tensor.Value {
	sides := d.Peak.Sub(d.Low).Mul(d.High.Sub(d.Peak))
	return d.filled(d.High.Sub(d.Low).Square().Sub(sides).Mul(1.0 / 18))
}

// tail returns whether x is below the peak, and the log probability of the tail beyond x on that side.
func (d TriangularDist) tail(x tensor.Value) (rising, log tensor.Value) {
	rising, from, width := d.side(x.Clamp(d.Low, d.High))
	log = from.Log().Mul(2.0).Sub(width.Log()).Sub(d.High.Sub(d.Low).Log())
	// If the peak is at the upper bound, the falling side is empty.
	return rising, tensor.Select(rising, log, tensor.Select(d.Peak.Eq(d.High), math.Inf(-1), log))
}

func (d TriangularDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d TriangularDist) LogCDF(x tensor.Value) tensor.Value {
	rising, log := d.tail(x)
	return tensor.Select(rising, log, tensor.Select(rising, 0.0, log.Exp()).Neg().Log1p())
}
func (d TriangularDist) LogSF(x tensor.Value) tensor.Value {
	rising, log := d.tail(x)
	return tensor.Select(rising, tensor.Select(rising, log.Exp(), 0.0).Neg().Log1p(), log)
}
func (d TriangularDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

// kink returns the point at which the quantile function is not smooth.
func (d TriangularDist) kink() tensor.Value { return d.Peak }

func (d TriangularDist) quantile(logp, logq tensor.Value) tensor.Value {
	width, left, right := d.High.Sub(d.Low), d.Peak.Sub(d.Low), d.High.Sub(d.Peak)
	rising := logp.Lt(left.Div(width).Log())
	fromLow := logp.Mul(0.5).Exp().Mul(width.Mul(left).Sqrt())
	fromHigh := logq.Mul(0.5).Exp().Mul(width.Mul(right).Sqrt())
	return tensor.Select(rising, d.Low.Add(fromLow), d.High.Sub(fromHigh))
}
