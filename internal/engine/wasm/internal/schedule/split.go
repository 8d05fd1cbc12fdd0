package schedule

import "github.com/drey-sampler/drey/pkg/tensor"

// A processor looks some 250 instructions ahead. Where each row has a long chain of instructions that wait for each other, as exp and log1p of it have,
// that is no more than two vectors of rows, and much of the time nothing is ready. So a loop with a long chain becomes several over the same rows, in a
// pipeline: more rows are then in sight, and what passes between the loops stays in the nearest cache.

// widestRow is the number of elements of a row up to which a loop over rows is split.
const widestRow = 64

// split splits the long loops of a region, and of the regions inside.
func (p *Plan) split(rp *Region) {
	var items []*Item
	for _, it := range rp.Items {
		for _, sub := range it.Regions {
			p.split(sub)
		}
		items = p.appendParts(items, it)
	}
	rp.Items = items
}

// appendParts appends an item, or the parts that it is split into.
func (p *Plan) appendParts(items []*Item, it *Item) []*Item {
	at := 0
	if p.splits(it) {
		at = p.cut(it)
	}
	if at == 0 {
		return append(items, it)
	}
	rest := &Item{Kind: Loop, Nodes: it.Nodes[at:], Domain: it.Domain, Lanes: it.Lanes, After: it.After}
	it.Nodes, it.After = it.Nodes[:at:at], nil
	for _, n := range rest.Nodes {
		*p.where.at(n) = rest
	}
	return p.appendParts(p.appendParts(items, it), rest)
}

// splits reports whether a loop is long enough, and can be a stage of a pipeline.
func (p *Plan) splits(it *Item) bool {
	if it.Kind != Loop || len(it.Nodes) < p.Options.Limits.Chain || p.stageRows(it) < p.Options.Limits.Rows {
		return false
	}
	if it.Lanes != 2 && !p.HasWordCode(it) {
		return false
	}
	elements := tensor.NumElements(it.Domain)
	return elements*len(it.Nodes) >= p.Options.Limits.Long && elements/it.Domain[0] <= widestRow
}

// The parts of a loop may pass each other mostPassed values, or one for every perPassed instructions if that is more.
const mostPassed, perPassed = 3, 12

// cut returns the place in the middle third of a loop's instructions that the fewest values cross, 0 if they are many everywhere.
func (p *Plan) cut(it *Item) int {
	last := map[tensor.Value]int{}
	for i, n := range it.Nodes {
		for k := range n.In {
			if p.InRegister(it, n, k) {
				last[p.View(n.In[k]).Root] = i
			}
		}
	}
	n := len(it.Nodes)
	best, fewest := 0, max(mostPassed, n/perPassed)+1
	passed, ending := 0, make([]int, n) // the values that cross before instruction at; how many each one is the last to read
	for at := 1; at <= n-n/3; at++ {
		p.Steps++
		passed -= ending[at-1]
		if end := last[it.Nodes[at-1].Results()[0]]; end >= at {
			passed++
			ending[end]++
		}
		if at < n/3 {
			continue
		}
		if passed < fewest || passed == fewest && max(at-n/2, n/2-at) < max(best-n/2, n/2-best) {
			best, fewest = at, passed
		}
	}
	return best
}
