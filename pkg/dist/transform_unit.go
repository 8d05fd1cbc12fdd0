package dist

import "github.com/drey-sampler/drey/pkg/tensor"

// UnitVector is Sphere with a map from unconstrained space, like Stan's unit_vector. The sampler moves an unconstrained
// vector, which is normalised to unit length.
var UnitVector Bijectable = unitVector{}

type unitVector struct{ sphere }

func (unitVector) Bijector() Bijector { return direction{} }

// direction normalises a vector, which is not a bijection. A standard normal density on the input replaces the
// Jacobian: it is uniform over directions and keeps the length from drifting.
type direction struct{ vectors }

func (direction) Forward(u tensor.Value) tensor.Value {
	return u.Div(u.Square().Sum(-1).Sqrt().ExpandDims(-1))
}
func (direction) Inverse(x tensor.Value) tensor.Value { return x }
func (direction) Image(Constraint) Constraint         { return UnitVector }

func (direction) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	return u.Square().Sum(-1).Mul(-0.5)
}
