package reduce

// This file makes the sum over any number of rows from one stored program. A cluster's worker has no Cut to trace it from,
// and only the worker knows how many rows its device holds.

import (
	"fmt"
	"math/big"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// leastPatternHeight is where the search for a pattern's height begins. Splines are looked up if that pays at this height.
const leastPatternHeight = 1 << 16

// Pattern returns a program (values f[P], shared…, columns…) → f[] that sums all rows of its columns, for AtHeight. Its
// height is a prime that divides no other length, so every axis of rows can be recognised. It is not simplified, since
// that could fold the height into a constant.
func (c *Cut) Pattern() (*tensor.Func, error) {
	height := leastPatternHeight
	for !big.NewInt(int64(height)).ProbablyPrime(0) || dividesLength(height, c.cut.f.Body) {
		height++
	}
	in := slices.Delete(c.sumParams(height), 1, 2)
	return tensor.Trace("rows", c.cut.f.Float, in, func(args []tensor.Value) []tensor.Value {
		return []tensor.Value{c.cut.emission(args[0], args[1:], height).branch(tensor.Value{})}
	})
}

// dividesLength reports whether a number divides the length of a non-empty axis in a region.
func dividesLength(divisor int, r *tensor.Region) bool {
	divides := func(length int) bool { return length > 0 && length%divisor == 0 }
	inValue := func(v tensor.Value) bool { return slices.ContainsFunc(v.Shape(), divides) }
	inNode := func(n *tensor.Node) bool { return slices.ContainsFunc(n.Shape, divides) }
	return slices.ContainsFunc(r.Params, inValue) || slices.ContainsFunc(r.Nodes, inNode)
}

// AtHeight returns a result of Cut.Pattern for height rows. columns is the number of its last parameters that are columns.
func AtHeight(pattern *tensor.Func, columns, height int) (*tensor.Func, error) {
	in := slices.Clone(pattern.In)
	was := in[len(in)-1].Shape[0]
	for i := len(in) - columns; i < len(in); i++ {
		in[i].Shape = append([]int{height}, in[i].Shape[1:]...)
	}
	resize := func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
		axis := slices.IndexFunc(n.Shape, func(length int) bool { return length > 0 && length%was == 0 })
		if axis < 0 || n.Op.HasRegions() {
			return nil, false
		}
		return []tensor.Value{tensor.Emit(n.Op, ResizedAttr(n, axis, n.Shape[axis]/was*height), in...)}, true
	}
	f, err := tensor.Trace(pattern.Name, pattern.Float, in, func(args []tensor.Value) []tensor.Value {
		return tensor.CopyRegion(pattern.Body, tensor.Env{}, args, resize)
	})
	if err != nil {
		return nil, fmt.Errorf("the sum over %d rows: %w", height, err)
	}
	return simplify.Run(f), nil
}
