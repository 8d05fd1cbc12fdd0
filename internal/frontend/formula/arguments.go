package formula

import (
	"math"
	"slices"
	"strings"
)

// arguments holds the arguments of a call by parameter name.
type arguments map[string]*node

// arguments matches the arguments of a call to a function's parameter names as R does: named ones first, then by
// position. The first needed parameters are required.
func (n *node) arguments(needed int, names ...string) arguments {
	out, next := arguments{}, 0
	for _, a := range n.args {
		if a.key != "" && !slices.Contains(names, a.key) {
			rejectListed(unsupportedArguments[n.name], a.at, "the argument %s of "+n.name+"()", a.key)
			fail(a.at, "%s has no argument %s: it takes %s", n.name, a.key, strings.Join(names, ", "))
		}
		if a.key != "" {
			out[a.key] = a
		}
	}
	for _, a := range n.args {
		if a.key != "" {
			continue
		}
		for next < len(names) && out[names[next]] != nil {
			next++
		}
		if next == len(names) && len(names) == 1 {
			fail(a.at, "%s takes one column", n.name)
		} else if next == len(names) {
			fail(a.at, "%s has too many arguments: it takes %s", n.name, strings.Join(names, ", "))
		}
		out[names[next]] = a
	}
	for _, name := range names[:needed] {
		if out[name] == nil && len(names) == 1 {
			fail(n.at, "%s takes one column", n.name)
		} else if out[name] == nil {
			fail(n.at, "%s needs %s", n.name, strings.Join(names[:needed], " and "))
		}
	}
	return out
}

// soleArgument returns the argument of a function that takes exactly one.
func (n *node) soleArgument() *node { return n.arguments(1, "x")["x"] }

// split returns a call's positional arguments, and its named arguments, which must be among names.
func (n *node) split(names ...string) (plain []*node, named arguments) {
	rest := *n
	rest.args = nil
	for _, a := range n.args {
		if a.key == "" {
			plain = append(plain, a)
		} else {
			rest.args = append(rest.args, a)
		}
	}
	if len(plain) == 0 {
		fail(n.at, "%s needs a column", n.name)
	}
	return plain, rest.arguments(0, names...)
}

// integer returns an integer argument in [least, most], or otherwise if it is absent.
func (a arguments) integer(name string, otherwise, least, most int) int {
	n := a[name]
	if n == nil {
		return otherwise
	}
	if n.op != "number" || n.value != math.Trunc(n.value) || n.value < float64(least) || n.value > float64(most) {
		fail(n.at, "%s is %s: want an integer from %d to %d", name, n, least, most)
	}
	return int(n.value)
}

// boolean returns an argument that is TRUE or FALSE; an absent one is false.
func (a arguments) boolean(name string) bool { return a.booleanOr(name, false) }

// booleanOr returns an argument that is TRUE or FALSE, or otherwise if it is absent.
func (a arguments) booleanOr(name string, otherwise bool) bool {
	n := a[name]
	if n == nil {
		return otherwise
	}
	if !n.isBoolean() {
		fail(n.at, "%s is %s: want TRUE or FALSE", name, n)
	}
	return strings.ToLower(n.name)[0] == 't'
}

func (n *node) isBoolean() bool {
	return n.op == "column" && slices.Contains([]string{"true", "false", "t", "f"}, strings.ToLower(n.name))
}

// elements returns the elements of a vector, such as c(0, 2:4), or n itself.
func (n *node) elements() (all []*node) {
	switch {
	case n.op == ":" || n.isCall("seq"):
		return n.sequence()
	case !n.isCall("c", "cbind"):
		return []*node{n}
	}
	for _, a := range n.args {
		all = append(all, a.elements()...)
	}
	return all
}

// words returns the word of each element of a vector.
func (n *node) words() (all []string) {
	for _, element := range n.elements() {
		all = append(all, element.word())
	}
	return all
}

// word returns the value of a string literal, or the text of a bare name or number.
func (n *node) word() string {
	if n.op == "text" {
		return n.name
	}
	return n.String()
}

// column returns the name of the column that n must be. of names the context for the error.
func (n *node) column(of string) string {
	if n.op != "column" {
		fail(n.at, "%s takes a column, not %s", of, n)
	}
	return n.name
}

// summands returns the operands of a sum.
func (n *node) summands() []*node {
	if n.op == "+" && len(n.args) == 2 {
		return append(n.args[0].summands(), n.args[1].summands()...)
	}
	return []*node{n}
}
