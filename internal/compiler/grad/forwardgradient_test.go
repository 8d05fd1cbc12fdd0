package grad

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// ForwardGradient is like ValueAndGrad, but uses forward mode, with one tangent pass per parameter element. The tests
// compare the two.
func ForwardGradient(f *tensor.Func, wrt ...int) (*tensor.Func, error) {
	g, err := pruned(tensor.Trace(f.Name+".grad", f.Float, f.In, func(args []tensor.Value) []tensor.Value {
		checkScalar(f)
		checkFloat(f, wrt)
		var out []tensor.Value
		var grads []tensor.Value
		for _, i := range wrt {
			p := startForward(f, []int{i})
			out = p.primal(f.Body, args)
			rows := p.directions(f.Body, i, f.Body.Results[0])
			grads = append(grads, rows.Reshape(f.In[i].Shape...))
		}
		if len(wrt) == 0 {
			out = f.ApplyWith(nil, args...)
		}
		return slices.Concat(out, grads)
	}))
	return named(g, f, wrt, "grad"), err
}
