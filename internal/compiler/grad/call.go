package grad

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// custom reports whether a Call has a custom derivative.
func custom(n *tensor.Node) bool {
	c := n.Attr.Custom
	return c != nil && (c.VJP != nil || c.JVP != nil)
}

// call differentiates a Call in reverse mode: by its custom VJP, by transposing its custom JVP, or by differentiating
// its body inline.
func (f *frame) call(n *tensor.Node) {
	results := n.Results()
	if !custom(n) {
		body := n.Regions[0]
		for i, v := range results {
			f.pass(v, body.Results[i])
		}
		for i, p := range body.Params {
			f.facts.given(p, f.facts.of(n.In[i]))
		}
		f.region(body)
		for i, p := range body.Params {
			f.pass(p, n.In[i])
		}
		return
	}
	if slices.ContainsFunc(results[1:], f.has) {
		requireCompleteDerivative(n)
	}
	args := f.mapped(n.In)
	args = append(args, f.mapped(results)...)
	var cts []tensor.Value
	for _, v := range results {
		if v.DType().IsFloat() {
			cts = append(cts, f.take(v).value())
		}
	}
	var got []tensor.Value
	if c := n.Attr.Custom; c.VJP != nil {
		got = c.VJP.ApplyWith(nil, append(args, cts...)...)
	} else {
		got = transpose(c.JVP, args, cts)
	}
	i := 0
	for _, v := range n.In {
		if v.DType().IsFloat() {
			f.add(v, linOf(got[i]), false)
			i++
		}
	}
}

// requireCompleteDerivative fails for a Call whose custom VJP runs a While, as those of adaptive ODE solvers do. Such a
// Call returns its tape after its result, and the VJP ignores the tape's cotangents. Second derivatives need them.
func requireCompleteDerivative(n *tensor.Node) {
	if vjp := n.Attr.Custom.VJP; vjp != nil && vjp.Body.Contains(tensor.OpWhile) {
		tensor.Fail("grad", "%s has only a first derivative, in reverse mode", n.Attr.Name)
	}
}

func (f *frame) mapped(vs []tensor.Value) []tensor.Value {
	out := make([]tensor.Value, len(vs))
	for i, v := range vs {
		out[i] = f.env[v]
	}
	return out
}

// transpose applies to cts the transpose of f, which is linear in the parameters after fixed. The VJP of a linear
// function is the same at every point, so it is evaluated at zero.
func transpose(f *tensor.Func, fixed, cts []tensor.Value) []tensor.Value {
	args := append([]tensor.Value(nil), fixed...)
	var wrt []int
	for i := len(fixed); i < len(f.In); i++ {
		wrt = append(wrt, i)
		args = append(args, tensor.Zeros(f.In[i].DType, f.In[i].Shape...))
	}
	_, back := pullback(f, args, wrt)
	return back(cts)
}
