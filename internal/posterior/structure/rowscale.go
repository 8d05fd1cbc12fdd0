package structure

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// scaleBeforeRows rewrites σ·z[group] as (σ·z)[group], and σ·(Z·z) as Z·(σ·z), so that FindCut finds the scaled effects.
func scaleBeforeRows(density *tensor.Func) (*tensor.Func, error) {
	varies := map[*tensor.Node]bool{density.Body.Params[0].Node(): true}
	for _, n := range density.Body.Nodes {
		varies[n] = varies[n] || slices.ContainsFunc(inputsOf(n, nil), func(in *tensor.Node) bool { return varies[in] })
	}
	if !slices.ContainsFunc(density.Body.Nodes, func(n *tensor.Node) bool { return findRowScale(n, varies) != nil }) {
		return density, nil
	}
	return tensor.TraceLike(density, func(args []tensor.Value) []tensor.Value {
		env := tensor.Env{}
		return tensor.CopyRegion(density.Body, env, args, func(n *tensor.Node, _ []tensor.Value) ([]tensor.Value, bool) {
			r := findRowScale(n, varies)
			if r == nil {
				return nil, false
			}
			in := []tensor.Value{env[r.rows.In[0]], env[r.rows.In[1]]}
			in[r.effects] = in[r.effects].Mul(env[r.scale].Reshape())
			return []tensor.Value{tensor.Emit(r.rows.Op, r.rows.Attr, in...)}, true
		})
	})
}

// rowScale is the product of a scalar and rows that are gathered from fewer effects, or are their product with data.
type rowScale struct {
	scale   tensor.Value
	rows    *tensor.Node
	effects int // the index of that operand of rows
}

// findRowScale returns nil unless n is such a product, and both factors depend on the parameters.
func findRowScale(n *tensor.Node, varies map[*tensor.Node]bool) *rowScale {
	if n.Op != tensor.OpMul {
		return nil
	}
	for i, scale := range n.In {
		for scale.Node().Op == tensor.OpBroadcast {
			scale = scale.Node().In[0]
		}
		rows := n.In[1-i].Node()
		if scale.Size() != 1 || !varies[scale.Node()] || rows.Op != tensor.OpTake && rows.Op != tensor.OpDot {
			continue
		}
		for k, effects := range rows.In {
			if varies[effects.Node()] && !varies[rows.In[1-k].Node()] && effects.DType() == n.DType && effects.Size() < tensor.NumElements(n.Shape) {
				return &rowScale{scale, rows, k}
			}
		}
	}
	return nil
}
