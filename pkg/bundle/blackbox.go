package bundle

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// WithBlackBox returns b with a further term in its log density, which the host evaluates as a function of values:
// (position, columns…) → f[P]. The term has no gradient, so only gradient-free kernels can use the result. Its
// Surrogate has Values and Whole, and no Sum.
func (b *Bundle) WithBlackBox(values *tensor.Func) (*Bundle, error) {
	known := b.LogDensity
	in := slices.Concat(known.In[:1], []tensor.Param{
		{Name: sum, DType: known.Float}, {Name: slope, DType: known.Float, Shape: values.Out[0].Shape},
	}, known.In[1:])
	f, err := tensor.Trace("log_density", known.Float, in, func(v []tensor.Value) []tensor.Value {
		out := known.ApplyWith(nil, slices.Concat(v[:1], v[3:])...)
		return []tensor.Value{out[0].Add(v[1]), out[1]}
	})
	if err != nil {
		return nil, err
	}
	f.Out[0].Name, f.Out[1].Name = "log_density", "gradient"
	out := *b
	out.Surrogate = &Surrogate{Values: values, Whole: f}
	return &out, nil
}

// HasBlackBox reports whether the bundle comes from WithBlackBox.
func (b *Bundle) HasBlackBox() bool {
	return b.Surrogate != nil && b.Surrogate.Whole != nil && b.Surrogate.Sum == nil
}
