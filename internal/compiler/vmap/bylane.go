package vmap

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// group vectorises instructions in order, up to the first that must be computed lane by lane. It returns that
// instruction with those that can join it, and the instructions that remain. Instructions independent of the group are
// emitted before it, except updates: these keep their order, because an array can be updated in place only after its
// last use.
func (b *batcher) group(nodes []*tensor.Node) (group, rest []*tensor.Node) {
	made, late := map[tensor.Value]bool{}, map[tensor.Value]bool{}
	for _, n := range nodes {
		behind := uses(n, late)
		switch {
		case n.Op == tensor.OpGet: // bound with its instruction
		case !behind && b.isLanewise(n, made):
			made[n.Results()[0]], group = true, append(group, n)
		case behind || len(group) > 0 && (uses(n, made) || n.Op.HasRegions() || n.Op.IsUpdate()):
			for _, v := range n.Results() {
				late[v] = true
			}
			rest = append(rest, n)
		default:
			b.node(n)
		}
	}
	return group, rest
}

// uses reports whether an instruction reads any of the given Values. An instruction with regions is assumed to.
func uses(n *tensor.Node, some map[tensor.Value]bool) bool {
	return len(some) > 0 && (n.Op.HasRegions() || slices.ContainsFunc(n.In, func(v tensor.Value) bool { return some[v] }))
}

// isLanewise reports whether an instruction should be computed lane by lane: it reads a large array that is shared by
// the lanes or was itself computed lane by lane, and no large vectorised array other than the table of a gather.
func (b *batcher) isLanewise(n *tensor.Node, made map[tensor.Value]bool) bool {
	if n.Op.HasRegions() || !b.differ.any(n.In) {
		return false
	}
	if b.gathersRows(n) {
		return true
	}
	reads := false
	for _, v := range n.In {
		switch {
		case v.Size() < b.large, isFill(v) && !made[v]:
		case made[v] || !b.differ.on[v]:
			reads = true
		default:
			return false
		}
	}
	return reads
}

// gathersRows reports whether n looks up the effects of many rows per group at indices that all lanes share. Vectorising
// it would draw the whole pass over the rows into arrays with a short lane axis, which is four times as slow.
func (b *batcher) gathersRows(n *tensor.Node) bool {
	if n.Op != tensor.OpTake || b.differ.on[n.In[1]] {
		return false
	}
	rows := n.In[1].Size()
	return rows >= b.large && rows >= 2*n.In[0].Dim(n.Attr.Axis)
}

// isFill reports whether v needs no memory: it is a broadcast scalar or an iota.
func isFill(v tensor.Value) bool {
	n := v.Node()
	switch n.Op {
	case tensor.OpBroadcast, tensor.OpReshape:
		return n.In[0].Size() == 1 || isFill(n.In[0])
	case tensor.OpIota:
		return true
	}
	return false
}

// needed returns the results of a group that later instructions or results use.
func needed(group, rest []*tensor.Node, results []tensor.Value) []tensor.Value {
	read := map[tensor.Value]bool{}
	reads(&tensor.Region{Nodes: rest, Results: results}, read)
	var out []tensor.Value
	for _, n := range group {
		if v := n.Results()[0]; read[v] {
			out = append(out, v)
		}
	}
	return out
}

// lanewise computes a group of instructions for each lane in turn and stacks the wanted results. If at most half of the
// lanes are active, it computes only those: the lanes share the reads of large arrays, but that saving does not justify
// computing more idle lanes.
func (b *batcher) lanewise(group []*tensor.Node, want []tensor.Value) {
	in, of := b.operands(group), &tensor.Region{Nodes: group, Results: want}
	out := make([]tensor.Value, len(want))
	together := func() []tensor.Value {
		parts := make([][]any, len(want))
		for lane := range b.width {
			env := in.lane(func(x tensor.Value) tensor.Value { return x.Slice(0, lane, lane+1).Squeeze(0) })
			for i, v := range tensor.CopyRegion(of, env, nil, nil) {
				parts[i] = append(parts[i], v)
			}
		}
		for i, p := range parts {
			out[i] = tensor.Stack(0, p...)
		}
		return out
	}
	if b.active == nil {
		out = together()
	} else {
		most := b.active.v.Convert(tensor.I32).Sum().Mul(2).Gt(b.width)
		out = tensor.CondN(most, together, func() []tensor.Value { return b.oneByOne(in, of) })
	}
	for i, v := range want {
		b.env[v] = lanes{out[i], lead}
	}
}

// oneByOne computes a group for the active lanes, in a loop.
func (b *batcher) oneByOne(in operands, group *tensor.Region) []tensor.Value {
	active := b.active.v
	carry := []tensor.Value{tensor.In(active, 0)}
	for _, v := range group.Results {
		carry = append(carry, tensor.In(active, tensor.Zeros(v.DType(), lead.with(v.Shape(), b.width)...)))
	}
	out := tensor.WhileN(carry,
		func(c []tensor.Value) tensor.Value { return c[0].Lt(b.width) },
		func(c []tensor.Value) []tensor.Value {
			lane, before := c[0], c[1:]
			after := tensor.CondN(active.Row(lane),
				func() []tensor.Value {
					next := tensor.CopyRegion(group, in.lane(func(x tensor.Value) tensor.Value { return x.Row(lane) }), nil, nil)
					for i, v := range next {
						next[i] = before[i].SetRow(lane, v)
					}
					return next
				},
				func() []tensor.Value { return before })
			return append([]tensor.Value{lane.Add(1)}, after...)
		})
	return out[1:]
}

// operand is an input of a group of instructions. If it is batched, the lanes are its first axis.
type operand struct {
	of tensor.Value // in the original program
	lanes
}

type operands []operand

func (b *batcher) operands(group []*tensor.Node) operands {
	known := map[tensor.Value]bool{}
	var out operands
	for _, n := range group {
		for _, v := range n.In {
			if known[v] {
				continue
			}
			known[v] = true
			l := b.get(v)
			if l.batched() {
				l = lanes{b.as(l, lead), lead}
			}
			out = append(out, operand{v, l})
		}
		known[n.Results()[0]] = true
	}
	return out
}

// lane returns the operands of one lane, which take extracts from each batched operand.
func (o operands) lane(take func(x tensor.Value) tensor.Value) tensor.Env {
	out := tensor.Env{}
	for _, x := range o {
		out[x.of] = x.v
		if x.batched() {
			out[x.of] = take(x.v)
		}
	}
	return out
}
