// Package totals specialises a model's programs to rows that are streamed.
//
// A total is a reduction over all rows that depends only on the data: a sum, an extreme, a count per group or a cross
// product. The model is traced once, for all rows. Each total is then resized to one shard, accumulated in a pass, and
// replaced by a constant. Totals of totals, such as a variance about the mean, take one more pass for each level.
// Afterwards only the likelihood reads the rows, and reduce.CutStreamed separates it.
package totals

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Known holds the totals of a table that have been computed, by the digests of their programs.
type Known map[string]*tensor.Array

// Data are the data of a streamed model.
type Data struct {
	Columns []dataset.Column // the model's; those without elements are in Table, in the same order
	Table   shards.Table
	Known   Known // Specialise adds to it
	Pass    pass.Options
	// CheckIndices makes it an error if a column indexes an array out of range, instead of clamping the index.
	CheckIndices bool
}

// IsStreamed reports whether a column of a model has a shape, but not its elements.
func IsStreamed(c dataset.Column) bool { return len(c.Bytes) == 0 && tensor.NumElements(c.Shape) > 0 }

// Streamed returns the columns of a model that its table holds.
func Streamed(columns []dataset.Column) []dataset.Column {
	return slices.DeleteFunc(slices.Clone(columns), func(c dataset.Column) bool { return !IsStreamed(c) })
}

// Specialise validates the observations, and returns b with constants for its totals and for the columns that are in
// memory. The programs keep their parameters. Deterministic sites that still read the rows are removed.
func (d Data) Specialise(ctx context.Context, b *bundle.Bundle) (*bundle.Bundle, error) {
	if err := d.rejectImputed(b); err != nil {
		return nil, err
	}
	out := *b
	invalid, err := d.firstInvalid(b.DataCheck)
	if err != nil {
		return nil, err
	}
	violations, err := d.violations(b)
	if err != nil {
		return nil, err
	}
	err = d.replace(ctx, &invalid, &violations, &out.LogDensity, &out.Density, &out.Init, &out.StartCheck, &out.Unconstrain,
		&out.Constrain, &out.SiteLogDensity, &out.Conditionals)
	if err != nil {
		return nil, err
	}
	if err := d.reportViolation(violations); err != nil {
		return nil, err
	}
	if err := d.reportInvalid(ctx, b, invalid); err != nil {
		return nil, err
	}
	return &out, d.dropRowSites(&out)
}

// rejectImputed returns an error if the missing elements of a streamed column are parameters.
func (d Data) rejectImputed(b *bundle.Bundle) error {
	for _, c := range Streamed(d.Columns) {
		for _, s := range b.Manifest.Sites {
			if s.IsLatent() && slices.Contains(s.Dims, dataset.MissingRow(c.Name)) {
				return fmt.Errorf("%s: Impute needs all rows in memory, and column %q is streamed: raise --memory, or use Observe or Fill",
					cmp.Or(b.Places[s.Name], s.Name), c.Name)
			}
		}
	}
	return nil
}

// replace replaces the totals of programs, which may be nil, by constants.
func (d Data) replace(ctx context.Context, programs ...**tensor.Func) (err error) {
	programs = slices.DeleteFunc(programs, func(f **tensor.Func) bool { return *f == nil })
	for _, f := range programs {
		if *f, err = d.substitute(*f, nil); err != nil {
			return err
		}
	}
	for {
		found := make([][]total, len(programs))
		for i, f := range programs {
			if found[i], err = d.analyse(*f).totals(); err != nil {
				return err
			}
		}
		all := slices.Concat(found...)
		if len(all) == 0 {
			return nil
		}
		if err := d.accumulate(ctx, all); err != nil {
			return err
		}
		for i, f := range programs {
			if *f, err = d.substitute(*f, found[i]); err != nil {
				return err
			}
		}
	}
}

// substitute returns f with constants for some known totals, and for the columns that are in memory.
func (d Data) substitute(f *tensor.Func, totals []total) (*tensor.Func, error) {
	rows := shards.Rows(d.Table)
	values := map[*tensor.Node]*tensor.Array{}
	for _, t := range totals {
		values[t.node] = d.Known[t.digest]
	}
	g, err := tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		args = slices.Clone(args)
		for i, p := range f.In {
			if k := columnOf(d.Columns, p); k >= 0 && !IsStreamed(d.Columns[k]) {
				args[i] = tensor.In(args[0], d.Columns[k].Array())
			}
		}
		return f.ApplyWith(func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
			if values[n] == nil {
				return withinRows(n, in, rows)
			}
			v := tensor.In(args[0], values[n])
			if n.Op == tensor.OpScatterAdd {
				v = in[0].Add(v)
			}
			return []tensor.Value{v}, true
		}, args...)
	})
	if err != nil {
		return nil, err
	}
	return simplify.Run(g), nil
}

// columnOf returns the index of the column that a parameter takes, or -1.
func columnOf(columns []dataset.Column, p tensor.Param) int {
	return slices.IndexFunc(columns, func(c dataset.Column) bool { return bundle.DataPrefix+c.Name == p.Name })
}

// dropRowSites removes the deterministic sites that read the rows, since a draw can't hold them.
func (d Data) dropRowSites(b *bundle.Bundle) error {
	f := b.Constrain
	reads := d.analyse(f).reads
	kept, body := *f, *f.Body
	kept.Body, kept.Out, kept.Simplified = &body, nil, tensor.AsTraced
	body.Results = nil
	for i, s := range b.Manifest.Kept() {
		switch v := f.Body.Results[i]; {
		case !reads[v.Node()]:
			kept.Out = append(kept.Out, f.Out[i])
			body.Results = append(body.Results, v)
		case s.IsLatent():
			return fmt.Errorf("the support of site %q depends on all rows at once, but they don't fit in memory", s.Name)
		default:
			isSite := func(x bundle.SiteInfo) bool { return x.Name == s.Name }
			b.Manifest.Sites = slices.DeleteFunc(slices.Clone(b.Manifest.Sites), isSite)
			b.Notes = append(slices.Clip(b.Notes), s.Name+" is not stored, because it is computed from rows that are streamed")
		}
	}
	b.Constrain = simplify.Run(&kept)
	return nil
}
