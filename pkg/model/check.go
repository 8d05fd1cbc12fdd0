package model

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// dataCheck builds the program that checks observations against their supports. It covers only sites whose support
// depends on data and constants alone; other supports are not known before sampling.
func (k *compiler) dataCheck() (*tensor.Func, error) {
	return k.m.trace("data_check", []tensor.Param{k.positionParam()}, nil, func(p Program, lead, _ []tensor.Value) []result {
		t := record(p.With(handle(allRows{}), handle(positioned{layout: &k.layout, position: lead[0]}), handle(checking{})), false)
		var out []result
		known := map[*tensor.Node]bool{}
		for _, s := range t.Sites {
			if s.inside.IsValid() && !algebra.DependsOn(s.inside, lead[0], known) {
				out = append(out, result{s.Name, s.inside}, result{valuePrefix + s.Name, s.shown})
			}
		}
		return out
	})
}

// checking compares observed values with their support.
type checking struct{ passive }

func (checking) Postprocess(s *Site) {
	if s.Kind == Observed {
		s.inside, s.shown = s.inSupport()
	}
}

// inSupport returns where the site's value is in its support or masked, and the value broadcast to match.
func (s *Site) inSupport() (ok, value tensor.Value) {
	ok = dist.InSupport(s.Dist, s.Value)
	if s.mask.IsValid() {
		ok = ok.Or(s.mask.Not())
	}
	return ok, s.Value.BroadcastTo(slices.Concat(ok.Shape(), s.Dist.Event())...)
}

// startCheck builds the program that checks user-supplied initial values against their supports. It skips supports that
// depend on a random initial value.
func (k *compiler) startCheck() (*tensor.Func, error) {
	if len(k.opts.Given) == 0 {
		return k.m.trace("start_check", keyParams(), nil, func(Program, []tensor.Value, []tensor.Value) []result { return nil })
	}
	return k.traceStart("start_check", func(p Program, h starting) []result {
		supports := map[string]string{}
		h.check = func(s *Site, x, u tensor.Value) {
			s.startInside, s.startFinite, s.startGiven = s.Dist.Support().Check(x), u.IsFinite().All(), x
			supports[s.Name] = fmt.Sprintf("%s (%s)", s.distribution(), s.Dist.Support())
		}
		t := record(p.With(handle(allRows{}), handle(h)), false)
		var out []result
		k.supports = map[string]string{}
		known := map[*tensor.Node]bool{}
		for _, s := range t.Sites {
			if !s.startGiven.IsValid() || algebra.DependsOn(s.startInside, h.key.Seed, known) {
				continue
			}
			finite := tensor.Lift(true)
			if !algebra.DependsOn(s.startFinite, h.key.Seed, known) {
				finite = s.startFinite.All()
			}
			k.supports[s.Name] = supports[s.Name]
			out = append(out, result{s.Name, s.startInside}, result{s.Name, finite}, result{valuePrefix + s.Name, s.startGiven})
		}
		return out
	})
}
