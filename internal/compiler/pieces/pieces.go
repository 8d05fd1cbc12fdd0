// Package pieces computes sums by level on a GPU without atomic additions, where the levels are fixed data. Such a sum, a
// scatter-add, is the gradient of a look-up like theta[group].
//
// This package is part of drey's implementation, and not meant for users.
//
// The rows are sorted by level and cut into short pieces, none of which has two levels (layout.go). One thread adds up one
// piece for one lane, and a tree of short sums adds the pieces of each level (levels.go). The order of all additions depends
// on the data alone, so the result is reproducible, and infinities and NaN stay in their level.
//
// A thread gets the terms of its piece in one of two ways (terms.go):
//
//   - Recomputed: it repeats the row's arithmetic on a sorted copy of the columns. No array of rows by lanes exists. The
//     other sums over the same rows, such as the log likelihood, are then added up by the same thread.
//   - Stored: it looks them up in an array of rows by lanes. This is for rows that are expensive, or that need a large
//     matrix product.
//
// The sort and the sorted columns depend on fixed parameters alone, and are meant for package prologue to take out.
package pieces

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/prologue"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// mostRows leaves room for the padding within the range of an i32.
	mostRows = 1 << 29
	// leastRowsPerLevel is the mean below which padding and the sums of pieces would be most of the work.
	leastRowsPerLevel = 2
	// mostRepeatedWork bounds term.work for a row that is recomputed in several orders. Storing and loading a term takes an
	// H200 about as long as 100 instructions, and a Student-t or negative binomial residual has up to twice as many.
	mostRepeatedWork = 256
)

// Rewrite returns f with its large scatter-adds by fixed indices computed by pieces, and whether it has any. fixed lists the
// fixed parameters. f should be simplified, so that its calls are inlined, and the result should be simplified again.
func Rewrite(f *tensor.Func, fixed []int) (*tensor.Func, bool, error) {
	return rewrite(f, fixed, prologue.LeastElements)
}

// rewrite is Rewrite for scatter-adds of at least leastRows rows.
func rewrite(f *tensor.Func, fixed []int, leastRows int) (*tensor.Func, bool, error) {
	r := &rewriter{leastRows: leastRows, fixed: prologue.Find(f, fixed), env: tensor.Env{}, sums: map[*tensor.Node]*sum{}}
	if len(fixed) == 0 || !r.hasScatters(f.Body) {
		return f, false, nil
	}
	g, err := tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		var data []tensor.Value
		for _, i := range fixed {
			data = append(data, args[i])
		}
		r.lifted = r.fixed.Lift(data)
		r.plan(f.Body)
		return tensor.CopyRegion(f.Body, r.env, args, r.rule)
	})
	return g, err == nil, err
}

// rewriter is the rewriting of one Func.
type rewriter struct {
	leastRows int
	fixed     *prologue.Fixed
	lifted    tensor.Env // the copies of the fixed values, all in the outermost region
	env       tensor.Env // the copies of all values so far
	sums      map[*tensor.Node]*sum
	layouts   []*layout
}

// isScatter reports whether n is a scatter-add that is computed by pieces.
func (r *rewriter) isScatter(n *tensor.Node) bool {
	if n.Op != tensor.OpScatterAdd || !n.DType.IsFloat() || !r.fixed.Has(n.In[1]) || r.fixed.Has(n.In[2]) || n.In[0].Size() == 0 {
		return false
	}
	rows := n.In[1].Size()
	return rows >= r.leastRows && rows <= mostRows && rows >= leastRowsPerLevel*n.Shape[n.Attr.Axis]
}

func (r *rewriter) hasScatters(region *tensor.Region) bool {
	return slices.ContainsFunc(region.Nodes, func(n *tensor.Node) bool {
		return r.isScatter(n) || slices.ContainsFunc(n.Regions, r.hasScatters)
	})
}

// plan chooses the layout and the terms of the sums of a region and of those within it. The layouts are traced at once,
// outside of all loops.
func (r *rewriter) plan(region *tensor.Region) {
	var lengths []int
	byRows := map[int][]*tensor.Node{}
	for _, n := range region.Nodes {
		for _, inner := range n.Regions {
			r.plan(inner)
		}
		if r.isScatter(n) {
			rows := n.In[1].Size()
			if byRows[rows] == nil {
				lengths = append(lengths, rows)
			}
			byRows[rows] = append(byRows[rows], n)
		}
	}
	for _, rows := range lengths {
		r.planRows(region, rows, byRows[rows])
	}
}

// planRows plans a region's scatter-adds of one number of rows, and the other sums over those rows.
func (r *rewriter) planRows(region *tensor.Region, rows int, scatters []*tensor.Node) {
	var factors []factor
	for _, n := range scatters {
		if x := r.factorOf(n); !slices.Contains(factors, x) {
			factors = append(factors, x)
		}
	}
	var layouts []*layout
	for _, group := range combine(factors, rows) {
		layouts = append(layouts, r.layoutOf(group))
	}
	a := newAnalysis(r.fixed, rows, lanesOf(scatters))
	var all []*term
	for _, n := range scatters {
		s := a.scatter(n)
		s.layout = layouts[slices.IndexFunc(layouts, func(l *layout) bool { return slices.Contains(l.factors, r.factorOf(n)) })]
		r.sums[n], all = s, append(all, s.terms...)
	}
	recomputed := reach(all)
	isWide := slices.ContainsFunc(scatters, func(n *tensor.Node) bool { return r.sums[n].terms == nil })
	isCostly := len(layouts) > 1 && recomputed.work() > mostRepeatedWork
	if isWide || isCostly || recomputed.needsMemory() {
		for _, n := range scatters {
			for i, t := range r.sums[n].terms {
				r.sums[n].terms[i] = a.stored(t)
			}
		}
		return
	}
	for _, n := range region.Nodes {
		if s := a.total(n); s != nil && r.sums[n] == nil {
			if own := reach(s.terms); own.sharesWith(recomputed) && !own.needsMemory() {
				s.layout, r.sums[n] = layouts[0], s
			}
		}
	}
}

// lanesOf returns the likely number of lanes of scatter-adds, or 0 if they have none. It affects only their speed.
func lanesOf(scatters []*tensor.Node) int {
	n := slices.MinFunc(scatters, func(a, b *tensor.Node) int { return len(a.Shape) - len(b.Shape) })
	others := slices.Delete(slices.Clone(n.Shape), n.Attr.Axis, n.Attr.Axis+1)
	if len(others) == 0 {
		return 0
	}
	return others[len(others)-1]
}

func (r *rewriter) factorOf(scatter *tensor.Node) factor {
	return factor{index: r.lifted[scatter.In[1]], levels: scatter.Shape[scatter.Attr.Axis]}
}

// layoutOf returns the layout of some factors. All regions share it.
func (r *rewriter) layoutOf(factors []factor) *layout {
	i := slices.IndexFunc(r.layouts, func(l *layout) bool { return slices.Equal(l.factors, factors) })
	if i < 0 {
		i, r.layouts = len(r.layouts), append(r.layouts, newLayout(factors))
	}
	return r.layouts[i]
}

func (r *rewriter) rule(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	if out := n.Results(); len(out) > 0 && r.fixed.Has(out[0]) {
		for i, v := range out {
			out[i] = r.lifted[v]
		}
		return out, true
	}
	s := r.sums[n]
	if s == nil {
		return nil, false
	}
	e := &emitter{rewriter: r, layout: s.layout, made: map[*term]tensor.Value{}}
	if n.Op == tensor.OpScatterAdd {
		return []tensor.Value{in[0].Add(e.byLevel(s))}, true
	}
	return []tensor.Value{e.total(s)}, true
}
