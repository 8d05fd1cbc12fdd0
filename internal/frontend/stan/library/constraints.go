package library

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Sets that arguments can be required to lie in, besides the constrained types of the language.
const (
	Positive    = "positive" // includes 0, to which a positive value may underflow
	Probability = "between 0 and 1"
	symmetric   = "symmetric"
	triangular  = "lower triangular"
)

// constraintTransform is a constraint together with Stan's transform to it (Stan Reference Manual, "Constraint
// Transforms"). The unconstrained parameters and the Jacobian are therefore the same as in Stan.
type constraintTransform struct {
	name                 string
	unconstrained, event []int // shapes of an unconstrained and a constrained value
	forward, inverse     func(x tensor.Value) tensor.Value
	jacobian             func(u, x tensor.Value) tensor.Value
	check                func(x tensor.Value) tensor.Value
}

func (c *constraintTransform) Check(x tensor.Value) tensor.Value { return c.check(x) }
func (c *constraintTransform) EventDim() int                     { return len(c.event) }
func (*constraintTransform) Discrete() bool                      { return false }
func (c *constraintTransform) String() string                    { return c.name }

// Bijector implements dist.Bijectable.
func (c *constraintTransform) Bijector() dist.Bijector { return c }

func (c *constraintTransform) Forward(u tensor.Value) tensor.Value { return c.forward(u) }
func (c *constraintTransform) Inverse(x tensor.Value) tensor.Value { return c.inverse(x) }
func (c *constraintTransform) LogAbsDetJacobian(u, x tensor.Value) tensor.Value {
	return c.jacobian(u, x)
}
func (c *constraintTransform) DomainDim() int                        { return len(c.unconstrained) }
func (c *constraintTransform) CodomainDim() int                      { return len(c.event) }
func (c *constraintTransform) Image(dist.Constraint) dist.Constraint { return c }

func (c *constraintTransform) ConstrainedShape(u []int) []int {
	return slices.Concat(u[:len(u)-len(c.unconstrained)], c.event)
}
func (c *constraintTransform) UnconstrainedShape(x []int) []int {
	return slices.Concat(x[:len(x)-len(c.event)], c.unconstrained)
}

// Bijector returns the constraining transform of a constraint.
func Bijector(c dist.Constraint) dist.Bijector {
	b, err := dist.BijectTo(c)
	if err != nil {
		values.Fail("%v", err)
	}
	return b
}

// LogJacobian returns the log absolute Jacobian determinant of b at the unconstrained value u.
func LogJacobian(b dist.Bijector, u tensor.Value) tensor.Value {
	return b.LogAbsDetJacobian(u, b.Forward(u))
}

// Constraint returns the constraint of a type such as simplex. Its sizes are the trailing dimensions of shape.
func Constraint(name string, shape []int) dist.Constraint {
	n := shape[len(shape)-1]
	switch name {
	case "ordered":
		return dist.Ordered
	case "positive_ordered":
		return dist.PositiveOrdered
	case "cholesky_factor_corr":
		return dist.CorrCholesky
	case "unit_vector":
		b := dist.UnitVector.Bijector()
		return &constraintTransform{name, []int{n}, []int{n}, b.Forward, b.Inverse, b.LogAbsDetJacobian, func(x tensor.Value) tensor.Value { return nearZero(x.Square().Sum(-1).Sub(1.0)) }}
	case "sum_to_zero_vector":
		return &constraintTransform{name, []int{n - 1}, []int{n}, sumToZero, sumToZeroInverse, func(_, x tensor.Value) tensor.Value { return tensor.ZerosLike(x.Sum(-1)) }, dist.ZeroSum(1).Check}
	case "simplex":
		return simplex(n)
	}
	return matrixConstraint(name, shape[len(shape)-2], n)
}

func matrixConstraint(name string, m, n int) dist.Constraint {
	switch name {
	case "sum_to_zero_matrix":
		return &constraintTransform{name, []int{m - 1, n - 1}, []int{m, n},
			alongRowsAndColumns(func(u tensor.Value) tensor.Value { return rolled(sumToZero(u), 1) }), // Stan puts the first row and column last
			alongRowsAndColumns(func(x tensor.Value) tensor.Value { return sumToZeroInverse(rolled(x, x.Dim(-1)-1)) }),
			func(_, x tensor.Value) tensor.Value { return tensor.ZerosLike(x.Sum(-2, -1)) }, dist.ZeroSum(2).Check}
	case "row_stochastic_matrix":
		return simplex(n)
	case "column_stochastic_matrix":
		c := simplex(m)
		return &constraintTransform{name, []int{m - 1, n}, []int{m, n}, byColumns(c.forward), byColumns(c.inverse),
			func(u, x tensor.Value) tensor.Value { return c.jacobian(transposed(u), transposed(x)).Sum(-1) }, func(x tensor.Value) tensor.Value { return c.check(transposed(x)).All(-1) }}
	case "corr_matrix":
		return corrMatrix(n)
	case "cov_matrix":
		c := choleskyFactorCov(n, n)
		return &constraintTransform{name, c.unconstrained, c.event, func(u tensor.Value) tensor.Value { l := c.forward(u); return l.MatMul(transposed(l)) },
			func(x tensor.Value) tensor.Value { return c.inverse(x.Cholesky()) },
			func(u, _ tensor.Value) tensor.Value {
				return u.Take(diagonalOffsets(n), -1).Mul(tensor.Sub(float64(n+1), tensor.Iota(tensor.I32, 0, n).Float())).Sum(-1).Add(float64(n) * math.Ln2)
			}, dist.PositiveDefinite.Check}
	}
	if m < n {
		values.Fail("a cholesky_factor_cov has no more columns than rows, and this is %d × %d", m, n)
	}
	return choleskyFactorCov(m, n)
}

func transposed(x tensor.Value) tensor.Value { return x.SwapAxes(-1, -2) }

// nearZero reports whether x is 0 within Stan's tolerance, or within a looser one for float32.
func nearZero(x tensor.Value) tensor.Value {
	if x.DType() == tensor.F32 {
		return x.Abs().Le(1e-4)
	}
	return x.Abs().Le(1e-8)
}

func byColumns(f func(tensor.Value) tensor.Value) func(tensor.Value) tensor.Value {
	return func(x tensor.Value) tensor.Value { return transposed(f(transposed(x))) }
}

func alongRowsAndColumns(f func(tensor.Value) tensor.Value) func(tensor.Value) tensor.Value {
	return func(x tensor.Value) tensor.Value { return byColumns(f)(f(x)) }
}

// rolled moves the first n elements of the last axis to its end.
func rolled(x tensor.Value, n int) tensor.Value {
	if x.Dim(-1) == 1 {
		return x
	}
	return tensor.Concat(-1, x.Slice(-1, n, x.Dim(-1)), x.Slice(-1, 0, n))
}

// helmert returns i = 1 … n and 1/√(i(i+1)).
func helmert(n int) (i, scale tensor.Value) {
	i = tensor.Iota(tensor.I32, 0, n).Float().Add(1.0)
	return i, i.Mul(i.Add(1.0)).Sqrt().Reciprocal()
}

// sumToZero returns the zero-sum vector whose coordinates in the Helmert basis are u. It has one more element than u.
func sumToZero(u tensor.Value) tensor.Value {
	zero := tensor.In(u, 0.0).BroadcastTo(slices.Concat(u.Shape()[:u.Rank()-1], []int{1})...)
	if u.Dim(-1) == 0 {
		return zero
	}
	i, scale := helmert(u.Dim(-1))
	w := u.Mul(scale)
	return tensor.Concat(-1, w.ReverseCumsum(-1), zero).Sub(tensor.Concat(-1, zero, w.Mul(i)))
}

// sumToZeroInverse returns the coordinates of x in the Helmert basis. They do not depend on the mean of x.
func sumToZeroInverse(x tensor.Value) tensor.Value {
	n := x.Dim(-1) - 1
	if n == 0 {
		return x.Slice(-1, 0, 0)
	}
	i, scale := helmert(n)
	return x.Slice(-1, 0, n).Cumsum(-1).Sub(x.Slice(-1, 1, n+1).Mul(i)).Mul(scale)
}

// simplex returns the simplex constraint, whose transform is the inverse isometric log ratio.
func simplex(n int) *constraintTransform {
	return &constraintTransform{"simplex", []int{n - 1}, []int{n}, func(u tensor.Value) tensor.Value { return sumToZero(u).Softmax(-1) },
		func(x tensor.Value) tensor.Value { return sumToZeroInverse(x.Log()) },
		func(u, _ tensor.Value) tensor.Value {
			return sumToZero(u).LogSumExp(-1).Mul(-float64(n)).Add(tensor.In(u, float64(n)).Log().Mul(0.5))
		}, dist.Simplex.Check}
}

// diagonalOffsets returns the offsets of the diagonal in a lower triangle that is packed row by row.
func diagonalOffsets(n int) []int32 {
	out := make([]int32, n)
	for i := range out {
		out[i] = int32(i*(i+1)/2 + i)
	}
	return out
}

// choleskyFactorCov returns the constraint of lower triangular m × n matrices with a positive diagonal. The
// unconstrained parameters are the elements row by row, with the diagonal on the log scale.
func choleskyFactorCov(m, n int) *constraintTransform {
	from := make([]int32, m*n) // the unconstrained index of each element
	var places []int32         // its inverse
	for i := range m {
		for j := range min(i+1, n) {
			from[i*n+j], places = int32(len(places)), append(places, int32(i*n+j))
		}
	}
	row, column := tensor.Iota(tensor.I32, 0, m, n), tensor.Iota(tensor.I32, 1, m, n)
	return &constraintTransform{"cholesky_factor_cov", []int{len(places)}, []int{m, n}, func(u tensor.Value) tensor.Value {
		x := u.Take(from, -1).Reshape(slices.Concat(u.Shape()[:u.Rank()-1], []int{m, n})...)
		return tensor.Select(row.Eq(column), x.Exp(), x.Tril(0))
	}, func(x tensor.Value) tensor.Value {
		return tensor.Select(row.Eq(column), x.Log(), x).Reshape(slices.Concat(x.Shape()[:x.Rank()-2], []int{m * n})...).Take(places, -1)
	}, func(u, _ tensor.Value) tensor.Value { return u.Take(diagonalOffsets(n), -1).Sum(-1) },
		func(x tensor.Value) tensor.Value {
			return x.Eq(x.Tril(0)).All(-2, -1).And(x.Diagonal().Gt(0.0).All(-1))
		}}
}

// corrMatrix returns the constraint of correlation matrices. drey orders the partial correlations by row and Stan by
// column, so they are permuted.
func corrMatrix(n int) dist.Constraint {
	if n < 4 {
		return dist.CorrMatrix
	}
	var order []int
	for i := range n {
		for j := range i {
			order = append(order, j*n-j*(j+1)/2+i-j-1)
		}
	}
	b := dist.Compose(dist.PermuteTransform(order...), Bijector(dist.CorrMatrix))
	return &constraintTransform{"corr_matrix", []int{len(order)}, []int{n, n}, b.Forward, b.Inverse, b.LogAbsDetJacobian, dist.CorrMatrix.Check}
}

// Affine returns the real line with the transform offset + multiplier·u. nil stands for an offset of 0 or a multiplier
// of 1.
func Affine(s *values.State, offset, multiplier *values.Value) dist.Constraint {
	return affine(s.Tensor(cmp.Or(offset, values.Real(0))), s.Tensor(cmp.Or(multiplier, values.Real(1))))
}

func affine(offset, multiplier tensor.Value) dist.Constraint {
	return &constraintTransform{"real", nil, nil, func(u tensor.Value) tensor.Value { return offset.Add(u.Mul(multiplier)) },
		func(x tensor.Value) tensor.Value { return x.Sub(offset).Div(multiplier) },
		func(u, _ tensor.Value) tensor.Value { return tensor.In(u, multiplier).Log().BroadcastTo(u.Shape()...) }, tensor.Value.IsFinite}
}

// Bounds returns the constraint of lower and upper bounds. A nil or infinite bound is ignored.
func Bounds(s *values.State, low, high *values.Value) dist.Constraint {
	infinite := func(x float64) bool { return math.IsInf(x, 0) }
	low, high = cmp.Or(low, values.Real(math.Inf(-1))), cmp.Or(high, values.Real(math.Inf(1)))
	none := func(v *values.Value, sign int) bool {
		return v.Known() && !slices.ContainsFunc(v.Numbers, func(x float64) bool { return !math.IsInf(x, sign) })
	}
	switch below, above := !none(low, -1), !none(high, 1); {
	case below && slices.ContainsFunc(low.Numbers, infinite), above && slices.ContainsFunc(high.Numbers, infinite):
		return possiblyInfiniteBounds(s.Tensor(low), s.Tensor(high))
	case below && above:
		return dist.Interval(s.Tensor(low), s.Tensor(high))
	case below && low.Known() && len(low.Shape) == 0 && low.Numbers[0] == 0:
		return dist.Positive
	case below:
		return dist.GreaterThanEq(s.Tensor(low))
	case above:
		return dist.LessThanEq(s.Tensor(high))
	}
	return dist.Real
}

// possiblyInfiniteBounds is Bounds for bounds of which some elements may be infinite.
func possiblyInfiniteBounds(low, high tensor.Value) dist.Constraint {
	choose := func(x, both, below, above, none tensor.Value) tensor.Value {
		l, h := tensor.In(x, low).IsFinite(), tensor.In(x, high).IsFinite()
		return tensor.Select(l, tensor.Select(h, both, below), tensor.Select(h, above, none))
	}
	return &constraintTransform{"within its bounds", nil, nil,
		func(u tensor.Value) tensor.Value {
			return choose(u, low.Add(high.Sub(low).Mul(u.Sigmoid())), low.Add(u.Exp()), high.Sub(u.Exp()), u)
		},
		func(x tensor.Value) tensor.Value {
			up, down := x.Sub(low).Log(), high.Sub(x).Log()
			return choose(x, up.Sub(down), up, down, x)
		},
		func(u, _ tensor.Value) tensor.Value {
			return choose(u, tensor.In(u, high).Sub(low).Log().Sub(u.Softplus()).Sub(u.Neg().Softplus()), u, u, tensor.ZerosLike(u))
		}, func(x tensor.Value) tensor.Value { return x.Ge(low).And(x.Le(high)) }}
}

// Contains returns whether a value, or every value in an array, lies in a set: a constrained type, or a set that
// Distribution.RequiredSets returns.
func Contains(s *values.State, set string, v *values.Value) *values.Value {
	if v.Size() == 0 {
		return values.Bool(true)
	}
	if set == Positive || set == Probability {
		outside := s.Binary("<", v, values.Real(0))
		if set == Probability {
			outside = s.Binary("+", outside, s.Binary(">", v, values.Real(1)))
		}
		return s.Binary("==", s.Sum(outside.As(syntax.ArrayOf(syntax.Of(syntax.Int), len(v.Shape)))), values.Int(0))
	}
	return s.Batched([]*values.Value{v}, syntax.Of(syntax.Int), nil, func(x []tensor.Value) tensor.Value {
		var inside tensor.Value
		switch y := x[0]; set {
		case symmetric:
			inside = nearZero(y.Sub(transposed(y)).Div(y.Abs().Max(1.0)))
		case triangular:
			inside = y.Eq(y.Tril(0))
		default:
			inside = Constraint(set, v.Shape).Check(y)
		}
		if x[0].Rank() > len(v.Shape) {
			return inside.Reshape(inside.Dim(0), -1).All(-1)
		}
		return inside.Reshape(-1).All()
	})
}

// Implies reports whether all values of a constrained type, or of a set, lie in another set.
func Implies(typ, set string) bool {
	return typ == set || (typ == Probability || typ == "simplex") && (set == Positive || set == Probability) ||
		typ == "positive_ordered" && set == "ordered" || (typ == "cov_matrix" || typ == "corr_matrix") && set == symmetric ||
		strings.HasPrefix(typ, "cholesky") && set == triangular
}

// Describe returns a phrase for a set that can follow "is not".
func Describe(set string) string {
	if set == "simplex" || set == "corr_matrix" {
		return "a " + set
	}
	return set
}
