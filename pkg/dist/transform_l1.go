package dist

import (
	"github.com/drey-sampler/drey/pkg/tensor"
)

// L1Ball is the set of vectors whose absolute values sum to at most 1, and Sphere is the set of unit vectors. Sphere
// has no bijector, so use UnitVector for a latent site.
var (
	L1Ball Constraint = l1Ball{}
	Sphere Constraint = sphere{}
)

type l1Ball struct{}

func (l1Ball) Check(x tensor.Value) tensor.Value { return x.Abs().Sum(-1).Le(1 + sumTolerance) }
func (l1Ball) EventDim() int                     { return 1 }
func (l1Ball) Discrete() bool                    { return false }
func (l1Ball) String() string                    { return "a vector whose absolute values add up to 1 at most" }
func (l1Ball) Bijector() Bijector                { return L1BallTransform }

type sphere struct{}

func (sphere) Check(x tensor.Value) tensor.Value { return nearZero(x.Square().Sum(-1).Sub(1.0)) }
func (sphere) EventDim() int                     { return 1 }
func (sphere) Discrete() bool                    { return false }
func (sphere) String() string                    { return "a vector of length 1" }

// L1BallTransform maps vectors into the L1 ball by stick breaking: |x_i| is the fraction |tanh u_i| of the length that
// the earlier entries leave.
var L1BallTransform Bijector = l1BallTransform{}

type l1BallTransform struct{ vectors }

func (l1BallTransform) Image(Constraint) Constraint { return L1Ball }

// logLeft returns the log of the stick length that remains before each entry, using 1 - |tanh u| = 2/(1 + exp 2|u|).
func logLeft(u tensor.Value) tensor.Value {
	return shifted(u.Abs().Mul(2.0).Softplus().Neg().Add(log2).Cumsum(-1))
}

func (l1BallTransform) Forward(u tensor.Value) tensor.Value { return u.Tanh().Mul(logLeft(u).Exp()) }

func (l1BallTransform) Inverse(x tensor.Value) tensor.Value {
	left := shifted(x.Abs().Cumsum(-1)).Neg().Add(1.0)
	part := x.Div(left)
	return part.Log1p().Sub(part.Neg().Log1p()).Mul(0.5)
}

func (l1BallTransform) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	return logSech2(u).Add(logLeft(u)).Sum(-1)
}

// SimplexToOrderedTransform maps K probabilities to the K-1 cutpoints at which an ordered logistic outcome with
// predictor anchor has those probabilities. A Dirichlet prior on the probabilities thus induces a prior on the
// cutpoints.
func SimplexToOrderedTransform(anchor any) Bijector {
	p := newParams("SimplexToOrderedTransform")
	return simplexToOrdered{anchor: p.real("anchor", anchor)}
}

type simplexToOrdered struct {
	vectors
	anchor tensor.Value
}

func (simplexToOrdered) ConstrainedShape(u []int) []int   { return resized(u, u[len(u)-1]-1) }
func (simplexToOrdered) UnconstrainedShape(x []int) []int { return resized(x, x[len(x)-1]+1) }
func (simplexToOrdered) Image(Constraint) Constraint      { return Ordered }

// sums returns the total probability below and above each cutpoint.
func (simplexToOrdered) sums(u tensor.Value) (below, above tensor.Value) {
	n := u.Dim(-1)
	return u.Cumsum(-1).Slice(-1, 0, n-1), u.ReverseCumsum(-1).Slice(-1, 1, n)
}

func (t simplexToOrdered) Forward(u tensor.Value) tensor.Value {
	below, above := t.sums(u)
	return below.Log().Sub(above.Log()).Add(t.anchor.ExpandDims(-1))
}

func (t simplexToOrdered) Inverse(x tensor.Value) tensor.Value {
	c := x.Sub(t.anchor.ExpandDims(-1))
	edge := zeros(resized(c.Shape(), 1))
	n := c.Dim(-1)
	// σ(b) - σ(a) = σ(b) σ(-a) (1 - exp(a-b))
	inner := c.Slice(-1, 1, n).Sub(c.Slice(-1, 0, n-1)).Neg().Expm1().Neg()
	gaps := tensor.Concat(-1, edge.Add(1.0), inner, edge.Add(1.0))
	return tensor.Concat(-1, c.Sigmoid(), edge.Add(1.0)).Mul(tensor.Concat(-1, edge.Add(1.0), c.Neg().Sigmoid())).Mul(gaps)
}

// LogAbsDetJacobian takes the first K-1 probabilities as coordinates: the Jacobian is triangular, with 1/(F(1-F)) on
// the diagonal.
func (t simplexToOrdered) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	below, above := t.sums(u)
	return below.Log().Add(above.Log()).Sum(-1).Neg()
}
