package bundle

import (
	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Sum is the contribution of the rows outside a program: their log likelihood f[] and its gradient f[P] with respect to
// Surrogate.Values.
type Sum struct{ Value, Gradient tensor.Value }

// Outside returns r without the rows of a cut. Its log density is the remainder, and Surrogate.Whole adds the rows'
// contribution, which is computed elsewhere in chunks of at most height rows.
func (r *Reduced) Outside(c *reduce.Cut, height int) (*Reduced, error) {
	out, b := *r, *r.Bundle
	out.Bundle = &b
	known := len(r.added)
	s, err := out.rowsOf(c, height)
	if err != nil {
		return nil, err
	}
	if s.rest, err = out.wider(c.Rest, known); err != nil {
		return nil, err
	}
	if s.rest, err = out.once(s.rest); err != nil { // whether all rows are in the support, for example
		return nil, err
	}
	for _, f := range []struct{ to, from **tensor.Func }{
		{&s.Values, &c.Values}, {&b.Constrain, &b.Constrain}, {&b.Init, &b.Init}, {&b.SiteLogDensity, &b.SiteLogDensity},
	} {
		if *f.to, err = out.wider(*f.from, known); err != nil {
			return nil, err
		}
	}
	if s.Whole, err = whole(s); err != nil {
		return nil, err
	}
	density, err := WithGradient(s.rest, false)
	if err != nil {
		return nil, err
	}
	b.Surrogate, b.Manifest.Columns, b.LogDensity = s, ColumnInfos(out.Columns), simplify.Run(density)
	out.read(s.Whole, 3)
	return &out, nil
}

// Fetching is Outside for a fit that reads minibatches of the given size. Surrogate.Estimate takes the minibatch, and
// Surrogate.Whole is nil.
func (r *Reduced) Fetching(c *reduce.Cut, height, size int) (*Reduced, error) {
	out, err := r.Outside(c, height)
	if err != nil {
		return nil, err
	}
	out.Surrogate.Whole = nil
	return out, out.estimate(c, size, NoProxy)
}

// whole traces Surrogate.Whole. The gradient of the rest and of slope·φ(position) is that of the rest and of the rows: a vector-Jacobian product.
func whole(s *Surrogate) (*tensor.Func, error) {
	values := s.Values.Out[0]
	in := append([]tensor.Param{
		s.rest.In[0], {Name: sum, DType: s.rest.Float}, {Name: slope, DType: values.DType, Shape: values.Shape},
	}, s.rest.In[1:]...)
	f, err := tensor.Trace("log_density", s.rest.Float, in, func(v []tensor.Value) []tensor.Value {
		args := append([]tensor.Value{v[0]}, v[3:]...)
		rest := s.rest.ApplyWith(nil, args...)[0]
		return []tensor.Value{rest.Add(v[2].Mul(s.Values.ApplyWith(nil, args...)[0]).Sum()), rest.Add(v[1])}
	})
	if err != nil {
		return nil, err
	}
	if f, err = grad.ValueAndGrad(f, 0); err != nil {
		return nil, err
	}
	f, err = tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		out := f.ApplyWith(nil, args...)
		return []tensor.Value{out[1], out[2]}
	})
	if err != nil {
		return nil, err
	}
	f = simplify.Run(f)
	f.Name, f.Out[0].Name, f.Out[1].Name = "log_density", "log_density", "gradient"
	return f, nil
}
