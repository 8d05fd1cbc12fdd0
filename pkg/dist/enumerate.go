package dist

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// mostValues is the largest support that EnumerateSupport lists. Callers evaluate a density at each value, usually for
// each batch element too.
const mostValues = 1 << 20

// EnumerateSupport returns the values that d can take, along a new first axis: 0, 1, …, K-1 for a Categorical with K
// categories. The shape is [n], then an axis of length 1 for each batch axis, then Event(), so that d.LogProb of the
// result has shape [n] + Batch(). If the batch elements have different supports, like binomials with different total
// counts, it returns their union; the log density is -Inf outside an element's own support.
//
// It fails if the support is not finite, or depends on Values that are not known at trace time.
func EnumerateSupport(d Distribution) tensor.Value {
	s := finiteSupport(d.Support(), d.Event())
	switch {
	case s.problem != "":
		tensor.Fail(familyName(d), "the values can't be listed: %s", s.problem)
	case s.n > mostValues:
		tensor.Fail(familyName(d), "there are %v values, too many to list: %d at most", s.n, mostValues)
	}
	v := s.values()
	if _, ok := d.Support().(singleton); ok {
		return v
	}
	return v.Reshape(slices.Concat([]int{int(s.n)}, ones(len(d.Batch())), d.Event())...)
}

// SupportSize returns the number of values that EnumerateSupport lists. ok is false if EnumerateSupport would fail.
func SupportSize(d Distribution) (n int, ok bool) {
	s := finiteSupport(d.Support(), d.Event())
	if s.problem != "" || s.n > mostValues {
		return 0, false
	}
	return int(s.n), true
}

// listed is a finite support: either a function that builds its values, of shape [n] + event, or the reason why they
// cannot be listed.
type listed struct {
	n       float64
	values  func() tensor.Value
	problem string
}

// finiteSupport lists the elements of c, which have the given shape.
func finiteSupport(c Constraint, event []int) listed {
	switch c := c.(type) {
	case integers:
		return listIntegers(c)
	case countsOf:
		return listCounts(c, event[0])
	case independent:
		return listProduct(finiteSupport(c.base, event[c.n:]), event[:c.n], event[c.n:])
	case singleton:
		return listed{n: 1, values: func() tensor.Value { return c.v.ExpandDims(0) }}
	}
	return listed{problem: fmt.Sprintf("the support isn't finite (%s)", c)}
}

// known returns the elements of v if it is static or is computed from Go constants only.
func known(v tensor.Value) ([]float64, bool) {
	if x, ok := tensor.Static(v); ok || tensor.FloatType(v) != tensor.Invalid {
		return x, ok
	}
	return tensor.Static(eval.Constant(func(trace tensor.Value) tensor.Value { return tensor.In(trace, v).Float() }))
}

func listIntegers(c integers) listed {
	if !c.hi.IsValid() {
		return listed{problem: fmt.Sprintf("the support isn't finite (%s); Truncated bounds it", c)}
	}
	lo, okLo := known(c.lo)
	hi, okHi := known(c.hi)
	if !okLo || !okHi {
		return listed{problem: fmt.Sprintf("how many there are depends on what isn't known while the model is recorded (%s); take a Go int", c)}
	}
	first, last := slices.Min(lo), slices.Max(hi)
	return listed{n: last - first + 1, values: func() tensor.Value {
		v := tensor.Iota(tensor.I32, 0, int(last-first)+1)
		if unlimited(c) { // floats, like the draws
			return v.Float().Add(first)
		}
		return v.Add(int(first))
	}}
}

// listCounts lists the vectors of n counts that sum to any of the totals.
func listCounts(c countsOf, n int) listed {
	totals, ok := known(c.total)
	if !ok {
		return listed{problem: "the total count isn't known while the model is recorded; take a Go int"}
	}
	slices.Sort(totals)
	totals = slices.Compact(totals)
	size := 0.0
	for _, total := range totals {
		ways := 1.0 // (total+n-1 choose n-1)
		for i := 1; i < n; i++ {
			ways = math.Round(ways * (total + float64(i)) / float64(i))
		}
		size += ways
	}
	return listed{n: size, values: func() tensor.Value {
		var all []float64
		for _, total := range totals {
			all = appendCounts(all, nil, total, n)
		}
		return tensor.Lift(all).Reshape(len(all)/n, n)
	}}
}

// appendCounts appends all vectors that consist of start followed by n counts that sum to total, in descending order.
func appendCounts(all, start []float64, total float64, n int) []float64 {
	if n == 1 {
		return append(append(all, start...), total)
	}
	for k := total; k >= 0; k-- {
		all = appendCounts(all, append(slices.Clone(start), k), total-k, n-1)
	}
	return all
}

// listProduct lists the Cartesian product: all arrays of the given shape with elements from each.
func listProduct(each listed, shape, event []int) listed {
	if each.problem != "" {
		return each
	}
	places := tensor.NumElements(shape)
	return listed{n: math.Pow(each.n, float64(places)), values: func() tensor.Value {
		n, size := int(each.n), int(math.Pow(each.n, float64(places)))
		index := make([]float64, size*places)
		for i := range size {
			for j, rest := places-1, i; j >= 0; j, rest = j-1, rest/n {
				index[i*places+j] = float64(rest % n)
			}
		}
		at := tensor.ArrayOf(tensor.I32, []int{len(index)}, index)
		return each.values().Take(at, 0).Reshape(slices.Concat([]int{size}, shape, event)...)
	}}
}

// listedLogs returns log P(X ≤ x) and log P(X > x) by summing over a small finite support.
func listedLogs(d Distribution, x tensor.Value) (below, above tensor.Value) {
	values := EnumerateSupport(d)
	logs := d.LogProb(values)
	n, lead := values.Dim(0), ones(max(0, x.Rank()-len(d.Batch())))
	over := func(v tensor.Value) tensor.Value { // inserts axes for the extra batch axes of x
		return v.Reshape(slices.Concat([]int{n}, lead, v.Shape()[1:])...)
	}
	low := over(number(values)).Le(number(x))
	logs = over(logs)
	return within(low, logs).LogSumExp(0), within(low.Not(), logs).LogSumExp(0)
}
