package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Do intervenes on random sites (the do-operator): dependent sites see the given values, and the sites' own
// distributions no longer contribute. Unlike with Condition, the values carry no information about the sites' parents.
// A name that is not a random site of the model is an error.
func Do(values map[string]any) Handler {
	made := newOrigin("do")
	return func(p Program) Program {
		return func(c *Context) {
			u := newUsage(made, slices.Collect(maps.Keys(values)))
			p(c.Under(intervening{values: values, usage: u}))
			u.check()
		}
	}
}

type intervening struct {
	passive
	values map[string]any
	usage  *usage
}

func (h intervening) Process(s *Site) {
	h.usage.see(s)
	x, ok := h.values[s.Name]
	if !ok || !s.Kind.Random() {
		return
	}
	h.usage.use(s.Name)
	s.give(s.part("value", tensor.Lift(x), len(s.shape())))
	s.Kind, s.Dist = Deterministic, nil
}

// Lift gives priors to param sites, which become latent. A name that is not a param site of the model is an error.
func Lift(priors map[string]dist.Distribution) Handler {
	made := newOrigin("lift")
	return func(p Program) Program {
		return func(c *Context) {
			u := newUsage(made, slices.Collect(maps.Keys(priors)))
			u.kind = ParamSite
			p(c.Under(lifting{priors: priors, usage: u}))
			u.check()
		}
	}
}

type lifting struct {
	passive
	priors map[string]dist.Distribution
	usage  *usage
}

func (h lifting) Process(s *Site) {
	h.usage.see(s)
	d, ok := h.priors[s.Name]
	if !ok || s.Kind != ParamSite {
		return
	}
	h.usage.use(s.Name)
	if want, got := s.Value.Shape(), slices.Concat(d.Batch(), d.Event()); len(want) > 0 && !slices.Equal(want, got) {
		s.fail("the prior has shape %v, but the parameter has shape %v", got, want)
	}
	s.Kind, s.Dist, s.Value, s.Constraint = Latent, d, tensor.Value{}, nil
	s.place()
}

// Uncondition makes observed sites latent, which yields the prior predictive model.
func Uncondition() Handler { return handle(unconditioning{}) }

type unconditioning struct{ passive }

func (unconditioning) Process(s *Site) {
	if s.Kind == Observed {
		s.Kind, s.Value, s.dtype, s.conditioned = Latent, tensor.Value{}, tensor.Invalid, false
	}
}

// Scope prepends a prefix and a slash to the names of a model's sites, so that a submodel can be used more than once.
// Plates keep their names.
func Scope(prefix string) Handler { return handle(scoping{prefix: prefix + "/"}) }

type scoping struct {
	passive
	prefix string
}

// Process skips auxiliary sites that an outer handler declares for a site that already has the prefix.
func (h scoping) Process(s *Site) {
	if s.Kind == PlateSite || s.stands != nil && strings.HasPrefix(s.stands.Name, h.prefix) && strings.HasPrefix(s.Name, h.prefix) {
		return
	}
	s.Name = h.prefix + s.Name
}

// Plates returns a Context within nested plates of the given sizes, named name_0, name_1 and so on. The first is the
// leftmost dimension.
func (c *Context) Plates(name string, sizes ...int) *Context {
	for i, size := range slices.Backward(sizes) {
		c = c.Plate(fmt.Sprintf("%s_%d", name, i), size)
	}
	return c
}
