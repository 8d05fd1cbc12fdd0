package coordinates

// This file answers questions about the top-level values of a program: which elements of the position they read, and
// what they are if they read none.

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// spans is a set of elements of the position, as sorted and disjoint ranges.
type spans []tensor.Span

func (s spans) count() (n int) {
	for _, r := range s {
		n += r.To - r.From
	}
	return n
}

// merged returns the union of ranges, which it overwrites.
func merged(ranges []tensor.Span) spans {
	slices.SortFunc(ranges, func(a, b tensor.Span) int { return cmp.Compare(a.From, b.From) })
	out := ranges[:0]
	for _, r := range ranges {
		if last := len(out) - 1; last >= 0 && r.From <= out[last].To {
			out[last].To = max(out[last].To, r.To)
		} else {
			out = append(out, r)
		}
	}
	return out
}

// program is a density whose values are analysed on demand.
type program struct {
	*search
	f      *tensor.Func
	read   map[*tensor.Node]spans
	arrays map[*tensor.Node]*tensor.Array
}

func (s *search) program(f *tensor.Func) *program {
	return &program{search: s, f: f, read: map[*tensor.Node]spans{}, arrays: map[*tensor.Node]*tensor.Array{}}
}

// useCounts returns how often each value is an operand or result in r.
func useCounts(r *tensor.Region) map[tensor.Value]int {
	uses := map[tensor.Value]int{}
	for _, n := range r.Nodes {
		for _, v := range n.Inputs() {
			uses[v]++
		}
	}
	for _, v := range r.Results {
		uses[v]++
	}
	return uses
}

// positionSlice returns the range that n selects, if it is a contiguous slice of the position.
func (p *program) positionSlice(n *tensor.Node) (tensor.Span, bool) {
	if n.Op != tensor.OpSlice || n.In[0] != p.f.Body.Params[0] || n.Attr.Step[0] != 1 {
		return tensor.Span{}, false
	}
	return tensor.Span{From: n.Attr.Start[0], To: n.Attr.Limit[0]}, true
}

// reads returns a superset of the elements of the position that n depends on.
func (p *program) reads(n *tensor.Node) spans {
	if n == p.f.Body.Params[0].Node() {
		return spans{{To: n.Shape[0]}}
	}
	if r, ok := p.positionSlice(n); ok {
		return spans{r}
	}
	out, ok := p.read[n]
	if !ok {
		for _, v := range n.Inputs() {
			out = append(out, p.reads(v.Node())...)
		}
		out = merged(out)
		p.read[n] = out
	}
	return out
}

// dataValue returns the value of n, or nil if it depends on the position or on control flow.
func (p *program) dataValue(n *tensor.Node) *tensor.Array {
	switch {
	case len(p.reads(n)) > 0 || n.Op == tensor.OpGet:
		return nil
	case n.Op == tensor.OpParam:
		return p.column(n.Attr.Index)
	case n.Op == tensor.OpConst:
		return n.Attr.Array
	}
	out, ok := p.arrays[n]
	if !ok {
		in := make([]*tensor.Array, len(n.In))
		for i, v := range n.In {
			in[i] = p.dataValue(v.Node())
		}
		if !slices.Contains(in, nil) {
			out, _ = eval.Fold(n.Op, n.Attr, in) // nil after an error, which makes the value opaque
		}
		p.arrays[n] = out
	}
	return out
}
