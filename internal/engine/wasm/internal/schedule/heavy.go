package schedule

import "github.com/drey-sampler/drey/pkg/tensor"

// markHeavy numbers the pipelines that can be suspended and the items and regions on the way to them. Conditions of loops
// are not suspended.
func (p *Plan) markHeavy(rp *Region) (ids []int) {
	for _, it := range rp.Items {
		switch it.Kind {
		case Pipeline:
			var own []int
			for _, pl := range it.pipelines() {
				if pl.Heavy {
					p.Heavy++
					pl.ID, pl.IDs = p.Heavy, []int{p.Heavy}
					own = append(own, pl.ID)
				}
			}
			it.IDs = own
		case While:
			it.IDs = p.markHeavy(it.Regions[1])
		case Cond:
			it.IDs = append(p.markHeavy(it.Regions[0]), p.markHeavy(it.Regions[1])...)
		}
		ids = append(ids, it.IDs...)
	}
	rp.Suspends = len(ids) > 0
	return ids
}

// backed lists the scalars of regions that can be suspended: they have places in memory.
func (p *Plan) markBacked(rp *Region) {
	mark := func(ns []*tensor.Node) {
		for _, n := range ns {
			v := n.Results()[0]
			if w := p.View(v); rp.Suspends && IsScalar(v) && (w.Root == v || !IsScalar(w.Root)) {
				p.backed[v] = true
			}
		}
	}
	mark(rp.First)
	for _, it := range rp.Items {
		if it.Kind == Loop || it.Kind == Pipeline {
			mark(it.Nodes)
		}
		mark(it.After)
		for _, sub := range it.Regions {
			p.markBacked(sub)
		}
	}
}
