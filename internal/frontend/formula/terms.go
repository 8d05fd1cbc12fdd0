package formula

import "slices"

// term is a product of columns, or of functions of them. Without any it is the intercept.
type term []*node

// same reports whether two terms are products of the same, in any order.
func (t term) same(u term) bool {
	return len(t) == len(u) && t.within(u)
}

func (t term) has(f *node) bool {
	return slices.ContainsFunc(t, func(g *node) bool { return g.String() == f.String() })
}

// within reports whether u has all factors of t.
func (t term) within(u term) bool {
	return !slices.ContainsFunc(t, func(f *node) bool { return !u.has(f) })
}

// without returns the term without one of its factors.
func (t term) without(i int) term { return slices.Delete(slices.Clone(t), i, i+1) }

// times returns the product of two terms, in which nothing stands twice.
func (t term) times(u term) term {
	out := slices.Clone(t)
	for _, f := range u {
		if !out.has(f) {
			out = append(out, f)
		}
	}
	return out
}

// termList is a sum of terms, each once.
type termList []term

func (l termList) has(t term) bool { return slices.ContainsFunc(l, t.same) }

func (l termList) plus(m termList) termList {
	out := slices.Clone(l)
	for _, t := range m {
		if !out.has(t) {
			out = append(out, t)
		}
	}
	return out
}

func (l termList) minus(m termList) termList {
	return slices.DeleteFunc(slices.Clone(l), func(t term) bool { return m.has(t) })
}

func (l termList) times(m termList) termList {
	var out termList
	for _, t := range l {
		for _, u := range m {
			out = out.plus(termList{t.times(u)})
		}
	}
	return out
}

// randomEffect are terms whose coefficients differ by group.
type randomEffect struct {
	terms      termList
	by         term // its columns together say the group
	correlated bool
	at         int
}

// rightSide is the right side of a formula.
type rightSide struct {
	fixed          termList
	random         []randomEffect
	offsets        []*node
	smooths        []*node // s(), t2() and gp()
	autoregression *node   // ar()
}

// parseTerms returns the sum that an expression stands for. The intercept is there unless it is taken away.
func parseTerms(n *node) rightSide {
	s := rightSide{fixed: termList{nil}}
	s.add(n, true)
	slices.SortStableFunc(s.fixed, func(a, b term) int { return len(a) - len(b) })
	return s
}

// add adds what stands between the signs of a sum, or takes it away.
func (s *rightSide) add(n *node, plus bool) {
	switch {
	case (n.op == "+" || n.op == "-") && len(n.args) == 2:
		s.add(n.args[0], plus)
		s.add(n.args[1], plus == (n.op == "+"))
	case n.op == "-":
		s.add(n.args[0], !plus)
	case n.op == "|" || n.op == "||":
		if !plus {
			fail(n.at, "what differs by group can't be taken away")
		}
		if !n.parenthesised {
			fail(n.at, "what differs by group stands in brackets: y ~ x + (1 | g)")
		}
		s.addRandomEffect(n)
	case n.isCall("offset", "s", "t2", "gp", "ar") && !plus:
		fail(n.at, "%s can't be taken away", n)
	case n.isCall("offset"):
		s.offsets = append(s.offsets, n.soleArgument())
	case n.isCall("s", "t2", "gp"):
		s.smooths = append(s.smooths, n)
	case n.isCall("ar"):
		s.autoregression = n
	default:
		l := expand(n)
		if n.op == "number" && n.value == 0 {
			l, plus = termList{nil}, !plus
		}
		if plus {
			s.fixed = s.fixed.plus(l)
		} else {
			s.fixed = s.fixed.minus(l)
		}
	}
}

// addRandomEffect adds (terms | group). a/b stands for a, and for b within a.
func (s *rightSide) addRandomEffect(n *node) {
	inner := parseTerms(n.args[0])
	if len(inner.random) > 0 || len(inner.offsets) > 0 || len(inner.smooths) > 0 || inner.autoregression != nil {
		fail(n.at, "before | stand columns alone")
	}
	if len(inner.fixed) == 0 {
		fail(n.at, "nothing is left that could differ by group")
	}
	for _, by := range expand(n.args[1]) {
		for _, f := range by {
			if f.op != "column" && !(f.isCall("mm") && len(by) == 1) {
				fail(f.at, "after | stands a column that says the group, not %s", f)
			}
		}
		if len(by) == 0 {
			fail(n.at, "after | stands a column that says the group")
		}
		s.random = append(s.random, randomEffect{inner.fixed, by, n.op == "|", n.at})
	}
}

// expand returns the terms that an expression of operators stands for.
func expand(n *node) termList {
	switch n.op {
	case "column", "call":
		return termList{{n}}
	case "text":
		fail(n.at, "%s is a text: a column whose name has blanks is written in backticks, `%s`", n, n.name)
	case "|", "||":
		fail(n.at, "what differs by group is a term of its own, in brackets: y ~ x + (1 | g)")
	case "number":
		if n.value != 1 && n.value != 0 {
			fail(n.at, "the numbers 0 and 1 say whether there is an intercept; I(…) has arithmetic")
		}
		return termList{nil}
	case "+":
		return expand(n.args[0]).plus(expand(n.args[1]))
	case "-":
		if len(n.args) == 2 {
			return expand(n.args[0]).minus(expand(n.args[1]))
		}
	case ":", "%in%":
		return expand(n.args[0]).times(expand(n.args[1]))
	case "*":
		a, b := expand(n.args[0]), expand(n.args[1])
		return a.plus(b).plus(a.times(b))
	case "/":
		a := expand(n.args[0])
		all := term{}
		for _, t := range a {
			all = all.times(t)
		}
		return a.plus(termList{all}.times(expand(n.args[1])))
	case "^":
		a, power := expand(n.args[0]), n.args[1]
		if n.args[0].op == "column" { // R takes it for the column itself, which nobody means
			fail(n.at, "%s would be %s itself: I(%[1]s) is the power", n, n.args[0])
		}
		if power.op != "number" || power.value < 1 || power.value > 10 || power.value != float64(int(power.value)) {
			fail(n.at, "(a + b)^2 has all products of two; I(x^2) is a square")
		}
		out := a
		for range int(power.value) - 1 {
			out = out.plus(out.times(a))
		}
		return out
	}
	fail(n.at, "%s can't stand between terms: I(…) has arithmetic and comparisons", n.op)
	return nil
}
