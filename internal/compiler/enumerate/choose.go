package enumerate

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Choose selects values for all variables by walking the elimination steps backwards. choose receives a variable's
// index and the log weights of its values, [elements…, K], given the variables already chosen, and returns the index of
// each element's value, i32 [elements…]. Sampling in proportion to the weights gives a draw from the joint
// distribution; taking the largest weights after Max gives the joint mode.
func (f *Factors) Choose(steps []Step, choose func(variable int, logWeights tensor.Value) tensor.Value) []tensor.Value {
	which := make([]tensor.Value, len(f.vars))
	for _, s := range slices.Backward(steps) {
		one := func(logWeights tensor.Value) tensor.Value { return choose(s.Variable, logWeights) }
		if s.chain != nil {
			s.chain.choose(which, one)
		} else {
			which[s.Variable] = one(f.given(s, which))
		}
	}
	out := make([]tensor.Value, f.declared)
	for i, x := range f.vars[:f.declared] {
		if !which[i].IsValid() { // no factor depends on it
			which[i] = f.broadcast(tensor.In(f.anchor, tensor.NewArray(tensor.I32, nil)), x.Batch)
		}
		out[i] = tensor.In(f.anchor, x.Values).At(which[i])
	}
	return out
}

// given returns the log weights of a variable's values, [elements…, K], given the values chosen for the others.
func (f *Factors) given(s Step, which []tensor.Value) tensor.Value {
	of := func(x operand) tensor.Value {
		v := f.fix(x, []int{s.Variable}, which).v
		return v.Transpose(lastAxis(v.Rank(), 0)...)
	}
	out := of(s.joint.operand)
	if s.joint.start != nil {
		out = tensor.Select(f.atStart(s.joint.operand).BroadcastTo(s.joint.shape...).ExpandDims(-1).BroadcastTo(out.Shape()...), of(*s.joint.start), out)
	}
	return out
}

// fix evaluates x, a log factor per element of a variable, at the chosen values of all variables except those in but.
func (f *Factors) fix(x operand, but []int, which []tensor.Value) operand {
	x = f.whole(x, all)
	v, left := x.v, slices.Clone(x.vars)
	for k := len(x.vars) - 1; k >= 0; k-- { // the last axes stay where they are
		i := x.vars[k]
		if slices.Contains(but, i) {
			continue
		}
		v = v.Transpose(lastAxis(v.Rank(), k)...)
		v = v.TakeAlong(f.elements(x, i, which[i], x.shape).BroadcastTo(v.Shape()[:v.Rank()-1]...))
		left = slices.Delete(left, k, k+1)
	}
	return operand{v, lanes{left, nil}, x.shape}
}

// lastAxis returns the permutation that moves axis to the end.
func lastAxis(rank, axis int) []int {
	var out []int
	for i := range rank {
		if i != axis {
			out = append(out, i)
		}
	}
	return append(out, axis)
}

// elements returns, for each element of x, the value chosen for the element of variable i that it depends on.
func (f *Factors) elements(x operand, i int, which tensor.Value, shape []int) tensor.Value {
	batch := f.vars[i].Batch
	strides := tensor.Strides(batch)
	index := tensor.In(f.anchor, tensor.NewArray(tensor.I32, nil)).BroadcastTo(shape...)
	for _, q := range x.places {
		if q.variable != i {
			continue
		}
		index = index.Add(f.position(q, batch[q.dim], shape).Mul(strides[q.dim]))
	}
	return which.Reshape(-1).At(index)
}

// position returns, for each element of a Value of the given shape, the index along one batch axis of the variable's
// element that it depends on. The result broadcasts to the shape.
func (p *pass) position(q place, length int, shape []int) tensor.Value {
	at := q.index
	if !at.IsValid() {
		at = p.iota(length)
	}
	if q.axis >= 0 {
		own := ones(len(shape))
		own[q.axis] = shape[q.axis]
		at = p.reshape(at, own)
	}
	return at.Clamp(0, length-1)
}
