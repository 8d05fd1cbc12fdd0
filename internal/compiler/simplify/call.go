package simplify

import (
	"reflect"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/scattermax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file eliminates repeated calls, such as the decomposition behind both eigenvalues_sym(a) and
// eigenvectors_sym(a). Hash-consing does not find their loops.

// callKey identifies the calls of one name with equal arguments in one region.
type callKey struct {
	region    *region
	name      string
	arguments key
}

// inlinedCall is the body of a call, and the nodes of its results.
type inlinedCall struct {
	body    *tensor.Region
	results []*node
}

// call inlines a call, unless the current region has an equal one.
func (g *graph) call(n *tensor.Node) []*node {
	body, in := n.Regions[0], g.getAll(n.In)
	if scattermax.Is(n) { // it stays whole, as a node without regions
		return []*node{g.intern(n.Op, n.Attr, in[0].dtype, in[0].shape, in...)}
	}
	k := callKey{region: g.cur, name: n.Attr.Name, arguments: g.key(n.Op, n.Attr, n.DType, in)}
	if earlier, ok := g.calls[k]; ok && (matching{}).regions(earlier.body, body) {
		return earlier.results
	}
	results := g.inline(body, in)
	g.calls[k] = inlinedCall{body: body, results: results}
	return results
}

// matching maps the instructions of one body to the equal ones of another. The body of a call captures nothing.
type matching map[*tensor.Node]*tensor.Node

func (m matching) regions(a, b *tensor.Region) bool {
	params := func(x, y tensor.Value) bool { return m.nodes(x.Node(), y.Node()) }
	return slices.EqualFunc(a.Params, b.Params, params) &&
		slices.EqualFunc(a.Nodes, b.Nodes, m.nodes) &&
		slices.EqualFunc(a.Results, b.Results, m.values)
}

func (m matching) nodes(a, b *tensor.Node) bool {
	m[a] = b
	return a.Op == b.Op && a.DType == b.DType && slices.Equal(a.Shape, b.Shape) &&
		(a.Op == tensor.OpCall || reflect.DeepEqual(a.Attr, b.Attr)) && // inlining discards a call's attributes
		slices.EqualFunc(a.In, b.In, m.values) &&
		slices.EqualFunc(a.Regions, b.Regions, m.regions)
}

func (m matching) values(a, b tensor.Value) bool { return m[a.Node()] == b.Node() }
