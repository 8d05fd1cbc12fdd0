package reduce

import (
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/simplify"
)

// HoistRows splits a function that is called repeatedly with only its first argument changing. The final last
// parameters of f have one entry per row. before has f's parameters, ignores the first, and returns the expensive
// per-row values. rest is f with those values as additional parameters, placed before the per-row ones. If there is
// little to hoist, before is nil and rest is f.
func HoistRows(f *tensor.Func, last int) (before, rest *tensor.Func, err error) {
	o := &hoister{source: newSource(f, nil), costs: map[*tensor.Node]int{}, ofData: map[*tensor.Node]bool{}, chosen: map[*tensor.Node]int{}, seen: map[*tensor.Node]bool{}, rows: f.In[len(f.In)-last].Shape[0]}
	o.region(f.Body)
	if o.saved < minSavings {
		return nil, f, nil
	}
	g, body := *f, *f.Body
	g.Name, g.Out, body.Results, g.Body = f.Name+"_before", nil, o.all, &body
	first := len(f.In) - last
	params := append([]tensor.Param(nil), f.In[:first]...)
	for _, v := range o.all {
		p := tensor.Param{DType: v.DType(), Shape: v.Shape()}
		g.Out, params = append(g.Out, p), append(params, p)
	}
	params = append(params, f.In[first:]...)
	rest, err = tensor.Trace(f.Name, f.Float, params, func(args []tensor.Value) []tensor.Value {
		rule := func(n *tensor.Node, _ []tensor.Value) ([]tensor.Value, bool) {
			k, ok := o.chosen[n]
			if !ok {
				return nil, false
			}
			return []tensor.Value{args[first+k]}, true
		}
		return f.ApplyWith(rule, append(args[:first:first], args[first+len(o.all):]...)...)
	})
	if err != nil {
		return nil, nil, err
	}
	copy(rest.Out, f.Out)
	return simplify.Run(&g), simplify.Run(rest), nil
}
