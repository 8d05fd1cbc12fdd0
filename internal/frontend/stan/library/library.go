package library

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// compute returns the value of a call. Arguments are in any lanes around the present ones.
type compute func(s *lanes.Space, a []*lanes.Value) *lanes.Value

// function is one of the library's.
type function struct {
	name, takes string
	compute     compute
}

// Function is a function of the library.
type Function struct {
	Name       string
	signatures []signature
	compute    compute
	variant    *variant // nil: complex numbers only where its signatures name them
	// Random is what a function that draws random numbers computes, in the place of Call; nil for others.
	Random Drawing
	params []param // of Random, for RNGChecks
	// Jacobian returns what a call adds to the log density, nil for functions that add nothing.
	Jacobian compute
}

// Drawing returns random values for arguments in the present lanes.
type Drawing func(s *lanes.Space, a []*lanes.Value, k rng.Key) *lanes.Value

// functions returns all by their names. They are read when a program first asks for one.
var functions = sync.OnceValue(func() map[string]*Function {
	out := map[string]*Function{}
	for _, list := range [][]function{elementwise, shapes, reductions, matrices, covariances, ordering, specials, operators(), factors, sparse, markov, ofComplex, hypergeometrics, passages} {
		for _, f := range list {
			out[f.name] = &Function{Name: f.name, signatures: signatures(f.takes), compute: f.compute}
		}
	}
	for _, f := range append(transforms(), hmmLatentRNG()) {
		out[f.Name] = f
	}
	for name, d := range distributions() {
		if d.glm != nil && d.glm.rng != nil {
			out[name+"_rng"] = &Function{Name: name + "_rng", signatures: d.rngSignatures, Random: d.glm.rng, params: d.params}
		}
	}
	addVariants(out)
	addSpectra(out)
	return out
})

// Find returns a function, nil where there is none of that name.
func Find(name string) *Function { return functions()[name] }

// Similar returns the function that was probably meant, of the library or of more, "" for none.
func Similar(name string, more []string) string {
	names := slices.Concat(slices.Collect(maps.Keys(functions())), more)
	slices.Sort(names)
	return spelling.Nearest(name, names)
}

// SimilarFamily returns the distribution that was probably meant, "" for none.
func SimilarFamily(name string) string {
	return spelling.Nearest(name, slices.Sorted(maps.Keys(distributions())))
}

// Result returns the type of a call, if the arguments fit.
func (f *Function) Result(args []syntax.Type) (syntax.Type, bool) {
	if f.varied(args) {
		t, ok := f.Result(realTypes(args))
		if !f.variant.real {
			t = t.Complex()
		}
		return t, ok
	}
	for _, s := range f.signatures {
		if t, ok := s.call(args); ok {
			return t, true
		}
	}
	return syntax.Type{}, false
}

// Takes says what arguments the function takes.
func (f *Function) Takes() string {
	var out []string
	for _, s := range f.signatures {
		out = append(out, s.readable())
	}
	return strings.Join(slices.Compact(out), " or ")
}

// Call returns the value of a call whose arguments fit.
func (f *Function) Call(s *lanes.Space, a []*lanes.Value) *lanes.Value {
	types := typesOf(a)
	t, _ := f.Result(types)
	if f.varied(types) {
		return f.variant.compute(f, s, a).As(t)
	}
	if t.Kind == syntax.Tuple && a[0].Type.Kind == syntax.Tuple { // containers of tuples
		return lanes.Partwise(t, a, func(t syntax.Type, a []*lanes.Value) *lanes.Value { return f.compute(s, a).As(t) })
	}
	return f.compute(s, a).As(t)
}

// lacking are the functions of Stan's that are not here, by how their names begin, with what can be done.
var lacking = [][2]string{
	{"laplace_marginal_ laplace_latent_", "Stan 2.39 computes other likelihoods for it than its manual says; write yours as a function, for laplace_marginal and laplace_latent_rng"},
}

// Lacks returns why a function of Stan's isn't here or what can be done, "" for other names.
func Lacks(name string) string {
	for _, l := range lacking {
		if slices.ContainsFunc(strings.Fields(l[0]), func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			return l[1]
		}
	}
	return ""
}

// each is an elementwise function.
func each(f func(x tensor.Value) tensor.Value) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.Map(syntax.Real, a, func(x []tensor.Value) tensor.Value { return f(x[0]) })
	}
}

// both is an elementwise function of two arguments.
func both(f func(x, y tensor.Value) tensor.Value) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.Map(syntax.Real, a, func(x []tensor.Value) tensor.Value { return f(x[0], x[1]) })
	}
}
