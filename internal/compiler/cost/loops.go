package cost

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Bound is what the text of a While says about its number of iterations.
type Bound struct {
	Finite  bool  // the condition compares a counter with a value that the loop does not change
	Limit   int64 // the most iterations, if they are known before the program runs; otherwise 0
	Counted bool  // the condition says nothing else
}

// A front end that compiles a user's while loop limits it to SourceLimit iterations, which is 10⁷ plus a small number
// that encodes the loop's place in the source. Unlike an attribute, the constant survives every transformation of the
// program and its StableHLO text, and workers of earlier versions can read it.
const (
	openLimit    = 10_000_000
	linesPerFile = 100_000
	sourceFiles  = 100
)

// SourceLimit returns the iteration limit for a while loop at a line, from 1, of the source file with the given index.
func SourceLimit(file, line int) int {
	if file >= sourceFiles || line >= linesPerFile {
		return openLimit
	}
	return openLimit + file*linesPerFile + line
}

// Source is the inverse of SourceLimit. ok is false for other loops.
func (b Bound) Source() (file, line int, ok bool) {
	place := int(b.Limit - openLimit)
	if b.Counted || place <= 0 || place >= sourceFiles*linesPerFile {
		return 0, 0, false
	}
	return place / linesPerFile, place % linesPerFile, true
}

// Open reports whether the loop may run for ever, or up to a limit that is meant never to be reached.
func (b Bound) Open() bool {
	_, _, inSource := b.Source()
	return !b.Finite || inSource || !b.Counted && b.Limit == openLimit
}

// BoundOf returns the bound of a While instruction.
func BoundOf(loop *tensor.Node) (out Bound) {
	terms := conjuncts(loop.Regions[0].Results[0])
	for _, term := range terms {
		if limit, ok := counterLimit(loop, term.Node()); ok {
			if out.Finite = true; limit > 0 && (out.Limit == 0 || limit < out.Limit) {
				out.Limit = limit
			}
		}
	}
	out.Counted = out.Finite && len(terms) == 1
	return out
}

func conjuncts(v tensor.Value) []tensor.Value {
	if n := v.Node(); n.Op == tensor.OpAnd {
		return append(conjuncts(n.In[0]), conjuncts(n.In[1])...)
	}
	return []tensor.Value{v}
}

// counterLimit reports whether test fails once a counter of the loop reaches a fixed value, and returns the number of
// iterations until then, or 0 if that is not known.
func counterLimit(loop, test *tensor.Node) (iterations int64, ok bool) {
	var low, high tensor.Value
	switch test.Op {
	case tensor.OpLt, tensor.OpLe:
		low, high = test.In[0], test.In[1]
	case tensor.OpGt, tensor.OpGe:
		high, low = test.In[0], test.In[1]
	default:
		return 0, false
	}
	low, rises, lowKnown := progression(loop, low)
	high, falls, highKnown := progression(loop, high)
	if !lowKnown || !highKnown || rises <= falls {
		return 0, false
	}
	from, fromKnown := integer(low)
	to, toKnown := integer(high)
	if !fromKnown || !toKnown {
		return 0, true
	}
	if test.Op == tensor.OpLe || test.Op == tensor.OpGe {
		to++
	}
	return max(0, (to-from+rises-falls-1)/(rises-falls)), true
}

// progression returns the initial value and the step of an operand of a loop's condition, if its step is constant.
func progression(loop *tensor.Node, v tensor.Value) (first tensor.Value, step int64, ok bool) {
	cond, body := loop.Regions[0], loop.Regions[1]
	k := slices.Index(cond.Params, v)
	if k < 0 {
		_, constant := integer(v)
		return v, 0, constant || !slices.Contains(cond.Nodes, v.Node())
	}
	carried, next := body.Params[k], body.Results[k].Node()
	switch {
	case body.Results[k] == carried:
		return loop.In[k], 0, true
	case next.Op == tensor.OpAdd && next.In[0] == carried:
		step, ok = integer(next.In[1])
	case next.Op == tensor.OpAdd && next.In[1] == carried:
		step, ok = integer(next.In[0])
	case next.Op == tensor.OpSub && next.In[0] == carried:
		step, ok = integer(next.In[1])
		step = -step
	}
	return loop.In[k], step, ok
}

// integer returns the value of a constant scalar that is a whole number.
func integer(v tensor.Value) (int64, bool) {
	if v.Size() != 1 {
		return 0, false
	}
	x, ok := tensor.Static(v)
	if !ok || len(x) != 1 || x[0] != float64(int64(x[0])) {
		return 0, false
	}
	return int64(x[0]), true
}
