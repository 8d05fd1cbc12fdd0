package library

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// evalFunc evaluates a call. The arguments may be in the current lanes or in any enclosing ones.
type evalFunc func(s *values.State, a []*values.Value) *values.Value

// builtin is a row of a table of functions.
type builtin struct {
	name, takes string
	eval        evalFunc
}

// Function is a built-in function.
type Function struct {
	Name        string
	signatures  []signature
	eval        evalFunc
	elementwise bool             // each element of the result depends only on the same elements of the arguments
	complex     *complexOverload // if nil, complex arguments are accepted only where the signatures name them
	// Random replaces Call for a _rng function, and is nil for all others.
	Random RNGFunc
	params []param // of Random, for RNGChecks
	// Jacobian returns what a call adds to the log density. It is nil for functions that add nothing.
	Jacobian evalFunc
}

// RNGFunc returns a random draw, given arguments in the current lanes.
type RNGFunc func(s *values.State, a []*values.Value, k rng.Key) *values.Value

// functions returns all built-in functions by name. The tables are parsed on first use.
var functions = sync.OnceValue(func() map[string]*Function {
	out := map[string]*Function{}
	for _, list := range [][]builtin{elementwise, containerFunctions, reductions, matrices, covariances, sorting, specialFunctions, operators(), factorizations, sparse, hmmFunctions, complexFunctions, hypergeometrics, wienerCDFs} {
		for _, f := range list {
			out[f.name] = &Function{Name: f.name, signatures: signatures(f.takes), eval: f.eval}
		}
	}
	for _, f := range elementwise {
		out[f.name].elementwise = true
	}
	for _, f := range append(transforms(), hmmLatentRNG()) {
		out[f.Name] = f
	}
	for name, d := range distributions() {
		if d.glm != nil && d.glm.rng != nil {
			out[name+"_rng"] = &Function{Name: name + "_rng", signatures: d.rngSignatures, Random: d.glm.rng, params: d.params}
		}
	}
	addComplexOverloads(out)
	addComplexDecompositions(out)
	return out
})

// Find returns the built-in function with the given name, or nil.
func Find(name string) *Function { return functions()[name] }

// Similar suggests a correction for a misspelt function name, from the built-in functions and more. It returns "" if
// none is close.
func Similar(name string, more []string) string {
	names := slices.Concat(slices.Collect(maps.Keys(functions())), more)
	slices.Sort(names)
	return spelling.Nearest(name, names)
}

// SimilarDistribution suggests a correction for a misspelt distribution name. It returns "" if none is close.
func SimilarDistribution(name string) string {
	return spelling.Nearest(name, slices.Sorted(maps.Keys(distributions())))
}

// Result returns the type of a call, and whether the arguments match a signature.
func (f *Function) Result(args []syntax.Type) (syntax.Type, bool) {
	if f.isComplexCall(args) {
		t, ok := f.Result(realTypes(args))
		if !f.complex.realResult {
			t = t.Complex()
		}
		return t, ok
	}
	for _, s := range f.signatures {
		if t, ok := s.match(args); ok {
			return t, true
		}
	}
	return syntax.Type{}, false
}

// DescribeArguments describes the function's signatures for error messages.
func (f *Function) DescribeArguments() string {
	var out []string
	for _, s := range f.signatures {
		out = append(out, s.readable())
	}
	return strings.Join(slices.Compact(out), " or ")
}

// Call evaluates a call that has been type-checked.
func (f *Function) Call(s *values.State, a []*values.Value) *values.Value {
	types := typesOf(a)
	t, _ := f.Result(types)
	if f.isComplexCall(types) {
		return f.complex.eval(f, s, a).As(t)
	}
	if t.Kind == syntax.Tuple && a[0].Type.Kind == syntax.Tuple { // containers of tuples
		return values.MapParts(t, a, func(t syntax.Type, a []*values.Value) *values.Value { return f.eval(s, a).As(t) })
	}
	return f.eval(s, a).As(t)
}

// unsupported lists the name prefixes of Stan functions that drey lacks, each with a reason and a workaround.
var unsupported = [][2]string{
	{"laplace_marginal_ laplace_latent_", "Stan 2.39 computes other likelihoods for it than its manual says; write yours as a function, for laplace_marginal and laplace_latent_rng"},
}

// Unsupported explains why drey lacks a Stan function and what to use instead. It returns "" for other names.
func Unsupported(name string) string {
	for _, l := range unsupported {
		if slices.ContainsFunc(strings.Fields(l[0]), func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			return l[1]
		}
	}
	return ""
}

// unaryFunc returns an elementwise function of one argument.
func unaryFunc(f func(x tensor.Value) tensor.Value) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		return s.Map(syntax.Real, a, func(x []tensor.Value) tensor.Value { return f(x[0]) })
	}
}

// binaryFunc returns an elementwise function of two arguments.
func binaryFunc(f func(x, y tensor.Value) tensor.Value) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		return s.Map(syntax.Real, a, func(x []tensor.Value) tensor.Value { return f(x[0], x[1]) })
	}
}
