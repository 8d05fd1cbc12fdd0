package enumerate

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/markov"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// chain is a Markov chain: one or more variables whose elements each depend on the previous one along one batch
// dimension. Its states are all combinations of their values. It is eliminated as a whole by the forward algorithm.
type chain struct {
	*Factors
	members, shadows []int // the variables and their lagged copies, in the same order
	others           []int // other variables that the chain's factors depend on
	dim              int   // the batch dimension of the time steps
	best             bool

	first, moves, at operand // log factors per element: of the first step, of transitions, and of the current state alone
	without          []factor
}

// chain returns a chain that can be eliminated. It fails if there is none.
func (f *Factors) chain(rest []factor) *chain {
	all := unionOf(rest)
	var c *chain
	for _, i := range all {
		if f.isShadow(i) || !f.shadowed(i, all) {
			continue
		}
		c = f.around(i, rest)
		if !slices.ContainsFunc(c.members, func(j int) bool { return atStartAlone(j, rest) }) {
			c.collect(rest)
			return c
		}
	}
	f.vars[c.members[0]].fail("can't be summed out: its series begins with what it ends with")
	return nil
}

// shadowed reports whether the shadow of variable i is among some.
func (p *pass) shadowed(i int, among []int) bool { return p.shadowIn(i, among) >= 0 }

func (p *pass) shadowIn(i int, among []int) int {
	for _, k := range among {
		if s, ok := p.shadows[k]; ok && s.of == i {
			return k
		}
	}
	return -1
}

// around returns the chain that contains variable i. Other lagged variables join it if they share a factor with it.
func (f *Factors) around(i int, rest []factor) *chain {
	all := unionOf(rest)
	shadow := f.shadowIn(i, all)
	c := &chain{Factors: f, members: []int{i}, shadows: []int{shadow}, dim: f.shadows[shadow].dim}
	for k := 0; k < len(c.members); k++ {
		for _, x := range rest {
			if !c.touches(x) {
				continue
			}
			for _, j := range x.vars {
				if s, ok := f.shadows[j]; ok {
					j = s.of
				}
				s := f.shadowIn(j, all)
				if s < 0 || slices.Contains(c.members, j) {
					continue
				}
				if !slices.Equal(f.vars[j].Batch, f.vars[i].Batch) || f.shadows[s].dim != c.dim {
					f.fail(i, j)
				}
				c.members, c.shadows = append(c.members, j), append(c.shadows, s)
			}
		}
	}
	return c
}

// has reports whether a variable belongs to the chain.
func (c *chain) has(i int) bool {
	return slices.Contains(c.members, i) || slices.Contains(c.shadows, i)
}

func (c *chain) touches(x factor) bool { return slices.ContainsFunc(x.vars, c.has) }

// collect sums the log factors that depend on the chain.
func (c *chain) collect(rest []factor) {
	var with []factor
	for _, x := range rest {
		if c.touches(x) {
			with = append(with, x)
		} else {
			c.without = append(c.without, x)
		}
	}
	for _, i := range union(append(operands(with), starts(with)...)...) {
		if !c.has(i) {
			c.others = append(c.others, i)
		}
	}
	var moves, at []operand
	for _, x := range c.asOne(operands(with)) {
		if slices.ContainsFunc(x.vars, c.isShadow) {
			moves = append(moves, x)
		} else {
			at = append(at, x)
		}
	}
	i := c.members[0]
	c.first, c.moves = c.sumAt(i, c.asOne(starts(with))), c.sumAt(i, moves)
	c.at = operand{v: tensor.In(c.anchor, tensor.Zeros(c.moves.v.DType(), ones(len(c.vars[i].Batch))...)), shape: c.vars[i].Batch}
	if len(at) > 0 {
		c.at = c.sumAt(i, at)
	}
	for _, x := range []operand{c.first, c.moves, c.at} {
		for _, q := range x.places {
			if q.axis == c.dim && !c.has(q.variable) {
				c.fail(i, q.variable)
			}
		}
	}
}

// asOne rewrites the places of the factors to refer to the chain's first variable instead of any of its variables.
func (c *chain) asOne(all []operand) []operand {
	i := c.members[0]
	out := make([]operand, len(all))
	for k, x := range all {
		var places []place
		for _, q := range x.places {
			if c.has(q.variable) {
				q.variable = i
			}
			at := slices.IndexFunc(places, func(r place) bool { return r.variable == q.variable && r.dim == q.dim })
			if at < 0 {
				places = append(places, q)
			} else if !places[at].same(q) {
				c.meet(i, "factor")
			}
		}
		x.places = places
		out[k] = x
	}
	if o := c.obstacle(i, out); o >= 0 {
		c.fail(i, o)
	}
	return out
}

// array returns the log factor x with shape [K…, steps or 1, others…, batch…]. Each list in states becomes one leading
// axis over the joint values of its variables.
func (c *chain) array(x operand, states ...[]int) tensor.Value {
	lead := len(x.vars)
	var axes, shape, wide, flat []int
	add := func(i int) int { // returns the variable's number of values in x
		k := slices.Index(x.vars, i)
		if k < 0 {
			return 1
		}
		axes = append(axes, k)
		return c.vars[i].count()
	}
	for _, list := range states {
		all := 1
		for _, i := range list {
			shape, wide = append(shape, add(i)), append(wide, c.vars[i].count())
			all *= c.vars[i].count()
		}
		flat = append(flat, all)
	}
	first := len(shape)
	axes, shape = append(axes, lead+c.dim), append(shape, x.own()[c.dim])
	for _, i := range c.others {
		shape = append(shape, add(i))
	}
	for a, n := range x.own() {
		if a != c.dim {
			axes, shape = append(axes, lead+a), append(shape, n)
		}
	}
	return c.limited(c.broadcast(c.reshape(c.transpose(x.v, axes), shape), append(wide, shape[first:]...))).Reshape(append(flat, shape[first:]...)...)
}

// weights returns the chain's log weights as a markov.Chain.
func (c *chain) weights() markov.Chain {
	steps := c.vars[c.members[0]].Batch[c.dim]
	later := func(v tensor.Value, axis int) tensor.Value {
		if v.Dim(axis) == 1 {
			return v
		}
		return v.Slice(axis, 1, steps)
	}
	return markov.Chain{First: c.array(c.first, c.members).Take(0, 1), Moves: later(c.array(c.moves, c.shadows, c.members), 2), At: later(c.array(c.at, c.members), 1), Steps: steps}
}

// sum returns the log factor that remains after the chain is eliminated.
func (c *chain) sum(best bool) operand {
	c.best = best
	w := c.weights()
	v := tensor.Value{}
	if best {
		v = w.Max()
	} else {
		v = w.Sum()
	}
	var places []place
	for _, x := range []operand{c.first, c.moves, c.at} {
		for _, q := range x.places {
			known := slices.ContainsFunc(places, func(r place) bool { return r.variable == q.variable && r.dim == q.dim })
			if !known && !c.has(q.variable) {
				places = append(places, q)
			}
		}
	}
	batch := slices.Clone(c.vars[c.members[0]].Batch)
	batch[c.dim] = 1
	return operand{v.Reshape(slices.Insert(v.Shape(), len(c.others)+c.dim, 1)...), lanes{c.others, places}, batch}
}

// terms returns the number of terms summed.
func (c *chain) terms() int {
	n := tensor.NumElements(c.vars[c.members[0]].Batch)
	for _, i := range slices.Concat(c.members, c.shadows, c.others) {
		n *= c.vars[i].count()
	}
	return n
}

// choose selects a value for each element of the chain's variables, given the values of the other variables.
func (c *chain) choose(which []tensor.Value, choose func(logWeights tensor.Value) tensor.Value) {
	given := *c
	given.others = nil
	if len(c.others) > 0 {
		all := slices.Concat(c.members, c.shadows)
		given.first, given.moves, given.at = c.fix(c.first, all, which), c.fix(c.moves, all, which), c.fix(c.at, all, which)
	}
	path := given.weights().Path(c.best, choose)
	batch := c.vars[c.members[0]].Batch
	axes := make([]int, 0, len(batch)) // moves the step axis back to its position in the batch
	for a := range batch {
		switch {
		case a == c.dim:
			axes = append(axes, 0)
		case a < c.dim:
			axes = append(axes, a+1)
		default:
			axes = append(axes, a)
		}
	}
	path = path.Transpose(axes...).BroadcastTo(batch...)
	for k, i := range slices.Backward(c.members) {
		n := c.vars[i].count()
		which[i] = path.Rem(n)
		path = path.Div(n)
		steps := batch[c.dim]
		which[c.shadows[k]] = tensor.Concat(c.dim, which[i].Slice(c.dim, 0, 1), which[i].Slice(c.dim, 0, steps-1))
	}
}
