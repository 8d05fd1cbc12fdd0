package model

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// WithData returns a copy of an imported model with the columns in data replaced. Shapes and dtypes must not change,
// because the programs were traced for them. A column that indices are computed from must stay within its original
// range, since an out-of-range lookup would silently take the last element. The error joins all problems: misspelt
// names, columns compiled in as constants, wrong shapes, elements that do not fit, and NaN in a column that had none.
func (m *Model) WithData(data Data) (*Model, error) {
	if m.imported == nil {
		return nil, fmt.Errorf("model %s: it was not imported: bind its function to other data", m.Name)
	}
	p := m.imported.source
	for _, c := range p.Columns {
		if _, ok := data[c.Name]; ok && !slices.Contains(p.Given, c.Name) {
			return nil, fmt.Errorf("data %q can't be replaced: the programs are specialised to its values; export the model again with the new data", c.Name)
		}
	}
	columns, notes, err := dataset.Replace(p.Columns, p.Given, data, m.imported.indexes)
	if err != nil {
		return nil, err
	}
	p.Columns = columns
	out, err := Import(p)
	if err != nil {
		return nil, err
	}
	out.Notes = notes
	return out, nil
}

// Replaceable returns the names of the columns that WithData replaces, in order.
func (m *Model) Replaceable() []string {
	if m.imported == nil {
		return nil
	}
	return m.imported.source.Given
}

// indexes reports whether any program computes indices from column i by integer operations.
func (k *importer) indexes(i int) bool {
	for _, f := range []*tensor.Func{k.from.LogDensity, k.from.Constrain, k.from.Unconstrain, k.from.SiteLogDensity, k.from.Predictive, k.from.Prior, k.from.Start, k.from.Guide.Draw} {
		if f != nil && (&indexFinder{column: bundle.DataPrefix + k.source.Columns[i].Name}).find(f) {
			return true
		}
	}
	return false
}

// indexFinder tracks a column through a program. from marks the integer values that depend on it; masks and floats
// don't propagate the dependence.
type indexFinder struct {
	column string
	from   map[*tensor.Node]bool
	grew   bool
	found  bool
}

// find reports whether indices depend on the column. It iterates to a fixed point, because loops carry dependences.
func (x *indexFinder) find(f *tensor.Func) bool {
	x.from = map[*tensor.Node]bool{}
	for i, p := range f.In {
		if p.Name == x.column {
			x.from[f.Body.Params[i].Node()] = true
		}
	}
	for x.grew = true; x.grew && !x.found; {
		x.grew = false
		x.region(f.Body)
	}
	return x.found
}

func (x *indexFinder) region(r *tensor.Region) {
	for _, n := range r.Nodes {
		depends := slices.ContainsFunc(n.In, x.depends)
		x.found = x.found || slices.ContainsFunc(indexOperands(n), x.depends)
		for _, inner := range n.Regions {
			for _, p := range inner.Params {
				x.mark(p.Node(), depends)
			}
			x.region(inner)
			depends = depends || slices.ContainsFunc(inner.Results, x.depends)
		}
		x.mark(n, depends)
	}
}

func (x *indexFinder) depends(v tensor.Value) bool { return x.from[v.Node()] }

// mark records that a value depends on the column, if it could be an index. Nodes with several results have no dtype.
func (x *indexFinder) mark(n *tensor.Node, depends bool) {
	if depends && !x.from[n] && !n.DType.IsFloat() && n.DType != tensor.Bool {
		x.from[n], x.grew = true, true
	}
}

// indexOperands returns the operands of a node that are indices.
func indexOperands(n *tensor.Node) []tensor.Value {
	switch n.Op {
	case tensor.OpTake, tensor.OpScatterAdd:
		return n.In[1:2]
	case tensor.OpDynamicSlice:
		return n.In[1:]
	case tensor.OpDynamicUpdate:
		return n.In[2:]
	case tensor.OpScatter:
		return n.In[1:2]
	}
	return nil
}
