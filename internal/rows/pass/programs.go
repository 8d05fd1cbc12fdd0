package pass

// This file traces the programs that sum one shard: for an order, for full or short shards, and for some lanes.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Parameters of Program.Density.
const (
	paramValues = iota
	paramRows
	paramData
)

// traceOrder returns the program whose results are the parts of a Sum that an order has.
func traceOrder(density *tensor.Func, order Order) (*tensor.Func, error) {
	if order == Value {
		return density, nil
	}
	both, err := grad.ValueAndGrad(density, paramValues)
	if err != nil {
		return nil, err
	}
	if order == Gradient {
		return simplify.Run(both), nil
	}
	f, err := tensor.TraceLike(both, func(args []tensor.Value) []tensor.Value { return both.ApplyWith(nil, args...)[1:] })
	if err != nil {
		return nil, err
	}
	if f, err = demote(simplify.Run(f)); err != nil {
		return nil, err
	}
	return simplify.Run(f), nil
}

// forShards returns a density for full shards only, or for short ones only. That removes its branch between the two, through
// which a gradient could not stay in place.
func forShards(density *tensor.Func, height int, short bool) (*tensor.Func, error) {
	rows := density.Body.Params[paramRows]
	f, err := tensor.TraceLike(density, func(args []tensor.Value) []tensor.Value {
		if !short {
			args = slices.Clone(args)
			args[paramRows] = tensor.In(args[paramRows], int32(height))
			return density.ApplyWith(nil, args...)
		}
		return density.ApplyWith(func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
			at := slices.Index(n.In, rows)
			if at < 0 || !n.Op.IsCompare() {
				return nil, false
			}
			if other, known := tensor.Static(n.In[1-at]); !known || other[0] != float64(height) {
				return nil, false
			}
			in[at] = tensor.In(args[paramRows], int32(height-1)) // all smaller numbers compare alike
			return []tensor.Value{tensor.Emit(n.Op, n.Attr, in...)}, true
		}, args...)
	})
	if err != nil {
		return nil, err
	}
	return simplify.Run(f), nil
}

// inPieces returns f with each concatenation among its results replaced by its operands, which saves copying them. The
// results still have the same elements in the same order.
func inPieces(f *tensor.Func) (*tensor.Func, error) {
	g, err := tensor.TraceLike(f, func(args []tensor.Value) (out []tensor.Value) {
		for _, v := range f.ApplyWith(nil, args...) {
			out = appendPieces(out, v)
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	return simplify.Exact(g), nil
}

func appendPieces(out []tensor.Value, v tensor.Value) []tensor.Value {
	n := v.Node()
	isJoined := n.Op == tensor.OpReshape || (n.Op == tensor.OpConcat && n.Attr.Axis == 0)
	if !isJoined {
		return append(out, v)
	}
	for _, x := range n.In {
		out = appendPieces(out, x)
	}
	return out
}

// accumulating returns f with a further parameter for each result, to which it adds that result.
func accumulating(f *tensor.Func) (*tensor.Func, error) {
	in := slices.Clone(f.In)
	for _, v := range f.Body.Results {
		in = append(in, tensor.Param{Name: "total", DType: v.DType(), Shape: v.Shape()})
	}
	g, err := tensor.Trace(f.Name, f.Float, in, func(args []tensor.Value) []tensor.Value {
		totals := args[len(f.In):]
		out := f.ApplyWith(nil, args[:len(f.In)]...)
		for i, v := range out {
			out[i] = addedTo(totals[i], v, false)
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	return simplify.Exact(g), nil
}

// addedTo returns total + v, or total - v if it is negated. Scatters go straight into the total, so that a shard touches
// only the levels that it has.
func addedTo(total, v tensor.Value, negated bool) tensor.Value {
	switch n := v.Node(); {
	case isZero(v):
		return total
	case !hasScatter(v, termDepth) && negated:
		return total.Sub(v)
	case !hasScatter(v, termDepth):
		return total.Add(v)
	case n.Op == tensor.OpNeg:
		return addedTo(total, n.In[0], !negated)
	case n.Op == tensor.OpScatterAdd:
		updates := n.In[2]
		if negated {
			updates = updates.Neg()
		}
		return tensor.Emit(n.Op, n.Attr, addedTo(total, n.In[0], negated), n.In[1], updates)
	default:
		return addedTo(addedTo(total, n.In[0], negated), n.In[1], negated != (n.Op == tensor.OpSub))
	}
}

// termDepth is how many additions deep scatters are looked for. A resource bound: terms may be shared, and are visited each time.
const termDepth = 8

// hasScatter reports whether a scatter is among the terms of v.
func hasScatter(v tensor.Value, depth int) bool {
	switch n := v.Node(); n.Op {
	case tensor.OpNeg, tensor.OpAdd, tensor.OpSub:
		return depth > 0 && slices.ContainsFunc(n.In, func(x tensor.Value) bool { return hasScatter(x, depth-1) })
	default:
		return n.Op == tensor.OpScatterAdd
	}
}

func isZero(v tensor.Value) bool {
	n := v.Node()
	if n.Op == tensor.OpBroadcast {
		return isZero(n.In[0])
	}
	return n.Op == tensor.OpConst && !slices.ContainsFunc(n.Attr.Array.Float64s(), func(x float64) bool { return x != 0 })
}

// inLanes returns f for several positions. The values, the parameters from firstTotal on and the results gain a last axis.
// It must not be simplified further, since each lane has the bits of f.
func inLanes(f *tensor.Func, lanes, firstTotal int) (*tensor.Func, error) {
	if lanes == 1 {
		return f, nil
	}
	batched := make([]bool, len(f.In))
	for i := range batched {
		batched[i] = i == paramValues || i >= firstTotal
	}
	return vmap.Of(f, lanes, batched)
}
