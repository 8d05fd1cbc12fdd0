package convert

import (
	"fmt"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// data returns the fields of the data struct. An int that is the length of a column gets no field, so that the model
// can predict for other rows.
func (w *writer) data() string {
	var list []*syntax.Declaration
	for _, s := range statementsOf(w.Data) {
		list = append(list, s.(*syntax.Declaration))
	}
	field := map[string]string{}
	for _, d := range list {
		name := exported(d.Name)
		for slices.Contains(slices.Collect(maps.Values(field)), name) {
			name += "_"
		}
		field[d.Name], w.vars[d.Name] = name, &variable{Declaration: d, block: w.Data, code: "d." + name}
	}
	for _, d := range list {
		if n := nameOf(d.Type.Upper); w.grouped(d, list) && w.groups[n] == "" {
			w.groups[n], w.sizes[n] = d.Name, "d."+field[d.Name]+".Len()"
		}
		for i, size := range sizesOf(d) {
			if n := nameOf(size); n != "" && w.sizes[n] == "" && !w.outcome(d.Name) {
				w.sizes[n] = fmt.Sprintf("d.%s.Dim(%d)", field[d.Name], i)
			}
		}
	}
	var out string
	for _, d := range list {
		kind, tag := "tensor.Value", d.Name
		switch n := nameOf(d.Type.Upper); {
		case d.Type.Type().PartTypes() != nil:
			refuse(d.Pos, "a tuple or a complex number")
		case w.sizes[d.Name] != "":
			continue
		case d.Type.Type().Is(syntax.Int):
			kind = "int"
		case w.groups[n] == d.Name:
			kind = "model.Groups"
		case w.outcome(d.Name) && len(sizesOf(d)) == 1 && w.sizes[nameOf(sizesOf(d)[0])] != "":
			tag += ",optional"
		}
		out += fmt.Sprintf("%s %s `drey:%q`\n", field[d.Name], kind, tag)
	}
	return out
}

func sizesOf(d *syntax.Declaration) []syntax.Expr {
	return slices.Concat(d.Type.ArrayDims, d.Type.Sizes)
}

// nameOf returns the name of a variable, or "" for any other expression.
func nameOf(e syntax.Expr) string {
	if n, ok := e.(*syntax.Variable); ok {
		return n.Name
	}
	return ""
}

// baseName returns the name x of an expression x or x[i].
func baseName(e syntax.Expr) string {
	if x, ok := e.(*syntax.Indexed); ok && len(x.Indices) == 1 {
		return nameOf(x.X)
	}
	return nameOf(e)
}

// uses counts the occurrences of a variable: in total, as an index, and as an observed variate.
func (w *writer) uses(name string) (all, indices, observed int) {
	var look func(e syntax.Expr)
	look = func(e syntax.Expr) {
		if nameOf(e) == name {
			all++
		}
		if x, ok := e.(*syntax.Indexed); ok && baseName(x.Indices[0].Expr) == name {
			indices++
		}
		for _, child := range syntax.Children(e) {
			look(child)
		}
	}
	for _, b := range []*syntax.Block{w.TransformedData, w.Parameters, w.TransformedParameters, w.Model, w.GeneratedQuantities} {
		syntax.Walk(&syntax.Block{Statements: statementsOf(b)}, func(s syntax.Statement) bool {
			if t := asTilde(s); t != nil && baseName(t.Variate) == name && !builtin(t.Name).Categorical {
				observed++
			}
			for _, e := range syntax.Expressions(s) {
				look(e)
			}
			return true
		})
	}
	return all, indices, observed
}

// outcome reports whether a data variable is used only once, as an observed variate.
func (w *writer) outcome(name string) bool {
	all, _, observed := w.uses(name)
	return all == 1 && observed == 1
}

// grouped reports whether an int array can be a grouping factor with named levels: it is used only as an index, and no
// other data depend on its upper bound.
func (w *writer) grouped(d *syntax.Declaration, data []*syntax.Declaration) bool {
	n := nameOf(d.Type.Upper)
	if all, indices, _ := w.uses(d.Name); d.Type.Kind != syntax.Int || len(d.Type.ArrayDims) != 1 || n == "" || all == 0 || all != indices {
		return false
	}
	return !slices.ContainsFunc(data, func(other *syntax.Declaration) bool {
		return other != d && slices.ContainsFunc(append(sizesOf(other), other.Type.Upper), func(e syntax.Expr) bool { return nameOf(e) == n })
	})
}
