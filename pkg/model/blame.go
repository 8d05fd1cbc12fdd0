package model

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// nameOperand, deferred, adds to an error about wrong elements the site whose value they are: a model is first run where all numbers on
// unconstrained space are 0, and a scale that is a variable without bounds is 0 there.
func (t *Trace) nameOperand() {
	r := recover()
	if r == nil {
		return
	}
	if e, ok := r.(*tensor.Error); ok && e.Of.IsValid() {
		if s := t.siteOf(e.Of); s != nil {
			named := *e
			named.Of, named.OfSite = tensor.Value{}, s.Name
			named.Msg += "; it is site " + strconv.Quote(s.Name)
			if s.Kind.Random() {
				named.Msg += fmt.Sprintf(" (support: %s): give it a distribution that fits, as HalfNormal is positive, or take its Exp() or Sigmoid()", s.Dist.Support())
			}
			r = &named
		}
	}
	panic(r)
}

// siteOf returns the site that v is the value of, but for its shape, its sign or its type; nil for none.
func (t *Trace) siteOf(v tensor.Value) *Site {
	for {
		i := slices.IndexFunc(t.Sites, func(s *Site) bool { return s.Value.IsValid() && s.Value.Node() == v.Node() })
		if i >= 0 {
			return t.Sites[i]
		}
		switch n := v.Node(); n.Op {
		case tensor.OpBroadcast, tensor.OpReshape, tensor.OpConvert, tensor.OpNeg:
			v = n.In[0]
		default:
			return nil
		}
	}
}

// findGaps finds the sites whose log densities, the results of f, are NaN for missing elements of the data.
func (k *compiler) findGaps(f *tensor.Func) {
	for i, c := range k.m.Columns {
		if len(k.m.data.Groups[dataset.MissingRow(c.Name)]) == 0 {
			continue
		}
		spread := map[*tensor.Node]bool{f.Body.Params[1+i].Node(): true}
		for j, out := range f.Out {
			if spreads(f.Body.Results[j], spread) {
				if k.gaps == nil {
					k.gaps = map[string]string{}
				}
				k.gaps[out.Name] = c.Name
			}
		}
	}
}

// spreads reports whether v is NaN where the columns that known begins with are: a Select or a comparison leaves it out.
func spreads(v tensor.Value, known map[*tensor.Node]bool) bool {
	n := v.Node()
	if is, ok := known[n]; ok {
		return is
	}
	known[n] = false
	if n.Op != tensor.OpSelect && n.DType.IsFloat() {
		known[n] = slices.ContainsFunc(n.In, func(in tensor.Value) bool { return spreads(in, known) })
	}
	return known[n]
}
