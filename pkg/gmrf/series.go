package gmrf

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// series is a precision in time. All are the same forwards and backwards.
type series interface {
	precision
	// next returns the value after last and before, given a standard normal innovation.
	next(last, before, innovation tensor.Value) tensor.Value
}

// independent is the identity matrix.
type independent struct{ n int }

func (independent) whiten(u tensor.Value, _ int) []tensor.Value     { return []tensor.Value{u} }
func (independent) logDet() tensor.Value                            { return tensor.Lift(0.0) }
func (independent) colour(z tensor.Value, _ int) tensor.Value       { return z }
func (p independent) noise() int                                    { return p.n }
func (independent) centre(u tensor.Value, _ int) tensor.Value       { return u }
func (independent) next(_, _, innovation tensor.Value) tensor.Value { return innovation }

// autoregression is a stationary AR(1) process with variance 1.
type autoregression struct {
	n   int
	phi tensor.Value
}

// variance returns that of the innovations, 1 − φ².
func (p autoregression) variance() tensor.Value { return tensor.Sub(1.0, p.phi).Mul(p.phi.Add(1.0)) }

func (p autoregression) whiten(u tensor.Value, _ int) []tensor.Value {
	if p.n == 1 {
		return []tensor.Value{u}
	}
	innovations := u.Slice(-1, 1, p.n).Sub(u.Slice(-1, 0, p.n-1).Mul(p.phi))
	return []tensor.Value{u.Slice(-1, 0, 1), innovations.Mul(p.variance().Rsqrt())}
}

func (p autoregression) logDet() tensor.Value                    { return p.variance().Log().Mul(float64(1 - p.n)) }
func (p autoregression) noise() int                              { return p.n }
func (autoregression) centre(u tensor.Value, _ int) tensor.Value { return u }

func (p autoregression) next(last, _, innovation tensor.Value) tensor.Value {
	return last.Mul(p.phi).Add(innovation.Mul(p.variance().Sqrt()))
}

func (p autoregression) colour(z tensor.Value, _ int) tensor.Value {
	if p.n == 1 {
		return z
	}
	z = z.SwapAxes(0, -1)
	_, rest := simulate(p, lags{z.At(0), z.At(0)}, z.Slice(0, 1, p.n))
	return tensor.Concat(0, z.Slice(0, 0, 1), rest).SwapAxes(0, -1)
}

// lags holds the last two values of a series.
type lags struct{ Last, Before tensor.Value }

// simulate continues a series with the innovations along the first axis.
func simulate(p series, start lags, innovations tensor.Value) (end lags, path tensor.Value) {
	return tensor.Scan(start, innovations, func(s lags, innovation tensor.Value) (lags, tensor.Value) {
		x := p.next(s.Last, s.Before, innovation)
		return lags{x, s.Last}, x
	})
}

// randomWalk has independent differences of order 1 or 2. Its level and, for order 2, its slope are standard normal,
// which makes it proper.
type randomWalk struct {
	order, n int
	scaling  float64 // the precision of a difference
	role
}

// constraints returns how many of level and slope centring removes.
func (p randomWalk) constraints() int {
	switch {
	case p.anchored:
		return 0
	case p.interaction:
		return 1
	}
	return p.order
}

// nullSpace returns the level and slope of u, and the functions of time that they multiply. They are those at the middle
// step if the walk is anchored, and otherwise those of the least squares line. What centring removes has unit length.
func (p randomWalk) nullSpace(u tensor.Value) (coefficients, basis []tensor.Value) {
	if !p.anchored {
		root := reciprocalRoot(float64(p.n))
		coefficients, basis = []tensor.Value{u.Sum(-1).ExpandDims(-1).Mul(root)}, []tensor.Value{tensor.Lift(root)}
		if p.order == 1 {
			return coefficients, basis
		}
		trend := tensor.Lift(unitTrend(p.n))
		slope := u.Mul(trend).Sum(-1).ExpandDims(-1)
		if p.interaction {
			slope, trend = slope.Mul(root), trend.Div(root)
		}
		return append(coefficients, slope), append(basis, trend)
	}
	middle := (p.n - 1) / 2
	level := u.Slice(-1, middle, middle+1)
	if p.order == 1 {
		return []tensor.Value{level}, []tensor.Value{tensor.Lift(1.0)}
	}
	slope := u.Slice(-1, middle+1, middle+2).Sub(level).Mul(stepSD(p.n))
	trend := tensor.Iota(tensor.I32, 0, p.n).Sub(middle).Float().Div(stepSD(p.n))
	return []tensor.Value{level, slope}, []tensor.Value{tensor.Lift(1.0), trend}
}

func (p randomWalk) whiten(u tensor.Value, _ int) []tensor.Value {
	pieces, _ := p.nullSpace(u)
	for n := p.n; n > p.n-p.order; n-- {
		u = u.Slice(-1, 1, n).Sub(u.Slice(-1, 0, n-1))
	}
	return append(pieces, u.Mul(math.Sqrt(p.scaling)))
}

// logDet uses the products of the nonzero eigenvalues of the unscaled walks: n and n²(n² − 1)/12.
func (p randomWalk) logDet() tensor.Value {
	factors := []float64{1}
	if p.order == 2 {
		factors = append(factors, stepSD(p.n), stepSD(p.n))
	}
	for range p.constraints() {
		factors = append(factors, float64(p.n))
	}
	return tensor.Lift(logProduct(factors) + float64(float64(p.n-p.order)*logProduct([]float64{p.scaling})))
}

func (p randomWalk) noise() int { return p.n }

func (p randomWalk) colour(z tensor.Value, _ int) tensor.Value {
	u := z.Div(math.Sqrt(p.scaling))
	for range p.order { // the first elements only add to the level and slope, which are replaced
		u = u.Cumsum(-1)
	}
	coefficients, basis := p.nullSpace(u)
	for i, c := range coefficients {
		u = u.Add(z.Slice(-1, i, i+1).Sub(c).Mul(basis[i]))
	}
	return u
}

func (p randomWalk) centre(u tensor.Value, _ int) tensor.Value {
	coefficients, basis := p.nullSpace(u)
	for i, c := range coefficients[:p.constraints()] {
		u = u.Sub(c.Mul(basis[i]))
	}
	return u
}

func (p randomWalk) next(last, before, innovation tensor.Value) tensor.Value {
	x := last.Add(innovation.Div(math.Sqrt(p.scaling)))
	if p.order == 2 {
		return x.Add(last.Sub(before))
	}
	return x
}
