package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// CARDist is the conditional autoregressive (CAR) distribution: each area's value is normal around the mean of its
// neighbours. The precision matrix is ConditionalPrecision·(D - Correlation·W), where W is the adjacency matrix and D
// is the diagonal matrix of its row sums.
type CARDist struct {
	shape
	Loc, Correlation, ConditionalPrecision, adjacency tensor.Value
}

// CAR returns the conditional autoregressive distribution with mean loc […, n], correlation in (-1, 1) and conditional
// precision > 0. adjacency is a symmetric n×n matrix that is 1 where two areas are neighbours.
func CAR(loc, correlation, conditionalPrecision, adjacency any) CARDist {
	p := newParams("CAR")
	d := CARDist{
		Loc:                  p.take("loc", loc, 1, "a finite number", isFinite),
		Correlation:          p.take("correlation", correlation, 0, "in (-1, 1)", func(v float64) bool { return v > -1 && v < 1 }),
		ConditionalPrecision: p.positive("conditional_precision", conditionalPrecision),
		adjacency:            takeNeighbours(p, adjacency),
	}
	n := d.adjacency.Dim(-1)
	if d.Loc.Dim(-1) != n {
		tensor.Fail("CAR", "loc is %s and adj_matrix %s, want n numbers and n×n", d.Loc, d.adjacency)
	}
	d.shape = p.shape(n)
	return d
}

// takeNeighbours registers an adjacency matrix, and validates it as far as it is known at trace time.
func takeNeighbours(p *params, adjacency any) tensor.Value {
	w := p.take("adj_matrix", adjacency, 2, "≥ 0", func(v float64) bool { return v >= 0 && isFinite(v) })
	n := w.Dim(-1)
	if w.Dim(-2) != n {
		tensor.Fail(p.dist, "adj_matrix is %s, want n×n", w)
	}
	if e, ok := tensor.Static(w); ok && w.Rank() == 2 {
		for i := range n {
			neighbours := 0.0
			for j := range n {
				neighbours += e[i*n+j]
				if e[i*n+j] != e[j*n+i] {
					tensor.Fail(p.dist, "adj_matrix is not symmetric: row %d has %v in column %d, row %d has %v in column %d", i, e[i*n+j], j, j, e[j*n+i], i)
				}
			}
			if neighbours == 0 {
				tensor.Fail(p.dist, "row %d of adj_matrix has no neighbour: leave it out, and give it an effect of its own", i)
			}
		}
	}
	return w
}

func (d CARDist) Support() Constraint               { return RealVector }
func (d CARDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// factor returns the Cholesky factor of D - Correlation·W.
func (d CARDist) factor() tensor.Value {
	degree := tensor.Select(onDiagonal(d.event[0]), d.adjacency.Sum(-1).ExpandDims(-1), 0.0)
	return degree.Sub(d.Correlation.ExpandDims(-1).ExpandDims(-1).Mul(d.adjacency)).Cholesky()
}

func (d CARDist) LogProb(x tensor.Value) tensor.Value {
	n := float64(d.event[0])
	l := d.factor()
	square := applyFactor(l, x.Sub(d.Loc), true).Square().Sum(-1).Mul(d.ConditionalPrecision)
	logDet := l.Diagonal().Log().Sum(-1).Add(d.ConditionalPrecision.Log().Mul(n / 2))
	return d.full(square.Mul(-0.5).Add(logDet).Sub(n * halfLog2Pi))
}

func (d CARDist) Sample(k rng.Key, sample ...int) tensor.Value {
	z := solveFactor(d.factor(), k.Normal(d.whole(sample)...), true)
	return z.Mul(d.ConditionalPrecision.Rsqrt().ExpandDims(-1)).Add(d.Loc)
}

// ICARDist is the intrinsic conditional autoregressive (ICAR) distribution: the limit of CAR as the correlation tends
// to 1, on vectors that sum to 0.
type ICARDist struct {
	shape
	Scale, adjacency tensor.Value
}

// ICAR returns the intrinsic conditional autoregressive distribution on a connected graph of n areas. scale > 0 is the
// scale of the differences between neighbours, and adjacency is the symmetric n×n adjacency matrix. Values sum to 0, so
// add an intercept to the model. Source: Besag, York & Mollié (1991).
func ICAR(scale, adjacency any) ICARDist {
	p := newParams("ICAR")
	d := ICARDist{Scale: p.positive("scale", scale), adjacency: takeNeighbours(p, adjacency)}
	d.shape = p.shape(d.adjacency.Dim(-1))
	return d
}

func (d ICARDist) Support() Constraint               { return ZeroSum(1) }
func (d ICARDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// factor returns the Cholesky factor of D - W + 11ᵀ/n, whose determinant is that of D - W on vectors that sum to 0.
func (d ICARDist) factor() tensor.Value {
	n := d.event[0]
	degree := tensor.Select(onDiagonal(n), d.adjacency.Sum(-1).ExpandDims(-1), 0.0)
	return degree.Sub(d.adjacency).Add(1 / float64(n)).Cholesky()
}

// LogProb sums the squared differences between neighbours directly, so that a large common offset costs no precision.
func (d ICARDist) LogProb(x tensor.Value) tensor.Value {
	n := float64(d.event[0])
	differences := x.ExpandDims(-1).Sub(x.ExpandDims(-2)).Square().Mul(d.adjacency).Sum(-2, -1)
	scaled := differences.Mul(0.25).Div(d.Scale.Square()) // each pair is counted twice
	logDet := d.factor().Diagonal().Log().Sum(-1)
	return d.full(logDet.Sub(scaled).Sub(d.Scale.Log().Add(halfLog2Pi).Mul(n - 1)))
}

func (d ICARDist) Sample(k rng.Key, sample ...int) tensor.Value {
	z := solveFactor(d.factor(), k.Normal(d.whole(sample)...), true)
	return z.Sub(z.Mean(-1).ExpandDims(-1)).Mul(d.Scale.ExpandDims(-1))
}
