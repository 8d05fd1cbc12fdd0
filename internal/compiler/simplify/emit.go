package simplify

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/scattermax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// emit traces the placed nodes as a Func like f. Of the parameters at index from and above, it has only those in kept.
func (g *graph) emit(f *tensor.Func, from int, kept []int) *tensor.Func {
	like := &tensor.Func{Name: f.Name, Float: f.Float, In: slices.Clone(f.In[:from]), Out: f.Out}
	for _, i := range kept {
		like.In = append(like.In, f.In[i])
	}
	out, err := tensor.TraceLike(like, func(left []tensor.Value) []tensor.Value {
		e := &emitter{}
		if len(left) > 0 {
			e.anchor = left[0]
		}
		args := make([]tensor.Value, len(f.In))
		copy(args, left[:from])
		for k, i := range kept {
			args[i] = left[from+k]
		}
		return e.region(g.root, args)
	})
	if err != nil {
		panic("simplify: " + f.Name + ": " + err.Error())
	}
	return out
}

type emitter struct {
	anchor tensor.Value
	in     []tensor.Value // reusable operand buffer; Emit copies it
}

// region emits the nodes of r with values for its parameters and returns its results.
func (e *emitter) region(r *region, args []tensor.Value) []tensor.Value {
	r.open = true
	defer func() { r.open = false }()
	for i, p := range r.params {
		if i < len(args) {
			p.setValue(r, args[i])
		}
	}
	for _, n := range r.order {
		e.node(n, r)
	}
	out := make([]tensor.Value, len(r.results))
	for i, n := range r.results {
		if n.live {
			out[i] = n.value()
		}
	}
	return out
}

// value returns the innermost copy of n that the current region sees. It forgets those of finished regions.
func (n *node) value() tensor.Value {
	for ; len(n.places) > 0; n.places = n.places[:len(n.places)-1] {
		if p := n.places[len(n.places)-1]; p.region.open {
			return p.value
		}
	}
	return tensor.Value{}
}

func (n *node) setValue(r *region, v tensor.Value) { n.places = append(n.places, placed{r, v}) }

func (e *emitter) operands(n *node, which []int) []tensor.Value {
	out := make([]tensor.Value, len(which))
	for k, i := range which {
		out[k] = n.in[i].value()
	}
	return out
}

func (e *emitter) node(n *node, r *region) {
	switch n.op {
	case tensor.OpConst:
		n.setValue(r, e.own(tensor.Lift(n.attr.Array)))
		return
	case tensor.OpIota:
		n.setValue(r, e.own(tensor.Emit(n.op, n.attr)))
		return
	case tensor.OpWhile, tensor.OpCond, tensor.OpScan:
		e.control(n, r)
		return
	case tensor.OpCall: // no other call is left
		n.setValue(r, scattermax.Of(n.in[0].value(), n.in[1].value(), n.in[2].value()))
		return
	}
	e.in = e.in[:0]
	for _, x := range n.in {
		e.in = append(e.in, x.value())
	}
	n.setValue(r, tensor.Emit(n.op, n.attr, e.in...))
}

// own adds a value without operands to the trace. This is not possible in a program without parameters.
func (e *emitter) own(v tensor.Value) tensor.Value {
	if !e.anchor.IsValid() {
		return v
	}
	return tensor.In(e.anchor, v)
}

// control emits an instruction with regions, without the operands and results that nothing needs.
func (e *emitter) control(n *node, r *region) {
	keep, ins := n.liveResults(), n.liveInputs()
	in := e.operands(n, ins)
	var out []tensor.Value
	switch n.op {
	case tensor.OpWhile:
		out = tensor.WhileN(in,
			func(c []tensor.Value) tensor.Value { return e.body(n.regions[0], ins, c, []int{0})[0] },
			func(c []tensor.Value) []tensor.Value { return e.body(n.regions[1], ins, c, keep) })
	case tensor.OpCond:
		out = tensor.CondN(in[0],
			func() []tensor.Value { return e.body(n.regions[0], nil, nil, keep) },
			func() []tensor.Value { return e.body(n.regions[1], nil, nil, keep) })
	case tensor.OpScan:
		nc := 0
		for nc < len(keep) && keep[nc] < n.attr.Index {
			nc++
		}
		c, ys := tensor.ScanN(in[:nc], in[nc:], n.attr.Length, n.attr.Reverse, func(c, x []tensor.Value) ([]tensor.Value, []tensor.Value) {
			res := e.body(n.regions[0], ins, append(append([]tensor.Value(nil), c...), x...), keep)
			return res[:nc:nc], res[nc:]
		})
		out = append(c, ys...)
	}
	for k, i := range keep {
		n.results[i].setValue(r, out[k])
	}
}

// body emits a region, binding values to the parameters listed in which, and returns the results listed in keep.
func (e *emitter) body(b *region, which []int, values []tensor.Value, keep []int) []tensor.Value {
	args := make([]tensor.Value, len(b.params))
	for k, i := range which {
		args[i] = values[k]
	}
	all := e.region(b, args)
	out := make([]tensor.Value, len(keep))
	for k, i := range keep {
		out[k] = all[i]
	}
	return out
}
