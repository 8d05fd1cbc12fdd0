package schedule

import "github.com/drey-sampler/drey/pkg/tensor"

// What passes between the stages of one pipeline is needed for a block of rows at a time: memory has room for a block of it, and a model's
// temporaries don't grow with the data.

// shorten finds the Values that stages of a pipeline make, and that only stages of the same pipeline read.
func (p *Plan) shorten() {
	within := map[*Item]*Item{} // the pipeline of a stage
	p.eachPipeline(p.Root, func(it *Item) {
		for _, s := range it.Stages {
			within[s] = it
			for _, n := range s.Nodes {
				if v := n.Results()[0]; !IsScalar(v) && perRow(n, it.Rows) {
					p.short[v] = true
				}
			}
		}
	})
	p.keepWhole(p.Func.Body, within)
}

func (p *Plan) eachPipeline(rp *Region, f func(*Item)) {
	for _, it := range rp.Items {
		for _, pl := range it.pipelines() {
			f(pl)
		}
		for _, sub := range it.Regions {
			p.eachPipeline(sub, f)
		}
	}
}

// keepWhole takes out of p.short what the instructions of a region read otherwise.
func (p *Plan) keepWhole(r *tensor.Region, within map[*Item]*Item) {
	for _, n := range r.Nodes {
		if !p.used.of(n) || IsView(n.Op) && !p.solid[n.Results()[0]] && !IsScalar(n.Results()[0]) {
			continue // who reads a view is asked
		}
		if n.Op == tensor.OpScan {
			for _, x := range MapOperands(n) {
				p.whole(x, func(*Item) bool { return false })
			}
			continue
		}
		for i, x := range n.In {
			p.whole(x, func(made *Item) bool {
				it := p.where.of(n)
				indices := n.Op == tensor.OpScatterAdd && i < 2
				return it != nil && !indices && within[it] != nil && within[it] == within[made]
			})
		}
		for _, sub := range n.Regions {
			p.keepWhole(sub, within)
		}
	}
	for _, x := range r.Results {
		p.whole(x, func(*Item) bool { return false })
	}
}

// whole takes what x is a view of out of p.short, unless the item that makes it suits the reader.
func (p *Plan) whole(x tensor.Value, suits func(made *Item) bool) {
	w := p.View(x)
	if p.short[w.Root] && !suits(p.where.of(w.Root.Node())) {
		delete(p.short, w.Root)
	}
	for _, t := range w.Dyn {
		p.whole(t.Start, func(*Item) bool { return false })
	}
}

// Elements returns how many elements of v are in memory.
func (p *Plan) Elements(v tensor.Value) int {
	if p.unused[v] {
		return 0
	}
	if p.short[v] {
		return v.Size() / firstLong(v.Shape()) * ShortRows
	}
	return v.Size()
}

// byRow reports whether a view of an array of so many rows reads row i of it where it has row i itself.
func (w View) byRow(shape []int, rows int) bool {
	if len(w.Dyn) > 0 || firstLong(shape) != rows || firstLong(w.Root.Shape()) != rows {
		return false
	}
	row, first, within := w.Root.Size()/rows, true, w.Off
	for k, d := range shape {
		switch {
		case d == 1:
		case first && w.Strides[k] != row, w.Strides[k] < 0:
			return false
		case first:
			first = false
		default:
			within += (d - 1) * w.Strides[k]
		}
	}
	return within < row
}

// ShortRows is the number of rows for which memory has room where loops pass rows to each other.
const ShortRows = 32
