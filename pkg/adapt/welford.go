package adapt

import "github.com/drey-sampler/drey/pkg/tensor"

// Welford holds the running moments of vectors f[D]: their count f[], their mean f[D], and the sum of squared
// deviations f[D] or of outer products of deviations f[D, D]. Source: Welford (1962).
type Welford struct{ Count, Mean, M2 tensor.Value }

// newWelford returns empty moments for vectors like x.
func newWelford(x tensor.Value, dense bool) Welford {
	w := Welford{Count: tensor.In(x, tensor.Zeros(x.DType())), Mean: tensor.ZerosLike(x), M2: tensor.ZerosLike(x)}
	if dense {
		w.M2 = tensor.In(x, tensor.Zeros(x.DType(), x.Dim(0), x.Dim(0)))
	}
	return w
}

// Update adds a vector.
func (w Welford) Update(x tensor.Value) Welford {
	n := w.Count.Add(1.0)
	before := x.Sub(w.Mean)
	mean := w.Mean.Add(before.Div(n))
	after := x.Sub(mean)
	m2 := before.Mul(after)
	if w.M2.Rank() == 2 {
		m2 = before.Outer(after)
	}
	return Welford{n, mean, w.M2.Add(m2)}
}

// with merges two sets of diagonal moments. Source: Chan, Golub & LeVeque (1979), equation 1.5b.
func (w Welford) with(v Welford) Welford {
	n := w.Count.Add(v.Count)
	share := v.Count.Div(n.Max(1.0))
	apart := v.Mean.Sub(w.Mean)
	return Welford{n, w.Mean.Add(apart.Mul(share)), w.M2.Add(v.M2).Add(apart.Square().Mul(w.Count.Mul(share)))}
}

// Reset returns empty moments of the same shape.
func (w Welford) Reset() Welford {
	return Welford{tensor.ZerosLike(w.Count), tensor.ZerosLike(w.Mean), tensor.ZerosLike(w.M2)}
}

// Covariance returns the sample variances f[D] or the covariance matrix f[D, D]; zeros where there are fewer than two vectors.
func (w Welford) Covariance() tensor.Value { return w.M2.Div(w.Count.Sub(1.0).Max(1.0)) }
