package vmap

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Of returns a program that computes f for width ≥ 1 lanes. batched marks the parameters of f that have a value per
// lane; these gain a last axis of length width. So does every result, whether or not it differs between lanes, so that
// a result can be passed back as a batched parameter. Lane b of the results is bit-identical to f applied to lane b of
// the batched parameters and to the unbatched ones.
func Of(f *tensor.Func, width int, batched []bool) (*tensor.Func, error) {
	return of(f, width, batched, form{math.MaxInt, isLong})
}

// Predicated is like Of, for devices on which a branch costs more than a few selects. A branch that no lane takes is
// skipped only if it has a loop or is expensive.
func Predicated(f *tensor.Func, width int, batched []bool) (*tensor.Func, error) {
	return of(f, width, batched, form{math.MaxInt, isExpensive})
}

// form holds the choices in which the variants of Of differ.
type form struct {
	large int                       // see ByLane
	gates func(*tensor.Region) bool // whether a branch is skipped when no lane takes it
}

// ByLane is like Of, for engines that stream arrays row by row. Instructions that use large shared arrays, such as
// data, and those that follow from them, are emitted unbatched, once per lane; everything else is vectorised. An engine
// can then read each row once for all lanes. An array is large if it has at least large elements.
func ByLane(f *tensor.Func, width int, batched []bool, large int) (*tensor.Func, error) {
	return of(f, width, batched, form{large, isLong})
}

func of(f *tensor.Func, width int, batched []bool, how form) (*tensor.Func, error) {
	switch {
	case width < 1:
		return nil, fmt.Errorf("vmap: %s over %d lanes, want at least 1", f.Name, width)
	case len(batched) != len(f.In):
		return nil, fmt.Errorf("vmap: %s has %d parameters, and %d are said to be batched or not", f.Name, len(f.In), len(batched))
	case len(f.In) == 0:
		return nil, fmt.Errorf("vmap: %s has no parameters", f.Name)
	}
	params := make([]tensor.Param, len(f.In))
	for i, p := range f.In {
		params[i] = laneParam(p, width, batched[i])
	}
	g, err := tensor.Trace(f.Name+".vmap", f.Float, params, func(args []tensor.Value) []tensor.Value {
		b := newBatcher(f, width, how, batched, args[0])
		out := b.apply(f.Body, lanesOf(args, batched))
		results := make([]tensor.Value, len(out))
		for i, l := range out {
			results[i] = b.as(l, last)
		}
		return results
	})
	if err != nil {
		return nil, fmt.Errorf("vmap: %w", err)
	}
	for i, p := range f.Out {
		g.Out[i].Name = p.Name
	}
	return g, nil
}

// laneParam returns p with an axis of lanes, if it is batched.
func laneParam(p tensor.Param, width int, batched bool) tensor.Param {
	if batched {
		p.Shape = append(slices.Clone(p.Shape), width)
	}
	return p
}

// lanesOf wraps arguments as lanes, with the lane axis last in those that are batched.
func lanesOf(args []tensor.Value, batched []bool) []lanes {
	out := make([]lanes, len(args))
	for i, v := range args {
		out[i] = lanes{v: v}
		if batched[i] {
			out[i].at = last
		}
	}
	return out
}

// batcher is one pass over a program.
type batcher struct {
	width int
	form
	differ dependence
	anchor tensor.Value // any Value of the trace, for instructions without operands
	env    map[tensor.Value]lanes
	scope  *scope
	masks
}

func newBatcher(f *tensor.Func, width int, how form, batched []bool, anchor tensor.Value) *batcher {
	d := dependence{on: map[tensor.Value]bool{}, read: map[tensor.Value]bool{}}
	reads(f.Body, d.read)
	for i, p := range f.Body.Params {
		if batched[i] {
			d.on[p] = true
		}
	}
	d.region(f.Body)
	return &batcher{width: width, form: how, differ: d, anchor: anchor, env: map[tensor.Value]lanes{}, scope: newScope(nil), masks: newMasks()}
}

// apply batches r, inlining it into the current region.
func (b *batcher) apply(r *tensor.Region, args []lanes) []lanes {
	for i, p := range r.Params {
		b.env[p] = args[i]
	}
	for group, rest := b.group(r.Nodes); len(group) > 0; group, rest = b.group(rest) {
		b.lanewise(group, needed(group, rest, r.Results))
	}
	return b.all(r.Results)
}

// node batches one instruction.
func (b *batcher) node(n *tensor.Node) {
	if !n.Op.HasRegions() {
		b.env[n.Results()[0]] = b.instruction(n)
		return
	}
	for i, l := range b.control(n) {
		b.env[n.Results()[i]] = l
	}
}

// region calls f, which builds a region of the new program, in a new scope. Only the results of f may be used outside
// it.
func (b *batcher) region(f func() []tensor.Value) []tensor.Value {
	b.scope = newScope(b.scope)
	defer func() { b.scope = b.scope.outer }()
	return f()
}

// get returns the batched form of a Value of the original program.
func (b *batcher) get(v tensor.Value) lanes {
	l := b.env[v]
	l.v = b.current(l.v)
	return l
}

func (b *batcher) all(vs []tensor.Value) []lanes {
	out := make([]lanes, len(vs))
	for i, v := range vs {
		out[i] = b.get(v)
	}
	return out
}

func (b *batcher) instruction(n *tensor.Node) lanes {
	in := b.all(n.In)
	if len(in) == 0 {
		return lanes{v: tensor.In(b.anchor, tensor.Emit(n.Op, n.Attr))}
	}
	if !slices.ContainsFunc(in, lanes.batched) {
		vs := make([]tensor.Value, len(in))
		for i, l := range in {
			vs[i] = l.v
		}
		return lanes{v: tensor.Emit(n.Op, n.Attr, vs...)}
	}
	return rules[n.Op](&site{b, n, in})
}
