package algebra

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// ExactLogs rewrites the logarithms of probabilities and positive values in terms of their unconstrained inputs. If x =
// sigmoid(u), log x becomes -softplus(-u) and log(1-x) becomes -softplus(u), which are accurate for all u. In floating
// point, x rounds to 1 from u = 37 and to 0 below -745, so log 0 would lose all prior mass in those tails: 69% for
// Beta(0.01, 0.01).
//
// This is a program rewrite rather than a property of site values, so it applies to every density and also to a model's
// own expressions and sigmoids. It runs before differentiation, which keeps the derivatives finite for all u.
func ExactLogs(f *tensor.Func) (*tensor.Func, error) {
	return tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		l := logs{position: args[0], moves: map[*tensor.Node]bool{}}
		return f.ApplyWith(l.rewrite, args...)
	})
}

// logs is the rewrite of a program whose first parameter is the position.
type logs struct {
	position tensor.Value
	moves    map[*tensor.Node]bool
	forks    map[*tensor.Node]bool // that the rewrite of the current instruction has met
	revisits int
}

// maxRevisits bounds the work for one instruction. The rules follow every path to a value, and an unrolled recursion has
// exponentially many.
const maxRevisits = 128

// exhausted notes a visit to n, and reports whether the rules should stop there, with their cautious answer.
func (l *logs) exhausted(n *tensor.Node) bool {
	if n.Op != tensor.OpSelect && n.Op != tensor.OpConcat && n.Op != tensor.OpAdd {
		return false
	}
	if l.forks == nil {
		l.forks = map[*tensor.Node]bool{}
	}
	if l.forks[n] {
		l.revisits++
	}
	l.forks[n] = true
	return l.revisits > maxRevisits
}

func (l *logs) rewrite(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	var y tensor.Value
	l.forks, l.revisits = nil, 0
	switch n.Op {
	case tensor.OpLog:
		y = l.of(in[0], false, unchanged)
	case tensor.OpLog1p:
		if m := in[0].Node(); m.Op == tensor.OpNeg {
			y = l.of(m.In[0], true, unchanged)
		}
	case tensor.OpSelect:
		y = oneSoftplus(in)
	default:
		if n.Op.IsCompare() {
			y = l.compareWithEnd(n.Op, in[0], in[1])
		}
	}
	return []tensor.Value{y}, y.IsValid()
}

func unchanged(v tensor.Value) tensor.Value { return v }

// rearranges reports whether n only selects or reorders elements of its first operand.
func rearranges(n *tensor.Node) bool {
	switch n.Op {
	case tensor.OpReshape, tensor.OpTranspose, tensor.OpBroadcast, tensor.OpSlice, tensor.OpDynamicSlice, tensor.OpReverse, tensor.OpTake:
		return true
	}
	return false
}

// of returns log view(v), or log(1 - view(v)) if rest is set, computed without evaluating v. It returns an absent Value
// if no rule applies. view rearranges elements, and is applied to the inner operand so that the number of logarithms
// does not grow.
func (l *logs) of(v tensor.Value, rest bool, view func(tensor.Value) tensor.Value) tensor.Value {
	n := v.Node()
	if !DependsOn(v, l.position, l.moves) || l.exhausted(n) {
		return tensor.Value{}
	}
	if rearranges(n) {
		return l.of(n.In[0], rest, func(x tensor.Value) tensor.Value {
			return view(tensor.Emit(n.Op, n.Attr, append([]tensor.Value{x}, n.In[1:]...)...))
		})
	}
	switch n.Op {
	case tensor.OpSigmoid:
		u := view(n.In[0])
		if !rest {
			u = u.Neg()
		}
		return u.Softplus().Neg()
	case tensor.OpExp:
		if !rest {
			return view(n.In[0])
		}
		if l.neverPositive(n.In[0]) {
			return view(n.In[0]).Expm1().Neg().Log()
		}
	case tensor.OpNeg: // 1 - exp(u), the other way round
		if m := n.In[0].Node(); rest && m.Op == tensor.OpExpm1 {
			return view(m.In[0])
		}
	case tensor.OpSub, tensor.OpAdd, tensor.OpMul, tensor.OpDiv:
		return l.ofArithmetic(n, rest, view)
	case tensor.OpSelect:
		if logs := l.ofParts(n.In[1:], rest, view); logs != nil {
			return tensor.Select(view(n.In[0]), logs[0], logs[1])
		}
	case tensor.OpConcat:
		if logs := l.ofParts(n.In, rest, unchanged); logs != nil {
			return view(tensor.Emit(n.Op, n.Attr, logs...))
		}
	}
	return tensor.Value{}
}

// ofArithmetic implements of for 1 - x, products and quotients.
func (l *logs) ofArithmetic(n *tensor.Node, rest bool, view func(tensor.Value) tensor.Value) tensor.Value {
	switch n.Op {
	case tensor.OpSub: // 1 - x
		if c, ok := constant(n.In[0]); ok && c == 1 {
			return l.of(n.In[1], !rest, view)
		}
	case tensor.OpAdd: // -x + 1
		if c, ok := constant(n.In[1]); ok && c == 1 && n.In[0].Node().Op == tensor.OpNeg {
			return l.of(n.In[0].Node().In[0], !rest, view)
		}
	case tensor.OpMul: // by data or a constant, whose logarithm is computed once: exposure·exp(u)
		for i, factor := range n.In {
			if !rest && !DependsOn(factor, l.position, l.moves) {
				return l.ofMultiple(n.In[1-i], factor, view)
			}
		}
	case tensor.OpDiv: // shape/exp(u)
		if rest || l.bothSigned(n.In[1], n.In[0]) {
			break
		}
		if x := l.of(n.In[1], false, view); x.IsValid() {
			return plainLog(view(n.In[0])).Sub(x)
		}
	}
	return tensor.Value{}
}

// ofMultiple implements of for v times a factor that does not depend on the position.
func (l *logs) ofMultiple(v, factor tensor.Value, view func(tensor.Value) tensor.Value) tensor.Value {
	if !l.bothSigned(v, factor) {
		if x := l.of(v, false, view); x.IsValid() {
			return x.Add(plainLog(view(factor)))
		}
		return tensor.Value{}
	}
	if n := v.Node(); n.Op == tensor.OpMul { // (exp(u)·a)·b: the product of a and b has one sign
		for i, other := range n.In {
			if !DependsOn(other, l.position, l.moves) {
				return l.ofMultiple(n.In[1-i], other.Mul(factor), view)
			}
		}
	}
	return tensor.Value{}
}

// bothSigned reports whether v and other may both be negative. Their product then has a logarithm although they do not,
// so it must not be split.
func (l *logs) bothSigned(v, other tensor.Value) bool { return l.signed(v) && !l.within(other, false) }

// signed reports whether v, as decomposed by logs.of, has a factor that may be negative.
func (l *logs) signed(v tensor.Value) bool {
	if c, ok := constant(v); ok {
		return c < 0
	}
	switch n := v.Node(); {
	case l.exhausted(n):
		return true
	case n.Op == tensor.OpMul, n.Op == tensor.OpDiv:
		return !l.within(n.In[0], false) || !l.within(n.In[1], false)
	case n.Op == tensor.OpSelect:
		return slices.ContainsFunc(n.In[1:], l.signed)
	case n.Op == tensor.OpSub: // 1 - x
		return !l.within(n.In[1], true)
	case n.Op == tensor.OpAdd: // -x + 1
		m := n.In[0].Node()
		return m.Op != tensor.OpNeg || !l.within(m.In[0], true)
	case n.Op == tensor.OpConcat:
		return slices.ContainsFunc(n.In, l.signed)
	case rearranges(n):
		return l.signed(n.In[0])
	}
	return false
}

// plainLog returns log v, taking the log before any broadcast so that BeforeGathers still recognises scalars.
func plainLog(v tensor.Value) tensor.Value {
	if n := v.Node(); n.Op == tensor.OpBroadcast {
		return tensor.Emit(n.Op, n.Attr, n.In[0].Log())
	}
	return v.Log()
}

// ofParts applies of to each part of a Select or Concat, and returns nil if it fails for any. A part may be constant.
func (l *logs) ofParts(parts []tensor.Value, rest bool, view func(tensor.Value) tensor.Value) []tensor.Value {
	out := make([]tensor.Value, len(parts))
	for i, v := range parts {
		switch _, ok := constant(v); {
		case !ok:
			if out[i] = l.of(v, rest, view); !out[i].IsValid() {
				return nil
			}
		case rest:
			out[i] = view(v).Neg().Log1p()
		default:
			out[i] = view(v).Log()
		}
	}
	return out
}

// compareWithEnd folds a comparison of x with 0 or 1 if x is, by construction, strictly above 0 or below 1. Otherwise
// the support checks of densities would see the rounded value.
func (l *logs) compareWithEnd(op tensor.Op, x, end tensor.Value) tensor.Value {
	c, ok := constant(end)
	if !ok || c != 0 && c != 1 || !l.within(x, c == 1) {
		return tensor.Value{}
	}
	truth := op == tensor.OpNe
	if c == 0 {
		truth = truth || op == tensor.OpGt || op == tensor.OpGe
	} else {
		truth = truth || op == tensor.OpLt || op == tensor.OpLe
	}
	return tensor.In(x, tensor.Full(truth, x.Shape()...))
}

// within reports whether v is known to be above 0, or below 1.
func (l *logs) within(v tensor.Value, belowOne bool) bool {
	n := v.Node()
	if c, ok := constant(v); ok {
		return belowOne && c < 1 || !belowOne && c > 0
	}
	switch {
	case l.exhausted(n):
	case n.Op == tensor.OpSigmoid:
		return true
	case n.Op == tensor.OpExp:
		return !belowOne || l.neverPositive(n.In[0])
	case n.Op == tensor.OpSelect:
		return l.within(n.In[1], belowOne) && l.within(n.In[2], belowOne)
	case rearranges(n):
		return l.within(n.In[0], belowOne)
	}
	return false
}

// neverPositive reports whether v is known to be a sum of non-positive terms. Examples are the logarithms of a simplex
// and the log probability of no event at a positive rate.
func (l *logs) neverPositive(v tensor.Value) bool {
	n := v.Node()
	if c, ok := constant(v); ok {
		return c <= 0
	}
	switch {
	case l.exhausted(n):
	case n.Op == tensor.OpNeg:
		op := n.In[0].Node().Op
		return op == tensor.OpSoftplus || op == tensor.OpExp
	case n.Op == tensor.OpAdd, n.Op == tensor.OpConcat:
		return !slices.ContainsFunc(n.In, func(x tensor.Value) bool { return !l.neverPositive(x) })
	case n.Op == tensor.OpCumsum, rearranges(n):
		return l.neverPositive(n.In[0])
	}
	return false
}

// oneSoftplus turns a Select between two softplus calls into the softplus of a Select, which is as cheap as the
// Bernoulli distribution's logit parameterisation.
func oneSoftplus(in []tensor.Value) tensor.Value {
	a, b := in[1].Node(), in[2].Node()
	if a.Op != tensor.OpNeg || b.Op != tensor.OpNeg {
		return tensor.Value{}
	}
	a, b = a.In[0].Node(), b.In[0].Node()
	if a.Op != tensor.OpSoftplus || b.Op != tensor.OpSoftplus {
		return tensor.Value{}
	}
	return tensor.Select(in[0], a.In[0], b.In[0]).Softplus().Neg()
}
