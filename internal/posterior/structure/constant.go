package structure

import (
	"encoding/binary"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// constant is an array that depends only on the data. It is computed when an index or a condition needs it.
type constant struct {
	array   *tensor.Array
	indices []int32 // the elements of an I32 array, in half the memory

	// The array is a column, the result of an instruction, or what compute returns.
	column   *dataset.Column
	node     *tensor.Node
	operands []*constant
	compute  func() *tensor.Array
}

// deferred returns the result of an instruction whose operands are known.
func (in *interpreter) deferred(n *tensor.Node) *constant {
	if n.Op == tensor.OpConst {
		return &constant{array: n.Attr.Array}
	}
	c := &constant{node: n, operands: make([]*constant, len(n.In))}
	for i, x := range n.In {
		c.operands[i] = in.of(x).known
	}
	return c
}

// maxEvaluated is the most elements of a condition or a narrow matrix that is computed to find its zeros. Ignoring
// them can only add to the pattern.
const maxEvaluated = 1 << 21

// isStored reports whether the array can be read without computing or copying it.
func (c *constant) isStored() bool {
	return c.array != nil || c.column != nil && c.column.DType.Size() == 8
}

// foldSteps is the cost of evaluating an instruction, in units of interpreting one.
const foldSteps = 4

func (in *interpreter) array(c *constant) *tensor.Array {
	switch {
	case c.array != nil:
	case c.column != nil:
		c.array = c.column.Shared()
	case c.compute != nil:
		c.array, c.compute = c.compute(), nil
	case c.indices != nil:
		c.array = tensor.NewArray(tensor.I32, c.node.Shape)
		for i, x := range c.indices {
			c.array.Bits[i] = uint64(uint32(x))
		}
	default:
		operands := make([]*tensor.Array, len(c.operands))
		for i, x := range c.operands {
			operands[i] = in.array(x)
		}
		in.steps += foldSteps
		if in.loops > 0 {
			in.steps += tensor.NumElements(c.node.Shape) / 64
		}
		c.array, c.operands = must(eval.Fold(c.node.Op, c.node.Attr, operands)), nil
	}
	return c.array
}

// must is for errors that tracing has ruled out.
func must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

// indices returns the elements of an I32 array. The commonest indices, a column or a loop counter plus an offset, bypass
// the evaluator, which needs twice the memory and is slow on scalars.
func (in *interpreter) indices(c *constant) []int32 {
	switch {
	case c.indices != nil:
	case c.column != nil:
		c.indices = make([]int32, len(c.column.Bytes)/4)
		for i := range c.indices {
			c.indices[i] = int32(binary.LittleEndian.Uint32(c.column.Bytes[4*i:]))
		}
	case c.operands != nil && c.node.Op == tensor.OpReshape:
		c.indices, c.operands = in.indices(c.operands[0]), nil
	case c.operands != nil && (c.node.Op == tensor.OpAdd || c.node.Op == tensor.OpSub):
		c.indices, c.operands = in.offset(c), nil
	default:
		bits := in.array(c).Bits
		c.indices = make([]int32, len(bits))
		for i, b := range bits {
			c.indices[i] = int32(uint32(b))
		}
	}
	return c.indices
}

// offset evaluates a sum or difference of indices.
func (in *interpreter) offset(c *constant) []int32 {
	a, second := in.indices(c.operands[0]), c.operands[1]
	stride := 1
	if second.operands != nil && second.node.Op == tensor.OpBroadcast && size(second.node.In[0]) == 1 {
		second, stride = second.operands[0], 0
	}
	b, sign := in.indices(second), int32(1)
	if c.node.Op == tensor.OpSub {
		sign = -1
	}
	out := make([]int32, len(a))
	for i := range out {
		out[i] = a[i] + sign*b[i*stride]
	}
	return out
}

// row returns the slice of c at an index of its first axis.
func (in *interpreter) row(c *constant, index int) *constant {
	return &constant{compute: func() *tensor.Array {
		a := in.array(c)
		n := len(a.Bits) / a.Shape[0]
		return &tensor.Array{DType: a.DType, Shape: a.Shape[1:], Bits: a.Bits[index*n : (index+1)*n]}
	}}
}

// deferredRegions returns the results of a loop, branch or call whose inputs (operands and captures) are all known.
func (in *interpreter) deferredRegions(n *tensor.Node, inputs []tensor.Value) []value {
	known := in.all(inputs)
	var results []*tensor.Array
	run := func() {
		// The extra parameter gives the trace a Value if there are no inputs.
		params := []tensor.Param{{Name: "unused", DType: tensor.I32}}
		args := []*tensor.Array{tensor.NewArray(tensor.I32, nil)}
		for i, v := range inputs {
			params = append(params, tensor.Param{DType: v.DType(), Shape: v.Node().Shape})
			args = append(args, in.array(known[i].known))
		}
		alone := &tensor.Region{Params: inputs, Nodes: []*tensor.Node{n}, Results: n.Results()}
		f := must(tensor.Trace("constant", in.program.Float, params, func(args []tensor.Value) []tensor.Value {
			return tensor.CopyRegion(alone, tensor.Env{tensor.Value{}: args[0]}, args[1:], nil)
		}))
		in.steps += foldSteps * f.IDs()
		results = must(eval.Run(f, args))
	}
	out := make([]value, n.NumResults())
	for i := range out {
		out[i].known = &constant{compute: func() *tensor.Array {
			if results == nil {
				run()
			}
			return results[i]
		}}
	}
	return out
}
