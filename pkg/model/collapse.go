package model

import (
	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Collapse marginalises latent sites analytically. They are not sampled, and the remaining model is often faster to
// sample. Each needs a prior (left) that is conjugate to every site that depends on it (right):
//
//	Beta       Bernoulli, Binomial
//	Gamma      Poisson, whose rate may be a multiple of the variable
//	Dirichlet  Categorical, Multinomial
//	Normal     Normal, whose mean may be a multiple of the variable plus something else
//
// A variable may be indexed by group with At. Collapsed sites have no draws in the output; predictions sample them from
// their conditional posterior. It is an error to name no latent site, or a site that is used in any other way.
func Collapse(names ...string) Handler {
	made := newOrigin("collapse")
	return func(p Program) Program {
		return func(c *Context) {
			h := &collapsing{usage: newUsage(made, names)}
			p(c.Under(h))
			h.usage.check()
			h.finish()
		}
	}
}

type collapsing struct {
	usage    *usage
	parents  []*Site
	children []child
	done     bool
}

// child is a site whose distribution has a collapsed variable in its parameter.
type child struct {
	site, parent *Site
	likelihood   dist.Likelihood
	from         algebra.Affine // the parameter as a function of the variable
}

// parameter returns the parameter of the child for a value of the variable.
func (c child) parameter(x tensor.Value) tensor.Value {
	v := c.from.Pick(x)
	if c.from.Slope.IsValid() {
		v = v.Mul(c.from.Slope)
	}
	if c.from.Rest.IsValid() {
		v = v.Add(c.from.Rest)
	}
	return v
}

func (h *collapsing) Process(s *Site) {
	if h.done {
		return
	}
	h.usage.see(s)
	if _, ok := h.usage.given[s.Name]; !ok || s.Kind != Latent {
		return
	}
	h.usage.use(s.Name)
	if !s.wanted() {
		return
	}
	switch s.Dist.(type) {
	case dist.BetaDist, dist.GammaDist, dist.DirichletDist, dist.NormalDist:
	default:
		s.fail("Collapse of %s, which is not a conjugate prior (want Beta, Gamma, Dirichlet or Normal): remove it from Collapse", s.distribution())
	}
	if s.inner != nil {
		s.fail("Collapse of a variable in a step of a Scan or a branch of a Cond: remove it from Collapse")
	}
	s.Kind = Collapsed
	h.parents = append(h.parents, s)
}

// Postprocess finds the children of the collapsed variables, in programs that need densities.
func (h *collapsing) Postprocess(s *Site) {
	for _, parent := range h.parents {
		if h.done || s == parent || !parent.held {
			continue
		}
		known := map[*tensor.Node]bool{}
		switch {
		case s.Kind == Deterministic && algebra.DependsOn(s.Value, parent.Value, known):
			s.fail("is computed from %q, which has no draws because Collapse integrates it out: remove this site, or do not collapse that one", parent.Name)
		case s.logProb.IsValid() && algebra.DependsOn(s.logProb, parent.Value, known):
			h.children = append(h.children, s.childOf(parent))
		}
	}
}

func (s *Site) childOf(parent *Site) child {
	c := child{site: s, parent: parent}
	ok := s.Kind.Random() && s.inner == nil
	if ok {
		c.likelihood, ok = dist.LikelihoodOf(s.Dist)
	}
	if ok {
		c.from, ok = algebra.AffineIn(c.likelihood.Parameter, parent.Value)
	}
	if ok {
		other := parent.reference(parent.Value)
		ok = !algebra.DependsOn(c.likelihood.With(c.parameter(other)).LogProb(s.Value), parent.Value, map[*tensor.Node]bool{})
	}
	if ok {
		_, _, ok = c.likelihood.Evidence(parent.Dist, s.Value, c.from.Slope, c.from.Rest)
	}
	if !ok {
		s.fail("depends on %q, whose prior (%s) is not conjugate to this site: remove %[1]q from Collapse", parent.Name, parent.distribution())
	}
	return c
}

// finish sets the children's densities and adds the remainder of the marginal density. For any value x of the variable,
// log p(y) = log p(y | x) + log p(x) - log p(x | y) (Chib 1995, JASA 90, 1313-1321, equation 5). Using the posterior
// mean for x avoids loss of precision.
func (h *collapsing) finish() {
	h.done = true
	for _, parent := range h.parents {
		if !parent.held {
			continue
		}
		var first, second tensor.Value
		for _, c := range h.children {
			if c.parent == parent {
				a, b, _ := c.likelihood.Evidence(parent.Dist, c.site.Value, c.from.Slope, c.from.Rest)
				first, second = c.add(first, a), c.add(second, b)
			}
		}
		posterior, mean := dist.Posterior(parent.Dist, first, second)
		parent.posterior = dist.Expand(posterior, parent.Batch...)
		mean = mean.BroadcastTo(parent.shape()...)
		rest := parent.Dist.LogProb(mean).Sub(posterior.LogProb(mean))
		for _, c := range h.children {
			if c.parent == parent {
				c.site.logProb = c.likelihood.With(c.parameter(mean)).LogProb(c.site.Value)
			}
		}
		h.separate(parent, rest)
		parent.context.Factor(parent.Name+"_collapsed", rest.BroadcastTo(parent.Batch...))
	}
}

// separate fails if two collapsed variables interact, because their posterior would not factorise.
func (h *collapsing) separate(parent *Site, rest tensor.Value) {
	for _, other := range h.parents {
		if other != parent && algebra.DependsOn(rest, other.Value, map[*tensor.Node]bool{}) {
			parent.fail("can't be integrated out together with %q, because they depend on each other or on the same data: remove one from Collapse", other.Name)
		}
	}
}

// add accumulates a child's sufficient statistic, which has the child's batch shape, by element of the variable.
func (c child) add(sum, evidence tensor.Value) tensor.Value {
	if !evidence.IsValid() {
		return sum
	}
	s, p := c.site, c.likelihood.Parameter
	events := len(c.parent.Dist.Event())
	weight := func(v tensor.Value) tensor.Value {
		for range events {
			v = v.ExpandDims(-1)
		}
		return v
	}
	whole := append(append([]int(nil), s.Batch...), p.Shape()[p.Rank()-events:]...)
	evidence = evidence.BroadcastTo(whole...)
	if s.scales.IsValid() {
		evidence = evidence.Mul(weight(s.scales))
	}
	if s.scale != 1 {
		evidence = evidence.Mul(s.scale)
	}
	if s.mask.IsValid() {
		evidence = tensor.Select(weight(s.mask), evidence, 0.0)
	}
	evidence = c.from.Sums(algebra.SumTo(evidence, p.Shape()), c.parent.shape())
	if sum.IsValid() {
		evidence = sum.Add(evidence)
	}
	return evidence
}

// reference returns a value in the support of a collapsed site, as a distinct node in the trace of anchor.
func (s *Site) reference(anchor tensor.Value) tensor.Value {
	x := 0.5
	if event := s.Dist.Event(); len(event) > 0 {
		x = 1 / float64(event[0])
	}
	return tensor.In(anchor, tensor.Full(x, s.shape()...)).StopGradient()
}

// hold gives a collapsed site a placeholder value, through which its dependents are found.
func (s *Site) hold(anchor tensor.Value) {
	s.Value, s.held = s.reference(anchor), true
}

// posteriors runs a model at a position and returns the conditional posteriors of the collapsed sites by name.
func (k *compiler) posteriors(p Program, position tensor.Value) map[string]dist.Distribution {
	out := map[string]dist.Distribution{}
	for _, s := range k.manifest.Sites {
		if s.Kind == Collapsed && len(out) == 0 {
			for _, s := range Record(p.With(handle(allRows{}), handle(positioned{layout: &k.layout, position: position}))).Sites {
				if s.posterior != nil {
					out[s.Name] = s.posterior
				}
			}
		}
	}
	return out
}

// returning samples collapsed sites from their conditional posteriors.
type returning struct {
	passive
	posteriors map[string]dist.Distribution
	key        rng.Key
}

func (h returning) Process(s *Site) {
	if d := h.posteriors[s.Name]; s.Kind == Collapsed && d != nil {
		s.give(d.Sample(h.key.Site(s.Name)))
	}
}
