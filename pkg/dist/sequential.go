package dist

import "github.com/drey-sampler/drey/pkg/tensor"

// Sequential is a distribution of real series whose density factorises over the steps, as leave-future-out
// cross-validation needs.
type Sequential interface {
	// StepLogProb returns the log density of each step of x given the earlier steps. Their sum over the last axis is
	// LogProb(x).
	StepLogProb(x tensor.Value) tensor.Value
}

// StepLogProb returns the method of a Sequential distribution, also if it is shifted or scaled by one AffineTransform.
// It returns nil for other distributions.
func StepLogProb(d Distribution) func(x tensor.Value) tensor.Value {
	if s, ok := d.(Sequential); ok {
		return s.StepLogProb
	}
	t, ok := d.(TransformedDist)
	if !ok || len(t.Transforms) != 1 {
		return nil
	}
	base, sequential := t.Base.(Sequential)
	shift, isAffine := t.Transforms[0].(affine)
	if !sequential || !isAffine {
		return nil
	}
	return func(y tensor.Value) tensor.Value {
		x := shift.Inverse(y)
		return base.StepLogProb(x).Sub(shift.LogAbsDetJacobian(x, y))
	}
}

// StepLogProb implements Sequential.
func (d ARDist) StepLogProb(x tensor.Value) tensor.Value {
	x, mean := d.expected(x)
	return Normal(mean, d.Scale.ExpandDims(-1)).LogProb(x)
}
