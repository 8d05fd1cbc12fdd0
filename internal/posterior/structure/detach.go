package structure

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// detach returns Structure.Detached. reductions are Values of the outermost region of density.
func detach(density *tensor.Func, reductions []tensor.Value) (*tensor.Func, error) {
	anchor := density.In[0]
	anchor.Name = "anchor"
	params := slices.Insert(slices.Clone(density.In), 1, anchor)
	body := density.Body
	f, err := tensor.Trace("detached", density.Float, params, func(args []tensor.Value) []tensor.Value {
		anchored, env := tensor.Env{}, tensor.Env{}
		tensor.CopyRegion(body, anchored, args[1:], nil)
		own := slices.Delete(slices.Clone(args), 1, 2)
		// Copying one instruction at a time allows replacing a single result of a loop.
		tensor.CopyRegion(&tensor.Region{Params: body.Params}, env, own, nil)
		for i, n := range body.Nodes {
			if n.Op == tensor.OpGet {
				continue
			}
			tensor.CopyRegion(&tensor.Region{Params: body.Params[:1], Nodes: body.Nodes[i : i+1]}, env, own[:1], nil)
			for _, v := range n.Results() {
				if slices.Contains(reductions, v) {
					env[v] = anchored[v]
				}
			}
		}
		return []tensor.Value{env[body.Results[0]]}
	})
	if err == nil {
		f, err = bundle.WithGradient(simplify.Run(f), false)
	}
	if err != nil {
		return nil, fmt.Errorf("a dense reduction cannot be detached: %w", err)
	}
	return f, nil
}
