package grad

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// fact is a set of properties that hold for all elements of a Value whatever the data, barring overflow and underflow
// of ordinary numbers. Facts determine where a derivative needs no guard.
type fact uint8

const (
	// finite: neither infinite nor NaN.
	finite fact = 1 << iota
	// steady: finite, and computed only from the differentiated parameters and constants, so that its exp is neither
	// zero nor infinite. Data can hold anything, such as -999 in masked rows.
	steady
	nonNegative
	positive // and not NaN, but maybe infinite
	// fraction: in [0, 1]. A steady fraction reaches 1 only by rounding, so 1-x then counts as positive.
	fraction
	// flat: wherever an element is zero its derivatives are zero, as for a square. Its square root then has derivative
	// zero too.
	flat

	everything = finite | steady | nonNegative | positive | fraction | flat
)

func (a fact) has(b fact) bool { return a&b == b }

// facts caches the facts about the Values of one program.
type facts struct {
	act   activity
	known map[*tensor.Node]fact // an entry for a Scan means that its body has been analysed
}

func newFacts(act activity) *facts { return &facts{act: act, known: map[*tensor.Node]fact{}} }

// given records what is known of a parameter.
func (f *facts) given(p tensor.Value, is fact) { f.known[p.Node()] = is }

// parameters records what is known of the parameters of fn; those that are differentiated are steady where they are finite.
func (f *facts) parameters(fn *tensor.Func) {
	for i, p := range fn.Body.Params {
		switch {
		case !fn.In[i].Finite:
		case f.act[p]:
			f.given(p, finite|steady)
		default:
			f.given(p, finite|flat)
		}
	}
}

func (f *facts) of(v tensor.Value) fact {
	n := v.Node()
	if is, ok := f.known[n]; ok {
		return is
	}
	is := f.derive(n)
	if is.has(steady) {
		is |= finite
	}
	if is.has(positive) || !f.act[v] {
		is |= flat
	}
	if is.has(positive) {
		is |= nonNegative
	}
	f.known[n] = is
	return is
}

// all returns what is known of all operands of n that are floats.
func (f *facts) all(n *tensor.Node) fact {
	is := everything
	for _, v := range n.In {
		if v.DType().IsFloat() {
			is &= f.of(v)
		}
	}
	return is
}

func (f *facts) derive(n *tensor.Node) fact {
	switch {
	case !n.DType.IsFloat():
		return finite
	case n.Op == tensor.OpGet && n.In[0].Node().Op == tensor.OpScan:
		scan := n.In[0].Node()
		f.enter(scan)
		return f.of(scan.Regions[0].Results[n.Attr.Index])
	case n.Op == tensor.OpConst:
		return constantFacts(n.Attr.Array)
	case n.Op == tensor.OpConvert && !n.In[0].DType().IsFloat():
		return finite
	case n.Op.HasRegions(), n.Op == tensor.OpGet, n.Op == tensor.OpParam, n.Op == tensor.OpCholesky, n.Op == tensor.OpCholeskyVJP, n.Op == tensor.OpTriangularSolve:
		return 0
	case n.Op == tensor.OpLog1p && f.isNegated(n.In[0], fraction|steady):
		return f.of(n.In[0]) & (finite | steady)
	case n.Op == tensor.OpSelect:
		return (f.of(n.In[1]) | chosenFrom(n.In[0], n.In[1])) & f.of(n.In[2])
	case n.Op.IsUnary():
		return unaryFacts(n.Op, f.of(n.In[0]))
	case n.Op.IsBinary():
		return f.binary(n, f.of(n.In[0]), f.of(n.In[1]))
	}
	is := f.all(n)
	switch n.Op {
	case tensor.OpIota:
		return everything &^ (positive | fraction)
	case tensor.OpReduceSum, tensor.OpCumsum, tensor.OpScatterAdd, tensor.OpDot:
		if n.Op == tensor.OpDot && n.In[0] == n.In[1] && n.In[0].Rank() == 1 { // a sum of squares
			is |= nonNegative | flat
		}
		if !is.has(nonNegative) {
			is &^= flat
		}
		if n.In[0].Size() == 0 {
			is &^= positive
		}
		is &^= fraction
	}
	return is // selections and shape changes preserve the facts common to all elements
}

func constantFacts(a *tensor.Array) fact {
	is := everything
	for _, x := range a.Float64s() {
		switch {
		case math.IsNaN(x) || math.IsInf(x, 0):
			return flat
		case x < 0:
			is &^= nonNegative | positive | fraction
		case x == 0:
			is &^= positive
		case x >= 1:
			is &^= fraction
		}
	}
	return is
}

func unaryFacts(op tensor.Op, x fact) fact {
	calm := x & (finite | steady)
	ranged := calm // facts about exp and similar functions: finite and nonzero if x is steady
	if x.has(steady) {
		ranged |= positive
	}
	switch op {
	case tensor.OpConvert, tensor.OpStopGradient:
		return x
	case tensor.OpNeg:
		return x &^ (nonNegative | positive | fraction)
	case tensor.OpAbs:
		return x | nonNegative | flat
	case tensor.OpExp, tensor.OpExpm1:
		if !x.has(steady) {
			ranged = 0
		}
		if op == tensor.OpExpm1 {
			return ranged&^positive | x&flat
		}
		return ranged | nonNegative
	case tensor.OpSigmoid:
		return ranged | nonNegative | fraction
	case tensor.OpSoftplus, tensor.OpErfc:
		return ranged | nonNegative
	case tensor.OpSqrt:
		if x.has(nonNegative) {
			return x
		}
	case tensor.OpLog1p:
		if x.has(nonNegative) {
			return x
		}
	case tensor.OpLog, tensor.OpLgamma, tensor.OpDigamma:
		if x.has(positive) {
			return calm
		}
	case tensor.OpRsqrt, tensor.OpTrigamma:
		if x.has(positive) {
			return calm | positive
		}
	case tensor.OpSin, tensor.OpCos, tensor.OpSign, tensor.OpFloor, tensor.OpCeil, tensor.OpRound, tensor.OpTrunc:
		return calm
	case tensor.OpTanh, tensor.OpErf:
		return x
	}
	return 0
}

func (f *facts) binary(n *tensor.Node, a, b fact) fact {
	both := a & b
	calm := both & (finite | steady)
	switch n.Op {
	case tensor.OpAdd:
		is := calm | both&nonNegative | f.complement(n.In[0], n.In[1]) | f.complement(n.In[1], n.In[0])
		if both.has(nonNegative) {
			is |= both & flat
			if a.has(positive) && b.has(finite) || b.has(positive) && a.has(finite) {
				is |= positive
			}
		}
		return is | both&positive
	case tensor.OpSub:
		if c, ok := constant(n.In[0]); ok && c >= 1 {
			return calm | leftBy(b)
		}
		return calm
	case tensor.OpRem:
		return calm
	case tensor.OpMul:
		if n.In[0] == n.In[1] {
			return both | nonNegative | flat
		}
		return both
	case tensor.OpDiv:
		if b.has(positive) {
			return both &^ fraction
		}
		return a & flat
	case tensor.OpMin:
		return both
	case tensor.OpMax:
		if is := (a | b) & nonNegative; a.has(positive) && b.has(finite) || b.has(positive) && a.has(finite) {
			return both | is | positive
		} else {
			return both | is
		}
	case tensor.OpLogAddExp:
		return calm
	case tensor.OpPow:
		if a.has(positive) {
			return calm | positive
		}
	}
	return 0
}
