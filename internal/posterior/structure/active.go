package structure

import "github.com/drey-sampler/drey/pkg/tensor"

// isDifferentiable reports whether the result of an instruction without regions can have a derivative other than zero.
func isDifferentiable(n *tensor.Node) bool {
	switch n.Op {
	case tensor.OpSign, tensor.OpFloor, tensor.OpCeil, tensor.OpRound, tensor.OpTrunc:
		return false
	case tensor.OpStopGradient:
		if isExtreme(n.In[0].Node()) {
			return false
		}
	}
	return n.DType.IsFloat()
}

// isExtreme reports whether an instruction is the minimum or maximum of an array, or a constant in its place. With its
// gradient stopped, that is a reference point which cancels, as in log-sum-exp and the gamma and beta densities. Any other
// stopped value, such as a solver's root before a last Newton step, may still change the gradient.
func isExtreme(n *tensor.Node) bool {
	switch n.Op {
	case tensor.OpReduceMin, tensor.OpReduceMax, tensor.OpConst:
		return true
	case tensor.OpReshape, tensor.OpBroadcast, tensor.OpConvert:
		return isExtreme(n.In[0].Node())
	case tensor.OpSelect:
		return isExtreme(n.In[1].Node()) && isExtreme(n.In[2].Node())
	}
	return false
}

// activeNodes returns the instructions through which a derivative reaches the first result of f. The others, such as
// those that only feed validity checks, create no interaction.
func activeNodes(f *tensor.Func) map[*tensor.Node]bool {
	sources := map[*tensor.Node][]tensor.Value{}
	linkRegions(f.Body, sources)
	active := map[*tensor.Node]bool{}
	for stack := []tensor.Value{f.Body.Results[0]}; len(stack) > 0; {
		n := stack[len(stack)-1].Node()
		stack = stack[:len(stack)-1]
		if active[n] || !isDifferentiable(n) {
			continue
		}
		active[n] = true
		if n.Op == tensor.OpGet || n.Op == tensor.OpParam {
			stack = append(stack, sources[n]...)
		} else {
			stack = append(stack, n.In...)
		}
	}
	return active
}

// linkRegions records where the parameters of the regions within r, and the results of their instructions, come from.
func linkRegions(r *tensor.Region, sources map[*tensor.Node][]tensor.Value) {
	link := func(to, from tensor.Value) { sources[to.Node()] = append(sources[to.Node()], from) }
	for _, n := range r.Nodes {
		carries := 0
		switch n.Op {
		case tensor.OpScan:
			carries = n.Attr.Index
		case tensor.OpWhile:
			carries = len(n.In)
		}
		for k, inner := range n.Regions {
			if n.Op == tensor.OpWhile && k == 0 {
				continue // the condition
			}
			linkRegions(inner, sources)
			results := n.Results()
			for i, p := range inner.Params {
				link(p, n.In[i])
			}
			for i, v := range inner.Results {
				if n.Attr.Custom != nil {
					sources[results[i].Node()] = n.In
					continue
				}
				link(results[i], v)
				if i < carries {
					link(results[i], n.In[i])
					link(inner.Params[i], v)
				}
			}
		}
	}
}
