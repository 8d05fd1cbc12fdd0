package markov

import (
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// callName is the prefix of the name of a Sum's call. The number of steps follows it.
const callName = "markov_"

// Abreast rewrites each Sum in f as a parallel tree reduction over its steps instead of a sequential loop. That costs
// K³ per step, but has depth log₂(steps), which suits highly parallel devices with a large launch overhead.
func Abreast(f *tensor.Func) (*tensor.Func, error) {
	if !hasSum(f.Body) {
		return f, nil
	}
	return tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		return f.ApplyWith(func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
			if !isSum(n) {
				return nil, false
			}
			steps, err := strconv.Atoi(strings.TrimPrefix(n.Attr.Name, callName))
			if err != nil {
				return nil, false
			}
			c := Chain{in[0], in[1], in[2], steps}
			return must(grad.ValueAndGrad(c.program(Chain.tree), 0, 1, 2)).ApplyWith(nil, in...)[1:], true
		}, args...)
	})
}

func isSum(n *tensor.Node) bool {
	return n.Op == tensor.OpCall && strings.HasPrefix(n.Attr.Name, callName)
}

func hasSum(r *tensor.Region) bool {
	return slices.ContainsFunc(r.Nodes, func(n *tensor.Node) bool { return isSum(n) || slices.ContainsFunc(n.Regions, hasSum) })
}

// tree returns the log of the sum over all paths. The steps are matrices, whose product is associative, so it
// multiplies them pairwise.
func (c Chain) tree() tensor.Value {
	steps := c.Steps - 1
	m := c.Moves.Add(c.At.ExpandDims(0))
	shape := m.Shape()
	shape[2] = steps
	m = m.BroadcastTo(shape...)
	for n := steps; n > 1; n = m.Dim(2) {
		pairs := func(first int) tensor.Value {
			start, limit, step := make([]int, m.Rank()), slices.Clone(m.Shape()), slices.Repeat([]int{1}, m.Rank())
			start[2], limit[2], step[2] = first, n/2*2, 2
			return m.SliceStep(start, limit, step)
		}
		product := pairs(0).ExpandDims(2).Add(pairs(1).ExpandDims(0)).LogSumExp(1)
		if n%2 == 1 {
			product = tensor.Concat(2, product, m.Slice(2, n-1, n))
		}
		m = product
	}
	return c.First.ExpandDims(1).Add(m.Take(0, 2)).LogSumExp(0, 1)
}
