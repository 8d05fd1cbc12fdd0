package enumerate

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// Variable is a discrete variable, passed to the program as a parameter.
type Variable struct {
	Name   string // "site "z"", for messages
	File   string // position of its declaration
	Line   int
	Batch  []int         // shape of its elements
	Values *tensor.Array // the support of one element: [K, event…]
}

func (v *Variable) count() int { return v.Values.Shape[0] }

// fail panics with an error that names the variable.
func (v *Variable) fail(format string, args ...any) {
	panic(&tensor.Error{Op: v.Name, Msg: fmt.Sprintf(format, args...), File: v.File, Line: v.Line})
}

// lanes describes how a Value of the enumerated program depends on variables. Their enumeration axes come first.
type lanes struct {
	vars   []int // ascending
	places []place
}

// operand is a Value of the enumerated program with its enumeration axes, if any.
type operand struct {
	v tensor.Value // [values of vars…, own axes…]; an own axis has its length in shape, or 1 if v is constant along it
	lanes
	shape []int // in the original program
}

// own returns the lengths of the operand's own axes.
func (o operand) own() []int { return o.v.Shape()[len(o.vars):] }

// pass builds the enumerated form of a program.
type pass struct {
	vars   []Variable
	anchor tensor.Value // any Value of the trace
	env    tensor.Env
	known  map[tensor.Value]lanes
	most   int // maximum elements of an array: see Limit

	declared int                   // number of the program's variables; the rest are shadows
	shadows  map[int]shadow        // by variable
	joins    map[*tensor.Node]bool // the concatenations that give rise to shadows
	start    bool                  // second pass: initial values replace the shadows
	base     tensor.Env            // in the second pass, the env of the first
}

// rule is the tensor.Rule that enumerates the instructions that depend on variables.
func (p *pass) rule(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	if out, ok := p.same(n); ok {
		return out, true
	}
	if n.Op.HasRegions() {
		return p.control(n)
	}
	if !slices.ContainsFunc(in, p.depends) {
		return nil, false
	}
	if tensor.NumElements(n.Shape) == 0 {
		return []tensor.Value{tensor.In(p.anchor, tensor.Zeros(n.DType, n.Shape...))}, true
	}
	ops := make([]operand, len(in))
	for i, v := range in {
		ops[i] = p.operand(v, n.In[i].Shape())
	}
	out := p.instruction(n, ops)
	v := p.fresh(out.v, append(values(ops), in...))
	p.known[v] = out.lanes
	return []tensor.Value{v}, true
}

func values(ops []operand) []tensor.Value {
	out := make([]tensor.Value, len(ops))
	for i, o := range ops {
		out[i] = o.v
	}
	return out
}

func (p *pass) depends(v tensor.Value) bool { _, ok := p.known[v]; return ok }

// operand wraps v, the enumerated form of a Value of the given shape.
func (p *pass) operand(v tensor.Value, shape []int) operand {
	if l, ok := p.known[v]; ok {
		return operand{v, l, shape}
	}
	return operand{v: p.narrow(v), shape: shape}
}

// narrow returns v with length 1 along its broadcast axes.
func (p *pass) narrow(v tensor.Value) tensor.Value {
	n := v.Node()
	if n.Op == tensor.OpConst && len(n.Attr.Array.Bits) > 1 && isUniform(n.Attr.Array.Bits) {
		return tensor.In(p.anchor, &tensor.Array{DType: n.DType, Shape: ones(len(n.Shape)), Bits: n.Attr.Array.Bits[:1]})
	}
	if n.Op != tensor.OpBroadcast {
		return v
	}
	shape := ones(len(n.Shape))
	for i, a := range n.Attr.Axes {
		shape[a] = n.In[0].Shape()[i]
	}
	x := p.narrow(n.In[0])
	if x.Size() == 1 {
		shape = ones(len(shape))
	}
	return p.reshape(x, shape)
}

func isUniform(bits []uint64) bool {
	return !slices.ContainsFunc(bits, func(b uint64) bool { return b != bits[0] })
}

func ones(n int) []int { return slices.Repeat([]int{1}, n) }

// fresh returns v as a distinct Value, because an existing one may already be associated with other lanes.
func (p *pass) fresh(v tensor.Value, old []tensor.Value) tensor.Value {
	v = tensor.In(p.anchor, v)
	if !p.depends(v) && !slices.Contains(old, v) {
		return v
	}
	if a := constant(v); a != nil {
		return tensor.In(p.anchor, &tensor.Array{DType: a.DType, Shape: a.Shape, Bits: a.Bits})
	}
	return tensor.Emit(tensor.OpReshape, &tensor.Attr{Shape: v.Shape()}, v)
}

// constant returns the elements of a constant, or nil.
func constant(v tensor.Value) *tensor.Array {
	if n := v.Node(); n.Op == tensor.OpConst {
		return n.Attr.Array
	}
	return nil
}

// foldable is the size limit for constant folding. Indices computed from a variable's values are easier to analyse as
// constants.
const foldable = 1 << 12

// emit records an instruction, or its result where all operands are constants.
func (p *pass) emit(op tensor.Op, attr *tensor.Attr, in ...tensor.Value) tensor.Value {
	arrays := make([]*tensor.Array, len(in))
	for i, v := range in {
		in[i] = tensor.In(p.anchor, v)
		if arrays[i] = constant(in[i]); arrays[i] == nil || len(arrays[i].Bits) > foldable || attr != nil && tensor.NumElements(attr.Shape) > foldable {
			return p.limited(tensor.Emit(op, attr, in...))
		}
	}
	a, err := eval.Fold(op, attr, arrays)
	if err != nil || len(a.Bits) > foldable {
		return p.limited(tensor.Emit(op, attr, in...))
	}
	return tensor.In(p.anchor, a)
}

// limited returns v, or panics with tooLarge if v exceeds the size limit.
func (p *pass) limited(v tensor.Value) tensor.Value {
	if v.Size() > p.most {
		panic(tooLarge{v.Size()})
	}
	return v
}

// tooLarge is the panic value for an array with too many elements.
type tooLarge struct{ elements int }

// union returns the variables that any of ops depends on, ascending.
func union(ops ...operand) []int {
	var out []int
	for _, o := range ops {
		out = append(out, o.vars...)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// aligned returns the Value of o with one axis for each of vars, a superset of o's variables. The added axes have
// length 1.
func (p *pass) aligned(o operand, vars []int) tensor.Value {
	shape := make([]int, 0, len(vars)+len(o.shape))
	for _, i := range vars {
		if slices.Contains(o.vars, i) {
			shape = append(shape, p.vars[i].count())
		} else {
			shape = append(shape, 1)
		}
	}
	return p.reshape(o.v, append(shape, o.own()...))
}

func (p *pass) reshape(v tensor.Value, shape []int) tensor.Value {
	if slices.Equal(v.Shape(), shape) {
		return v
	}
	return p.emit(tensor.OpReshape, &tensor.Attr{Shape: shape}, v)
}

func (p *pass) transpose(v tensor.Value, axes []int) tensor.Value {
	if slices.IsSorted(axes) {
		return v
	}
	return p.emit(tensor.OpTranspose, &tensor.Attr{Axes: axes}, v)
}

func (p *pass) broadcast(v tensor.Value, shape []int) tensor.Value {
	if slices.Equal(v.Shape(), shape) {
		return v
	}
	axes := make([]int, v.Rank())
	for i := range axes {
		axes[i] = len(shape) - len(axes) + i
	}
	return p.emit(tensor.OpBroadcast, &tensor.Attr{Shape: shape, Axes: axes}, v)
}

// together broadcasts the Values of ops to a common shape, with enumeration axes for vars.
func (p *pass) together(vars []int, ops []operand) []tensor.Value {
	out := make([]tensor.Value, len(ops))
	shapes := make([][]int, len(ops))
	for i, o := range ops {
		out[i] = p.aligned(o, vars)
		shapes[i] = out[i].Shape()
	}
	shape, _ := tensor.BroadcastShapes(shapes...)
	for i, v := range out {
		out[i] = p.broadcast(v, shape)
	}
	return out
}

// whole broadcasts o to full length along those of its own axes for which wide is true.
func (p *pass) whole(o operand, wide func(axis int) bool) operand {
	shape := slices.Clone(o.v.Shape())
	for a, n := range o.shape {
		if wide(a) {
			shape[len(o.vars)+a] = n
		}
	}
	o.v = p.broadcast(o.v, shape)
	return o
}

func all(int) bool { return true }
