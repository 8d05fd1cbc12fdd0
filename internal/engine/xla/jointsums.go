package xla

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/pieces"
	"github.com/drey-sampler/drey/internal/compiler/prologue"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// mostJoint bounds the sums that a thread keeps in its registers at once.
const mostJoint = 24

// joinable is the sums of joinShortSums. Their dtypes may differ.
var joinable = sumClass{
	has:  pieces.IsShortSum,
	kind: func(n *tensor.Node) string { return fmt.Sprint(n.In[0].Shape(), n.Attr.Axis) },
	most: mostJoint,
}

// joinShortSums returns f with the independent sums of package pieces that have one shape computed together. params are
// its fixed parameters. It reorders the instructions of f.
func joinShortSums(f *tensor.Func, params []int) (*tensor.Func, error) {
	groups := map[*tensor.Node]*sumGroup{}
	joinable.group(f.Body, groups)
	fixed := prologue.Find(f, params)
	return tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		env, results := tensor.Env{}, map[*sumGroup][]tensor.Value{}
		return tensor.CopyRegion(f.Body, env, args, func(n *tensor.Node, _ []tensor.Value) ([]tensor.Value, bool) {
			g := groups[n]
			if g == nil {
				return nil, false
			}
			if results[g] == nil {
				results[g] = pieces.Together(g.sums, fixed, env)
			}
			return []tensor.Value{results[g][slices.Index(g.sums, n)]}, true
		})
	})
}
