package formula

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// Rewriting syntax trees, and the two rewrites that depend on the data's columns: the dot and brms's Intercept. Trees
// are never changed in place, because one Formula serves many data sets.

func binaryNode(op string, a, b *node) *node { return &node{op: op, args: []*node{a, b}, at: b.at} }

func callNode(name string, args ...*node) *node {
	return &node{op: "call", name: name, args: args, at: args[0].at}
}

func numberNode(x float64, at int) *node { return &node{op: "number", value: x, at: at} }

// joined returns a balanced tree of an associative operator, so that thousands of operands need little stack.
func joined(op string, operands []*node) *node {
	if len(operands) == 1 {
		return operands[0]
	}
	half := (len(operands) + 1) / 2
	return binaryNode(op, joined(op, operands[:half]), joined(op, operands[half:]))
}

// rewritten returns a copy of n in which f has replaced some subtrees. f returns nil to descend.
func (n *node) rewritten(f func(*node) *node) *node {
	if other := f(n); other != nil {
		out := *other
		out.key = n.key
		return &out
	}
	out := *n
	out.args = make([]*node, len(n.args))
	for i, a := range n.args {
		out.args[i] = a.rewritten(f)
	}
	return &out
}

// substituted returns n with a name replaced by a value.
func (n *node) substituted(name string, value *node) *node {
	return n.rewritten(func(n *node) *node {
		if n.op == "column" && n.name == name {
			return value
		}
		return nil
	})
}

// size counts the nodes of a tree, until there are more than limit.
func (n *node) size(limit int) int {
	total := 1
	for i := 0; i < len(n.args) && total <= limit; i++ {
		total += n.args[i].size(limit - total)
	}
	return total
}

// names returns the names in an expression, outside the names of functions and arguments.
func (n *node) names() (all []string) {
	if n.op == "column" {
		return []string{n.name}
	}
	for _, a := range n.args {
		all = append(all, a.names()...)
	}
	return all
}

// resolved returns the formula with its dots expanded and its reserved Intercept marked, and the columns that a dot
// stands for.
func (f *Formula) resolved(data model.Data) (_ *Formula, dot []string) {
	out := *f
	out.statements = slices.Clone(f.statements)
	isParameter := func(name string) bool {
		return slices.ContainsFunc(f.statements, func(s statement) bool { return mentions(s.left, name) })
	}
	for i, s := range f.statements {
		out.statements[i].right = s.right.rewritten(func(n *node) *node {
			switch {
			case n.op == "call" && !n.isCall("cs"):
				return n
			case n.op == "column" && strings.EqualFold(n.name, "Intercept") && !hasColumn(data, n.name) && !isParameter(n.name):
				return &node{op: "intercept", name: n.name, at: n.at}
			case n.op != "dot":
				return nil
			}
			if dot = f.otherColumns(data); len(dot) == 0 {
				fail(n.at, "the dot stands for all other columns, and the data have none")
			}
			columns := make([]*node, len(dot))
			for k, name := range dot {
				columns[k] = &node{op: "column", name: name, at: n.at}
			}
			return joined("+", columns)
		})
		if dot != nil && !f.stored && !isRunCopy(data) {
			requireRemoved(s.right, data)
		}
	}
	return &out, dot
}

func hasColumn(data model.Data, name string) bool { _, ok := lookUp(data, name); return ok }

// isRunCopy reports whether data are the columns of a model, which lack those that its formula removed.
func isRunCopy(data model.Data) bool {
	for _, x := range data {
		if _, ok := x.(dataset.Column); ok {
			return true
		}
	}
	return false
}

// requireRemoved fails if a term that is removed from the dot is no column: the intended one would stay in the model.
func requireRemoved(n *node, data model.Data) {
	if n.op == "call" {
		return
	}
	if n.op == "-" {
		for _, removed := range n.args[len(n.args)-1].summands() {
			if removed.op == "column" && !hasColumn(data, removed.name) {
				fail(removed.at, "the data have no column %q%s", removed.name, didYouMean(removed.name, data))
			}
		}
	}
	for _, a := range n.args {
		requireRemoved(a, data)
	}
}

// otherColumns returns the columns that are on no left side, sorted, and spelled as the formula spells them. A run's
// copy of its data gives the same list, so the columns that the formula derives are left out.
func (f *Formula) otherColumns(data model.Data) (names []string) {
	keys := model.Data{}
	for name := range data {
		keys[name] = name
	}
	spelling, skipped := map[any]string{}, map[any]bool{"": true}
	for _, s := range f.statements {
		for _, name := range s.right.names() {
			key, _ := lookUp(keys, name)
			spelling[key] = name
		}
		for _, name := range s.left.names() {
			key, _ := lookUp(keys, name)
			skipped[key] = true
		}
		for _, o := range responsesOf(s, f.compositionalFamilyOf(s)) {
			skipped[o.node.String()], skipped[o.responseName()], skipped[o.successes().String()] = true, true, true
		}
	}
	for name, x := range data {
		if a, err := toArray(name, x); skipped[name] || isDerivedFactor(name, data) || err == nil && len(a.Shape) != 1 {
			continue
		}
		if other, ok := spelling[name]; ok {
			name = other
		}
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// compositionalFamilyOf is compositionalFamily for the statement of a response, and "" for that of a parameter.
func (f *Formula) compositionalFamilyOf(s statement) string {
	if s.left.op == "column" || s.left.op == "+" {
		return ""
	}
	return f.compositionalFamily()
}

// isDerivedFactor reports whether name is one that groupingFactor gives to a factor made of other columns.
func isDerivedFactor(name string, data model.Data) bool {
	if inner, ok := strings.CutPrefix(name, "factor("); ok {
		return data[strings.TrimSuffix(inner, ")")] != nil
	}
	parts := strings.Split(name, ":")
	return len(parts) > 1 && !slices.ContainsFunc(parts, func(part string) bool { return data[part] == nil })
}
