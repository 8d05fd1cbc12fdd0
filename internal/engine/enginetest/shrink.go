package enginetest

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// shrink returns a small part of a program that still fails, with its problem. Results are left out, instructions give way to
// parameters that hold what they computed, and what nothing reads any more goes. Regions stay whole.
func shrink(c Case, problem string, check func(Case) string) (Case, string) {
	s := &shrinker{c: c, check: check, found: c, problem: problem, values: map[tensor.Value]*tensor.Array{}}
	if !s.evaluate() {
		return c, problem
	}
	best := part{results: c.Func.Body.Results, given: map[tensor.Value]bool{}}
	if len(best.results) > 1 {
		for _, v := range best.results {
			if p := (part{[]tensor.Value{v}, best.given}); s.fails(p) {
				best = p
				break
			}
		}
	}
	for i := len(best.results) - 1; i >= 0 && len(best.results) > 1; i-- {
		if p := (part{slices.Delete(slices.Clone(best.results), i, i+1), best.given}); s.fails(p) {
			best = p
		}
	}
	for _, n := range slices.Backward(c.Func.Body.Nodes) {
		if n.Op == tensor.OpGet || n.Op == tensor.OpConst || slices.ContainsFunc(n.Results(), func(v tensor.Value) bool { return slices.Contains(best.results, v) }) {
			continue
		}
		for _, v := range n.Results() {
			best.given[v] = true
		}
		if !s.fails(best) {
			for _, v := range n.Results() {
				delete(best.given, v)
			}
		}
	}
	return s.found, s.problem
}

// part says which Values of a program are results, and which are given as parameters.
type part struct {
	results []tensor.Value
	given   map[tensor.Value]bool
}

type shrinker struct {
	c       Case
	check   func(Case) string
	values  map[tensor.Value]*tensor.Array // of all Values outside regions
	found   Case
	problem string
}

// evaluate notes what every instruction outside regions computes.
func (s *shrinker) evaluate() bool {
	var all []tensor.Value
	for _, n := range s.c.Func.Body.Nodes {
		if n.Op != tensor.OpGet {
			all = append(all, n.Results()...)
		}
	}
	for i, v := range s.c.Func.Body.Params {
		s.values[v] = s.c.Args[i]
	}
	whole, err := s.make(part{results: all})
	if err != nil {
		return false
	}
	out, err := eval.Run(whole.Func, whole.Args)
	if err != nil {
		return false
	}
	for i, v := range all {
		s.values[v] = out[i]
	}
	return true
}

// fails reports whether a part that is smaller than what was found fails too, and remembers it.
func (s *shrinker) fails(p part) bool {
	c, err := s.make(p)
	if err != nil {
		return false
	}
	problem := s.check(c)
	if problem == "" {
		return false
	}
	s.found, s.problem = c, problem
	return true
}

// make returns the program of a part.
func (s *shrinker) make(p part) (Case, error) {
	body := s.c.Func.Body
	read := map[tensor.Value]bool{}
	for _, v := range p.results {
		read[v] = true
	}
	var nodes []*tensor.Node
	for _, n := range slices.Backward(body.Nodes) {
		if slices.ContainsFunc(n.Results(), func(v tensor.Value) bool { return read[v] && !p.given[v] }) {
			nodes = append(nodes, n)
			readBy(n, read)
		}
	}
	slices.Reverse(nodes)
	var from []tensor.Value
	var params []tensor.Param
	c := Case{}
	add := func(v tensor.Value, name string) {
		from = append(from, v)
		params = append(params, tensor.Param{Name: name, DType: v.DType(), Shape: v.Shape()})
		c.Args = append(c.Args, s.values[v])
	}
	for i, v := range body.Params {
		if read[v] || i == 0 { // a program has a parameter
			add(v, s.c.Func.In[i].Name)
		}
	}
	for _, n := range body.Nodes {
		for _, v := range n.Results() {
			if n.Op != tensor.OpGet && read[v] && p.given[v] {
				add(v, "given")
			}
		}
	}
	var err error
	c.Func, err = tensor.Trace(s.c.Func.Name, s.c.Func.Float, params, func(args []tensor.Value) []tensor.Value {
		return tensor.CopyRegion(&tensor.Region{Params: from, Nodes: nodes, Results: p.results}, tensor.Env{}, args, nil)
	})
	return c, err
}

// readBy adds what an instruction and those in its regions read.
func readBy(n *tensor.Node, read map[tensor.Value]bool) {
	for _, v := range n.In {
		read[v] = true
	}
	for _, r := range n.Regions {
		for _, v := range r.Results {
			read[v] = true
		}
		for _, m := range r.Nodes {
			readBy(m, read)
		}
	}
}
