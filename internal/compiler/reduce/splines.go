package reduce

// This file turns the product of a spline basis with its coefficients into a lookup. Outside the rows the coefficients become
// one polynomial for each piece. A row then needs the number of its piece, its place t there, and Horner's rule, and the
// gradient is a sum for each piece and power of t. That pays where several positions share the rows: each lookup loads a
// vector, and no basis is stored or recomputed.

import (
	"math"
	"math/bits"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// spline is a vector f[rows]: the product of a piecewise polynomial basis with coefficients.
type spline struct {
	*piecewise
	coefficients tensor.Value // f[columns], or f[levels, columns] if each level of a factor has its own curve
	level        tensor.Value // i32[rows]; invalid without a factor
}

// splineOf returns v as a spline, or nil.
func (c *cut) splineOf(v tensor.Value) *spline {
	factors := rowProductFactors(v)
	if factors == nil || c.isFixed(v) || c.inside[v.Node()].axis != 0 {
		return nil
	}
	basis, other := factors[0], factors[1]
	if !c.isFixed(basis) {
		basis, other = other, basis
	}
	if !c.isFixed(basis) || basis.Rank() != 2 {
		return nil
	}
	s := &spline{coefficients: other}
	if other.Rank() == 2 {
		n := other.Node()
		if n.Op != tensor.OpTake || n.Attr.Axis != 0 || n.In[1].Rank() != 1 {
			return nil
		}
		s.coefficients, s.level = n.In[0], n.In[1]
	}
	if s.piecewise = c.piecewiseOf(basis); s.piecewise == nil {
		return nil
	}
	return s
}

// rowProductFactors returns the factors of a vector that is the inner product of each row of a matrix with a vector, or with
// the same row of another matrix. It returns nil for any other Value.
func rowProductFactors(v tensor.Value) []tensor.Value {
	n := v.Node()
	if v.Rank() != 1 {
		return nil
	}
	switch n.Op {
	case tensor.OpDot:
		isLast := func(axes []int, x tensor.Value) bool { return slices.Equal(axes, []int{x.Rank() - 1}) }
		if isLast(n.Attr.Dot.ContractA, n.In[0]) && isLast(n.Attr.Dot.ContractB, n.In[1]) {
			return n.In
		}
	case tensor.OpReduceSum:
		if product := n.In[0]; product.Rank() == 2 && n.Attr.Axis == 1 && product.Node().Op == tensor.OpMul {
			return product.Node().In
		}
	}
	return nil
}

// isSplineStep reports whether n lies between the covariate of a spline and its basis, so that it needs no column.
func (c *cut) isSplineStep(n *tensor.Node) bool {
	for _, s := range c.splines {
		if slices.Contains(s.steps, n) {
			return true
		}
	}
	return false
}

// levels returns the number of curves.
func (s *spline) levels() int { return s.coefficients.Size() / s.powers[0].Shape[1] }

// paysFor reports whether the table of polynomials takes less work than the product with a basis of some rows.
func (s *spline) paysFor(rows int) bool { return s.levels()*s.pieces()*len(s.powers) <= rows }

// lookUp returns the spline in each row.
func (e *rowEmission) lookUp(s *spline) tensor.Value {
	piece, t := s.locate(e.row(s.x))
	if s.level.IsValid() {
		piece = e.row(s.level).Clamp(0, s.levels()-1).Mul(s.pieces()).Add(piece)
	}
	coefficients := e.env[s.coefficients].Reshape(s.levels(), -1)
	var sum tensor.Value
	for _, power := range slices.Backward(s.powers) {
		matrix := tensor.Lift(tensor.ArrayOf(coefficients.DType(), power.Shape, power.Float64s()))
		term := coefficients.MatMul(matrix.Transpose()).Reshape(-1).At(piece)
		if sum.IsValid() {
			term = term.Add(sum.Mul(t))
		}
		sum = term
	}
	return sum
}

// maxCompared is the most breaks with which a row is compared one by one. Those comparisons are vector instructions, and
// take about as long as the gathers of a binary search among as many.
const maxCompared = 16

// locate returns the piece i32[rows] that each element of x is in, and its t there.
func (p *piecewise) locate(x tensor.Value) (piece, t tensor.Value) {
	n := len(p.breaks)
	scale := 1 / p.unit()
	if p.isUniform() {
		place := x.Sub(p.breaks[0]).Mul(scale)
		whole := place.Floor().Clamp(-1.0, float64(n-1))
		return whole.Add(1.0).Convert(tensor.I32), place.Sub(whole.Max(0.0))
	}
	origins := p.covariateByPiece()[0].Float64s()
	origin := tensor.In(x, tensor.Lift(tensor.ArrayOf(x.DType(), []int{n + 1}, origins)))
	if n <= maxCompared {
		count := tensor.ZerosLike(x)
		for i, at := range p.breaks {
			count = tensor.Select(x.Ge(at), float64(i+1), count)
		}
		piece = count.Convert(tensor.I32)
	} else {
		piece = tensor.ZerosLike(x).Convert(tensor.I32)
		for step := 1 << (bits.Len(uint(n)) - 1); step > 0; step /= 2 {
			further := piece.Add(step).Min(n)
			piece = tensor.Select(x.Ge(origin.At(further)), further, piece)
		}
	}
	return piece, x.Sub(origin.At(piece)).Mul(scale)
}

// isUniform reports whether the breaks are evenly spaced, up to rounding.
func (p *piecewise) isUniform() bool {
	for i, at := range p.breaks {
		if math.Abs(p.breaks[0]+float64(float64(i)*p.unit())-at) > p.resolution() {
			return false
		}
	}
	return true
}
