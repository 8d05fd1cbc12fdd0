package coordinates

// This file changes variables from the innovations of cumulative sums and loops to their states.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// recurrence is an instruction that computes states which have become coordinates.
type recurrence struct {
	node *tensor.Node
	// results holds the scalars of each result. It is nil for one that is unused or still needs the loop.
	results [][]id
	// before holds each carry before each step, nil for an accumulator. It is empty if no result needs the loop.
	before [][]id
}

// recurrences returns the change to the states of all recurrences that can be inverted, or nil.
func (s *search) recurrences(density *tensor.Func) *change {
	p := s.program(density)
	hasLoop := slices.ContainsFunc(density.Body.Nodes, func(n *tensor.Node) bool { return p.steps(n) > 0 })
	if !hasLoop && len(p.unrolledLoops()) == 0 {
		return nil
	}
	p = s.program(p.normalise())
	pivots, uses, unrolled := newPivoter(p.expander()), useCounts(p.f.Body), p.unrolledLoops()
	var found []*recurrence
	for _, n := range p.f.Body.Nodes {
		var more []*recurrence
		before := len(pivots.exchanges)
		switch {
		case unrolled[n] != nil:
			more = pivots.unrolled(n, unrolled[n])
		case n.Op == tensor.OpCumsum && p.steps(n) > 0:
			more = pivots.cumsum(n)
		case n.Op == tensor.OpScan && p.steps(n) > 0:
			more = pivots.scan(n, uses)
		}
		if more == nil {
			pivots.undo(before)
		}
		for _, r := range more {
			for k, v := range r.node.Results() {
				if r.results[k] != nil {
					pivots.values[v] = r.results[k]
				}
			}
		}
		found = append(found, more...)
	}
	if len(found) == 0 {
		return nil
	}
	return pivots.change(found)
}

func (p *pivoter) cumsum(n *tensor.Node) []*recurrence {
	x := p.elements(n.In[0])
	steps, series := offsets(n.Shape, []int{n.Attr.Axis}), offsets(n.Shape, otherAxes(len(n.Shape), n.Attr.Axis))
	if n.Attr.Reverse {
		slices.Reverse(steps)
	}
	sums, states := make([]id, len(x)), make([][]id, len(steps))
	for t, at := range steps {
		states[t] = make([]id, len(series))
		for i, base := range series {
			sum := x[base+at]
			if t > 0 {
				sum = p.apply(tensor.OpAdd, n.DType, int32(n.ID), states[t-1][i], sum)
			}
			sums[base+at], states[t][i] = sum, sum
		}
	}
	if !p.centre(states) {
		return nil
	}
	return []*recurrence{{node: n, results: [][]id{sums}}}
}

// writtenInPlace reports whether carry k of a Scan is an array of which each step writes a part.
func writtenInPlace(n *tensor.Node, k int) bool {
	_, ok := written(withoutReshapes(n.Regions[0].Results[k]).Node())
	return ok && n.In[k].Size() >= n.Attr.Length
}

// stateCarries returns the carries of a Scan that are written in place, or feed another carry or a used output. The
// others are accumulators, such as a running sum of log densities.
func stateCarries(n *tensor.Node, uses map[tensor.Value]int) (out []int) {
	body, results := n.Regions[0], n.Results()
	for k, param := range body.Params[:n.Attr.Index] {
		isState, known := writtenInPlace(n, k), map[*tensor.Node]bool{}
		for j, v := range body.Results {
			isState = isState || j != k && (j < n.Attr.Index || uses[results[j]] > 0) && algebra.DependsOn(v, param, known)
		}
		if isState {
			out = append(out, k)
		}
	}
	return out
}

// scanStates returns the initial states of a Scan and those after each step. Of an array that is written in place,
// these are the elements that the step writes.
func scanStates(n *tensor.Node, carries []int, history [][]id) [][]id {
	states := make([][]id, n.Attr.Length+1)
	for _, k := range carries {
		size, inPlace := n.In[k].Size(), writtenInPlace(n, k)
		for i, x := range history[k] {
			if !inPlace || i >= size && x != history[k][i-size] {
				states[i/size] = append(states[i/size], x)
			}
		}
	}
	return states
}

func (p *pivoter) scan(n *tensor.Node, uses map[tensor.Value]int) []*recurrence {
	carries := stateCarries(n, uses)
	if len(carries) == 0 || n.Attr.Reverse {
		return nil
	}
	history := p.unroll(n, carries)
	if history == nil || !p.centre(scanStates(n, carries, history)) {
		return nil
	}
	r := &recurrence{node: n, results: make([][]id, len(history))}
	needsLoop := false
	for k, v := range n.Results() {
		if uses[v] == 0 {
			continue
		}
		xs := history[k][max(0, len(history[k])-v.Size()):] // of a carry, its last value
		switch {
		case len(xs) == v.Size() && p.allComputable(xs):
			r.results[k] = xs
		case slices.Contains(carries, k):
			return nil
		default:
			needsLoop = true
		}
	}
	if needsLoop {
		r.before = make([][]id, n.Attr.Index)
		for _, k := range carries {
			if r.before[k] = history[k][:n.Attr.Length*n.In[k].Size()]; !p.allComputable(r.before[k]) {
				return nil
			}
		}
	}
	return []*recurrence{r}
}

// unroll expands all steps of a forward Scan. It returns the concatenated values of each result: those of the listed
// carries, starting with the initial one, and those of the outputs. It returns nil if the work is too much.
func (e *expander) unroll(n *tensor.Node, carries []int) [][]id {
	body := n.Regions[0]
	history, env := make([][]id, len(body.Results)), map[tensor.Value][]id{}
	for _, v := range body.Captures() {
		env[v] = e.elements(v)
	}
	for _, k := range carries {
		history[k] = slices.Clone(e.elements(n.In[k]))
	}
	of := func(v tensor.Value) []id {
		if env[v] == nil {
			return make([]id, v.Size())
		}
		return env[v]
	}
	for t := range n.Attr.Length {
		for k, param := range body.Params {
			if size := param.Size(); k >= n.Attr.Index {
				env[param] = e.elements(n.In[k])[t*size : (t+1)*size]
			} else if history[k] != nil {
				env[param] = history[k][t*size:]
			}
		}
		for _, m := range body.Nodes {
			if !m.Op.HasRegions() {
				env[m.Results()[0]] = e.instruction(m, of)
			}
		}
		for k, v := range body.Results {
			if !e.spend(v.Size()) {
				return nil
			}
			if k >= n.Attr.Index || history[k] != nil {
				history[k] = append(history[k], of(v)...)
			}
		}
	}
	return history
}

// change traces the programs for the pivots made. It returns nil if they cannot be vectorised.
func (p *pivoter) change(found []*recurrence) *change {
	scales, counts := p.distinctScales()
	roots, replaced := [][]id{p.position, scales}, map[*tensor.Node]*recurrence{}
	for _, r := range found {
		roots, replaced[r.node] = append(append(roots, r.results...), r.before...), r
	}
	forwardPlan, rewrittenPlan := p.vectorise(roots[:2]), p.vectorise(roots)
	if forwardPlan == nil || rewrittenPlan == nil {
		return nil
	}
	logDet := func(e *emitter) tensor.Value {
		return e.gather(scales).Abs().Log().Mul(tensor.ArrayOf(p.f.In[0].DType, []int{len(counts)}, counts)).Sum().Neg()
	}
	forward := trace(p.f, "coordinates", func(args []tensor.Value) []tensor.Value {
		e := forwardPlan.emit(args)
		return []tensor.Value{e.gather(p.position), logDet(e)}
	})
	rewritten := trace(p.f, p.f.Name, func(args []tensor.Value) []tensor.Value {
		e, c := rewrittenPlan.emit(args), copier{args[0], tensor.Env{}}
		rule := func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
			if r, ok := p.positionSlice(n); ok && r.To > r.From {
				return []tensor.Value{e.gather(p.position[r.From:r.To])}, true
			}
			if r := replaced[n]; r != nil {
				return r.emit(e, c, in), true
			}
			return nil, false
		}
		out := tensor.CopyRegion(p.f.Body, c.env, withPosition(e.gather(p.position), args), rule)
		return []tensor.Value{out[0].Add(logDet(e))}
	})
	return &change{forward, rewritten, p.inverse}
}

// distinctScales returns the scales of the pivots and how often each occurs, so that a shared one costs one logarithm.
func (p *pivoter) distinctScales() (scales []id, counts []float64) {
	index := map[id]int{}
	for _, x := range p.exchanges {
		i, ok := index[x.scale]
		if !ok {
			i, index[x.scale] = len(scales), len(scales)
			scales, counts = append(scales, x.scale), append(counts, 0)
		}
		counts[i]++
	}
	return scales, counts
}

// emit returns the results of the recurrence in terms of v. in holds the copies of its operands.
func (r *recurrence) emit(e *emitter, c copier, in []tensor.Value) []tensor.Value {
	var out []tensor.Value
	if len(r.before) > 0 {
		known := map[int]tensor.Value{}
		for k, xs := range r.before {
			if len(xs) > 0 {
				known[k] = e.gather(xs).Reshape(slices.Concat([]int{r.node.Attr.Length}, in[k].Shape())...)
			}
		}
		out = c.scan(r.node, in, known)
	} else {
		for _, v := range r.node.Results() {
			out = append(out, tensor.Zeros(v.DType(), v.Shape()...)) // unused, or replaced below
		}
	}
	for k, xs := range r.results {
		if len(xs) > 0 {
			out[k] = e.gather(xs).Reshape(out[k].Shape()...)
		}
	}
	return out
}
