package enumerate

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Step records the elimination of one variable, or of the chain that contains it.
type Step struct {
	Variable int
	// joint is the log product of all factors that depend on the variable, for each of its elements.
	joint factor
	chain *chain
}

// Terms returns the number of terms summed: one per element of the variable and combination of its values with those of
// other variables.
func (s Step) Terms() int {
	if s.chain != nil {
		return s.chain.terms()
	}
	return s.joint.v.Size() / tensor.NumElements(s.joint.own()) * tensor.NumElements(s.joint.shape)
}

// Variables returns the variables eliminated in this step: one, or the members of a chain.
func (s Step) Variables() []int {
	if s.chain != nil {
		return s.chain.members
	}
	return []int{s.Variable}
}

// IsChain reports whether the step eliminated a Markov chain, sequentially.
func (s Step) IsChain() bool { return s.chain != nil }

// Sum marginalises all variables. It returns the log of the sum, over all their values, of the product of the factors
// (a scalar), and the elimination steps.
func (f *Factors) Sum() (tensor.Value, []Step) { return f.eliminate(false) }

// Max is like Sum, but maximises instead of summing (max-product).
func (f *Factors) Max() (tensor.Value, []Step) { return f.eliminate(true) }

// over reduces the axis of a variable's values: by the maximum if best is set, otherwise by log-sum-exp.
func over(v tensor.Value, axis int, best bool) tensor.Value {
	if best {
		return v.MaxOver(axis)
	}
	return v.LogSumExp(axis)
}

// eliminate runs greedy variable elimination, cheapest variable first. Chains are eliminated only when no single
// variable can be.
func (f *Factors) eliminate(best bool) (tensor.Value, []Step) {
	defer f.explain()
	var steps []Step
	total := tensor.In(f.anchor, tensor.Zeros(tensor.FloatType(f.anchor)))
	rest := slices.Clone(f.all)
	for {
		for i := len(rest) - 1; i >= 0; i-- {
			if x := rest[i]; len(x.vars) == 0 {
				total = total.Add(f.times(x.v.Sum(), tensor.NumElements(x.shape)/x.v.Size()))
				rest = slices.Delete(rest, i, i+1)
			}
		}
		if len(rest) == 0 {
			return total, steps
		}
		next := f.next(rest)
		if next < 0 {
			c := f.chain(rest)
			steps = append(steps, Step{Variable: c.members[0], chain: c})
			rest = append(c.without, factor{operand: c.sum(best)})
			continue
		}
		with, without := split(rest, next)
		joint := f.joint(next, with)
		steps = append(steps, Step{Variable: next, joint: joint})
		rest = append(without, joint.over(next, best))
	}
}

// split returns the factors that depend on a variable, and the others.
func split(all []factor, variable int) (with, without []factor) {
	for _, x := range all {
		if slices.Contains(x.vars, variable) {
			with = append(with, x)
		} else {
			without = append(without, x)
		}
	}
	return with, without
}

// over eliminates one variable from a joint factor.
func (x factor) over(variable int, best bool) factor {
	out := factor{operand: x.operand.over(variable, best)}
	if x.start != nil {
		start := x.start.over(variable, best)
		out.start = &start
	}
	return out
}

func (o operand) over(variable int, best bool) operand {
	k := slices.Index(o.vars, variable)
	o.v = over(o.v, k, best)
	o.vars = slices.Delete(slices.Clone(o.vars), k, k+1)
	o.places = slices.DeleteFunc(slices.Clone(o.places), func(q place) bool { return q.variable == variable })
	return o
}

// unionOf returns the variables that factors depend on, ascending.
func unionOf(all []factor) []int { return union(operands(all)...) }

func operands(all []factor) []operand {
	out := make([]operand, len(all))
	for i, x := range all {
		out[i] = x.operand
	}
	return out
}

func starts(all []factor) []operand {
	out := make([]operand, len(all))
	for i, x := range all {
		out[i] = x.first()
	}
	return out
}

// next returns the cheapest variable that can be eliminated, or -1 if only chains can. It fails if nothing can.
func (f *Factors) next(rest []factor) int {
	best, least := -1, 0.0
	all := unionOf(rest)
	for _, i := range all {
		if f.isShadow(i) || f.shadowed(i, all) || atStartAlone(i, rest) {
			continue
		}
		with, _ := split(rest, i)
		if f.obstacle(i, operands(with)) >= 0 || f.obstacle(i, starts(with)) >= 0 {
			continue
		}
		cost := float64(tensor.NumElements(f.vars[i].Batch))
		for _, j := range unionOf(with) {
			cost *= float64(f.vars[j].count())
		}
		if best < 0 || cost < least {
			best, least = i, cost
		}
	}
	if best < 0 && !slices.ContainsFunc(all, f.isShadow) {
		i := all[0]
		with, _ := split(rest, i)
		f.fail(i, f.obstacle(i, operands(with)))
	}
	return best
}

// fail reports that another variable prevents the elimination of variable i.
func (f *Factors) fail(i, obstacle int) {
	f.vars[i].fail("can't be summed out: each of its elements meets several of %s, and each of those several of its own; "+
		"put one of the two outside of its plate, or sum over all combinations in a Factor", f.vars[obstacle].Name)
}

// atStartAlone reports whether a factor depends on variable i only at the first step. Such a variable must wait until
// the chain is eliminated.
func atStartAlone(i int, rest []factor) bool {
	return slices.ContainsFunc(rest, func(x factor) bool {
		return x.start != nil && slices.Contains(x.start.vars, i) && !slices.Contains(x.vars, i)
	})
}

// obstacle returns a variable that prevents the elimination of i, or -1. One element of i would depend on several
// elements of that variable.
func (f *Factors) obstacle(i int, with []operand) int {
	seen := map[[2]int]place{}
	for _, x := range with {
		direct := isDirect(x, i)
		for _, q := range x.places {
			if q.variable == i {
				continue
			}
			if q.axis >= 0 {
				at := slices.IndexFunc(x.places, func(r place) bool { return r.variable == i && r.axis == q.axis })
				if !direct || at < 0 {
					return q.variable
				}
				q.axis = x.places[at].dim
			}
			key := [2]int{q.variable, q.dim}
			if old, ok := seen[key]; ok && !old.same(q) {
				return q.variable
			}
			seen[key] = q
		}
	}
	return -1
}

// isDirect reports whether each element of x depends on the element of variable i at the same position.
func isDirect(x operand, i int) bool {
	return !slices.ContainsFunc(x.places, func(q place) bool { return q.variable == i && (q.axis < 0 || q.index.IsValid()) })
}

// joint returns the sum of log factors for each element of a variable.
func (f *Factors) joint(i int, with []factor) factor {
	out := factor{operand: f.sumAt(i, operands(with))}
	if slices.ContainsFunc(with, func(x factor) bool { return x.start != nil }) {
		start := f.sumAt(i, starts(with))
		out.start = &start
	}
	return out
}

func (f *Factors) sumAt(i int, with []operand) operand {
	at := make([]operand, len(with))
	for k, x := range with {
		if isDirect(x, i) {
			at[k] = f.direct(i, x)
		} else {
			at[k] = f.gathered(i, x)
		}
	}
	out := at[0]
	for _, x := range at[1:] {
		vars := union(out, x)
		both := f.together(vars, []operand{out, x})
		out = operand{f.emit(tensor.OpAdd, nil, both...), lanes{vars, f.meeting("product", out, x)}, out.shape}
	}
	return out
}

// direct sums x over the axes that the variable lacks, and arranges the other axes as in the variable's batch.
func (f *Factors) direct(i int, x operand) operand {
	first := len(x.vars)
	at := map[int]int{} // maps a batch dimension to an axis of x
	for _, q := range x.places {
		if q.variable == i {
			at[q.dim] = q.axis
		}
	}
	var axes, kept, over []int
	for k := range first {
		axes = append(axes, k)
	}
	repeated := 1
	for a, n := range x.own() {
		if dim := dimAt(at, a); dim >= 0 {
			kept = append(kept, dim)
			continue
		}
		over = append(over, first+a)
		if n == 1 {
			repeated *= x.shape[a]
		}
	}
	v := x.v
	if len(over) > 0 {
		v = v.Sum(over...)
	}
	if repeated > 1 {
		v = f.times(v, repeated)
	}
	own := ones(len(f.vars[i].Batch))
	for k, dim := range kept {
		own[dim] = v.Shape()[first+k]
	}
	order := slices.Sorted(slices.Values(kept))
	for _, dim := range order {
		axes = append(axes, first+slices.Index(kept, dim))
	}
	v = f.transpose(v, axes)
	places := moved(x.places, func(a int) int { return dimAt(at, a) })
	return operand{f.reshape(v, slices.Concat(v.Shape()[:first], own)), lanes{x.vars, places}, f.vars[i].Batch}
}

// dimAt returns the batch dimension that maps to axis, or -1.
func dimAt(at map[int]int, axis int) int {
	for dim, a := range at {
		if a == axis {
			return dim
		}
	}
	return -1
}

// gathered sums the elements of x, grouped by the element of the variable that they depend on.
func (f *Factors) gathered(i int, x operand) operand {
	batch, first := f.vars[i].Batch, len(x.vars)
	strides := tensor.Strides(batch)
	index := f.broadcast(tensor.In(f.anchor, tensor.NewArray(tensor.I32, nil)), x.shape)
	for _, q := range x.places {
		if q.variable != i {
			continue
		}
		index = index.Add(f.position(q, batch[q.dim], x.shape).Mul(strides[q.dim]))
	}
	x = f.whole(x, all)
	size := tensor.NumElements(x.shape)
	lead := x.v.Shape()[:first]
	sums := tensor.In(f.anchor, tensor.Zeros(x.v.DType(), slices.Concat(lead, []int{tensor.NumElements(batch)})...))
	v := sums.ScatterAdd(first, index.Reshape(size), x.v.Reshape(slices.Concat(lead, []int{size})...))
	var places []place
	for _, q := range x.places {
		if q.variable != i { // refers to a single element, as obstacle has checked
			places = append(places, q)
		}
	}
	for dim, n := range batch {
		if n > 1 {
			places = append(places, place{variable: i, dim: dim, axis: dim})
		}
	}
	return operand{v.Reshape(slices.Concat(lead, batch)...), lanes{x.vars, places}, batch}
}
