package loops

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// known is the computed form of a Value of the body: loop-invariant, or one value per step along a last axis.
type known struct {
	v    tensor.Value
	each bool
}

// split partitions the instructions of a loop body.
type split struct {
	body  *tensor.Region
	state []tensor.Value
	steps int
	of    map[tensor.Value]known        // what has been computed
	needs map[tensor.Value]map[int]bool // which parts of the state a Value of the body is computed from
	moves map[tensor.Value]bool         // whether it may differ between steps
	large bool                          // some varying Value is too large to vectorise over all steps
	maker map[tensor.Value]*tensor.Node // the instruction of the body that produces a Value
	end   map[int]tensor.Value          // parts of the state after a Scan
}

func newSplit(body *tensor.Region, state []tensor.Value, steps int) *split {
	s := &split{body: body, state: state, steps: steps, of: map[tensor.Value]known{}, needs: map[tensor.Value]map[int]bool{},
		moves: map[tensor.Value]bool{}, maker: map[tensor.Value]*tensor.Node{}, end: map[int]tensor.Value{}}
	nc := len(state)
	index := body.Params[nc]
	s.of[index] = known{tensor.In(index, tensor.Iota(tensor.I32, 0, steps)), true}
	for k, p := range body.Params[:nc] {
		s.needs[p] = map[int]bool{k: true}
	}
	for _, p := range body.Params {
		s.moves[p] = true
	}
	for _, v := range body.Captures() {
		s.of[v] = known{v: v}
	}
	for _, n := range body.Nodes {
		if n.Op == tensor.OpGet {
			continue
		}
		needs, moves := map[int]bool{}, false
		for _, v := range n.Inputs() {
			moves = moves || s.moves[v]
			for k := range s.needs[v] {
				needs[k] = true
			}
		}
		for _, v := range n.Results() {
			s.needs[v], s.moves[v], s.maker[v] = needs, moves, n
		}
		s.large = s.large || moves && footprint(n) > largest/steps
	}
	return s
}

// footprint returns the size of the largest Value that an instruction computes, in its regions too. The gradient of a
// Scan may store a Value of its body for every step.
func footprint(n *tensor.Node) (size int) {
	for _, r := range n.Regions {
		for _, inner := range r.Nodes {
			size = max(size, footprint(inner))
		}
	}
	if n.Op == tensor.OpScan {
		size *= n.Attr.Length
	}
	for _, v := range n.Results() {
		size = max(size, v.Size())
	}
	return size
}

// resolve finds the parts of the state that are known at all steps without running the loop: those that never change,
// and those that depend on no carried state.
func (s *split) resolve() {
	for again := true; again; {
		again = false
		for k, p := range s.body.Params[:len(s.state)] {
			next := s.body.Results[k]
			switch _, done := s.of[p]; {
			case done:
				continue
			case next == p:
				s.of[p] = known{v: s.state[k]}
			case s.free(next):
				s.compute([]tensor.Value{next})
				s.of[p] = known{s.before(s.state[k], s.whole(next)), true}
			default:
				continue
			}
			again = true
		}
	}
}

// free reports whether v depends on no carried state.
func (s *split) free(v tensor.Value) bool {
	if s.large && s.moves[v] {
		return false
	}
	for k := range s.needs[v] {
		if _, ok := s.of[s.body.Params[k]]; !ok {
			return false
		}
	}
	return true
}

// before returns the state before each step, given the initial state and the state after each step.
func (s *split) before(first, after tensor.Value) tensor.Value {
	first = first.ExpandDims(-1)
	if s.steps == 1 {
		return first
	}
	return tensor.Concat(-1, first, after.Slice(-1, 0, s.steps-1))
}

// pending returns, in program order, the instructions that must still run to compute the given Values.
func (s *split) pending(of []tensor.Value) []*tensor.Node {
	wanted := map[*tensor.Node]bool{}
	var want func(v tensor.Value)
	want = func(v tensor.Value) {
		if _, done := s.of[v]; done {
			return
		}
		if n := s.maker[v]; n != nil && !wanted[n] {
			wanted[n] = true
			for _, in := range n.Inputs() {
				want(in)
			}
		}
	}
	for _, v := range of {
		want(v)
	}
	return slices.DeleteFunc(slices.Clone(s.body.Nodes), func(n *tensor.Node) bool { return !wanted[n] })
}

// compute evaluates Values that need no further state: loop invariants once, and the rest vectorised over all steps.
func (s *split) compute(targets []tensor.Value) {
	var together []*tensor.Node
	for _, n := range s.pending(targets) {
		in := n.Inputs()
		if slices.ContainsFunc(in, func(v tensor.Value) bool { k, ok := s.of[v]; return !ok || k.each }) {
			if x, idx, ok := elements(n); ok && s.moves[idx] && (s.moves[x] || idx.Rank() > 0) {
				s.together(together, s.read(together, append([]tensor.Value{x, idx}, targets...)))
				together = nil
				s.of[n.Results()[0]] = known{s.element(x, idx), true}
			} else if !s.rows(n) {
				together = append(together, n)
			}
			continue
		}
		env := tensor.Env{}
		for _, v := range in {
			env[v] = s.of[v].v
		}
		for i, v := range tensor.CopyRegion(&tensor.Region{Nodes: []*tensor.Node{n}, Results: n.Results()}, s.anchored(env), nil, nil) {
			s.of[n.Results()[i]] = known{v: v}
		}
	}
	s.together(together, s.read(together, targets))
}

// anchored returns env with a Value of the trace, for instructions that have no operands.
func (s *split) anchored(env tensor.Env) tensor.Env {
	index := s.body.Params[len(s.state)]
	env[index] = s.of[index].v
	return env
}

// rows handles x.At(t), where t is the step index and x has one row per step, by using x directly without a gather.
func (s *split) rows(n *tensor.Node) bool {
	if n.Op != tensor.OpTake || n.Attr.Axis != 0 || n.In[1] != s.body.Params[len(s.state)] {
		return false
	}
	x, ok := s.of[n.In[0]]
	if !ok || x.each || x.v.Dim(0) != s.steps {
		return false
	}
	s.of[n.Results()[0]] = known{toLast(x.v), true}
	return true
}

// read returns those results of some that other instructions, the body's results or targets use.
func (s *split) read(some []*tensor.Node, targets []tensor.Value) []tensor.Value {
	inside := map[*tensor.Node]bool{}
	for _, n := range some {
		inside[n] = true
	}
	used := map[tensor.Value]bool{}
	for _, v := range slices.Concat(s.body.Results, targets) {
		used[v] = true
	}
	for _, n := range s.body.Nodes {
		if n.Op != tensor.OpGet && !inside[n] {
			for _, v := range n.Inputs() {
				used[v] = true
			}
		}
	}
	var out []tensor.Value
	for _, n := range some {
		for _, v := range n.Results() {
			if used[v] {
				out = append(out, v)
			}
		}
	}
	return out
}

// inputs returns the Values that the given instructions read but do not produce, in order.
func (s *split) inputs(some []*tensor.Node) []tensor.Value {
	seen := map[tensor.Value]bool{}
	var out []tensor.Value
	for _, n := range some {
		for _, v := range n.Inputs() {
			if !seen[v] {
				seen[v] = true
				out = append(out, v)
			}
		}
		for _, v := range n.Results() {
			seen[v] = true
		}
	}
	return out
}

// together vectorises instructions over all steps.
func (s *split) together(nodes []*tensor.Node, want []tensor.Value) {
	if len(want) == 0 {
		return
	}
	in := s.inputs(nodes)
	params, batched, args := make([]tensor.Param, len(in)), make([]bool, len(in)), make([]any, len(in))
	for i, v := range in {
		k := s.of[v]
		params[i], batched[i], args[i] = tensor.Param{DType: v.DType(), Shape: v.Shape()}, k.each, k.v
	}
	f, err := tensor.Trace("step", tensor.FloatType(in[0]), params, func(p []tensor.Value) []tensor.Value {
		env := tensor.Env{}
		for i, v := range in {
			env[v] = p[i]
		}
		return tensor.CopyRegion(&tensor.Region{Nodes: nodes, Results: want}, env, nil, nil)
	})
	if err == nil {
		f, err = vmap.Of(f, s.steps, batched)
	}
	if err != nil {
		panic(err) // recovered by the enclosing trace
	}
	for i, v := range f.Apply(args...) {
		s.of[want[i]] = known{v, true}
	}
}

// loop emits a Scan for the instructions that compute the remaining state.
func (s *split) loop() {
	var carried []int
	var next, init []tensor.Value
	for k, p := range s.body.Params[:len(s.state)] {
		if _, done := s.of[p]; !done {
			carried, next, init = append(carried, k), append(next, s.body.Results[k]), append(init, s.state[k])
		}
	}
	wanted := slices.Clip(next)
	for _, n := range s.pending(s.body.Results) {
		if n.IsSparseRead() && !s.free(n.In[0]) { // vectorising it would store the whole array for every step
			wanted = append(wanted, n.Results()[0])
		}
	}
	if s.large {
		wanted = s.body.Results
	} else if len(carried) == 0 {
		return
	}
	s.compute(s.ready(s.pending(wanted)))
	for _, n := range s.pending(wanted) {
		s.rows(n)
	}
	nodes := s.pending(wanted)
	made := s.read(nodes, next)
	var rows, xs []tensor.Value // per-step inputs, as Values of the body and of the program
	env := tensor.Env{}
	for _, v := range slices.Concat(s.inputs(nodes), next) {
		if k, ok := s.of[v]; ok && k.each {
			rows, xs = append(rows, v), append(xs, toFirst(k.v))
		} else if ok {
			env[v] = k.v
		}
	}
	end, y := tensor.ScanN(init, xs, s.steps, false, func(c, x []tensor.Value) ([]tensor.Value, []tensor.Value) {
		for i, k := range carried {
			env[s.body.Params[k]] = c[i]
		}
		for i, v := range rows {
			env[v] = x[i]
		}
		out := tensor.CopyRegion(&tensor.Region{Nodes: nodes, Results: slices.Concat(next, made)}, env, nil, nil)
		return out[:len(next):len(next)], append(slices.Clone(c), out[len(next):]...)
	})
	for i, k := range carried {
		s.of[s.body.Params[k]], s.end[k] = known{toLast(y[i]), true}, end[i]
	}
	for i, v := range made {
		s.of[v] = known{toLast(y[len(carried)+i]), true}
	}
}

// ready returns the results of nodes that depend on no carried state.
func (s *split) ready(nodes []*tensor.Node) []tensor.Value {
	var out []tensor.Value
	for _, n := range nodes {
		for _, v := range n.Results() {
			if s.free(v) {
				out = append(out, v)
			}
		}
	}
	return out
}

// whole returns a Value of the body for all steps, along a last axis.
func (s *split) whole(v tensor.Value) tensor.Value {
	k := s.of[v]
	if k.each {
		return k.v
	}
	return k.v.ExpandDims(-1).BroadcastTo(append(slices.Clone(k.v.Shape()), s.steps)...)
}

// stacked returns a Value of the body for all steps, along a first axis.
func (s *split) stacked(v tensor.Value) tensor.Value {
	k := s.of[v]
	if k.each {
		return toFirst(k.v)
	}
	return k.v.BroadcastTo(append([]int{s.steps}, k.v.Shape()...)...)
}

// lastOf returns part k of the state after the last step, v in the body.
func (s *split) lastOf(k int, v tensor.Value) tensor.Value {
	if end, ok := s.end[k]; ok {
		return end
	}
	if x := s.of[v]; !x.each {
		return x.v
	}
	return s.of[v].v.Take(s.steps-1, -1)
}

// toFirst moves the last axis to the front.
func toFirst(v tensor.Value) tensor.Value {
	if v.Rank() == 1 {
		return v
	}
	axes := []int{v.Rank() - 1}
	for i := range v.Rank() - 1 {
		axes = append(axes, i)
	}
	return v.Transpose(axes...)
}

// toLast moves the first axis to the end.
func toLast(v tensor.Value) tensor.Value {
	if v.Rank() == 1 {
		return v
	}
	var axes []int
	for i := 1; i < v.Rank(); i++ {
		axes = append(axes, i)
	}
	return v.Transpose(append(axes, 0)...)
}
