package lower

// This file carries infinities and NaN through sums that can't hold them. A log probability of -Inf is an ordinary term.

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// infinities reports where x is +Inf and where it is -Inf. NaN counts as both, whose sum it is.
func infinities(x tensor.Value) (up, down tensor.Value) {
	return x.Lt(math.Inf(1)).Not(), x.Gt(math.Inf(-1)).Not()
}

// withInfinities returns the sums, given those of their finite terms and whether infinities has marked any term.
func withInfinities(finite, up, down tensor.Value) tensor.Value {
	sums := tensor.Select(down, math.Inf(-1), finite)
	return tensor.Select(up.And(down), math.NaN(), tensor.Select(up, math.Inf(1), sums))
}
