package model

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/internal/compiler/enumerate"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// discretes are the discrete latent sites that are marginalised out of the log density. They are not part of the
// position.
type discretes struct {
	names  []string
	vars   []enumerate.Variable
	values []tensor.Value // their placeholders during layout

	stepwise []bool // whether each is in a Scan

	summedOut map[string]bool // these sites and the deterministic ones that depend on them
}

// isDiscrete reports whether the site is a discrete latent site without a value yet.
func (s *Site) isDiscrete() bool { return s.wanted() && s.Dist.Support().Discrete() }

// add registers a site and gives it a placeholder derived from anchor. It fails if the support cannot be enumerated.
func (d *discretes) add(s *Site, anchor tensor.Value) {
	if s.scale != 1 || s.scales.IsValid() {
		s.fail("is a discrete latent variable with a scaled log density, which makes its marginalisation ambiguous: scale the sites that depend on it instead")
	}
	d.list(s, anchor)
}

// list is like add, but allows a scaled site.
func (d *discretes) list(s *Site, anchor tensor.Value) {
	values := s.listed()
	s.give(s.placeholder(anchor))
	d.names, d.stepwise = append(d.names, s.Name), append(d.stepwise, len(s.steps()) > 0)
	d.vars = append(d.vars, enumerate.Variable{Name: s.label(), File: s.File, Line: s.Line, Batch: slices.Concat(s.steps(), s.Batch), Values: values})
	d.values = append(d.values, s.Value)
}

// listed enumerates the support of one element of a discrete site, [K, event…]. It fails if the support is not finite.
func (s *Site) listed() *tensor.Array {
	if n, ok := dist.SupportSize(s.Dist); !ok {
		s.fail("is a discrete latent variable that can't be marginalised: %s has no finite support (%s)%s", s.distribution(), s.Dist.Support(), s.unlisted(n))
	}
	v := dist.EnumerateSupport(s.Dist)
	v = v.Reshape(append([]int{v.Dim(0)}, s.Dist.Event()...)...)
	f, err := tensor.Trace("values", tensor.F64, []tensor.Param{{Name: "trace", DType: tensor.F64}}, func(in []tensor.Value) []tensor.Value {
		return []tensor.Value{tensor.In(in[0], v)}
	})
	if err != nil {
		s.fail("its values can't be enumerated: %v", err)
	}
	out, err := eval.Run(f, []*tensor.Array{tensor.NewArray(tensor.F64, nil)})
	if err != nil {
		s.fail("its values can't be enumerated: %v", err)
	}
	return out[0]
}

func (s *Site) unlisted(int) string {
	return ": bound it with dist.Truncated(d, 0, 50), use a marginal distribution such as GammaPoisson or a mixture, or observe it"
}

// placeholder returns an arbitrary valid value for a discrete site. It is computed from varies, so that its dependents
// are not treated as constants.
func (s *Site) placeholder(varies tensor.Value) tensor.Value {
	v := dist.EnumerateSupport(s.Dist)
	v = tensor.In(varies, v.Reshape(append([]int{v.Dim(0)}, s.Dist.Event()...)...).At(0))
	return v.Add(varies.Reshape(-1).At(0).Convert(tensor.I32).Mul(0).Convert(v.DType()))
}

// params returns the program parameters for the sites' values.
func (d *discretes) params() []tensor.Param {
	out := make([]tensor.Param, len(d.names))
	for i, v := range d.vars {
		out[i] = tensor.Param{Name: bundle.DiscretePrefix + d.names[i], DType: v.Values.DType, Shape: slices.Concat(v.Batch, v.Values.Shape[1:])}
	}
	return out
}

// mark finds the marginalised sites of a trace.
func (d *discretes) mark(t *Trace, on dependents) {
	d.summedOut = map[string]bool{}
	for _, s := range t.Sites {
		if slices.Contains(d.names, s.Name) || s.Kind == Deterministic && on.has(s.Value) {
			d.summedOut[s.Name] = true
		}
	}
}

// describe records in s whether the site is marginalised.
func (d *discretes) describe(s *SiteInfo) {
	s.SummedOut = d.summedOut[s.Name]
	if i := slices.Index(d.names, s.Name); i >= 0 {
		s.Values = d.vars[i].Values.Shape[0]
	}
}

// has reports whether s is one of the marginalised sites.
func (d *discretes) has(s *Site) bool { return slices.Contains(d.names, s.Name) }

// valuing gives discrete latent sites their values.
type valuing struct {
	passive
	names  []string
	values []tensor.Value
}

func (d *discretes) valuing(values []tensor.Value) valuing {
	return valuing{names: d.names, values: values}
}

func (h valuing) Process(s *Site) {
	if i := slices.Index(h.names, s.Name); i >= 0 && s.isDiscrete() {
		s.give(s.part("value", h.values[i], len(s.shape())))
	}
}

// dependents finds the values that depend on a given set.
type dependents map[*tensor.Node]bool

func dependentsOf(values []tensor.Value) dependents {
	d := dependents{}
	for _, v := range values {
		d[v.Node()] = true
	}
	return d
}

func (d dependents) has(v tensor.Value) bool {
	return len(d) > 0 && v.IsValid() && algebra.DependsOn(v, tensor.Lift(0), d)
}

// factors splits the log density of a trace into one factor for each site that depends on the discrete values, and a
// final sum of all other terms.
func (t *Trace) factors(position tensor.Value, discrete []tensor.Value) []result {
	d := dependentsOf(discrete)
	a := algebra.NewSum(position)
	var out []result
	for _, s := range t.Sites {
		if s.jacobian.IsValid() {
			if d.has(s.Value) {
				s.fail("has a support that depends on a marginalised discrete site: use the same support for all values of that site")
			}
			a.Add(s.jacobian, 1)
		}
		switch {
		case !s.logProb.IsValid():
		case d.has(s.logProb) || d.has(s.mask) || d.has(s.scales):
			out = append(out, result{s.Name, s.unguarded(a, d).LogDensity()})
		default:
			s.addTo(a)
		}
	}
	return append(out, result{"log_density", a.Total()})
}

// unguarded moves a support check that depends on no discrete site from the log density of s to a.
func (s *Site) unguarded(a *algebra.Sum, d dependents) *Site {
	n := s.logProb.Node()
	if s.mask.IsValid() || s.scales.IsValid() || s.scale != 1 || n.Op != tensor.OpSelect || d.has(n.In[0]) {
		return s
	}
	out := *s
	out.logProb = a.Unguard(s.logProb, float64(tensor.NumElements(s.Batch))/float64(s.logProb.Size()), s.jacobian.IsValid())
	return &out
}

// summed marginalises the discrete sites, the last parameters of the factor program f, and returns the log density
// program.
func (k *compiler) summed(f *tensor.Func) (*tensor.Func, error) {
	d := &k.layout.discrete
	f, err := enumerate.BeforeGathers(f)
	if err != nil {
		return nil, err
	}
	g, err := d.without(f, func(args []tensor.Value) []tensor.Value {
		total, steps := enumerate.Of(f, d.vars, args...).Sum()
		for _, s := range steps {
			for _, i := range s.Variables() {
				site := k.manifest.Site(d.names[i])
				site.Terms, site.StepByStep = s.Terms(), s.IsChain()
			}
		}
		return []tensor.Value{total}
	})
	if err == nil {
		g.Out[0].Name = "log_density"
	}
	return g, err
}

// largest maximises each result of f over the discrete sites, its last parameters.
func (d *discretes) largest(f *tensor.Func) (*tensor.Func, error) {
	if len(d.names) == 0 {
		return f, nil
	}
	return d.without(f, func(args []tensor.Value) []tensor.Value { return enumerate.Largest(f, d.vars, args...) })
}

// given marginalises the discrete sites, the last parameters of the log likelihood program f. The result has the log
// density of each observation given the others, and omits the results that follow the observed sites.
func (d *discretes) given(f *tensor.Func) (*tensor.Func, error) {
	if len(d.names) == 0 {
		return f, nil
	}
	n := len(f.Out)
	for strings.HasPrefix(f.Out[n-1].Name, otherPrefix) {
		n--
	}
	densities := &tensor.Func{Name: f.Name, Float: f.Float, In: f.In, Body: &tensor.Region{Params: f.Body.Params, Nodes: f.Body.Nodes}}
	for i, v := range f.Body.Results {
		if i >= n || i%3 == 0 {
			densities.Body.Results = append(densities.Body.Results, v)
		}
	}
	return d.without(f, func(args []tensor.Value) []tensor.Value {
		all := enumerate.Whole(densities, d.vars, args...)
		out := enumerate.Largest(f, d.vars, args...)[:n]
		for i := 0; i < n; i += 3 {
			out[i] = all.Given(i / 3)
		}
		return out
	})
}

// withDiscrete replaces the discrete-site parameters of the predictive program f with draws from their conditional
// posterior given the position and the data.
func (k *compiler) withDiscrete(f *tensor.Func) (*tensor.Func, error) {
	d := &k.layout.discrete
	return d.without(f, func(args []tensor.Value) []tensor.Value {
		at := append([]tensor.Value{args[0]}, args[1+len(keyParams()):]...)
		all := enumerate.Of(k.factors, d.vars, at...)
		key := keyOf(args[1:], rng.PurposePredictive)
		var values []tensor.Value
		if k.opts.MostLikely {
			_, steps := all.Max()
			values = all.Choose(steps, func(_ int, logWeights tensor.Value) tensor.Value { return logWeights.ArgMax(-1) })
		} else {
			_, steps := all.Sum()
			values = all.Choose(steps, func(i int, logWeights tensor.Value) tensor.Value {
				return dist.CategoricalLogits(logWeights).Sample(key.Site(d.names[i]))
			})
		}
		return f.ApplyWith(nil, append(slices.Clone(args), values...)...)
	})
}

// without traces a program with the result names of f, and with its parameters except for the discrete sites.
func (d *discretes) without(f *tensor.Func, fn func(args []tensor.Value) []tensor.Value) (*tensor.Func, error) {
	g, err := tensor.Trace(f.Name, f.Float, f.In[:len(f.In)-len(d.names)], fn)
	if err == nil {
		for i := range min(len(g.Out), len(f.Out)) {
			g.Out[i].Name = f.Out[i].Name
		}
	}
	return g, err
}
