package network

import "github.com/drey-sampler/drey/pkg/tensor"

// operands returns the operands of v and reports whether op produced it.
func operands(v tensor.Value, op tensor.Op) ([]tensor.Value, bool) {
	return v.Node().In, v.Node().Op == op
}

// softplusOf recognises GoMLX's expansion of log(1 + exp(x)) and returns x, or an absent Value if there is no match.
// The pattern selects max(x, 0) + log1p(exp(−|x − 0|)) where x − 0 is finite, and x + 0 elsewhere. The fused operation
// takes a third of the time, including its gradient.
func softplusOf(finite, yes, no tensor.Value) (x tensor.Value) {
	sum, isSum := operands(no, tensor.OpAdd)
	terms, areTerms := operands(yes, tensor.OpAdd)
	if !isSum || !areTerms || !isZero(sum[1]) {
		return x
	}
	ofBoth := func(v tensor.Value, op tensor.Op) bool {
		in, ok := operands(v, op)
		return ok && in[0] == sum[0] && in[1] == sum[1]
	}
	rest := terms[1]
	for _, op := range []tensor.Op{tensor.OpLog1p, tensor.OpExp, tensor.OpNeg, tensor.OpAbs} {
		in, ok := operands(rest, op)
		if !ok {
			return x
		}
		rest = in[0]
	}
	safe, isSafe := operands(rest, tensor.OpSelect)
	tested, isTest := operands(finite, tensor.OpIsFinite)
	if isSafe && isTest && safe[0] == finite && safe[1] == tested[0] && ofBoth(tested[0], tensor.OpSub) && ofBoth(terms[0], tensor.OpMax) {
		return sum[0]
	}
	return x
}

// isZero reports whether all elements of v are the constant 0.
func isZero(v tensor.Value) bool {
	for v.Node().Op == tensor.OpBroadcast || v.Node().Op == tensor.OpReshape {
		v = v.Node().In[0]
	}
	x, ok := tensor.Static(v)
	return ok && len(x) == 1 && x[0] == 0
}
