package model

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Messenger intercepts the sites of a model, as in NumPyro. Process is called before a site is evaluated, innermost
// handler first; Postprocess is called afterwards, outermost first. Both run at trace time and may replace the site's
// Value, or its Dist with one of the same batch and event shape. HandlerOf turns a Messenger into a Handler.
type Messenger interface {
	Process(s *Site)
	Postprocess(s *Site)
}

// Handler is an effect handler: it wraps a model to change the behaviour of its sites.
type Handler func(Program) Program

// With returns p wrapped in handlers, the first one innermost.
func (p Program) With(handlers ...Handler) Program {
	for _, h := range handlers {
		p = h(p)
	}
	return p
}

// With returns the model function fn wrapped in handlers, the first one innermost. The result keeps the name of fn.
//
//go:noinline (Within knows the function that it returns by its name)
func With[D any](fn func(*Context, D), handlers ...Handler) func(*Context, D) {
	return func(c *Context, d D) {
		if c.asked != nil {
			*c.asked = fn
			return
		}
		Program(func(c *Context) { fn(c, d) }).With(handlers...)(c)
	}
}

// Within undoes any number of calls of With and returns the original, named function. It returns other functions
// unchanged.
func Within(fn any) any {
	for {
		v := reflect.ValueOf(fn)
		if name := runtime.FuncForPC(v.Pointer()).Name(); !strings.Contains(name, "/pkg/model.With[") {
			return fn
		}
		var inner any
		v.Call([]reflect.Value{reflect.ValueOf(&Context{asked: &inner}), reflect.Zero(v.Type().In(1))})
		fn = inner
	}
}

// HandlerOf returns the Handler that passes a model's sites to m.
func HandlerOf(m Messenger) Handler {
	return func(p Program) Program {
		return func(c *Context) { p(c.Under(m)) }
	}
}

func handle(m Messenger) Handler { return HandlerOf(m) }

// passive is an embeddable Messenger that does nothing.
type passive struct{}

func (passive) Process(*Site)     {}
func (passive) Postprocess(*Site) {}

// Seed samples every site that has no value, using the key k.Site(name). A site's random stream depends only on its
// name and k, so other handlers do not affect it.
func Seed(k rng.Key) Handler { return handle(seeding{key: k}) }

type seeding struct {
	passive
	key rng.Key
}

func (h seeding) Process(s *Site) {
	if s.key == nil {
		s.key = &h.key
	}
}

// Condition turns latent sites into observed ones. values maps their names to scalars or to Values of the site's shape.
// A name that is not a latent site of the model is an error.
func Condition(values map[string]any) Handler { return byName("condition", values, Observed) }

// Substitute sets the values of latent and param sites. The values are broadcast to the site's shape. The sites keep
// their kind, so they contribute to the log density as before. A name that is not such a site is an error.
func Substitute(values map[string]any) Handler { return byName("substitute", values, "") }

func byName(op string, values map[string]any, kind Kind) Handler {
	made := newOrigin(op)
	return func(p Program) Program {
		return func(c *Context) {
			u := newUsage(made, slices.Collect(maps.Keys(values)))
			p(c.Under(giving{values: values, kind: kind, usage: u}))
			u.check()
		}
	}
}

type giving struct {
	passive
	values map[string]any
	kind   Kind // the sites' new kind; "" keeps it
	usage  *usage
}

func (h giving) Process(s *Site) {
	h.usage.see(s)
	x, ok := h.values[s.Name]
	latent := s.Kind == Latent || s.Kind == Auxiliary
	if !ok || s.Value.IsValid() && s.Kind != ParamSite || !latent && (s.Kind != ParamSite || h.kind != "") {
		return
	}
	h.usage.use(s.Name)
	if s.Kind == ParamSite {
		s.Value, s.substituted = tensor.Lift(x), true
		return
	}
	s.Value = s.part("value", tensor.Lift(x), len(s.shape()))
	if h.kind != "" {
		s.Kind, s.conditioned = h.kind, true
		s.keepSize("observed value", s.split(), s.Batch)
	}
	s.fit()
}

// origin is the source location where a handler was created, for its errors.
type origin struct {
	op   string
	file string
	line int
}

func newOrigin(op string) origin {
	o := origin{op: op}
	o.file, o.line = tensor.CallerOutside()
	return o
}

// usage detects names passed to a handler that match no site.
type usage struct {
	made  origin
	kind  Kind            // the required kind of site; "" for any random or param site
	given map[string]bool // name → used
	sites []string
}

func newUsage(made origin, names []string) *usage {
	u := &usage{made: made, given: map[string]bool{}}
	for _, n := range names {
		u.given[n] = false
	}
	return u
}

func (u *usage) see(s *Site) {
	if u.kind == s.Kind || u.kind == "" && (s.Kind.Random() || s.Kind == ParamSite) {
		u.sites = append(u.sites, s.Name)
	}
}

func (u *usage) use(name string) { u.given[name] = true }

func (u *usage) check() {
	for _, name := range slices.Sorted(maps.Keys(u.given)) {
		if u.given[name] {
			continue
		}
		hint := " (sites: " + strings.Join(u.sites, ", ") + ")"
		if len(u.sites) == 0 {
			hint = ", which has none"
		}
		scoped := slices.IndexFunc(u.sites, func(site string) bool { return strings.HasSuffix(site, "/"+name) })
		if slices.Contains(u.sites, name) {
			hint = ": that site has a value already"
		} else if scoped >= 0 {
			hint = fmt.Sprintf("; did you mean %q?", u.sites[scoped])
		} else if near := spelling.Nearest(name, u.sites); near != "" {
			hint = "; did you mean \"" + near + "\"?"
		}
		msg := fmt.Sprintf("no %s site %q in the model%s", cmp.Or(u.kind, Latent), name, hint)
		panic(&tensor.Error{Op: u.made.op, Msg: msg, File: u.made.file, Line: u.made.line})
	}
}

// Replay gives latent sites the values that they have in t.
func Replay(t *Trace) Handler { return handle(replaying{trace: t}) }

type replaying struct {
	passive
	trace *Trace
}

func (h replaying) Process(s *Site) {
	if s.Kind != Latent && s.Kind != Auxiliary || s.Value.IsValid() {
		return
	}
	if old := h.trace.Site(s.Name); old != nil && old.Kind.Random() {
		s.give(s.part("value", old.Value, len(s.shape())))
	}
}

// Block hides the named sites from outer handlers. Without names it hides all sites.
func Block(names ...string) Handler {
	return BlockFunc(func(s *Site) bool { return len(names) == 0 || slices.Contains(names, s.Name) })
}

// BlockFunc hides the sites for which hide returns true from outer handlers.
func BlockFunc(hide func(*Site) bool) Handler { return handle(blocking{hide: hide}) }

type blocking struct {
	passive
	hide func(*Site) bool
}

func (h blocking) Process(s *Site) {
	if h.hide(s) {
		s.hidden = true
	}
}

// Mask is Context.Mask for a whole model.
func Mask(m any) Handler { return handle(masking{tensor.Lift(m)}) }

type masking struct{ mask tensor.Value }

func (h masking) Process(s *Site) {
	if !s.Kind.Random() && s.Kind != FactorSite || s.imputed {
		return
	}
	m := s.part("mask", h.mask, len(s.Batch))
	if s.mask.IsValid() {
		m = s.mask.And(m)
	}
	s.mask = m
}

func (masking) Postprocess(*Site) {}

// Scale is Context.Scale for a whole model.
func Scale(factor any) Handler { return handle(scaling{factor}) }

type scaling struct{ factor any }

func (h scaling) Process(s *Site) {
	if !s.Kind.Random() && s.Kind != FactorSite || s.imputed {
		return
	}
	v := tensor.Lift(h.factor)
	if x, ok := tensor.Static(v); ok && len(x) == 1 && v.Rank() == 0 {
		if !(x[0] > 0) {
			s.fail("scale %v, want a positive factor", x[0])
		}
		s.scale *= x[0]
		return
	}
	v = s.part("scale", v, len(s.Batch))
	if s.scales.IsValid() {
		v = s.scales.Mul(v)
	}
	s.scales = v
}

func (scaling) Postprocess(*Site) {}
