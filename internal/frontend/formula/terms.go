package formula

import (
	"slices"
	"strings"
)

// term is an interaction of variables: columns or functions of columns. The empty term is the intercept.
type term []*node

// same reports whether two terms have the same variables, in any order.
func (t term) same(u term) bool {
	return len(t) == len(u) && t.within(u)
}

func (t term) has(f *node) bool {
	return slices.ContainsFunc(t, func(g *node) bool { return g.String() == f.String() })
}

// within reports whether u contains all variables of t.
func (t term) within(u term) bool {
	return !slices.ContainsFunc(t, func(f *node) bool { return !u.has(f) })
}

// without returns the term without its i-th variable.
func (t term) without(i int) term { return slices.Delete(slices.Clone(t), i, i+1) }

// times returns the interaction of two terms, without duplicate variables.
func (t term) times(u term) term {
	out := slices.Clone(t)
	for _, f := range u {
		if !out.has(f) {
			out = append(out, f)
		}
	}
	return out
}

// termList is an ordered set of terms.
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

// times returns the interactions of all pairs of terms. It stops as soon as there are more than maxTerms.
func (l termList) times(m termList) termList {
	var out termList
	seen := map[string]bool{}
	for _, t := range l {
		for _, u := range m {
			product := t.times(u)
			if key := product.key(); !seen[key] {
				seen[key], out = true, append(out, product)
			}
			if len(out) > maxTerms {
				return out
			}
		}
	}
	return out
}

// key is equal for terms that are the same.
func (t term) key() string {
	names := make([]string, len(t))
	for i, f := range t {
		names[i] = f.String()
	}
	slices.Sort(names)
	return strings.Join(names, "\x00")
}

// maxTerms limits the expansion of one operator, since a*b*… doubles the terms with each factor. It allows all
// interactions of 11 variables, and the two-way interactions of 76.
const maxTerms = 3000

// randomEffect is (terms | by): terms whose coefficients vary by group.
type randomEffect struct {
	terms      termList
	by         term // the interaction of its columns is the grouping factor
	correlated bool
	at         int
	id         string // effects with the same id are correlated across linear predictors
	strata     *node  // a factor whose levels have their own covariance matrices; nil for one matrix
	cov        *node  // names the file of a known covariance between the groups; nil if they are independent
}

var (
	smoothCalls = []string{"s", "t2", "te", "gp"}
	seriesCalls = []string{"ar", "ma", "arma", "unstr"}
)

// rightSide holds the terms on the right side of a formula, by kind.
type rightSide struct {
	fixed          termList
	random         []randomEffect
	offsets        []*node
	smooths        []*node  // smoothCalls
	autoregression *node    // one of seriesCalls
	specific       termList // in cs()
	uncentred      bool     // a prior that the user gives the intercept applies at 0, as for brms's 0 + Intercept
	named          bool     // the intercept is written as Intercept, so that 0 does not remove it
	fields         [][]fieldFactor
}

// parseTerms expands the right side of a formula. The intercept is included unless it is removed.
func parseTerms(n *node) rightSide {
	s := rightSide{fixed: termList{nil}}
	if s.add(n, true); s.named {
		s.fixed = s.fixed.plus(termList{nil})
	}
	s.fixed = s.fixed.plus(s.fixed.strataTerms())
	slices.SortStableFunc(s.fixed, func(a, b term) int { return len(a) - len(b) })
	for _, t := range s.fixed {
		if isField(t) {
			s.fields = append(s.fields, parseField(t))
		}
	}
	s.fixed = slices.DeleteFunc(s.fixed, isField)
	return s
}

// add adds the terms of n, or removes them if plus is false.
func (s *rightSide) add(n *node, plus bool) {
	switch {
	case (n.op == "+" || n.op == "-") && len(n.args) == 2:
		s.add(n.args[0], plus)
		s.add(n.args[1], plus == (n.op == "+"))
	case n.op == "-":
		s.add(n.args[0], !plus)
	case n.op == "|" || n.op == "||":
		if !plus {
			fail(n.at, "a random effect cannot be removed")
		}
		if !n.parenthesised {
			fail(n.at, "a random effect needs parentheses: y ~ x + (1 | g)")
		}
		s.addRandomEffect(n)
	case (n.isCall("offset", "cs") || n.isCall(smoothCalls...) || n.isCall(seriesCalls...) || n.op == "intercept") && !plus:
		fail(n.at, "%s cannot be removed", n)
	case n.isCall("offset"):
		s.offsets = append(s.offsets, n.soleArgument())
	case n.op == "intercept" || n.op == "uncentred": // see Formula.resolved and Formula.addArguments
		s.uncentred, s.named = true, s.named || n.op == "intercept"
	case n.isCall("s") && len(n.args) == 2 && n.args[1].key == "bs" && n.args[1].word() == "re":
		s.addRandomEffect(binaryNode("|", numberNode(1, n.at), n.args[0]))
	case n.isCall(smoothCalls...):
		s.smooths = append(s.smooths, n)
	case n.isCall(seriesCalls...):
		if s.autoregression != nil && !(n.isCall("ar") && s.autoregression.isCall("ar")) {
			fail(n.at, "the residuals can have only one autocorrelation term: arma(time, p = 1, q = 1) has both ar() and ma()")
		}
		s.autoregression = n
	case n.isCall("cs"):
		if s.specific = s.specific.plus(expand(n.soleArgument())); s.specific.has(nil) {
			fail(n.at, "cs(1) is not supported: the thresholds are category-specific intercepts, and groups shift all alike")
		}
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

// addRandomEffect adds (terms | group) or (terms | id | group). The nested grouping a/b stands for a and a:b.
func (s *rightSide) addRandomEffect(n *node) {
	g, terms := randomEffect{correlated: n.op == "|", at: n.at}, n.args[0]
	if terms.op == "|" && !terms.parenthesised {
		terms, g.id = terms.args[0], terms.args[1].word()
	}
	inner := parseTerms(terms)
	if inner.specific != nil {
		fail(n.at, "cs() is not supported before |: random effects are the same for all thresholds")
	}
	if len(inner.random) > 0 || len(inner.offsets) > 0 || len(inner.smooths) > 0 || inner.autoregression != nil ||
		inner.fields != nil {
		fail(n.at, "only ordinary terms are allowed before |")
	}
	if g.terms = inner.fixed; len(g.terms) == 0 {
		fail(n.at, "the random effect has no terms")
	}
	for _, by := range expand(n.args[1]) {
		g, all := g, termList{by}
		if len(by) == 1 && by[0].isCall("gr") {
			g, all = g.withOptions(by[0])
		}
		for _, by := range all {
			if g.by = groupingColumns(by); len(by) == 0 {
				fail(n.at, "a grouping column must follow |")
			}
			s.random = append(s.random, g)
		}
	}
}

// expand expands the operators of Wilkinson-Rogers notation into terms.
func expand(n *node) termList {
	l := expandOperator(n)
	if len(l) > maxTerms {
		fail(n.at, "this %s expands to too many terms: the limit is %d; (a + b + c)^2 gives only the two-way interactions", n.op, maxTerms)
	}
	return l
}

func expandOperator(n *node) termList {
	if comparisons[n.op] != "" && n.parenthesised {
		return termList{{n}}
	}
	switch n.op {
	case "column", "call":
		return termList{{n}}
	case "intercept":
		fail(n.at, "%s must be a term of its own: 0 + %[1]s + x", n)
	case "text":
		fail(n.at, "%s is a string: write a column name with spaces in backticks, `%s`", n, n.name)
	case "|", "||":
		fail(n.at, "a random effect must be a term of its own, in parentheses: y ~ x + (1 | g)")
	case "number":
		if n.value != 1 && n.value != 0 {
			fail(n.at, "only 0 and 1 are terms (they remove or add the intercept); put arithmetic in I(…)")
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
		if n.args[0].op == "column" { // R silently takes x^2 for x, which nobody intends
			fail(n.at, "%s would be %s itself: I(%[1]s) is the power", n, n.args[0])
		}
		if power.op != "number" || power.value < 1 || power.value > 10 || power.value != float64(int(power.value)) {
			fail(n.at, "(a + b)^2 expands to all two-way interactions; I(x^2) is a square")
		}
		out := a
		for range int(power.value) - 1 {
			out = out.plus(out.times(a))
		}
		return out
	}
	fail(n.at, "%s cannot join terms: put arithmetic and comparisons in I(…)", n.op)
	return nil
}
