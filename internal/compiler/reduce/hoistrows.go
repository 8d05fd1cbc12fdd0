package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// HoistRows splits a function that is called repeatedly with only its first argument changing. The final last
// parameters of f have one entry per row. before has f's parameters, ignores the first, and returns the expensive
// per-row values. rest is f with those values as additional parameters, placed before the per-row ones. If there is
// little to hoist, before is nil and rest is f.
func HoistRows(f *tensor.Func, last int) (before, rest *tensor.Func, err error) {
	return chooseHoisted(f, nil, f.In[len(f.In)-last].Shape[0]).split(f, last)
}

// HoistRowsAndBases is HoistRows that also hoists matrices that take much plain arithmetic, such as the basis of a tensor
// smooth. HoistRows can't do so, since stored checkpoints of HMCECS hold what it hoists.
func HoistRowsAndBases(f *tensor.Func, last int) (before, rest *tensor.Func, err error) {
	o := newHoister(f, nil, f.In[len(f.In)-last].Shape[0])
	o.bases = true
	o.region(f.Body)
	return o.split(f, last)
}

// split returns the results of HoistRows for the chosen Values.
func (o *hoister) split(f *tensor.Func, last int) (before, rest *tensor.Func, err error) {
	if o.saved < minSavings {
		return nil, f, nil
	}
	// Two branches may compute the same value, which shows once both are simplified together.
	same := o.program(f).Body.Results
	distinct := union(same)
	all := o.all
	o.all = make([]tensor.Value, len(distinct))
	for i, v := range all {
		k := slices.Index(distinct, same[i])
		o.chosen[v.Node()] = k
		o.all[k] = v
	}
	if rest, err = o.withParams(f, len(f.In)-last); err != nil {
		return nil, nil, err
	}
	return o.program(f), simplify.Run(rest), nil
}

// program returns a program with f's parameters that computes the chosen Values.
func (o *hoister) program(f *tensor.Func) *tensor.Func {
	g := *f
	g.Name, g.Out, g.Simplified = f.Name+"_before", o.params(), tensor.AsTraced
	g.Body = &tensor.Region{Params: f.Body.Params, Nodes: o.fixedNodes(f.Body), Results: o.all}
	return simplify.Run(&g)
}

// fixedNodes returns the fixed nodes of a region and of those within it, in order.
func (s *source) fixedNodes(r *tensor.Region) (out []*tensor.Node) {
	for _, n := range r.Nodes {
		if s.fixed[n] {
			out = append(out, n)
		}
		for _, inner := range n.Regions {
			out = append(out, s.fixedNodes(inner)...)
		}
	}
	return out
}
