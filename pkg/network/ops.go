package network

import (
	"fmt"
	"reflect"

	"github.com/gomlx/compute"
	"github.com/gomlx/compute/dtypes"
	"github.com/gomlx/compute/shapes"

	"github.com/drey-sampler/drey/pkg/tensor"
)

type value = compute.Value

func unary(x value, f func(tensor.Value) tensor.Value) (value, error) {
	return f(x.(tensor.Value)), nil
}

func binary(x, y value, f func(tensor.Value, any) tensor.Value) (value, error) {
	return f(x.(tensor.Value), y.(tensor.Value)), nil
}

func (f *function) Abs(x value) (value, error)      { return unary(x, tensor.Value.Abs) }
func (f *function) Ceil(x value) (value, error)     { return unary(x, tensor.Value.Ceil) }
func (f *function) Cos(x value) (value, error)      { return unary(x, tensor.Value.Cos) }
func (f *function) Erf(x value) (value, error)      { return unary(x, tensor.Value.Erf) }
func (f *function) Exp(x value) (value, error)      { return unary(x, tensor.Value.Exp) }
func (f *function) Expm1(x value) (value, error)    { return unary(x, tensor.Value.Expm1) }
func (f *function) Floor(x value) (value, error)    { return unary(x, tensor.Value.Floor) }
func (f *function) Identity(x value) (value, error) { return x, nil }
func (f *function) IsFinite(x value) (value, error) { return unary(x, tensor.Value.IsFinite) }
func (f *function) IsNaN(x value) (value, error)    { return unary(x, tensor.Value.IsNaN) }
func (f *function) Log(x value) (value, error)      { return unary(x, tensor.Value.Log) }
func (f *function) Log1p(x value) (value, error)    { return unary(x, tensor.Value.Log1p) }
func (f *function) Logistic(x value) (value, error) { return unary(x, tensor.Value.Sigmoid) }
func (f *function) Neg(x value) (value, error)      { return unary(x, tensor.Value.Neg) }
func (f *function) Round(x value) (value, error)    { return unary(x, tensor.Value.Round) }
func (f *function) Rsqrt(x value) (value, error)    { return unary(x, tensor.Value.Rsqrt) }
func (f *function) Sign(x value) (value, error)     { return unary(x, tensor.Value.Sign) }
func (f *function) Sin(x value) (value, error)      { return unary(x, tensor.Value.Sin) }
func (f *function) Sqrt(x value) (value, error)     { return unary(x, tensor.Value.Sqrt) }
func (f *function) Tanh(x value) (value, error)     { return unary(x, tensor.Value.Tanh) }

func (f *function) Add(x, y value) (value, error)   { return binary(x, y, tensor.Value.Add) }
func (f *function) Atan2(x, y value) (value, error) { return binary(x, y, tensor.Value.Atan2) }
func (f *function) Div(x, y value) (value, error)   { return binary(x, y, tensor.Value.Div) }
func (f *function) Max(x, y value) (value, error)   { return binary(x, y, tensor.Value.Max) }
func (f *function) Min(x, y value) (value, error)   { return binary(x, y, tensor.Value.Min) }
func (f *function) Mul(x, y value) (value, error)   { return binary(x, y, tensor.Value.Mul) }
func (f *function) Pow(x, y value) (value, error)   { return binary(x, y, tensor.Value.Pow) }
func (f *function) Rem(x, y value) (value, error)   { return binary(x, y, tensor.Value.Rem) }
func (f *function) Sub(x, y value) (value, error)   { return binary(x, y, tensor.Value.Sub) }

func (f *function) Equal(x, y value) (value, error)          { return binary(x, y, tensor.Value.Eq) }
func (f *function) GreaterOrEqual(x, y value) (value, error) { return binary(x, y, tensor.Value.Ge) }
func (f *function) GreaterThan(x, y value) (value, error)    { return binary(x, y, tensor.Value.Gt) }
func (f *function) LessOrEqual(x, y value) (value, error)    { return binary(x, y, tensor.Value.Le) }
func (f *function) LessThan(x, y value) (value, error)       { return binary(x, y, tensor.Value.Lt) }
func (f *function) NotEqual(x, y value) (value, error)       { return binary(x, y, tensor.Value.Ne) }
func (f *function) LogicalAnd(x, y value) (value, error)     { return binary(x, y, tensor.Value.And) }
func (f *function) LogicalOr(x, y value) (value, error)      { return binary(x, y, tensor.Value.Or) }
func (f *function) LogicalXor(x, y value) (value, error)     { return binary(x, y, tensor.Value.Ne) }
func (f *function) LogicalNot(x value) (value, error)        { return unary(x, tensor.Value.Not) }

func (f *function) Clamp(low, x, high value) (value, error) {
	return x.(tensor.Value).Clamp(low.(tensor.Value), high.(tensor.Value)), nil
}

func (f *function) Where(condition, yes, no value) (value, error) {
	if x := softplusOf(condition.(tensor.Value), yes.(tensor.Value), no.(tensor.Value)); x.IsValid() {
		return x.Softplus(), nil
	}
	return tensor.Select(condition.(tensor.Value), yes.(tensor.Value), no.(tensor.Value)), nil
}

func (f *function) ConvertDType(x value, d dtypes.DType) (value, error) {
	return x.(tensor.Value).Convert(typeOf(d)), nil
}

func reduced(x value, axes []int, f func(tensor.Value, ...int) tensor.Value) (value, error) {
	return f(x.(tensor.Value), axes...), nil
}

func (f *function) ReduceLogicalAnd(x value, axes ...int) (value, error) {
	return reduced(x, axes, tensor.Value.All)
}
func (f *function) ReduceLogicalOr(x value, axes ...int) (value, error) {
	return reduced(x, axes, tensor.Value.Any)
}
func (f *function) ReduceMax(x value, axes ...int) (value, error) {
	return reduced(x, axes, tensor.Value.MaxOver)
}
func (f *function) ReduceMin(x value, axes ...int) (value, error) {
	return reduced(x, axes, tensor.Value.MinOver)
}
func (f *function) ReduceProduct(x value, axes ...int) (value, error) {
	return reduced(x, axes, tensor.Value.Prod)
}
func (f *function) ReduceSum(x value, axes ...int) (value, error) {
	return reduced(x, axes, tensor.Value.Sum)
}

func (f *function) ArgMinMax(x value, axis int, d dtypes.DType, isMin bool) (value, error) {
	v := x.(tensor.Value)
	if isMin {
		return v.ArgMin(axis).Convert(typeOf(d)), nil
	}
	return v.ArgMax(axis).Convert(typeOf(d)), nil
}

func (f *function) DotGeneral(x value, contractX, batchX []int, y value, contractY, batchY []int, c compute.DotGeneralConfig) (value, error) {
	if c.OutputDType != dtypes.InvalidDType && c.OutputDType != types[x.(tensor.Value).DType()] {
		return nil, fmt.Errorf("a product of %s with elements of the type %s", x, c.OutputDType)
	}
	return tensor.DotGeneral(x.(tensor.Value), y.(tensor.Value), batchX, contractX, batchY, contractY), nil
}

func (f *function) Reshape(x value, dims ...int) (value, error) {
	return x.(tensor.Value).Reshape(dims...), nil
}
func (f *function) Reverse(x value, axes ...int) (value, error) {
	return x.(tensor.Value).Reverse(axes...), nil
}
func (f *function) Transpose(x value, order ...int) (value, error) {
	return x.(tensor.Value).Transpose(order...), nil
}

func (f *function) BroadcastInDim(x value, shape shapes.Shape, axes []int) (value, error) {
	return x.(tensor.Value).BroadcastInDim(shape.Dimensions, axes), nil
}

func (f *function) Concatenate(axis int, parts ...value) (value, error) {
	all := make([]any, len(parts))
	for i, x := range parts {
		all[i] = x
	}
	return tensor.Concat(axis, all...), nil
}

func (f *function) Slice(x value, start, limit, step []int) (value, error) {
	v := x.(tensor.Value)
	if len(step) == 0 {
		for range v.Rank() {
			step = append(step, 1)
		}
	}
	return v.SliceStep(start, limit, step), nil
}

func (f *function) Pad(x, fill value, axes ...compute.PadAxis) (value, error) {
	v := x.(tensor.Value)
	low, high := make([]int, v.Rank()), make([]int, v.Rank())
	for i, a := range axes {
		if a.Interior != 0 || a.Start < 0 || a.End < 0 {
			return f.Function.Pad(x, fill, axes...)
		}
		low[i], high[i] = a.Start, a.End
	}
	return v.Pad(fill.(tensor.Value), low, high), nil
}

func (f *function) Iota(shape shapes.Shape, axis int) (value, error) {
	return tensor.In(f.backend.anchor, tensor.Iota(typeOf(shape.DType), axis, shape.Dimensions...)), nil
}

// constant converts a slice of any numeric type to a constant.
func (f *function) constant(flat any, dims []int) (value, error) {
	v := reflect.ValueOf(flat)
	if v.Kind() != reflect.Slice {
		return nil, fmt.Errorf("a constant of the type %T", flat)
	}
	elements := make([]float64, v.Len())
	for i := range elements {
		switch e := v.Index(i); {
		case e.CanFloat():
			elements[i] = e.Float()
		case e.CanInt():
			elements[i] = float64(e.Int())
		case e.CanUint():
			elements[i] = float64(e.Uint())
		case e.Kind() == reflect.Bool && e.Bool():
			elements[i] = 1
		}
	}
	d := typeOf(dtypes.FromGoType(v.Type().Elem()))
	return tensor.In(f.backend.anchor, tensor.Lift(tensor.ArrayOf(d, dims, elements))), nil
}
