package dist

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/markov"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// HiddenMarkovDist is a hidden Markov model: each value of a series is drawn given a hidden state, which evolves
// according to Transition.
type HiddenMarkovDist struct {
	shape
	Initial, Transition tensor.Value // probabilities, […, K] and […, K, K]
	Emission            Distribution // batch: [K], or […, steps or 1, K]

	before int // number of steps of Emission that precede this series
}

// HiddenMarkov returns the distribution of a series of steps ≥ 1 observations from a hidden Markov model. initial holds
// the probabilities of the first state, and row i of transition those of the state after state i. emission is the
// distribution of an observation given the state: its last batch axis indexes the K states and the preceding axis, if
// any, the steps. The states are marginalised by the forward algorithm.
func HiddenMarkov(steps int, initial, transition any, emission Distribution) HiddenMarkovDist {
	const name = "HiddenMarkov"
	p := newParams(name)
	d := HiddenMarkovDist{Initial: p.take("initial", initial, 1, "in [0, 1]", inUnit), Transition: p.take("transition", transition, 2, "in [0, 1]", inUnit), Emission: emission}
	states, parts := d.Initial.Dim(-1), emission.Batch()
	switch {
	case steps < 1:
		tensor.Fail(name, "%d steps, want at least 1", steps)
	case d.Transition.Dim(-1) != states || d.Transition.Dim(-2) != states:
		tensor.Fail(name, "initial has %d states and transition is %s: want a row and a column for each", states, d.Transition)
	case len(parts) == 0 || parts[len(parts)-1] != states:
		tensor.Fail(name, "%d states, but emission has batch shape %v: its last axis counts them: give a parameter of it %[1]d elements", states, parts)
	case len(parts) > 1 && parts[len(parts)-2] != steps && parts[len(parts)-2] != 1:
		tensor.Fail(name, "%d steps, but emission has batch shape %v: the axis before that of the states has the steps, or 1 element", steps, parts)
	}
	sumsToOne(name, "initial", d.Initial)
	sumsToOne(name, "a row of transition", d.Transition)
	own := p.shape()
	batch, ok := tensor.BroadcastShapes(own.batch, parts[:max(0, len(parts)-2)])
	if !ok {
		tensor.Fail(name, "batch shapes %v of the probabilities and %v of emission do not broadcast", own.batch, parts)
	}
	d.shape = shape{batch, append([]int{steps}, emission.Event()...)}
	return d
}

// sumsToOne fails if probabilities that are known at trace time do not sum to 1.
func sumsToOne(dist, what string, v tensor.Value) {
	x, known := tensor.Static(v)
	n := v.Dim(-1)
	for i := 0; known && i < len(x); i += n {
		sum := 0.0
		for _, p := range x[i : i+n] {
			sum += p
		}
		if math.Abs(sum-1) > sumTolerance {
			tensor.Fail(dist, "%s is %v, which sums to %v, want 1", what, x[i:i+n], sum)
		}
	}
}

func (d HiddenMarkovDist) Support() Constraint {
	return Independent(mixtureSupport(d.Emission), 1)
}
func (d HiddenMarkovDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// emissions returns the log densities of a series given the state: [states, steps, …].
func (d HiddenMarkovDist) emissions(x tensor.Value) tensor.Value {
	at := x.Rank() - len(d.event) + 1
	steps := x.Dim(at - 1)
	if d.each() > steps {
		x = d.inPlace(x, at-1)
	}
	e := d.Emission.LogProb(x.Reshape(slices.Insert(slices.Clone(x.Shape()), at, 1)...))
	n := e.Rank() - 2
	e = e.Transpose(append([]int{n + 1, n}, axesTo(n)...)...)
	if d.each() > steps {
		e = e.Slice(1, d.before, d.before+steps)
	}
	return e
}

// each returns the number of steps for which Emission has its own distribution, or 0 if it is the same at every step.
func (d HiddenMarkovDist) each() int {
	if parts := d.Emission.Batch(); len(parts) > 1 && parts[len(parts)-2] > 1 {
		return parts[len(parts)-2]
	}
	return 0
}

// inPlace pads a segment of a series to the length of Emission, repeating its first value before and after it.
func (d HiddenMarkovDist) inPlace(x tensor.Value, axis int) tensor.Value {
	n := x.Dim(axis)
	fill := func(steps int) tensor.Value {
		shape := slices.Clone(x.Shape())
		shape[axis] = steps
		return x.Slice(axis, 0, 1).BroadcastTo(shape...)
	}
	return tensor.Concat(axis, fill(d.before), x, fill(d.each()-d.before-n))
}

// After starts from the predictive distribution of the state that follows x, computed by the forward algorithm.
func (d HiddenMarkovDist) After(x tensor.Value) Distribution {
	lead, n := d.lead("HiddenMarkov", x), x.Dim(-len(d.event))
	e := d.emissions(x.BroadcastTo(slices.Concat(lead, []int{n}, d.event[1:])...)) // [states, steps, batch…]
	e = e.Transpose(slices.Concat([]int{1}, axesTo(e.Rank())[2:], []int{0})...)    // [steps, batch…, states]
	next := func(logs tensor.Value) tensor.Value {                                 // the state probabilities at the next step
		return logs.Softmax(-1).ExpandDims(-1).Mul(d.Transition).Sum(-2)
	}
	state := tensor.In(e, d.Initial.BroadcastTo(e.Shape()[1:]...))
	state, _ = tensor.Scan(state, e, func(state, e tensor.Value) (tensor.Value, tensor.Value) {
		state = next(state.Log().Add(e))
		return state, state
	})
	d.Initial, d.before = state, d.before+n
	d.shape = shape{lead, slices.Concat([]int{d.event[0] - n}, d.event[1:])}
	return d
}

func axesTo(n int) []int {
	out := make([]int, n)
	for i := range out {
		out[i] = i
	}
	return out
}

func (d HiddenMarkovDist) LogProb(x tensor.Value) tensor.Value {
	e, steps, states := d.emissions(x), d.event[0], d.Initial.Dim(-1)
	batch, ok := tensor.BroadcastShapes(e.Shape()[2:], d.batch)
	if !ok {
		tensor.Fail("HiddenMarkov", "value %s does not broadcast with batch shape %v", x, d.batch)
	}
	statesFirst := func(v tensor.Value, own int) tensor.Value {
		n := v.Rank() - own
		order := axesTo(n)
		for i := range own {
			order = slices.Insert(order, i, n+i)
		}
		return v.Transpose(order...)
	}
	first := statesFirst(d.Initial.Log(), 1)
	first = first.Reshape(slices.Concat([]int{states}, slices.Repeat([]int{1}, len(batch)-first.Rank()+1), first.Shape()[1:])...)
	first = first.BroadcastTo(append([]int{states}, batch...)...).Add(e.Take(0, 1))
	if steps == 1 {
		return first.LogSumExp(0)
	}
	return markov.Chain{First: first, Moves: statesFirst(d.Transition.Log(), 2).ExpandDims(2), At: e.Slice(1, 1, steps), Steps: steps}.Sum()
}

// Sample draws the state sequence, then an observation for every state at every step, and keeps those of the drawn
// states.
func (d HiddenMarkovDist) Sample(k rng.Key, sample ...int) tensor.Value {
	steps, states := d.event[0], d.Initial.Dim(-1)
	lead := slices.Concat(sample, d.batch)
	u := k.Fold(0).Uniform(append([]int{steps}, lead...)...)
	whole := append(slices.Clone(lead), states)
	// States are one-hot vectors of length K, drawn by comparing u with the cumulative probabilities.
	drawn := func(probs, u tensor.Value) tensor.Value {
		state := probs.Cumsum(-1).Le(u.ExpandDims(-1)).Convert(tensor.I32).Sum(-1).Min(states - 1)
		return state.ExpandDims(-1).BroadcastTo(whole...).Eq(tensor.Iota(tensor.I32, len(lead), whole...)).Float()
	}
	first := drawn(d.Initial.BroadcastTo(whole...), u.At(0))
	path := first.ExpandDims(0)
	if steps > 1 {
		_, rest := tensor.Scan(first, u.Slice(0, 1, steps), func(state, u tensor.Value) (tensor.Value, tensor.Value) {
			next := drawn(state.ExpandDims(-1).Mul(d.Transition).Sum(-2), u)
			return next, next
		})
		path = tensor.Concat(0, path, rest)
	}
	axes := make([]int, 0, path.Rank()) // move the step axis between the batch and the states
	for i := range lead {
		axes = append(axes, i+1)
	}
	chosen := path.Transpose(append(axes, 0, len(lead)+1)...).Gt(0.5)
	all := Expand(d.Emission, slices.Concat(d.batch, []int{max(steps, d.each()), states})...).Sample(k.Fold(1), sample...)
	if d.each() > steps {
		all = all.Slice(len(lead), d.before, d.before+steps)
	}
	chosen = chosen.Reshape(slices.Concat(chosen.Shape(), ones(len(d.event)-1))...)
	return tensor.Select(chosen, all, tensor.ZerosLike(all)).Sum(len(lead) + 1)
}
