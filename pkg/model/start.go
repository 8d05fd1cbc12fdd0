package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	valuePrefix = "value:" // constrained values that Init and Unconstrain take

	initDraws = 15 // prior draws behind a median or mean (NumPyro's init_to_median)
)

// starting gives the latent sites their initial values and records them for the position.
type starting struct {
	passive
	layout   *layout
	strategy InitStrategy
	key      rng.Key
	given    map[string]tensor.Value
	anchor   tensor.Value                         // the first parameter of the program
	check    func(s *Site, given, u tensor.Value) // if not nil, receives each given value and its unconstrained image
}

func (h starting) Process(s *Site) {
	if !s.wanted() {
		return
	}
	if h.layout.sums(s) {
		s.give(s.placeholder(h.anchor))
		return
	}
	b := s.bijector()
	s.start = h.start(s, b)
	s.unconstrain(b, s.start, false)
}

// start returns the unconstrained initial value of a site.
func (h starting) start(s *Site, b dist.Bijector) tensor.Value {
	if u := h.image(s, b); u.IsValid() {
		return u
	}
	if s.isPoint() {
		return b.Inverse(tensor.In(h.anchor, s.first))
	}
	if s.isDiscrete() {
		return h.wholeStart(s)
	}
	switch h.strategy {
	case InitMedian:
		if x := h.draw(s, initDraws); x.IsValid() {
			return b.Inverse(x).Sort(0).At(initDraws / 2)
		}
	case InitMean:
		if x := h.draw(s, initDraws); x.IsValid() {
			return b.Inverse(x).Mean(0)
		}
	case InitPrior:
		if x := h.draw(s); x.IsValid() {
			return b.Inverse(x)
		}
	}
	u := s.stream(h.key).Uniform(b.UnconstrainedShape(s.shape())...)
	if h.strategy == InitFeasible {
		return tensor.ZerosLike(u)
	}
	radius := h.strategy.radius()
	return u.Mul(2 * radius).Sub(radius)
}

// image returns the unconstrained form of the value given for a site or for the site it replaces; absent if there is
// none.
func (h starting) image(s *Site, b dist.Bijector) (u tensor.Value) {
	of := s
	x, ok := h.given[s.Name]
	switch {
	case ok:
		x = s.part("start", x, len(s.shape()))
		u = b.Inverse(x)
	case s.stands != nil:
		of = s.stands
		if x, ok = h.given[of.Name]; ok {
			x = of.part("start", x, len(of.shape()))
			u = b.Inverse(s.toBase(x))
		}
	}
	if ok && h.check != nil {
		h.check(of, x, u)
	}
	return u
}

// draw returns prior draws of a site, or an absent value where its distribution has no sampler.
func (h starting) draw(s *Site, sample ...int) (x tensor.Value) {
	defer func() {
		if r := recover(); r != nil {
			if _, ok := r.(*tensor.Error); !ok {
				panic(r)
			}
			x = tensor.Value{}
		}
	}()
	return s.Draw(h.key, sample...)
}

func (k *compiler) start() (*tensor.Func, error) {
	return k.traceStart("init", func(p Program, h starting) []result { return k.collect(p, h) })
}

// traceStart traces a program with the parameters of Init, passing fn the model and the initialising handler.
func (k *compiler) traceStart(name string, fn func(p Program, h starting) []result) (*tensor.Func, error) {
	given, err := k.valueParams(k.opts.Given)
	if err != nil {
		return nil, err
	}
	return k.m.trace(name, append(keyParams(), given...), nil, func(p Program, lead, _ []tensor.Value) []result {
		values := map[string]tensor.Value{}
		for i, name := range k.opts.Given {
			values[name] = lead[3+i]
		}
		return fn(p, starting{layout: &k.layout, strategy: k.opts.Init, key: keyOf(lead, rng.PurposeInit), given: values, anchor: lead[0]})
	})
}

func (k *compiler) unconstrain() (*tensor.Func, error) {
	var names []string
	for _, s := range k.manifest.Sites {
		if s.IsLatent() {
			names = append(names, s.Name)
		}
	}
	params, err := k.valueParams(names)
	if err != nil {
		return nil, err
	}
	return k.m.trace("unconstrain", params, nil, func(p Program, lead, _ []tensor.Value) []result {
		values := map[string]tensor.Value{}
		for i, name := range names {
			values[name] = lead[i]
		}
		return k.collect(p, starting{layout: &k.layout, given: values, anchor: lead[0]})
	})
}

// collect runs p under h and returns the initial position.
func (k *compiler) collect(p Program, h starting) []result {
	return []result{{inPosition, k.startOf(record(p.With(handle(allRows{}), handle(h)), false))}}
}

// startOf concatenates the initial values of a trace's sites into a position.
func (k *compiler) startOf(t *Trace) tensor.Value {
	var parts []any
	for _, s := range t.Sites {
		if s.start.IsValid() {
			parts = append(parts, s.start.Reshape(k.layout.at(s).size()))
		}
	}
	return tensor.Concat(0, parts...)
}

// valueParams returns the parameters for the constrained values of sites.
func (k *compiler) valueParams(names []string) ([]tensor.Param, error) {
	var legal []string
	for _, s := range k.manifest.Sites {
		if s.IsLatent() || k.layout.replaced[s.Name] {
			legal = append(legal, s.Name)
		}
	}
	out := make([]tensor.Param, len(names))
	for i, name := range names {
		s := k.manifest.Site(name)
		if s == nil || !slices.Contains(legal, name) {
			hint := ""
			if i := strings.IndexAny(name, "[."); i > 0 && slices.Contains(legal, name[:i]) {
				hint = fmt.Sprintf("; give all elements of %s under that name, as in {%[1]q: [0.1, 0.2]}", name[:i])
			} else if near := spelling.Nearest(name, legal); near != "" {
				hint = fmt.Sprintf("; did you mean %q?", near)
			}
			return nil, fmt.Errorf("model %s: an initial value is given for %q, which is not a latent site (latent: %s)%s", k.m.Name, name, strings.Join(legal, ", "), hint)
		}
		out[i] = tensor.Param{Name: valuePrefix + name, DType: tensor.ParseDType(s.DType), Shape: s.Shape}
	}
	return out, nil
}
