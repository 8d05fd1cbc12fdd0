package grad

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file differentiates a While in reverse mode. Programs can't allocate, so there is no tape that grows with the
// loop. The forward pass only counts the iterations. The reverse pass tapes one segment of c iterations at a time, and
// recomputes each segment's first state from a stack of c checkpoints, by binomial checkpointing (Griewank 1992,
// "Achieving logarithmic growth of temporal and spatial complexity in reverse automatic differentiation").
//
// For a loop of up to c·C(c-1+r, r) iterations, the stack costs at most r more runs of each: none up to c iterations,
// one up to c², and for ten million, 3 if c is 128 and 9 if c is 16.

// c lies between minCheckpoints and maxCheckpoints, and is as large as checkpointElements allows.
const (
	minCheckpoints     = 16
	checkpointElements = 1 << 16
)

var maxCheckpoints = 128 // tests lower it

// whileForward copies an active While, and counts its iterations.
func (r *reverse) whileForward(n *tensor.Node, in []tensor.Value) []tensor.Value {
	nc := len(in)
	out := tensor.WhileN(append(slices.Clip(in), tensor.Zeros(tensor.I32)),
		func(c []tensor.Value) tensor.Value { return tensor.CopyRegion(n.Regions[0], r.env, c[:nc], nil)[0] },
		func(c []tensor.Value) []tensor.Value {
			return append(tensor.CopyRegion(n.Regions[1], r.env, c[:nc], nil), c[nc].Add(1))
		})
	r.iterations[n] = out[nc]
	return out[:nc:nc]
}

// whileReverse is the state of the reverse pass over one While.
type whileReverse struct {
	*frame
	body        *tensor.Region
	start       []tensor.Value // the carry before the loop
	changing    []int          // the carries that iterations change; only these are checkpointed
	checkpoints int
	carries     []int          // the carries with a cotangent
	captured    []tensor.Value // the captured Values that receive cotangents
}

// while differentiates a While in reverse mode.
func (f *frame) while(n *tensor.Node) {
	w := &whileReverse{frame: f, body: n.Regions[1], start: f.mapped(n.In)}
	results, size := n.Results(), 1
	for k, p := range w.body.Params {
		if w.body.Results[k] != p {
			w.changing, size = append(w.changing, k), size+p.Size()
		}
	}
	w.checkpoints = min(max(checkpointElements/size, minCheckpoints), maxCheckpoints)
	w.carries = f.liveCarries(w.body, results, len(results))
	reach := f.act.reaching(w.body, f.wantedResults(w.body, results, len(results), w.carries))
	var cts []tensor.Value
	for _, k := range w.carries {
		cts = append(cts, f.take(results[k]).value())
	}
	iterations := f.iterations[n]
	if !f.again { // skip a loop whose results a selection has discarded, such as one that never converged
		used := tensor.Lift(false)
		for _, ct := range cts {
			used = used.Or(ct.Ne(number(ct.DType(), 0)).Reshape(-1).Any())
		}
		iterations = tensor.Select(used, iterations, int32(0))
	}
	for _, v := range f.act.captured(n) {
		if reach[v] {
			w.captured, cts = append(w.captured, v), append(cts, tensor.Zeros(v.DType(), v.Shape()...))
		}
	}
	cts = w.backward(iterations, cts)
	for i, k := range w.carries {
		f.add(n.In[k], fullLin(cts[i]), false)
	}
	for i, v := range w.captured {
		f.add(v, fullLin(cts[len(w.carries)+i]), false)
	}
}

// checkpointStack holds states in the order of their iterations. Row 0 is the state before the loop.
type checkpointStack struct {
	Top        tensor.Value   // i32[], the last row in use
	Iterations tensor.Value   // i32[c], the number of iterations before each row
	States     []tensor.Value // [c, …] for each changing carry
}

// backward propagates cts through all iterations, in segments from the last to the first. Segments and checkpoints are
// counted from the end, so that under vmap loops of different lengths tend to recompute at the same time.
func (w *whileReverse) backward(iterations tensor.Value, cts []tensor.Value) []tensor.Value {
	type carry struct {
		End        tensor.Value // the number of iterations left
		Stack      checkpointStack
		Cotangents []tensor.Value
	}
	stack := checkpointStack{tensor.Zeros(tensor.I32), tensor.Zeros(tensor.I32, w.checkpoints), w.rowsOf(w.start)}
	return tensor.While(carry{iterations, stack, cts},
		func(s carry) tensor.Value { return s.End.Gt(0) },
		func(s carry) carry {
			first := s.End.Sub(w.checkpoints).Max(0)
			stack := tensor.While(s.Stack,
				func(k checkpointStack) tensor.Value { return k.Iterations.Row(k.Top).Lt(first) },
				func(k checkpointStack) checkpointStack { return w.push(k, s.End) })
			cts := w.segment(w.restore(stack.States, stack.Top), s.End.Sub(first), s.Cotangents)
			stack.Top = stack.Top.Sub(1)
			return carry{first, stack, cts}
		}).Cotangents
}

// push adds a checkpoint between the top one and iteration end, which are more than a segment apart.
func (w *whileReverse) push(k checkpointStack, end tensor.Value) checkpointStack {
	c, from := w.checkpoints, k.Iterations.Row(k.Top)
	segments, free := end.Sub(from).Add(c-1).Div(c), k.Top.Neg().Add(c-1)
	to := end.Sub(binomialSplit(segments, free).Mul(c))
	state := tensor.WhileN(append([]tensor.Value{from}, w.restore(k.States, k.Top)...),
		func(s []tensor.Value) tensor.Value { return s[0].Lt(to) },
		func(s []tensor.Value) []tensor.Value {
			return append([]tensor.Value{s[0].Add(1)}, tensor.CopyRegion(w.body, w.env, s[1:], nil)...)
		})[1:]
	top := k.Top.Add(1)
	return checkpointStack{top, k.Iterations.SetRow(top, to), w.save(k.States, top, state)}
}

// binomialSplit returns how many of segments ≥ 2 follow the next checkpoint, if free ≥ 1 rows are left. With r runs of
// each segment, those rows reach β(free, r) = C(free+r, r) segments: β(free, r-1) before the checkpoint, and β(free-1, r)
// after it. The smallest r that suffices is used. The products fit in an i32 for loops of up to 10⁹ iterations.
func binomialSplit(segments, free tensor.Value) tensor.Value {
	type reach struct{ Runs, All, Before tensor.Value }
	one := tensor.In(free, int32(1))
	b := tensor.While(reach{one, free.Add(1), one},
		func(b reach) tensor.Value { return b.All.Lt(segments) },
		func(b reach) reach {
			r := b.Runs.Add(1)
			return reach{r, b.All.Mul(free.Add(r)).Div(r), b.All}
		})
	return b.All.Sub(b.Before).Min(segments.Sub(1))
}

// segment tapes the states of count ≤ c iterations from a state on, and propagates cts through those iterations.
func (w *whileReverse) segment(state []tensor.Value, count tensor.Value, cts []tensor.Value) []tensor.Value {
	nc := len(state)
	tape := tensor.WhileN(slices.Concat([]tensor.Value{tensor.In(count, int32(1))}, state, w.rowsOf(state)),
		func(s []tensor.Value) tensor.Value { return s[0].Lt(count) },
		func(s []tensor.Value) []tensor.Value {
			next := tensor.CopyRegion(w.body, w.env, s[1:1+nc], nil)
			return slices.Concat([]tensor.Value{s[0].Add(1)}, next, w.save(s[1+nc:], s[0], next))
		})[1+nc:]
	return tensor.WhileN(append([]tensor.Value{count}, cts...),
		func(s []tensor.Value) tensor.Value { return s[0].Gt(0) },
		func(s []tensor.Value) []tensor.Value {
			i := s[0].Sub(1)
			return append([]tensor.Value{i}, w.step(w.restore(tape, i), s[1:])...)
		})[1:]
}

// rowsOf returns checkpoints that hold a state in every row.
func (w *whileReverse) rowsOf(state []tensor.Value) (checkpoints []tensor.Value) {
	for _, k := range w.changing {
		checkpoints = append(checkpoints, state[k].BroadcastTo(append([]int{w.checkpoints}, state[k].Shape()...)...))
	}
	return checkpoints
}

// save returns checkpoints with a state in one row.
func (w *whileReverse) save(checkpoints []tensor.Value, row tensor.Value, state []tensor.Value) (out []tensor.Value) {
	for j, k := range w.changing {
		out = append(out, checkpoints[j].SetRow(row, state[k]))
	}
	return out
}

// restore returns the state in a row of checkpoints.
func (w *whileReverse) restore(checkpoints []tensor.Value, row tensor.Value) []tensor.Value {
	state := slices.Clone(w.start)
	for j, k := range w.changing {
		state[k] = checkpoints[j].Row(row)
	}
	return state
}

// step recomputes the iteration that starts from state, and backpropagates through it.
func (w *whileReverse) step(state, cts []tensor.Value) (out []tensor.Value) {
	w.forward(w.body, state)
	g := w.reverse.frame()
	for i, k := range w.carries {
		g.add(w.body.Results[k], linOf(cts[i]), false)
	}
	g.region(w.body)
	for _, k := range w.carries {
		out = append(out, g.take(w.body.Params[k]).value())
	}
	for i, v := range w.captured {
		out = append(out, g.takeOn(v, cts[len(w.carries)+i]).value())
	}
	return out
}
