package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// CirculantNormalDist is a multivariate normal distribution with a circulant covariance matrix: the entries lie on a
// ring, and the covariance of two entries depends only on their distance.
type CirculantNormalDist struct {
	shape
	Loc      tensor.Value
	spectrum tensor.Value // […, n], the eigenvalues of the covariance
}

// CirculantNormal returns the multivariate normal distribution with mean loc […, n] and the given first row of its
// covariance matrix. The other rows are cyclic shifts of the first.
func CirculantNormal(loc, covarianceRow any) CirculantNormalDist {
	d, row := circulant("CirculantNormal", "covariance_row", loc, covarianceRow)
	n := d.event[0]
	if row.Dim(-1) != n {
		tensor.Fail("CirculantNormal", "loc is %s and covariance_row %s", d.Loc, row)
	}
	d.spectrum = rotate(row, turns(n).Cos())
	return d
}

// CirculantNormalSpectrum is CirculantNormal parameterised by the real Fourier transform of the first row: n/2+1
// positive numbers.
func CirculantNormalSpectrum(loc, covarianceRFFT any) CirculantNormalDist {
	d, spectrum := circulant("CirculantNormalSpectrum", "covariance_rfft", loc, covarianceRFFT)
	n := d.event[0]
	if spectrum.Dim(-1) != n/2+1 {
		tensor.Fail("CirculantNormalSpectrum", "loc is %s and covariance_rfft %s, want %d numbers", d.Loc, spectrum, n/2+1)
	}
	index := make([]int, n)
	for i := range index {
		index[i] = min(i, n-i)
	}
	d.spectrum = spectrum.Take(tensor.Lift(index).Convert(tensor.I32), -1)
	return d
}

func circulant(name, parameter string, loc, v any) (CirculantNormalDist, tensor.Value) {
	p := newParams(name)
	d := CirculantNormalDist{Loc: p.take("loc", loc, 1, "a finite number", isFinite)}
	row := p.take(parameter, v, 1, "a finite number", isFinite)
	d.shape = p.shape(d.Loc.Dim(-1))
	return d, row
}

// turns returns the n×n matrix of the angles 2πjk/n. The traced program takes their sines and cosines, because its
// results are bit-identical on every platform.
func turns(n int) tensor.Value {
	m := make([][]float64, n)
	for j := range m {
		m[j] = make([]float64, n)
		for k := range m[j] {
			m[j][k] = 2 * math.Pi / float64(n) * float64(j*k%n)
		}
	}
	return tensor.Lift(m)
}

// hartley returns the discrete Hartley transform, the orthogonal matrix that diagonalises every symmetric circulant
// matrix.
func hartley(n int) tensor.Value {
	t := turns(n)
	return t.Sin().Add(t.Cos()).Mul(1 / math.Sqrt(float64(n)))
}

// rotate multiplies the vectors in the last axis of v by a symmetric matrix.
func rotate(v, m tensor.Value) tensor.Value {
	return tensor.DotGeneral(v, m, nil, []int{-1}, nil, []int{-1})
}

func (d CirculantNormalDist) Support() Constraint               { return RealVector }
func (d CirculantNormalDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d CirculantNormalDist) LogProb(x tensor.Value) tensor.Value {
	n := d.event[0]
	y := rotate(x.Sub(d.Loc), hartley(n))
	square := y.Square().Div(d.spectrum).Add(d.spectrum.Log()).Sum(-1)
	return d.full(square.Mul(-0.5).Sub(float64(n) * halfLog2Pi))
}

func (d CirculantNormalDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return rotate(k.Normal(d.whole(sample)...).Mul(d.spectrum.Sqrt()), hartley(d.event[0])).Add(d.Loc)
}

func (d CirculantNormalDist) Mean() tensor.Value { return d.filled(d.Loc) }
func (d CirculantNormalDist) Variance() tensor.Value {
	return d.filled(d.spectrum.Mean(-1).ExpandDims(-1))
}
