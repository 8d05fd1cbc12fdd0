package library

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Sets that arguments have to be in, beside the types of the language.
const (
	Positive    = "positive" // or 0, to which what is positive may be rounded
	Probability = "between 0 and 1"
	symmetric   = "symmetric"
	triangular  = "lower triangular"
)

// mapped is a set with Stan's map to it: chains move the numbers that Stan's do, and the log density has the same Jacobian. The maps are those of Stan's
// reference manual, "Constraint transforms".
type mapped struct {
	name             string
	free, event      []int // the shapes of what chains move, and of a value
	forward, inverse func(x tensor.Value) tensor.Value
	jacobian         func(u, x tensor.Value) tensor.Value
	check            func(x tensor.Value) tensor.Value
}

func (c *mapped) Check(x tensor.Value) tensor.Value { return c.check(x) }
func (c *mapped) EventDim() int                     { return len(c.event) }
func (*mapped) Discrete() bool                      { return false }
func (c *mapped) String() string                    { return c.name }

// Bijector is for dist.Bijectable.
func (c *mapped) Bijector() dist.Bijector { return c }

func (c *mapped) Forward(u tensor.Value) tensor.Value              { return c.forward(u) }
func (c *mapped) Inverse(x tensor.Value) tensor.Value              { return c.inverse(x) }
func (c *mapped) LogAbsDetJacobian(u, x tensor.Value) tensor.Value { return c.jacobian(u, x) }
func (c *mapped) DomainDim() int                                   { return len(c.free) }
func (c *mapped) CodomainDim() int                                 { return len(c.event) }
func (c *mapped) Image(dist.Constraint) dist.Constraint            { return c }

func (c *mapped) ConstrainedShape(u []int) []int {
	return slices.Concat(u[:len(u)-len(c.free)], c.event)
}
func (c *mapped) UnconstrainedShape(x []int) []int {
	return slices.Concat(x[:len(x)-len(c.event)], c.free)
}

// Bijector returns the map from the numbers that chains move to a set of this package.
func Bijector(c dist.Constraint) dist.Bijector {
	b, err := dist.BijectTo(c)
	if err != nil {
		lanes.Fail("%v", err)
	}
	return b
}

// LogJacobian returns the log determinant of a map at u.
func LogJacobian(b dist.Bijector, u tensor.Value) tensor.Value {
	return b.LogAbsDetJacobian(u, b.Forward(u))
}

// Set returns that of a type such as simplex, for values whose shape ends as given.
func Set(name string, shape []int) dist.Constraint {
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
		return &mapped{name, []int{n}, []int{n}, b.Forward, b.Inverse, b.LogAbsDetJacobian, func(x tensor.Value) tensor.Value { return small(x.Square().Sum(-1).Sub(1.0)) }}
	case "sum_to_zero_vector":
		return &mapped{name, []int{n - 1}, []int{n}, centred, uncentred, func(_, x tensor.Value) tensor.Value { return tensor.ZerosLike(x.Sum(-1)) }, dist.ZeroSum(1).Check}
	case "simplex":
		return simplex(n)
	}
	return matrixSet(name, shape[len(shape)-2], n)
}

func matrixSet(name string, m, n int) dist.Constraint {
	switch name {
	case "sum_to_zero_matrix":
		return &mapped{name, []int{m - 1, n - 1}, []int{m, n},
			bothWays(func(u tensor.Value) tensor.Value { return rolled(centred(u), 1) }), // Stan's has the first row and column last
			bothWays(func(x tensor.Value) tensor.Value { return uncentred(rolled(x, x.Dim(-1)-1)) }),
			func(_, x tensor.Value) tensor.Value { return tensor.ZerosLike(x.Sum(-2, -1)) }, dist.ZeroSum(2).Check}
	case "row_stochastic_matrix":
		return simplex(n)
	case "column_stochastic_matrix":
		c := simplex(m)
		return &mapped{name, []int{m - 1, n}, []int{m, n}, byColumns(c.forward), byColumns(c.inverse),
			func(u, x tensor.Value) tensor.Value { return c.jacobian(swapped(u), swapped(x)).Sum(-1) }, func(x tensor.Value) tensor.Value { return c.check(swapped(x)).All(-1) }}
	case "corr_matrix":
		return correlations(n)
	case "cov_matrix":
		c := lowerFactor(n, n)
		return &mapped{name, c.free, c.event, func(u tensor.Value) tensor.Value { l := c.forward(u); return l.MatMul(swapped(l)) },
			func(x tensor.Value) tensor.Value { return c.inverse(x.Cholesky()) },
			func(u, _ tensor.Value) tensor.Value {
				return u.Take(diagonalPlaces(n), -1).Mul(tensor.Sub(float64(n+1), tensor.Iota(tensor.I32, 0, n).Float())).Sum(-1).Add(float64(n) * math.Ln2)
			}, dist.PositiveDefinite.Check}
	}
	if m < n {
		lanes.Fail("a cholesky_factor_cov has no more columns than rows, and this is %d × %d", m, n)
	}
	return lowerFactor(m, n)
}

func swapped(x tensor.Value) tensor.Value { return x.SwapAxes(-1, -2) }

// small reports whether numbers are 0 within Stan's tolerance, or within that of floats of 32 bits.
func small(x tensor.Value) tensor.Value {
	if x.DType() == tensor.F32 {
		return x.Abs().Le(1e-4)
	}
	return x.Abs().Le(1e-8)
}

func byColumns(f func(tensor.Value) tensor.Value) func(tensor.Value) tensor.Value {
	return func(x tensor.Value) tensor.Value { return swapped(f(swapped(x))) }
}

func bothWays(f func(tensor.Value) tensor.Value) func(tensor.Value) tensor.Value {
	return func(x tensor.Value) tensor.Value { return byColumns(f)(f(x)) }
}

// rolled returns vectors with their first n elements behind the others.
func rolled(x tensor.Value, n int) tensor.Value {
	if x.Dim(-1) == 1 {
		return x
	}
	return tensor.Concat(-1, x.Slice(-1, n, x.Dim(-1)), x.Slice(-1, 0, n))
}

// helmert returns 1 … n, and 1/√(i(i+1)) of each.
func helmert(n int) (i, scale tensor.Value) {
	i = tensor.Iota(tensor.I32, 0, n).Float().Add(1.0)
	return i, i.Mul(i.Add(1.0)).Sqrt().Reciprocal()
}

// centred returns the vectors of one element more that sum to 0 and have the coordinates u in Helmert's basis.
func centred(u tensor.Value) tensor.Value {
	zero := tensor.In(u, 0.0).BroadcastTo(slices.Concat(u.Shape()[:u.Rank()-1], []int{1})...)
	if u.Dim(-1) == 0 {
		return zero
	}
	i, scale := helmert(u.Dim(-1))
	w := u.Mul(scale)
	return tensor.Concat(-1, w.ReverseCumsum(-1), zero).Sub(tensor.Concat(-1, zero, w.Mul(i)))
}

// uncentred returns the coordinates in that basis, which the mean of x doesn't change.
func uncentred(x tensor.Value) tensor.Value {
	n := x.Dim(-1) - 1
	if n == 0 {
		return x.Slice(-1, 0, 0)
	}
	i, scale := helmert(n)
	return x.Slice(-1, 0, n).Cumsum(-1).Sub(x.Slice(-1, 1, n+1).Mul(i)).Mul(scale)
}

// simplex is the inverse of the isometric log ratio.
func simplex(n int) *mapped {
	return &mapped{"simplex", []int{n - 1}, []int{n}, func(u tensor.Value) tensor.Value { return centred(u).Softmax(-1) },
		func(x tensor.Value) tensor.Value { return uncentred(x.Log()) },
		func(u, _ tensor.Value) tensor.Value {
			return centred(u).LogSumExp(-1).Mul(-float64(n)).Add(tensor.In(u, float64(n)).Log().Mul(0.5))
		}, dist.Simplex.Check}
}

// diagonalPlaces returns those of the diagonal among the elements of a lower triangle, row by row.
func diagonalPlaces(n int) []int32 {
	out := make([]int32, n)
	for i := range out {
		out[i] = int32(i*(i+1)/2 + i)
	}
	return out
}

// lowerFactor is the m × n matrices with nothing above a positive diagonal. Chains move their elements row by row, those of the diagonal as logarithms.
func lowerFactor(m, n int) *mapped {
	from := make([]int32, m*n) // what chains move for each element
	var places []int32         // the other way
	for i := range m {
		for j := range min(i+1, n) {
			from[i*n+j], places = int32(len(places)), append(places, int32(i*n+j))
		}
	}
	row, column := tensor.Iota(tensor.I32, 0, m, n), tensor.Iota(tensor.I32, 1, m, n)
	return &mapped{"cholesky_factor_cov", []int{len(places)}, []int{m, n}, func(u tensor.Value) tensor.Value {
		x := u.Take(from, -1).Reshape(slices.Concat(u.Shape()[:u.Rank()-1], []int{m, n})...)
		return tensor.Select(row.Eq(column), x.Exp(), x.Tril(0))
	}, func(x tensor.Value) tensor.Value {
		return tensor.Select(row.Eq(column), x.Log(), x).Reshape(slices.Concat(x.Shape()[:x.Rank()-2], []int{m * n})...).Take(places, -1)
	}, func(u, _ tensor.Value) tensor.Value { return u.Take(diagonalPlaces(n), -1).Sum(-1) },
		func(x tensor.Value) tensor.Value {
			return x.Eq(x.Tril(0)).All(-2, -1).And(x.Diagonal().Gt(0.0).All(-1))
		}}
}

// correlations are drey's own, whose partial correlations go by rows, in the order of columns.
func correlations(n int) dist.Constraint {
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
	return &mapped{"corr_matrix", []int{len(order)}, []int{n, n}, b.Forward, b.Inverse, b.LogAbsDetJacobian, dist.CorrMatrix.Check}
}

// Affine returns all numbers, as offset + multiplier·u of the u that chains move. nil stands for 0 and for 1.
func Affine(s *lanes.Space, offset, multiplier *lanes.Value) dist.Constraint {
	return affine(s.Tensor(cmp.Or(offset, lanes.Number(0))), s.Tensor(cmp.Or(multiplier, lanes.Number(1))))
}

func affine(offset, multiplier tensor.Value) dist.Constraint {
	return &mapped{"real", nil, nil, func(u tensor.Value) tensor.Value { return offset.Add(u.Mul(multiplier)) },
		func(x tensor.Value) tensor.Value { return x.Sub(offset).Div(multiplier) },
		func(u, _ tensor.Value) tensor.Value { return tensor.In(u, multiplier).Log().BroadcastTo(u.Shape()...) }, tensor.Value.IsFinite}
}

// Bounds returns the numbers between two bounds. One that is nil or infinite limits nothing.
func Bounds(s *lanes.Space, low, high *lanes.Value) dist.Constraint {
	infinite := func(x float64) bool { return math.IsInf(x, 0) }
	low, high = cmp.Or(low, lanes.Number(math.Inf(-1))), cmp.Or(high, lanes.Number(math.Inf(1)))
	none := func(v *lanes.Value, sign int) bool {
		return v.Known() && !slices.ContainsFunc(v.Numbers, func(x float64) bool { return !math.IsInf(x, sign) })
	}
	switch below, above := !none(low, -1), !none(high, 1); {
	case below && slices.ContainsFunc(low.Numbers, infinite), above && slices.ContainsFunc(high.Numbers, infinite):
		return anyBounds(s.Tensor(low), s.Tensor(high))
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

// anyBounds is Bounds where some elements of them may be infinite.
func anyBounds(low, high tensor.Value) dist.Constraint {
	choose := func(x, both, below, above, none tensor.Value) tensor.Value {
		l, h := tensor.In(x, low).IsFinite(), tensor.In(x, high).IsFinite()
		return tensor.Select(l, tensor.Select(h, both, below), tensor.Select(h, above, none))
	}
	return &mapped{"within its bounds", nil, nil,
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

// Inside returns whether a value, or all of an array of them, is in a set: that of a type, or one that Distribution.Sets returns.
func Inside(s *lanes.Space, set string, v *lanes.Value) *lanes.Value {
	if v.Size() == 0 {
		return lanes.Truth(true)
	}
	if set == Positive || set == Probability {
		outside := s.Binary("<", v, lanes.Number(0))
		if set == Probability {
			outside = s.Binary("+", outside, s.Binary(">", v, lanes.Number(1)))
		}
		return s.Binary("==", s.Sum(outside.As(syntax.ArrayOf(syntax.Of(syntax.Int), len(v.Shape)))), lanes.Whole(0))
	}
	return s.Together([]*lanes.Value{v}, syntax.Of(syntax.Int), nil, func(x []tensor.Value) tensor.Value {
		var inside tensor.Value
		switch y := x[0]; set {
		case symmetric:
			inside = small(y.Sub(swapped(y)).Div(y.Abs().Max(1.0)))
		case triangular:
			inside = y.Eq(y.Tril(0))
		default:
			inside = Set(set, v.Shape).Check(y)
		}
		if x[0].Rank() > len(v.Shape) {
			return inside.Reshape(inside.Dim(0), -1).All(-1)
		}
		return inside.Reshape(-1).All()
	})
}

// Implies reports whether values of a type are in a set.
func Implies(typ, set string) bool {
	return typ == set || (typ == Probability || typ == "simplex") && (set == Positive || set == Probability) ||
		typ == "positive_ordered" && set == "ordered" || (typ == "cov_matrix" || typ == "corr_matrix") && set == symmetric ||
		strings.HasPrefix(typ, "cholesky") && set == triangular
}

// Describe returns what values of a set are, for messages.
func Describe(set string) string {
	if set == "simplex" || set == "corr_matrix" {
		return "a " + set
	}
	return set
}
