package model

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Cond branches a model on pred, a traced Bool scalar: it applies then if pred is true and els otherwise. Both branches
// must declare the same latent and observed sites with the same shapes, though their distributions may differ, and must
// return the same structure of Values. If pred is known at trace time, use a Go if instead.
func Cond[R any](c *Context, pred tensor.Value, then, els func(c *Context) R) R {
	var proto R
	var paths []string
	branch := func(f func(c *Context) R) func(c *Context) []tensor.Value {
		return func(c *Context) []tensor.Value {
			r := f(c)
			if paths == nil {
				proto, paths = r, tensor.Paths(r)
			} else if got := tensor.Paths(r); !slices.Equal(got, paths) {
				tensor.Fail("cond", "one branch returns %d Values %v, the other %d %v: want the same", len(paths), paths, len(got), got)
			}
			return tensor.Flatten(r)
		}
	}
	return tensor.Unflatten(proto, c.cond(pred, branch(then), branch(els)))
}

func (c *Context) cond(pred tensor.Value, then, els func(c *Context) []tensor.Value) []tensor.Value {
	first, second := &inner{outer: c.inner}, &inner{outer: c.inner}
	var results int
	branch := func(in *inner, f func(c *Context) []tensor.Value) func() []tensor.Value {
		return func() []tensor.Value {
			out := f(c.inside(in))
			results = len(out)
			for _, s := range in.sites {
				s.settle()
			}
			if in == second {
				first.match(second)
			}
			return append(slices.Clone(out), in.made()...)
		}
	}
	out := tensor.CondN(tensor.In(c.traced([]tensor.Value{pred}), pred), branch(first, then), branch(second, els))
	made := out[results:]
	for _, s := range first.sites {
		for _, v := range s.values() {
			*v, made = made[0], made[1:]
		}
	}
	first.leave()
	return out[:results:results]
}

// settle folds a site's mask and scales into its log density, since the other branch may not have them.
func (s *Site) settle() {
	if s.logProb.IsValid() {
		s.logProb = s.LogDensity()
		s.scale, s.scales, s.mask = 1, tensor.Value{}, tensor.Value{}
	}
}

// match reorders the sites of the other branch to match those of in.
func (in *inner) match(other *inner) {
	names := func(of *inner) (out []string) {
		for _, s := range of.sites {
			out = append(out, s.Name)
		}
		return out
	}
	for i, s := range in.sites {
		k := slices.Index(names(other), s.Name)
		if k < 0 {
			s.fail("is in only one branch of a Cond: declare it in both, or before the Cond")
		}
		t := other.sites[k]
		other.sites[k] = other.sites[i]
		other.sites[i] = t
		if t.Kind != s.Kind || !slices.Equal(t.Value.Shape(), s.Value.Shape()) || t.Value.DType() != s.Value.DType() || len(t.values()) != len(s.values()) {
			t.fail("is %s %s here and %s %s in the other branch: want the same kind, type and shape", t.Kind, t.Value, s.Kind, s.Value)
		}
		if t.support != s.support {
			s.support = fmt.Sprintf("%s, or %s", s.support, t.support)
		}
	}
	if n := len(in.sites); len(other.sites) > n {
		other.sites[n].fail("is in only one branch of a Cond: declare it in both, or before the Cond")
	}
}
