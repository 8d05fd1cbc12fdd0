package stan

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// complete returns all data for predictions, given other values of some. What these leave out is as it was, but for the sizes that they show. An outcome that
// only the block 'model' has before ~ may be left out, too: it is what is predicted.
func (b *bound) complete(other model.Data) (model.Data, error) {
	list, all := declarations(b.tree.Data), other.Plain()
	given := 0
	for _, d := range list {
		a, ok := all[d.Name].(dataset.Array)
		if !ok {
			continue
		}
		if given++; groupsOf(a) != nil && d.Type.Kind == syntax.Int {
			known, err := among(d, a, b.groups[d.Name])
			if err != nil {
				return nil, err
			}
			all[d.Name] = known
		}
	}
	if given == 0 {
		return nil, errors.New("the program reads none of these data")
	}
	inferLengths(list, all)
	for _, d := range list {
		if _, ok := all[d.Name]; ok {
			continue
		}
		v := b.known[d.Name]
		a := model.Array{Shape: v.Shape, F64: v.Numbers}
		if n, ok := firstLength(d, all); ok && v.Size() > 0 && n != v.Shape[0] {
			if !b.outcome(d.Name) {
				return nil, fmt.Errorf("these data have no %s, which the program reads for each row", d.Name)
			}
			a = model.Array{Shape: slices.Concat([]int{n}, v.Shape[1:]), F64: slices.Repeat(v.Numbers[:v.Size()/v.Shape[0]], n)}
		}
		all[d.Name] = a
	}
	return all, nil
}

// among returns names of groups as some of those that the run had, so that they have the same numbers.
func among(d *syntax.Declaration, a dataset.Array, groups []string) (dataset.Array, error) {
	names := a.Text
	if names == nil {
		for _, n := range elements(d, a) {
			names = append(names, a.Groups[int(n)-1])
		}
	}
	for _, name := range names {
		if !slices.Contains(groups, name) {
			return a, fmt.Errorf("%s has %q, and the run had no such group: a Stan program can't predict for new ones", d.Name, name)
		}
	}
	return dataset.Array{Shape: a.Shape, Text: names, Groups: groups}, nil
}

// firstLength returns the first size of a variable, where that is an int of the data.
func firstLength(d *syntax.Declaration, data model.Data) (int, bool) {
	sizes := slices.Concat(d.Type.Array, d.Type.Sizes)
	if len(sizes) == 0 {
		return 0, false
	}
	name, _ := root(sizes[0])
	a, ok := data[name].(dataset.Array)
	if !ok || len(a.F64)+len(a.I64) != 1 {
		return 0, false
	}
	if len(a.I64) == 1 {
		return int(a.I64[0]), true
	}
	return int(a.F64[0]), true
}

// outcome reports whether nothing that is predicted depends on a variable of the data: it stands before ~, and nowhere else.
func (b *bound) outcome(name string) bool {
	only := true
	for _, block := range []*syntax.Block{b.tree.TransformedData, b.tree.Parameters, b.tree.TransformedParameters, b.tree.Model, b.tree.GeneratedQuantities} {
		if block == nil {
			continue
		}
		syntax.Walk(block, func(s syntax.Statement) bool {
			read := syntax.Expressions(s)
			switch s := s.(type) {
			case *syntax.Tilde:
				if of, _ := root(s.Y); of == name {
					read = read[1:]
				}
			case *syntax.Increment:
				if c, ok := s.Value.(*syntax.Call); ok && len(c.Args) > 0 {
					if of, _ := root(c.Args[0]); of == name {
						read = c.Args[1:]
					}
				}
			}
			only = only && !slices.ContainsFunc(read, func(e syntax.Expr) bool { return mentions(e, name) })
			return true
		})
	}
	return only
}
