package dist

import "github.com/drey-sampler/drey/pkg/tensor"

// Families that reduce to another as a shape parameter tends to 0 contain ratios that are 0/0 in the limit. The
// functions below compute those ratios by their series near 0, which keeps the derivatives accurate too.

// logRatio returns log(1 + u)/u for u > -1, 1 at 0.
func logRatio(u tensor.Value) tensor.Value {
	near := u.Abs().Lt(1.0 / 16)
	s := tensor.Select(near, u, 0.0)
	series := s.Mul(-1.0 / 15).Add(1.0 / 14) // the first omitted term is below 1e-19
	for k := 13; k >= 1; k-- {
		series = series.Mul(s).Neg().Add(1 / float64(k))
	}
	far := tensor.Select(near, 1.0, u)
	return tensor.Select(near, series, far.Log1p().Div(far))
}

// expRatio returns (exp u - 1)/u, 1 at 0.
func expRatio(u tensor.Value) tensor.Value {
	near := u.Abs().Lt(1.0 / 4)
	far := tensor.Select(near, 1.0, u)
	return tensor.Select(near, expSeries(tensor.Select(near, u, 0.0)), far.Expm1().Div(far))
}

// expSeries returns (exp u - 1)/u for |u| ≤ ¼ as 1 + u/2(1 + u/3(1 + …)).
func expSeries(u tensor.Value) tensor.Value {
	s := tensor.ZerosLike(u).Add(1.0)
	for k := 13; k >= 2; k-- {
		s = s.Mul(u).Mul(1 / float64(k)).Add(1.0)
	}
	return s
}

// logExpRatio returns log((exp u - 1)/u), without overflow.
func logExpRatio(u tensor.Value) tensor.Value {
	near, up := u.Abs().Lt(1.0/4), u.Gt(0.0)
	far := tensor.Select(near, 1.0, tensor.Select(up, u, u.Neg()))
	size := log1mexp(far).Sub(far.Log())
	return tensor.Select(near, expSeries(tensor.Select(near, u, 0.0)).Log(), tensor.Select(up, u.Add(size), size))
}
