package vmap

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/pkg/tensor"
)

func (b *batcher) control(n *tensor.Node) []lanes {
	switch n.Op {
	case tensor.OpWhile:
		if b.differ.on[n.Regions[0].Results[0]] {
			return b.whileAny(n)
		}
		return b.while(n)
	case tensor.OpCond:
		if p := b.get(n.In[0]); p.batched() {
			return b.branches(n, p.v)
		}
		return b.cond(n)
	case tensor.OpScan:
		return b.scan(n)
	}
	return b.call(n)
}

// settle gives each value a last lane axis if the corresponding Value in vs may differ between lanes.
func (b *batcher) settle(in []lanes, vs []tensor.Value) []tensor.Value {
	out := make([]tensor.Value, len(in))
	for i, l := range in {
		out[i] = l.v
		if b.differ.on[vs[i]] {
			out[i] = b.as(l, last)
		}
	}
	return out
}

// settled converts the results of settle back to lanes.
func (b *batcher) settled(in, vs []tensor.Value) []lanes {
	out := make([]lanes, len(in))
	for i, v := range in {
		out[i] = lanes{v: v}
		if b.differ.on[vs[i]] {
			out[i].at = last
		}
	}
	return out
}

// leastGated is the minimum size, in instructions, of a branch that is skipped when no lane takes it. The check costs a
// reduction over the lanes.
const leastGated = 3

func isLong(r *tensor.Region) bool { return work(r) >= leastGated }

// leastExpensive is the number of operations per lane from which skipping a branch pays on an accelerator. For a
// thousand lanes they take as long as a few kernel launches.
const leastExpensive = 1 << 17

// isExpensive reports whether a branch has a loop or many operations. Branches within it are judged separately.
func isExpensive(r *tensor.Region) bool {
	sum := 0.0
	for _, n := range r.Nodes {
		switch n.Op {
		case tensor.OpWhile, tensor.OpScan, tensor.OpCall, tensor.OpCholesky, tensor.OpCholeskyVJP, tensor.OpTriangularSolve:
			return true
		}
		sum += cost.Of(n)
	}
	return sum >= leastExpensive
}

// branches computes both branches of a Cond for all lanes, each under its own mask. The shorter runs first. The longer
// builds on its updates and, if long enough, runs only when some lane takes it.
func (b *batcher) branches(n *tensor.Node, p tensor.Value) []lanes {
	long, short, ofLong, ofShort := n.Regions[0], n.Regions[1], b.among(p), b.among(p.Not())
	if work(long) < work(short) {
		long, short, ofLong, ofShort = short, long, ofShort, ofLong
	}
	var out, y []lanes
	b.under(ofShort, func() { y = b.apply(short, nil) })
	b.continuing(y, ofShort, func() {
		if b.gates(long) {
			for i, v := range short.Results {
				if v != long.Results[i] { // the result is batched from here on
					y[i] = lanes{b.as(y[i], common(y[i:i+1])), common(y[i : i+1])}
				}
			}
			out = b.gated(long, y, ofLong, ofShort)
			return
		}
		out = b.onto(long, y, ofLong, ofShort)
	})
	return out
}

// work counts the instructions of a region. A matrix-vector product counts once per row.
func work(r *tensor.Region) int {
	count := 0
	for _, n := range r.Nodes {
		switch n.Op {
		case tensor.OpGet, tensor.OpConst:
		case tensor.OpDot:
			count += max(1, n.In[0].Size(), n.In[1].Size()) / max(1, min(n.In[0].Size(), n.In[1].Size()))
		default:
			count++
		}
		for _, inner := range n.Regions {
			count += work(inner)
		}
	}
	return count
}

// onto computes a branch and returns its results in the lanes of a mask, and y, the other branch's results, elsewhere.
func (b *batcher) onto(r *tensor.Region, y []lanes, of, ofY *mask) []lanes {
	var out []lanes
	b.under(of, func() { out = b.apply(r, nil) })
	for i, x := range out {
		out[i] = b.merge(x, y[i], of, ofY)
	}
	return out
}

// gated runs onto if any lane is in the mask, and otherwise returns y. The selects are inside the branch, so nothing is
// copied when no lane takes it.
func (b *batcher) gated(r *tensor.Region, y []lanes, of, ofY *mask) []lanes {
	var merged []lanes
	results := func(f func(i int) tensor.Value) func() []tensor.Value {
		return func() []tensor.Value {
			return b.region(func() []tensor.Value {
				if merged == nil {
					merged = b.onto(r, y, of, ofY)
				}
				out := make([]tensor.Value, len(merged))
				for i := range merged {
					out[i] = f(i)
				}
				return out
			})
		}
	}
	out := tensor.CondN(of.v.Any(),
		results(func(i int) tensor.Value { return merged[i].v }),
		results(func(i int) tensor.Value { return b.as(y[i], merged[i].at) }))
	for i, v := range out {
		if merged[i] == y[i] {
			continue
		}
		merged[i].v = v
		if merged[i].at == y[i].at {
			b.origin[v] = origin{y[i].v, of}
		}
	}
	return merged
}

// cond batches a Cond whose lanes all take the same branch. If one branch leaves a value unchanged, the other changes
// it only in the active lanes.
func (b *batcher) cond(n *tensor.Node) []lanes {
	results := n.Results()
	var inner [2][]tensor.Value
	branch := func(i int) func() []tensor.Value {
		return func() []tensor.Value {
			inner[i] = b.region(func() []tensor.Value {
				out := b.settle(b.apply(n.Regions[i], nil), results)
				for k, old := range n.Regions[1-i].Results {
					if b.active != nil && b.differ.on[results[k]] && isOutside(old, n.Regions[1-i]) {
						out[k] = b.frozenAt(out[k], b.as(b.get(old), last))
					}
				}
				return out
			})
			return inner[i]
		}
	}
	out := tensor.CondN(b.get(n.In[0]).v, branch(0), branch(1))
	if b.active != nil {
		for i, v := range out {
			if from, ok := b.ancestor(inner[0][i], inner[1][i], b.active); ok {
				b.changed(v, from)
			}
		}
	}
	return b.settled(out, results)
}

// isOutside reports whether a result of a region is a captured Value.
func isOutside(v tensor.Value, r *tensor.Region) bool {
	return !slices.Contains(r.Nodes, v.Node())
}

// frozenAt returns v in the active lanes and old in the others.
func (b *batcher) frozenAt(v, old tensor.Value) tensor.Value {
	if v == old || b.derives(v, old, b.active) {
		return v
	}
	out := b.choose(b.active.v, lanes{v, last}, lanes{old, last}).v
	b.changed(out, old)
	return out
}

// while batches a While whose lanes all stop at the same iteration. It is skipped if no lane is active, since it might
// then not terminate.
func (b *batcher) while(n *tensor.Node) []lanes {
	cond, body := n.Regions[0], n.Regions[1]
	init := b.settle(b.all(n.In), body.Params)
	var guard tensor.Value
	if b.active != nil {
		guard = b.active.v.Any()
	}
	var updates []int
	out := tensor.WhileN(init,
		func(c []tensor.Value) tensor.Value {
			more := b.region(func() []tensor.Value { return b.turn(cond, c, body.Params, cond.Results) })[0]
			if guard.IsValid() {
				more = more.And(guard)
			}
			return more
		},
		func(c []tensor.Value) []tensor.Value {
			next := b.region(func() []tensor.Value { return b.turn(body, c, body.Params, body.Params) })
			updates = b.updated(next, c)
			return next
		})
	b.changedAll(updates, out, init)
	return b.settled(out, body.Params)
}

// updated returns the indices of the values that differ from their originals only in active lanes.
func (b *batcher) updated(vs, from []tensor.Value) []int {
	var out []int
	for i, v := range from {
		if b.active != nil && b.derives(vs[i], v, b.active) {
			out = append(out, i)
		}
	}
	return out
}

func (b *batcher) changedAll(which []int, vs, from []tensor.Value) {
	for _, i := range which {
		b.changed(vs[i], from[i])
	}
}

// whileAny loops until the last active lane is done. The first carry is the mask of the lanes that are still running.
func (b *batcher) whileAny(n *tensor.Node) []lanes {
	cond, body := n.Regions[0], n.Regions[1]
	init := b.settle(b.all(n.In), body.Params)
	goOn := func(c []tensor.Value) tensor.Value {
		return b.among(b.turn(cond, c, body.Params, cond.Results)[0]).v
	}
	out := tensor.WhileN(append([]tensor.Value{goOn(init)}, init...),
		func(c []tensor.Value) tensor.Value { return c[0].Any() },
		func(c []tensor.Value) []tensor.Value {
			return b.region(func() (next []tensor.Value) {
				b.under(&mask{c[0], b.active}, func() {
					next = b.frozen(b.turn(body, c[1:], body.Params, body.Params), c[1:], body.Params)
					next = append([]tensor.Value{goOn(next)}, next...)
				})
				return next
			})
		})
	for i, v := range out[1:] {
		if b.differ.on[body.Params[i]] { // inactive lanes are unchanged
			b.changed(v, init[i])
		}
	}
	return b.settled(out[1:], body.Params)
}

// turn applies a region of a loop to a carry. The original Values of and to determine which carries and results are
// batched.
func (b *batcher) turn(r *tensor.Region, c, of, to []tensor.Value) []tensor.Value {
	return b.settle(b.apply(r, b.settled(c, of)), to)
}

// frozen returns the next carry in the active lanes and the current carry in the others.
func (b *batcher) frozen(next, c, of []tensor.Value) []tensor.Value {
	out := slices.Clone(next)
	for i, v := range next {
		if b.differ.on[of[i]] {
			out[i] = b.frozenAt(v, c[i])
		}
	}
	return out
}

func (b *batcher) scan(n *tensor.Node) []lanes {
	body, nc, results := n.Regions[0], n.Attr.Index, n.Results()
	in := b.settle(b.all(n.In), body.Params)
	var updates []int
	c, y := tensor.ScanN(in[:nc:nc], in[nc:], n.Attr.Length, n.Attr.Reverse, func(c, x []tensor.Value) ([]tensor.Value, []tensor.Value) {
		args := append(append([]tensor.Value(nil), c...), x...)
		next := b.region(func() []tensor.Value { return b.turn(body, args, body.Params, results) })
		updates = b.updated(next, c)
		return next[:nc:nc], next[nc:]
	})
	b.changedAll(updates, c, in)
	return b.settled(append(c, y...), results)
}
