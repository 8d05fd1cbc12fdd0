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
	o := chooseHoisted(f, nil, f.In[len(f.In)-last].Shape[0])
	if o.saved < minSavings {
		return nil, f, nil
	}
	g, body := *f, *f.Body
	g.Name, g.Out, body.Results, g.Body = f.Name+"_before", o.params(), o.all, &body
	if rest, err = o.withParams(f, len(f.In)-last); err != nil {
		return nil, nil, err
	}
	return simplify.Run(&g), simplify.Run(rest), nil
}
