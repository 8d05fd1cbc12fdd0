package model

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Context is the first argument of a model function. It declares sites within the plates and under the handlers that it
// carries. A Context is immutable; Plate, Mask and Scale return new ones. The zero Context has no handlers.
type Context struct {
	frames *frame
	plates []Plate      // the enclosing Scan step or Cond branch, or nil
	inner  *inner       // the step of a Scan or the branch of a Cond that it declares sites in; nil: outside of any
	anchor tensor.Value // any Value of the trace
	asked  *any         // if set, a With wrapper stores its function here instead of running it
	part   bool         // the data are a subset of the rows, possibly smaller than a subsample
}

// Program is a model function that is already bound to its data.
type Program func(c *Context)

// SiteOption changes how a site is recorded.
type SiteOption func(*Site)

// Dims names the event dimensions of a site in the output, the last ones of its shape; plates name the others.
func Dims(names ...string) SiteOption {
	return func(s *Site) { s.dims = names }
}

// Generated marks a deterministic site as a generated quantity that uses random numbers from Context.Key. Only
// predictions include it; other programs use only its shape.
func Generated() SiteOption { return func(s *Site) { s.generated = true } }

// FromOne makes the output index a site's unlabelled dimensions from 1, as Stan does.
func FromOne() SiteOption { return func(s *Site) { s.fromOne = true } }

// Sample declares a random variable with distribution d and returns its value: a draw, or the value that inference or a
// handler supplies. Its shape is the batch shape of d, broadcast to the plates of c, followed by the event shape.
func (c *Context) Sample(name string, d dist.Distribution, opts ...SiteOption) tensor.Value {
	return c.visit(&Site{Name: name, Kind: Latent, Dist: d}, opts)
}

// Observe declares a random variable with distribution d and observed value y, a Value or numbers. It adds log d(y) to
// the log density and returns the value. y may have more batch dimensions than d, but is not broadcast to those of d
// unless it is a scalar.
//
// An absent y (an optional column without data) is sampled instead, which is allowed only in programs without a log
// density, such as the prior predictive. A draw that replaces y has the element type of y's column. Missing elements of
// a Partial contribute nothing and are NaN in the result; use Impute to infer them.
func (c *Context) Observe(name string, d dist.Distribution, y any, opts ...SiteOption) tensor.Value {
	switch x := y.(type) {
	case Groups:
		y = x.Value
	case Partial:
		if len(x.missing) > 0 && len(d.Event()) > 0 {
			return c.observeEntries(name, d, x, opts)
		}
		if y = x.column; len(x.missing) > 0 {
			c = c.Mask(x.Known())
		}
	}
	s := &Site{Name: name, Kind: Observed, Dist: d}
	if v, ok := y.(tensor.Value); !ok || v.IsValid() {
		s.Value = tensor.Lift(y)
		s.dtype = s.Value.DType()
	} else if v != (tensor.Value{}) {
		s.dtype = v.DType()
	}
	literal := s.dtype.IsInt() && s.dtype.Size() == 0
	if literal {
		s.dtype = tensor.Invalid
	}
	v := c.visit(s, opts)
	if literal && dist.ValueType(s.Dist, tensor.F64).IsFloat() {
		return v.Float() // untyped integers take the type of d's values
	}
	return v
}

// Deterministic records v, a Value or numbers, under a name in the output and returns it.
func (c *Context) Deterministic(name string, v any, opts ...SiteOption) tensor.Value {
	return c.visit(&Site{Name: name, Kind: Deterministic, Value: tensor.Lift(v)}, opts)
}

// Factor adds logFactor, a Value or a number, to the log density. Within plates it counts once for each plate element
// that it is broadcast to.
func (c *Context) Factor(name string, logFactor any) {
	c.visit(&Site{Name: name, Kind: FactorSite, Value: tensor.Lift(logFactor)}, nil)
}

// Param declares a parameter without a prior. Variational inference optimises it, and MCMC leaves it at init, a Value
// or numbers that satisfy constraint.
func (c *Context) Param(name string, init any, constraint dist.Constraint) tensor.Value {
	return c.visit(&Site{Name: name, Kind: ParamSite, Value: tensor.Lift(init), Constraint: constraint}, nil)
}

// visit passes a site through the handlers, innermost first, until one blocks it. It then evaluates the site and passes
// it back through the same handlers.
func (c *Context) visit(s *Site, opts []SiteOption) tensor.Value {
	s.File, s.Line = tensor.CallerOutside()
	s.context, s.Plates, s.inner = c, c.plates, c.inner
	for _, o := range opts {
		o(s)
	}
	defer s.nameErrors()
	s.place()
	var seen []Messenger
	for f := c.frames; f != nil && !s.hidden; f = f.outer {
		f.m.Process(s)
		seen = append(seen, f.m)
	}
	s.act()
	for i := len(seen) - 1; i >= 0; i-- {
		seen[i].Postprocess(s)
	}
	if s.instead.IsValid() {
		return s.instead
	}
	return s.Value
}

// frame is an element of the stack of handlers.
type frame struct {
	m     Messenger
	outer *frame
}

// Under returns c with m as its innermost handler.
func (c *Context) Under(m Messenger) *Context {
	out := *c
	out.frames = &frame{m, c.frames}
	return &out
}

// Mask returns a Context whose sites add nothing to the log density where m is false. m is a Bool Value that broadcasts
// with the sites' batch shapes.
func (c *Context) Mask(m any) *Context { return c.Under(masking{tensor.Lift(m)}) }

// Scale returns a Context whose sites have their log densities multiplied by factor, a positive number or Value.
func (c *Context) Scale(factor any) *Context { return c.Under(scaling{factor}) }
