package network

import (
	"fmt"

	"github.com/gomlx/compute"
	"github.com/gomlx/compute/dtypes"
	"github.com/gomlx/compute/notimplemented"
	"github.com/gomlx/compute/shapes"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// backend is a compute.Backend whose computations are recorded into the program that is being traced. A compute.Value is a tensor.Value.
type backend struct {
	notimplemented.Backend
	parameter func(path string, shape []int) tensor.Value
	anchor    tensor.Value // any Value of the trace
	results   []tensor.Value
}

func (b *backend) Name() string        { return "drey" }
func (b *backend) String() string      { return "drey" }
func (b *backend) Description() string { return "programs of drey" }
func (b *backend) Builder(string) compute.Builder {
	return &builder{main: &function{notimplemented.Function{ErrFn: missing}, b}}
}

// Capabilities lists the supported dtypes. Unsupported operations return an error when called.
func (b *backend) Capabilities() compute.Capabilities {
	c := b.Backend.Capabilities()
	for _, d := range types {
		c.DTypes[d] = true
	}
	return c
}

// types maps drey's element types to GoMLX's.
var types = map[tensor.DType]dtypes.DType{
	tensor.Bool: dtypes.Bool, tensor.I32: dtypes.Int32, tensor.I64: dtypes.Int64, tensor.U32: dtypes.Uint32, tensor.U64: dtypes.Uint64,
	tensor.F32: dtypes.Float32, tensor.F64: dtypes.Float64,
}

// typeOf returns drey's element type.
func typeOf(d dtypes.DType) tensor.DType {
	for own, other := range types {
		if other == d {
			return own
		}
	}
	tensor.Fail("network", "elements of the type %s: drey has %s", d, "bool, i32, i64, u32, u64, f32 and f64")
	return tensor.Invalid
}

func shapeOf(v tensor.Value) shapes.Shape { return shapes.Make(types[v.DType()], v.Shape()...) }

// builder has one function, the network.
type builder struct {
	notimplemented.Builder
	main *function
}

func (b *builder) Name() string           { return "network" }
func (b *builder) Main() compute.Function { return b.main }

func (b *builder) OpShape(v compute.Value) (shapes.Shape, error) {
	return shapeOf(v.(tensor.Value)), nil
}

// missing returns the error for an unsupported operation. GoMLX responds by decomposing fused operations.
func missing(op compute.OpType) error {
	return fmt.Errorf("%w: drey has no operation %s: use layers that do without it", compute.ErrNotImplemented, op)
}

// Compile returns no executable, because drey compiles the enclosing program.
func (b *builder) Compile() (compute.Executable, error) { return nil, nil }

// function records operations; those of notimplemented.Function are errors that name them.
type function struct {
	notimplemented.Function
	backend *backend
}

func (f *function) Name() string { return compute.MainName }

func (f *function) Shape(v compute.Value) (shapes.Shape, error) {
	return shapeOf(v.(tensor.Value)), nil
}

func (f *function) Parameter(name string, shape shapes.Shape, _ *compute.ShardingSpec) (compute.Value, error) {
	v := f.backend.parameter(name, shape.Dimensions)
	if types[v.DType()] != shape.DType {
		return nil, fmt.Errorf("%s is %s in the network, and the model's numbers are %s: build the variable with the input's type", name, shape.DType, v.DType())
	}
	return v, nil
}

func (f *function) Constant(flat any, dims ...int) (compute.Value, error) {
	return f.constant(flat, dims)
}

func (f *function) Return(outputs []compute.Value, _ []*compute.ShardingSpec) error {
	for _, v := range outputs {
		f.backend.results = append(f.backend.results, v.(tensor.Value))
	}
	return nil
}
