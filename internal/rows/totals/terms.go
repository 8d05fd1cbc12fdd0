package totals

// This file validates what a front end can check only for rows in memory: the constraints and indices of the data.

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// violations returns a program with one result like that of firstInvalid for each condition on the data, named by what
// is wrong if it fails. A term of the log density that depends only on the data must exceed -Inf. If d.CheckIndices is
// set, an index must be in range.
func (d Data) violations(b *bundle.Bundle) (*tensor.Func, error) {
	f, err := d.substitute(b.SiteLogDensity, nil)
	if err != nil {
		return nil, err
	}
	a := d.analyse(f)
	ofRows := func(v tensor.Value) bool { return a.fixed[v.Node()] && a.reads[v.Node()] }
	var names []string
	g, err := tensor.TraceLike(f, func(args []tensor.Value) (out []tensor.Value) {
		env := tensor.Env{}
		for i, term := range tensor.CopyRegion(f.Body, env, args, nil) {
			if ofRows(f.Body.Results[i]) {
				out = append(out, d.firstFalse(term.Gt(math.Inf(-1))))
				names = append(names, "the density is 0 for all parameters: "+f.Out[i].Name)
			}
		}
		for _, n := range f.Body.Nodes {
			if d.CheckIndices && n.Op == tensor.OpTake && ofRows(n.In[1]) {
				for _, x := range a.indices(n.In[1], n.In[0].Dim(n.Attr.Axis)) {
					out = append(out, d.firstFalse(env[x.Value].Ge(0).And(env[x.Value].Lt(x.length))))
					names = append(names, fmt.Sprintf("the index from column %q is out of range for %d elements", a.source(x.Value), x.length))
				}
			}
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	for i, name := range names {
		g.Out[i].Name = name
	}
	return g, nil
}

// index is an index into an axis of some length.
type index struct {
	tensor.Value
	length int
}

// indices returns the indices that make up that of a gather. StableHLO's gathers clamp each before they are combined.
func (a *analysis) indices(v tensor.Value, length int) (out []index) {
	seen := map[*tensor.Node]bool{}
	var visit func(n *tensor.Node)
	visit = func(n *tensor.Node) {
		if seen[n] || !a.reads[n] || !n.DType.IsInt() {
			return
		}
		seen[n] = true
		if raised, last, ok := bounded(n, tensor.OpMin); ok {
			if x, first, ok := bounded(raised.Node(), tensor.OpMax); ok && first == 0 {
				out = append(out, index{x, last + 1})
				return
			}
		}
		if n.Op != tensor.OpSelect { // beyond JAX's wrapping of negative indices, a clamp is the model's own
			for _, x := range n.In {
				visit(x.Node())
			}
		}
	}
	visit(v.Node())
	return append(out, index{v, length})
}

// bounded returns the operands of n if it applies op to a value and a constant scalar.
func bounded(n *tensor.Node, op tensor.Op) (x tensor.Value, bound int, ok bool) {
	for i := 0; n.Op == op && i < 2; i++ {
		if known, _ := tensor.Static(n.In[i]); len(known) == 1 {
			return n.In[1-i], int(known[0]), true
		}
	}
	return x, 0, false
}

// source returns the name of a column that v reads.
func (a *analysis) source(v tensor.Value) string {
	n := v.Node()
	for n.Op != tensor.OpParam {
		n = n.In[slices.IndexFunc(n.In, func(x tensor.Value) bool { return a.reads[x.Node()] })].Node()
	}
	return strings.TrimPrefix(a.f.In[n.Attr.Index].Name, bundle.DataPrefix)
}

// reportViolation returns the error for the first failed condition, given the result of violations without its totals.
func (d Data) reportViolation(f *tensor.Func) error {
	if _, columns := simplify.Used(f, 1); len(columns) > 0 {
		return nil // some term needs all rows at once, so the cut fails, and names it
	}
	results, err := evaluate(f)
	for i, a := range results {
		switch row := int(a.Float64s()[0]); {
		case row == noRow:
			return fmt.Errorf("with these data %s", f.Out[i].Name)
		case row < shards.Rows(d.Table):
			return fmt.Errorf("in row %d of the data: %s", row+1, f.Out[i].Name)
		}
	}
	return err
}
