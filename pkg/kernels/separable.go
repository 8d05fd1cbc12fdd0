package kernels

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// separableTerms splits a traced log density into one term per element of x, f[n]. The terms, f[n], sum to the log
// density up to a constant that does not depend on x. ok is true only if dependency analysis proves that no term
// involves two elements, which makes the elements conditionally independent.
func separableTerms(logDensity, x tensor.Value) (terms tensor.Value, ok bool) {
	own := make(owners, x.Size())
	for i := range own {
		own[i] = int32(i)
	}
	d := dependencyAnalysis{x, map[tensor.Value]owners{x: own}}
	return d.terms(logDensity)
}

// owners records, for each element of an array in row-major order, which element of x it depends on. It is nil if the
// array does not depend on x.
type owners []int32

const nobody, several = -1, -2

// mergeOwners returns the owner of a value computed from two elements.
func mergeOwners(a, b int32) int32 {
	switch {
	case a == nobody:
		return b
	case b == nobody || a == b:
		return a
	}
	return several
}

// dependencyAnalysis propagates owners through a trace.
type dependencyAnalysis struct {
	x     tensor.Value
	known map[tensor.Value]owners
}

// terms is separableTerms for the sum of v's elements.
func (d dependencyAnalysis) terms(v tensor.Value) (tensor.Value, bool) {
	own, n := d.of(v), v.Node()
	if !slices.Contains(own, several) {
		return d.sumByOwner(v, own), true
	}
	switch n.Op {
	case tensor.OpReduceSum, tensor.OpReshape, tensor.OpTranspose, tensor.OpStopGradient:
		return d.terms(n.In[0])
	case tensor.OpNeg:
		terms, ok := d.terms(n.In[0])
		return terms.Neg(), ok
	case tensor.OpAdd, tensor.OpSub:
		a, first := d.terms(n.In[0])
		b, second := d.terms(n.In[1])
		return tensor.Emit(n.Op, n.Attr, a, b), first && second
	case tensor.OpMul, tensor.OpDiv:
		for i, by := range n.In {
			if by.Size() == 1 && d.of(by) == nil && (n.Op == tensor.OpMul || i == 1) {
				terms, ok := d.terms(n.In[1-i])
				return tensor.Emit(n.Op, n.Attr, terms, by.Reshape().BroadcastTo(d.x.Size())), ok
			}
		}
	case tensor.OpDot:
		if n.In[0].Rank() == 1 && n.In[1].Rank() == 1 && v.Rank() == 0 {
			return d.terms(n.In[0].Mul(n.In[1]))
		}
	}
	return tensor.ZerosLike(d.x), false
}

// sumByOwner sums the elements of v by the element of x that owns them.
func (d dependencyAnalysis) sumByOwner(v tensor.Value, own owners) tensor.Value {
	n := d.x.Size()
	switch {
	case own == nil:
		return tensor.ZerosLike(d.x)
	case slices.Equal(own, d.known[d.x]):
		return v.Reshape(n)
	}
	to := make([]float64, len(own))
	for i, o := range own {
		to[i] = float64(o + 1)
	}
	sums := tensor.In(d.x, tensor.Zeros(v.DType(), n+1))
	return sums.ScatterAdd(0, tensor.ArrayOf(tensor.I32, []int{len(to)}, to), v.Reshape(len(to))).Slice(0, 1, n+1)
}

// of returns the owners of v's elements.
func (d dependencyAnalysis) of(v tensor.Value) owners {
	own, ok := d.known[v]
	if !ok && v.Node().ID > d.x.Node().ID && d.reaches(v.Node()) {
		if own = d.propagate(v); !slices.ContainsFunc(own, func(o int32) bool { return o != nobody }) {
			own = nil
		}
	}
	d.known[v] = own
	return own
}

// reaches reports whether an instruction, or one nested in its regions, has an operand that depends on x.
func (d dependencyAnalysis) reaches(n *tensor.Node) bool {
	depends := func(v tensor.Value) bool { return d.of(v) != nil }
	if n.Op == tensor.OpGet {
		return d.reaches(n.In[0].Node())
	}
	return slices.ContainsFunc(n.In, depends) || slices.ContainsFunc(n.Regions, func(r *tensor.Region) bool {
		return slices.ContainsFunc(r.Results, depends) || slices.ContainsFunc(r.Nodes, d.reaches)
	})
}

// propagate returns the owners of the result of an instruction that depends on x. Unknown instructions conservatively
// yield several.
func (d dependencyAnalysis) propagate(v tensor.Value) owners {
	n := v.Node()
	switch {
	case n.Op.IsElementwise():
		own := slices.Repeat(owners{nobody}, v.Size())
		for _, x := range n.In {
			for i, o := range d.of(x) {
				own[i] = mergeOwners(own[i], o)
			}
		}
		return own
	case n.Op == tensor.OpTake && d.of(n.In[0]) == nil:
		return lookupOwners(d.of(n.In[1]), v.Size(), tensor.NumElements(n.In[0].Shape()[n.Attr.Axis+1:]))
	case n.Op.IsReduction() && n.Op != tensor.OpArgMin && n.Op != tensor.OpArgMax:
		shape := n.In[0].Shape()
		reduced, inner := tensor.NumElements(shape[n.Attr.Axis:n.Attr.Axis2]), tensor.NumElements(shape[n.Attr.Axis2:])
		own := slices.Repeat(owners{nobody}, v.Size())
		for i, o := range d.of(n.In[0]) {
			at := i/(reduced*inner)*inner + i%inner
			own[at] = mergeOwners(own[at], o)
		}
		return own
	}
	if own := d.shuffleOwners(n); own != nil {
		return own
	}
	return slices.Repeat(owners{several}, v.Size())
}

// lookupOwners returns the owners of a table lookup with size results, in which each index selects inner consecutive
// elements.
func lookupOwners(indices owners, size, inner int) owners {
	own := make(owners, size)
	for i := range own {
		own[i] = indices[i/inner%len(indices)]
	}
	return own
}

// shuffleOwners handles instructions that only rearrange elements at constant indices, by evaluating the instruction on
// the owners themselves. It returns nil for any other instruction.
func (d dependencyAnalysis) shuffleOwners(n *tensor.Node) owners {
	arrays := len(n.In) // operands that are not indices
	switch n.Op {
	case tensor.OpReshape, tensor.OpTranspose, tensor.OpBroadcast, tensor.OpSlice, tensor.OpConcat, tensor.OpPad, tensor.OpReverse:
	case tensor.OpTake, tensor.OpDynamicSlice:
		arrays = 1
	case tensor.OpDynamicUpdate:
		arrays = 2
	default:
		return nil
	}
	var params []tensor.Param
	var args []*tensor.Array
	for i, x := range n.In {
		a := x.Node().Attr.Array
		if i < arrays {
			a = &tensor.Array{DType: tensor.I64, Shape: x.Shape(), Bits: make([]uint64, x.Size())} // owners plus one
			for k, o := range d.of(x) {
				a.Bits[k] = uint64(o + 1)
			}
		} else if x.Node().Op != tensor.OpConst {
			return nil
		}
		params, args = append(params, tensor.Param{Name: "owners", DType: a.DType, Shape: a.Shape}), append(args, a)
	}
	f, err := tensor.Trace("owners", tensor.F64, params, func(v []tensor.Value) []tensor.Value { return []tensor.Value{tensor.Emit(n.Op, n.Attr, v...)} })
	if err != nil {
		return nil
	}
	out, err := eval.Run(f, args)
	if err != nil {
		return nil
	}
	own := make(owners, len(out[0].Bits))
	for i, o := range out[0].Bits {
		own[i] = int32(o) - 1
	}
	return own
}
