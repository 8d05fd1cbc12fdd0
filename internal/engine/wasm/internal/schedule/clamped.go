package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// A gather clamps its indices. Hoisted out of the loops, that still costs a pass over the indices and a copy of them in
// every run, and a run of a large model may be a single gradient. So a long parameter that the program only uses clamped
// is clamped once, when it is put into a session.

// clamped returns f without the clamps of such parameters, and the exclusive upper bound of each by its index.
func clamped(f *tensor.Func, o Options) (*tensor.Func, map[int]int, error) {
	var long []int
	for i, v := range f.Body.Params {
		if _, donated := o.Donated[i]; !donated && v.DType() == tensor.I32 && v.Size() >= o.Limits.Large {
			long = append(long, i)
		}
	}
	if len(long) == 0 {
		return f, nil, nil
	}
	users := map[tensor.Value][]*tensor.Node{}
	collectUsers(f.Body, users)
	below, replaced := map[int]int{}, map[*tensor.Node]int{}
	for _, i := range long {
		clamps, limit := clampsOf(f.Body.Params[i], users)
		for _, n := range clamps {
			below[i], replaced[n] = limit, i
		}
	}
	if len(below) == 0 {
		return f, nil, nil
	}
	g, err := tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		return f.ApplyWith(func(n *tensor.Node, _ []tensor.Value) ([]tensor.Value, bool) {
			i, ok := replaced[n]
			return []tensor.Value{args[i]}, ok
		}, args...)
	})
	return g, below, err
}

// collectUsers lists the instructions that use each I32 Value. A region's use of its result is a nil entry.
func collectUsers(r *tensor.Region, users map[tensor.Value][]*tensor.Node) {
	for _, v := range r.Results {
		users[v] = append(users[v], nil)
	}
	for _, n := range r.Nodes {
		for _, v := range n.In {
			if v.DType() == tensor.I32 {
				users[v] = append(users[v], n)
			}
		}
		for _, sub := range n.Regions {
			collectUsers(sub, users)
		}
	}
}

// clampsOf returns the instructions min(max(v, 0), limit-1), or nil if v has any other use or the limits differ.
func clampsOf(v tensor.Value, users map[tensor.Value][]*tensor.Node) (clamps []*tensor.Node, limit int) {
	for _, low := range users[v] {
		if k, ok := boundOf(low, tensor.OpMax); !ok || k != 0 {
			return nil, 0
		}
		for _, high := range users[low.Results()[0]] {
			k, ok := boundOf(high, tensor.OpMin)
			if !ok || k < 0 || limit != 0 && limit != k+1 {
				return nil, 0
			}
			clamps, limit = append(clamps, high), k+1
		}
	}
	return clamps, limit
}

// boundOf returns the second operand of n if n is op and that operand is a broadcast constant.
func boundOf(n *tensor.Node, op tensor.Op) (int, bool) {
	if n == nil || n.Op != op {
		return 0, false
	}
	c := n.In[1].Node()
	for c.Op == tensor.OpBroadcast {
		c = c.In[0].Node()
	}
	if c.Op != tensor.OpConst || len(c.Attr.Array.Bits) != 1 {
		return 0, false
	}
	return int(int32(c.Attr.Array.Bits[0])), true
}

// Clamped returns the index of the parameter that v is, if its elements are clamped to below limit when it is put.
func (p *Plan) Clamped(v tensor.Value, limit int) (param int, ok bool) {
	param = slices.Index(p.Func.Body.Params, v)
	return param, param >= 0 && p.In[param].Below > 0 && p.In[param].Below <= limit
}
