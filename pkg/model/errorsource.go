package model

// This file traces an invalid parameter or a NaN log density back to the site or the missing data that caused it.

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// nameOperand, when deferred, adds the responsible site to an error about invalid elements. A model is first evaluated
// at the origin of unconstrained space, where an unbounded variable used as a scale is 0.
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
				named.Msg += fmt.Sprintf(" (support: %s): use a distribution with the right support, such as HalfNormal for a positive value, or apply Exp() or Sigmoid()", s.Dist.Support())
			}
			r = &named
		}
	}
	panic(r)
}

// siteOf returns the site whose value is v, up to shape, sign and type, or nil.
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

// findGaps finds the sites whose log densities, the results of f, are NaN because of missing data.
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

// spreads reports whether NaN propagates to v from the columns that known is seeded with. A Select or a comparison
// stops it.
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
