package enumerate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Limit is the maximum number of elements in an array with enumeration axes: 256 MiB in f64.
const Limit = 1 << 25

// Factors holds the factors of a density, one per program result, evaluated at all values of its variables.
type Factors struct {
	*pass
	all []factor // logarithms
}

// Of evaluates f at all values of vars, which are its last parameters; the other parameters receive args. The results
// of f are log factors; if a result is a sum, each addend is a factor. Of panics with *tensor.Error if the variables
// cannot be marginalised.
func Of(f *tensor.Func, vars []Variable, args ...tensor.Value) *Factors {
	results := slices.Clone(f.Body.Results)
	for i, v := range results {
		for v.Node().Op == tensor.OpReduceSum {
			v = v.Node().In[0]
		}
		results[i] = v
	}
	p, all := compute(f, results, vars, args)
	return &Factors{p, all}
}

// Whole is like Of, but does not split sums into their addends. Given then returns one element per element of the sum.
func Whole(f *tensor.Func, vars []Variable, args ...tensor.Value) *Factors {
	p, all := compute(f, f.Body.Results, vars, args)
	return &Factors{p, all}
}

// Largest returns the elementwise maximum of each result of f over all values of vars, its last parameters.
func Largest(f *tensor.Func, vars []Variable, args ...tensor.Value) []tensor.Value {
	p, all := compute(f, f.Body.Results, vars, args)
	out := make([]tensor.Value, len(all))
	for i, x := range all {
		out[i] = x.largest()
		if x.start != nil {
			out[i] = tensor.Select(p.atStart(x.operand), x.start.largest(), out[i])
		}
	}
	return out
}

func (o operand) largest() tensor.Value {
	for range o.vars {
		o.v = o.v.MaxOver(0)
	}
	return o.v.BroadcastTo(o.shape...)
}

// compute evaluates the Values of f listed in of at all values of its last parameters.
func compute(f *tensor.Func, of []tensor.Value, vars []Variable, args []tensor.Value) (*pass, []factor) {
	p := &pass{vars: slices.Clone(vars), anchor: args[0], env: tensor.Env{}, known: map[tensor.Value]lanes{}, most: Limit,
		declared: len(vars), shadows: map[int]shadow{}, joins: map[*tensor.Node]bool{}}
	defer p.explain()
	params := slices.Clone(args)
	for i := range vars {
		params = append(params, p.variable(i))
	}
	r := tensor.Region{Params: f.Body.Params, Nodes: needed(f.Body.Nodes, of), Results: of}
	out := make([]factor, len(of))
	for i, v := range tensor.CopyRegion(&r, p.env, params, p.rule) {
		out[i].operand = p.operand(v, of[i].Shape())
	}
	p.again(&r, params, out)
	return p, out
}

// needed returns the instructions that results depend on.
func needed(nodes []*tensor.Node, results []tensor.Value) []*tensor.Node {
	live := map[*tensor.Node]bool{}
	mark := func(vs []tensor.Value) {
		for _, v := range vs {
			live[v.Node()] = true
		}
	}
	mark(results)
	var out []*tensor.Node
	for _, n := range slices.Backward(nodes) {
		if !live[n] && !slices.ContainsFunc(n.Results(), func(v tensor.Value) bool { return live[v.Node()] }) {
			continue
		}
		out = append(out, n)
		mark(n.In)
		for _, r := range n.Regions {
			mark(r.Captures())
		}
	}
	slices.Reverse(out)
	return out
}

// variable returns the enumerated Value of variable i, which holds all its values.
func (p *pass) variable(i int) tensor.Value {
	x := &p.vars[i]
	l := lanes{vars: []int{i}}
	for dim, n := range x.Batch {
		if n > 1 {
			l.places = append(l.places, place{variable: i, dim: dim, axis: dim})
		}
	}
	event := x.Values.Shape[1:]
	v := tensor.In(p.anchor, &tensor.Array{DType: x.Values.DType, Shape: slices.Concat([]int{x.count()}, ones(len(x.Batch)), event), Bits: x.Values.Bits})
	p.known[v] = l
	return v
}

// explain, when deferred, turns a tooLarge panic into a *tensor.Error.
func (p *pass) explain() {
	r := recover()
	large, ok := r.(tooLarge)
	if !ok {
		if r != nil {
			panic(r)
		}
		return
	}
	most := 0
	var names []string
	for i := range p.vars[:p.declared] {
		names = append(names, fmt.Sprintf("%s has %d", p.vars[i].Name, p.vars[i].count()))
		if p.vars[i].count() > p.vars[most].count() {
			most = i
		}
	}
	if len(names) > 4 {
		names = append(names[:4], "…")
	}
	p.vars[most].fail("has too many combinations of values to be summed out: %d numbers a step, and %d are possible (%s); "+
		"use fewer values, or sites that depend on fewer others", large.elements, p.most, strings.Join(names, ", "))
}
