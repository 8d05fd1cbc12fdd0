package dreyfile

// This file removes sites without elements, such as the coefficients of a design matrix without columns. A run stores
// nothing for them.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// dropEmpty removes the sites without elements from the manifest and from the programs. A latent site whose constraint
// leaves it no freedom, such as a simplex of one element, becomes deterministic.
func dropEmpty(p *model.Imported) (err error) {
	empty, fixed := map[string]bool{}, map[string]bool{}
	var latent []string
	var sites []model.SiteInfo
	for _, s := range p.Manifest.Sites {
		if s.Kind == model.Latent {
			latent = append(latent, s.Name)
		}
		if s.Kind == model.Latent && s.UnconstrainedSize == 0 {
			fixed[s.Name] = true
			s = model.SiteInfo{Name: s.Name, Kind: model.Deterministic, DType: s.DType, Shape: s.Shape, Dims: s.Dims}
		}
		if slices.Contains(s.Shape, 0) {
			empty[s.Name], empty["value:"+s.Name] = true, true
			continue
		}
		sites = append(sites, s)
	}
	p.Manifest.Sites = sites
	if len(fixed) > 0 && p.Unconstrain != nil {
		if p.Unconstrain, err = withoutArguments(p, latent, fixed); err != nil {
			return fmt.Errorf("program unconstrain: %w", err)
		}
	}
	for _, f := range []**tensor.Func{&p.Constrain, &p.SiteLogDensity, &p.Predictive, &p.Prior, &p.DataCheck} {
		if *f, err = withoutResults(*f, empty); err != nil {
			return err
		}
	}
	return nil
}

// withoutArguments returns Unconstrain without the parameters of the fixed sites, whose values it takes from Constrain.
func withoutArguments(p *model.Imported, latent []string, fixed map[string]bool) (*tensor.Func, error) {
	f, constrain := p.Unconstrain, p.Constrain
	if len(f.In) != len(latent)+len(p.Columns) || len(constrain.In) != 1+len(p.Columns) {
		return nil, fmt.Errorf("want a parameter for each of %s, then the data", strings.Join(latent, ", "))
	}
	var params []tensor.Param
	for i, in := range f.In {
		if i >= len(latent) || !fixed[latent[i]] {
			params = append(params, in)
		}
	}
	return tensor.Trace(f.Name, f.Float, params, func(args []tensor.Value) []tensor.Value {
		anywhere := tensor.In(args[0], tensor.Zeros(constrain.In[0].DType, constrain.In[0].Shape...))
		values := constrain.ApplyWith(nil, append([]tensor.Value{anywhere}, args[len(args)-len(p.Columns):]...)...)
		for i, name := range latent {
			at := slices.IndexFunc(constrain.Out, func(out tensor.Param) bool { return out.Name == name })
			if fixed[name] && at >= 0 {
				args = slices.Insert(slices.Clone(args), i, values[at])
			}
		}
		return f.ApplyWith(nil, args...)
	})
}

// withoutResults returns f, which may be nil, without the named results.
func withoutResults(f *tensor.Func, names map[string]bool) (*tensor.Func, error) {
	dropped := func(out tensor.Param) bool { return names[out.Name] }
	if f == nil || !slices.ContainsFunc(f.Out, dropped) {
		return f, nil
	}
	g, err := tensor.Trace(f.Name, f.Float, f.In, func(args []tensor.Value) (kept []tensor.Value) {
		for i, v := range f.ApplyWith(nil, args...) {
			if !dropped(f.Out[i]) {
				kept = append(kept, v)
			}
		}
		return kept
	})
	if err != nil {
		return nil, err
	}
	for i, out := range slices.DeleteFunc(slices.Clone(f.Out), dropped) {
		g.Out[i].Name = out.Name
	}
	return g, nil
}
