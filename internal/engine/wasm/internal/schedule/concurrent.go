package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Long pipelines that need nothing of each other become the parts of one item, which several threads may run at once.
// Each part has its own sums and its own memory, so the result does not depend on the number of threads.

// concurrent groups such pipelines in a region, and in the regions inside.
func (p *Plan) concurrent(rp *Region) {
	for _, it := range rp.Items {
		for _, sub := range it.Regions {
			p.concurrent(sub)
		}
	}
	var done []*Item
	for rest := rp.Items; len(rest) > 0; {
		moved := 0
		if p.isPart(rest[0]) {
			rest, moved = p.group(rest)
		}
		done, rest = append(done, rest[:moved+1]...), rest[moved+1:]
	}
	rp.Items = done
}

// group joins the first item with the later pipelines that are independent of it. It returns the new items, and the
// number of those that moved before the group.
func (p *Plan) group(items []*Item) ([]*Item, int) {
	r := &run{p: p, made: map[*tensor.Node]bool{}}
	independent := func(it *Item) bool { return p.isPart(it) && !slices.ContainsFunc(it.Nodes, r.uses) }
	before, behind, end := r.collect(items, independent)
	if len(r.stages) < 2 {
		items[0].After = r.after
		return items, 0
	}
	group := &Item{Kind: Pipeline, Parts: r.stages, After: r.after}
	for _, part := range group.Parts {
		group.Stages, group.Nodes = append(group.Stages, part.Stages...), append(group.Nodes, part.Nodes...)
	}
	return replaceHead(items, end, slices.Concat(before, []*Item{group}, behind)), len(before)
}

// isPart reports whether an item is a pipeline that is worth a thread.
func (p *Plan) isPart(it *Item) bool {
	return it.Kind == Pipeline && it.Heavy && Work(it.Stages) >= p.Options.Limits.Part
}

// pipelines returns the pipelines of an item: its parts, itself, or none.
func (it *Item) pipelines() []*Item {
	if it.Kind == Pipeline && it.Parts == nil {
		return []*Item{it}
	}
	return it.Parts
}
