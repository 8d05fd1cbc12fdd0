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
	for i := 0; i < len(rp.Items); i++ {
		if !p.isPart(rp.Items[i]) {
			continue
		}
		r := &run{p: p, made: map[*tensor.Node]bool{}}
		independent := func(it *Item) bool { return p.isPart(it) && !slices.ContainsFunc(it.Nodes, r.uses) }
		before, behind, end := r.collect(rp.Items, i, independent)
		if len(r.stages) < 2 {
			rp.Items[i].After = r.after
			continue
		}
		group := &Item{Kind: Pipeline, Parts: r.stages, After: r.after}
		for _, part := range group.Parts {
			group.Stages, group.Nodes = append(group.Stages, part.Stages...), append(group.Nodes, part.Nodes...)
		}
		rp.Items = slices.Concat(rp.Items[:i], before, []*Item{group}, behind, rp.Items[end:])
		i += len(before)
	}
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
