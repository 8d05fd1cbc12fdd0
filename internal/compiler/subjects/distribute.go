package subjects

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file splits a loop over subjects in two (loop distribution). The first has no carries, and computes all that depends
// only on the iteration's number. The second does the rest in the original order, such as adding up and storing results.

const (
	// maxStacked bounds the elements that pass between the two loops: 128 MB.
	maxStacked = 1 << 24
	// callTraffic is the cost of starting an iteration, in copied elements.
	callTraffic = 1000
)

// distribution is a counted loop, most of whose work depends on no carry other than counters.
type distribution struct {
	loop        *tensor.Node
	body        *tensor.Region
	length      int
	counters    map[int]int // the increments of carries
	independent []*tensor.Node
	passed      []tensor.Value // from the first loop to the second
	sequential  []*tensor.Node
}

// distribute returns nil unless n is such a loop, and costly enough.
func (p *program) distribute(n *tensor.Node) *distribution {
	d := &distribution{loop: n, length: tripCount(n), counters: map[int]int{}}
	if d.length < 2 {
		return nil
	}
	d.body = n.Regions[len(n.Regions)-1]
	carried := map[tensor.Value]bool{}
	for k, v := range d.body.Params[:carries(n)] {
		next := d.body.Results[k].Node()
		if x, c, ok := withConstant(next); ok && x == v && next.Op == tensor.OpAdd && v.DType().IsSigned() && v.Rank() == 0 {
			d.counters[k] = c
		} else {
			carried[v] = true
		}
	}
	d.partition(carried)
	passed := 0
	for _, v := range d.passed {
		passed += v.Size()
	}
	work := float64(float64(d.length) * workload.Threads.Of(d.independent...))
	least := max(2*p.limits.work, workload.Threads.Of(n)/2, p.limits.traffic*float64(d.length*(passed+callTraffic)))
	if work < least || passed == 0 || passed*d.length > maxStacked {
		return nil
	}
	return d
}

// tripCount returns the number of iterations of a loop, or 0 if it is unknown.
func tripCount(n *tensor.Node) int {
	switch n.Op {
	case tensor.OpScan:
		return n.Attr.Length
	case tensor.OpWhile:
		if b := cost.BoundOf(n); b.Counted && n.Regions[0].Results[0].Node().In[0].DType().IsSigned() {
			return int(b.Limit)
		}
	}
	return 0
}

// partition assigns the instructions to the two loops. Both have the constants and broadcasts that they need.
func (d *distribution) partition(carried map[tensor.Value]bool) {
	nodes := slices.DeleteFunc(slices.Clone(d.body.Nodes), func(n *tensor.Node) bool { return n.Op == tensor.OpGet })
	for _, n := range nodes {
		if !slices.ContainsFunc(n.Inputs(), func(v tensor.Value) bool { return carried[v] }) {
			d.independent = append(d.independent, n)
			continue
		}
		for _, v := range n.Results() {
			carried[v] = true
		}
	}
	needed := map[tensor.Value]bool{}
	for _, v := range d.body.Results {
		needed[v] = true
	}
	for _, n := range slices.Backward(nodes) {
		results := slices.DeleteFunc(n.Results(), func(v tensor.Value) bool { return !needed[v] })
		free := n.Op == tensor.OpBroadcast || len(n.In) == 0
		if len(results) == 0 || !(free || carried[results[0]]) {
			d.passed = append(d.passed, results...)
			continue
		}
		d.sequential = append(d.sequential, n)
		for _, v := range n.Inputs() {
			needed[v] = true
		}
	}
	slices.Reverse(d.sequential)
}

func (d *distribution) parts() int { return d.length }

func (d *distribution) emit(w *rewriter, in []tensor.Value) []tensor.Value {
	carries, reverse := carries(d.loop), d.loop.Attr.Reverse
	number := tensor.In(in[0], tensor.Iota(tensor.I32, 0, d.length))
	if reverse {
		number = number.Reverse(0)
	}
	first := &tensor.Region{Params: d.body.Params, Nodes: d.independent, Results: d.passed}
	passed := scan(append([]tensor.Value{number}, in[carries:]...), 0, d.length, false, func(rows []tensor.Value) []tensor.Value {
		args := slices.Concat(in[:carries], rows[1:])
		for k := range carries {
			if step, ok := d.counters[k]; ok {
				args[k] = in[k].Add(rows[0].Convert(in[k].DType()).Mul(step))
			}
		}
		return tensor.CopyRegion(first, w.joined, args, nil)
	})
	second := &tensor.Region{Params: slices.Concat(d.body.Params, d.passed), Nodes: d.sequential, Results: d.body.Results}
	out := scan(slices.Concat(in, passed), carries, d.length, reverse, func(args []tensor.Value) []tensor.Value {
		return tensor.CopyRegion(second, w.joined, args, nil)
	})
	for k := carries; k < len(out); k++ {
		if i := slices.Index(d.passed, d.body.Results[k]); i >= 0 {
			out[k] = passed[i]
		}
	}
	return out
}
