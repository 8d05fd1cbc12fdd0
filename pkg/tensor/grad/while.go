package grad

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file differentiates a While in reverse mode. Programs can't allocate, so there is no tape that grows with the
// loop. The forward pass only counts the iterations, and the reverse pass recomputes the states from two levels of
// checkpoints (Griewank 1992, "Achieving logarithmic growth of temporal and spatial complexity in reverse automatic
// differentiation"). With c checkpoints per level, a loop of up to c iterations is run once more and one of up to c²
// twice more. Longer loops are still exact, but their cost grows quadratically.

// The number of checkpoints per level lies between these limits, and is as large as checkpointElements allows.
const (
	minCheckpoints     = 16
	maxCheckpoints     = 128
	checkpointElements = 1 << 16
)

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

// backward propagates cts through all iterations, in segments from the last to the first.
func (w *whileReverse) backward(iterations tensor.Value, cts []tensor.Value) []tensor.Value {
	c := w.checkpoints
	stride := iterations.Add(c - 1).Div(c).Max(c)
	coarse := w.replay(w.start, iterations.Sub(1).Div(stride).Mul(stride), func(i tensor.Value) tensor.Value {
		return i.Add(stride).Sub(1).Div(stride)
	})
	return tensor.WhileN(append([]tensor.Value{iterations}, cts...),
		func(s []tensor.Value) tensor.Value { return s[0].Gt(0) },
		func(s []tensor.Value) []tensor.Value {
			end := s[0]
			segment := end.Sub(1).Div(stride)
			from := segment.Mul(stride)
			first := end.Sub(c).Max(from)
			fine := w.replay(w.restore(coarse, segment), end.Sub(1).Sub(from), func(i tensor.Value) tensor.Value {
				return i.Add(from).Sub(first).Max(0)
			})
			return tensor.WhileN(s,
				func(s []tensor.Value) tensor.Value { return s[0].Gt(first) },
				func(s []tensor.Value) []tensor.Value {
					i := s[0].Sub(1)
					return append([]tensor.Value{i}, w.step(w.restore(fine, i.Sub(first)), s[1:])...)
				})
		})[1:]
}

// replay runs count iterations from a state, and returns checkpoints in which row(i) holds the state after i of them.
// row(0) is 0. Where several iterations have the same row, the last one stays.
func (w *whileReverse) replay(state []tensor.Value, count tensor.Value, row func(i tensor.Value) tensor.Value) []tensor.Value {
	nc := len(state)
	init := append([]tensor.Value{tensor.In(count, tensor.Zeros(tensor.I32))}, state...)
	for _, k := range w.changing {
		init = append(init, state[k].BroadcastTo(append([]int{w.checkpoints}, state[k].Shape()...)...))
	}
	return tensor.WhileN(init,
		func(s []tensor.Value) tensor.Value { return s[0].Lt(count) },
		func(s []tensor.Value) []tensor.Value {
			i := s[0].Add(1)
			next := tensor.CopyRegion(w.body, w.env, s[1:1+nc], nil)
			for j, k := range w.changing {
				next = append(next, s[1+nc+j].SetRow(row(i), next[k]))
			}
			return append([]tensor.Value{i}, next...)
		})[1+nc:]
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
