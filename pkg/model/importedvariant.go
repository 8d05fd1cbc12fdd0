package model

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// variant implements Model.Variant for an imported model. Handlers can't reach into its programs, so held-out terms are
// subtracted from the log density, and simulated values take the place of the column that a site observes.
func (k *importer) variant(v Variant) (_ *Model, err error) {
	extra, replaced := v.columns(k.m.Float), map[int]int{}
	for i, s := range v.Simulated {
		column, err := k.observedColumn(s.Site)
		if err != nil {
			return nil, err
		}
		replaced[column] = len(v.HeldOut) + i
	}
	p := k.source
	p.Manifest.Plates, p.Guide.Annealed = nil, nil // held-out terms are subtracted from the density of all rows
	p.Columns = slices.Concat(p.Columns, extra)
	for _, f := range p.programs() {
		if *f, err = k.widen(*f, extra, replaced); err != nil {
			return nil, err
		}
	}
	if len(v.HeldOut) > 0 {
		if p.LogDensity, err = withoutHeldOut(&p, v.HeldOut, 1+len(k.source.Columns)); err != nil {
			return nil, k.problem("observations can't be left out: %v", err)
		}
	}
	m, err := Import(p)
	if err == nil {
		m.variant = &v
	}
	return m, err
}

// programs returns the fields that hold programs. The last parameters of each are the columns.
func (p *Imported) programs() []**tensor.Func {
	return []**tensor.Func{&p.LogDensity, &p.Constrain, &p.Unconstrain, &p.SiteLogDensity, &p.Predictive, &p.Prior, &p.DataCheck, &p.Start}
}

// widen returns f with parameters for extra columns. replaced maps columns to the extra ones that f reads instead.
func (k *importer) widen(f *tensor.Func, extra []Column, replaced map[int]int) (*tensor.Func, error) {
	if f == nil {
		return nil, nil
	}
	params, first := slices.Clone(f.In), len(f.In)-len(k.source.Columns)
	for _, c := range extra {
		params = append(params, c.Param())
	}
	g, err := tensor.Trace(f.Name, k.m.Float, params, func(args []tensor.Value) []tensor.Value {
		in := slices.Clone(args[:len(f.In)])
		for i, c := range k.source.Columns {
			if at, ok := replaced[i]; ok {
				in[first+i] = args[len(f.In)+at].Reshape(c.Shape...).Convert(c.DType)
			}
		}
		return f.Apply(anys(in)...)
	})
	if err != nil {
		return nil, err
	}
	copy(g.Out, f.Out)
	return g, nil
}

// withoutHeldOut returns p.LogDensity minus the held-out terms of sites, whose masks are the parameters from first on.
func withoutHeldOut(p *Imported, sites []SiteShape, first int) (*tensor.Func, error) {
	if p.SiteLogDensity == nil {
		return nil, fmt.Errorf("the program file of %s has only the joint log density", p.Manifest.Model)
	}
	excess, err := tensor.TraceLike(p.LogDensity, func(args []tensor.Value) []tensor.Value {
		sum := tensor.ZerosLike(args[0]).Sum()
		for i, terms := range p.SiteLogDensity.Apply(anys(args)...) {
			if at := indexOfSite(sites, p.SiteLogDensity.Out[i].Name); at >= 0 {
				sum = sum.Add(tensor.Select(args[first+at], 0.0, terms).Sum())
			}
		}
		return []tensor.Value{sum}
	})
	if err == nil {
		excess, err = bundle.WithGradient(simplify.Run(excess), false)
	}
	if err != nil {
		return nil, err
	}
	return tensor.TraceLike(p.LogDensity, func(args []tensor.Value) []tensor.Value {
		all, part := p.LogDensity.Apply(anys(args)...), excess.Apply(anys(args)...)
		return []tensor.Value{all[0].Sub(part[0]), all[1].Sub(part[1])}
	})
}

// observedColumn returns the index of the replaceable column that a site observes, and that serves no other purpose.
func (k *importer) observedColumn(site string) (int, error) {
	values, inputs, err := k.observedValues(site)
	if err != nil {
		return 0, err
	}
	at := -1
	for _, i := range inputs { // another column may have the same values, such as zeros that only give the shape
		if c := k.source.Columns[i]; slices.Contains(k.source.Given, c.Name) && slices.Equal(c.Array().Float64s(), values) {
			at = i
		}
	}
	if at < 0 {
		return 0, k.problem("the observations of %q are not an input of its programs, so simulated ones can't replace them: "+
			"in NumPyro, observe an array argument without transforming it; export a PyMC model with calibration=True", site)
	}
	if prior := k.from.Prior; prior != nil {
		first := len(prior.In) - len(k.source.Columns)
		if _, used := simplify.Used(prior, first); slices.Contains(used, first+at) {
			return 0, k.problem("it uses %q both as the observations of %q and as a predictor or in a prior: "+
				"pass a separate array for that", k.source.Columns[at].Name, site)
		}
	}
	return at, nil
}

// observedValues returns the values that a site observes and the columns that they are computed from, or nothing if the
// programs do not show them.
func (k *importer) observedValues(site string) (values []float64, columns []int, err error) {
	f := k.from.DataCheck
	if f == nil {
		return nil, nil, nil
	}
	at := slices.IndexFunc(f.Out, func(p tensor.Param) bool { return p.Name == valuePrefix+site })
	if at < 0 {
		return nil, nil, nil
	}
	f, err = tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value { return f.Apply(anys(args)...)[at : at+1] })
	if err != nil {
		return nil, nil, err
	}
	f, used := simplify.Used(f, 1)
	program, err := eval.Compile(f)
	if err != nil {
		return nil, nil, err
	}
	in := []*tensor.Array{tensor.NewArray(f.In[0].DType, f.In[0].Shape)}
	for _, i := range used {
		columns, in = append(columns, i-1), append(in, k.source.Columns[i-1].Shared())
	}
	out, err := program.Run(in)
	if err != nil {
		return nil, nil, err
	}
	return out[0].Float64s(), columns, nil
}
