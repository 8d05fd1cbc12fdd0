package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MatrixNormalDist is the distribution of Loc + A·Z·Bᵀ for an n×k matrix Z of standard normal variables.
type MatrixNormalDist struct {
	shape
	Loc, RowTril, ColumnTril tensor.Value
}

// MatrixNormal returns the matrix normal distribution of n×k matrices with mean loc. scaleTrilRow (n×n) and
// scaleTrilColumn (k×k) are the lower Cholesky factors of the row and column covariances.
func MatrixNormal(loc, scaleTrilRow, scaleTrilColumn any) MatrixNormalDist {
	p := newParams("MatrixNormal")
	d := MatrixNormalDist{
		Loc: p.take("loc", loc, 2, "a finite number", isFinite), RowTril: p.take("scale_tril_row", scaleTrilRow, 2, "a finite number", isFinite),
		ColumnTril: p.take("scale_tril_column", scaleTrilColumn, 2, "a finite number", isFinite),
	}
	n, k := d.Loc.Dim(-2), d.Loc.Dim(-1)
	if d.RowTril.Dim(-1) != n || d.RowTril.Dim(-2) != n || d.ColumnTril.Dim(-1) != k || d.ColumnTril.Dim(-2) != k {
		tensor.Fail("MatrixNormal", "loc is %s, scale_tril_row %s and scale_tril_column %s, want n×k, n×n and k×k", d.Loc, d.RowTril, d.ColumnTril)
	}
	d.shape = p.shape(n, k)
	return d
}

func (d MatrixNormalDist) Support() Constraint               { return RealMatrix }
func (d MatrixNormalDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d MatrixNormalDist) LogProb(x tensor.Value) tensor.Value {
	n, k := float64(d.event[0]), float64(d.event[1])
	z := solveMatrix(d.ColumnTril, solveMatrix(d.RowTril, x.Sub(d.Loc)).SwapAxes(-1, -2))
	logDet := d.RowTril.Diagonal().Log().Sum(-1).Mul(k).Add(d.ColumnTril.Diagonal().Log().Sum(-1).Mul(n))
	return d.full(squares(z).Add(logDet).Add(n * k * halfLog2Pi).Neg())
}

func (d MatrixNormalDist) Sample(k rng.Key, sample ...int) tensor.Value {
	z := k.Normal(d.whole(sample)...)
	return d.RowTril.MatMul(z).MatMul(d.ColumnTril.SwapAxes(-1, -2)).Add(d.Loc)
}

func (d MatrixNormalDist) Mean() tensor.Value { return d.filled(d.Loc) }
func (d MatrixNormalDist) Variance() tensor.Value {
	row, column := d.RowTril.Square().Sum(-1), d.ColumnTril.Square().Sum(-1)
	return d.filled(row.ExpandDims(-1).Mul(column.ExpandDims(-2)))
}
