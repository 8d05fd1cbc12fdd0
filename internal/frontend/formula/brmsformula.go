package formula

import (
	"regexp"
	"slices"
	"strings"
)

// brms's formula objects: bf(y ~ x, sigma ~ x) + bf(z ~ x) + set_rescor(FALSE). They become ordinary statements.

// startsWithCall matches the name of the function that a statement begins with.
var startsWithCall = regexp.MustCompile(`^[(\s]*(?:\w+::)?([\w.]+)\s*\(`)

var (
	formulaObjects = strings.Fields("bf brmsformula mvbf mvbrmsformula")
	fitFunctions   = strings.Fields("brm lm glm lmer glmer glmer.nb lme glmmTMB gam bam gamm4 coxph survreg stan_glm stan_glmer stan_lmer")
)

// calledFunction returns the name of the function that a statement begins with, or "".
func calledFunction(line string) string {
	if m := startsWithCall.FindStringSubmatch(line); m != nil {
		return m[1]
	}
	return ""
}

// residualCorrelation says which Gaussian responses have correlated residuals.
type residualCorrelation int

const (
	withinMvbind   residualCorrelation = iota // those of one mvbind()
	wherePossible                             // brms's default for bf() + bf(): all, if all are Gaussian
	allCorrelated                             // set_rescor(TRUE)
	noneCorrelated                            // set_rescor(FALSE)
)

// addObjects adds the statements of a sum of formula objects.
func (f *Formula) addObjects(n *node) {
	first := len(f.statements)
	for i, part := range n.operands() {
		switch {
		case part.op == "+" && len(part.args) == 2:
			f.addObjects(part)
		case part.isCall("bf", "brmsformula"):
			if f.objects++; f.objects > 1 && f.rescor == withinMvbind {
				f.rescor = wherePossible
			}
			f.addArguments(part)
		case part.isCall("mvbf", "mvbrmsformula"):
			f.addResponses(part)
		case i == 0:
			fail(part.at, "%s is not a formula: write bf(y ~ x)", part)
		case part.isCall("lf", "nlf", "acformula", "set_nl"):
			f.addArguments(part)
		case part.isCall("set_rescor"):
			f.setRescor(part.arguments(0, "rescor"))
		case part.isCall("set_mecor"):
			if a := part.arguments(0, "mecor"); a.booleanOr("mecor", true) {
				fail(part.at, "set_mecor(TRUE) is not supported: the true values of several me() terms are independent")
			}
		default: // as in brms, a family applies to all formulas before it
			findFamily(plainFamily(part))
			for k := first; k < len(f.statements); k++ {
				f.statements[k].family = plainFamily(part)
			}
		}
	}
}

// operands is summands, but keeps parenthesised sums together.
func (n *node) operands() []*node {
	if n.op != "+" || len(n.args) != 2 {
		return []*node{n}
	}
	if n.args[0].parenthesised {
		return n.args
	}
	return append(n.args[0].operands(), n.args[1])
}

// addResponses adds the arguments of mvbf().
func (f *Formula) addResponses(n *node) {
	parts, named := n.split("rescor")
	for _, part := range parts {
		if part.op == "~" {
			part = &node{op: "call", name: "bf", args: []*node{part}, at: part.at}
		}
		f.addObjects(part)
	}
	if named["rescor"] != nil {
		f.setRescor(named)
	}
}

func (f *Formula) setRescor(a arguments) {
	if f.rescor = noneCorrelated; a.booleanOr("rescor", true) {
		f.rescor = allCorrelated
	}
}

// addArguments adds the formulas and options of bf() or of a function that extends it.
func (f *Formula) addArguments(n *node) {
	first := len(f.statements)
	isResponse := n.isCall("bf", "brmsformula")
	if isResponse {
		f.latest = first
	}
	for _, a := range n.args {
		switch {
		case a.op != "~" || len(a.args) != 2:
		case n.isCall("nlf"):
			f.inline(a)
		default:
			f.statements = append(f.statements, statement{left: a.args[0], right: a.args[1]})
		}
	}
	if len(f.statements) == f.latest {
		fail(n.at, "%s() needs a formula: bf(y ~ x)", n.name)
	}
	for _, a := range n.args {
		switch {
		case a.op == "~" && len(a.args) == 2, n.isCall("set_nl"):
		case a.isCall("lf", "nlf"):
			f.addArguments(a)
		case a.op == "~" && (a.key == "autocor" || n.isCall("acformula")):
			s := &f.statements[f.latest]
			s.right = binaryNode("+", s.right, a.args[0])
		case a.key == "center" && !(arguments{"center": a}).boolean("center"):
			for k := first; k < len(f.statements) && (k == first || !isResponse); k++ {
				f.statements[k].right = binaryNode("+", f.statements[k].right, &node{op: "uncentred", at: a.at})
			}
		default:
			f.addOption(n, a)
		}
	}
}

// addOption interprets an argument of the formula object in that is no formula.
func (f *Formula) addOption(in, a *node) {
	switch {
	case a.key == "family":
		f.statements[f.latest].family = plainFamily(a)
	case isDistParam(a.key) || isComponentParam(a.key):
		if a.op == "text" {
			fail(a.at, "equating %s with %s is not supported: each has its own prior", a.key, a.name)
		}
		value := *a
		value.key = ""
		f.priors = append(f.priors, priorSpec{a.key, a.at, callNode("constant", &value)})
	case a.key == "cmc" && !(arguments{"cmc": a}).boolean("cmc"):
		fail(a.at, `cmc = FALSE is not supported: write 0 + I(g == "level") for each level but the first`)
	case a.key == "resp":
		fail(a.at, "resp is not supported: put %s() directly after the bf() of its response", in.name)
	case slices.Contains(strings.Fields("nl center cmc loop sparse decomp"), a.key):
		// A formula is nonlinear if its parameters have formulas. The others only change how Stan computes.
	case a.key == "":
		fail(a.at, "%s() takes formulas with both sides, such as sigma ~ x, not %s", in.name, a)
	default:
		fail(a.at, "%s() has no argument %s: it takes formulas, family, nl, center, autocor and fixed parameters such as sigma = 1",
			in.name, a.key)
	}
}

// inline substitutes nlf(a ~ expression) for a in the nonlinear formula of the latest response.
func (f *Formula) inline(definition *node) {
	name, value := definition.args[0].column("nlf"), *definition.args[1]
	if f.latest == len(f.statements) || !mentions(f.statements[f.latest].right, name) {
		fail(definition.at, "nlf() for %s is not supported: only the mean and the parameters in its formula can be nonlinear", name)
	}
	value.parenthesised = true
	s := &f.statements[f.latest]
	if s.right = s.right.substituted(name, &value); s.right.size(maxTerms) > maxTerms {
		fail(definition.at, "the nonlinear formula has more than %d operands", maxTerms)
	}
}

// plainFamily returns a family specification without brmsfamily() around it.
func plainFamily(n *node) *node {
	if n.isCall("brmsfamily") && len(n.args) > 0 {
		return &node{op: "call", name: n.args[0].word(), args: n.args[1:], at: n.at}
	}
	return n
}

// allFamilies returns the families of the family statement and of the formula objects.
func (f *Formula) allFamilies() []*node {
	all := slices.Clone(f.families)
	for _, s := range f.statements {
		if s.family != nil && !slices.Contains(all, s.family) {
			all = append(all, s.family)
		}
	}
	return all
}

// correlated returns how many of the first responses share correlated residuals; 0 or 1 means none.
func (b *builder) correlated(all []*response) (n int) {
	possible := func(o *response) bool {
		return o.family.isGaussian() && o.components == nil && len(o.additions) == 0 &&
			(o.mean == nil || o.mean.autoregression == nil)
	}
	if b.rescor == noneCorrelated {
		return 0
	}
	for n < len(all) && possible(all[n]) && (b.rescor == allCorrelated || all[n].multivariate && all[n].statement == all[0].statement) {
		n++
	}
	if b.rescor == allCorrelated && n < len(all) {
		fail(all[n].node.at, "correlated residuals are not supported for %s, only for gaussian responses without addition "+
			"terms or autocorrelation: add + set_rescor(FALSE)", all[n].node)
	}
	return n
}

// resolveRescor applies brms's default: residuals are correlated if all families are gaussian, or all student.
func (b *builder) resolveRescor(all []*response) {
	if b.rescor != wherePossible {
		return
	}
	b.rescor = allCorrelated
	if slices.ContainsFunc(all, func(o *response) bool {
		return o.family != all[0].family || o.components != nil || !o.family.isGaussian() && o.family.name() != "student"
	}) {
		b.rescor = noneCorrelated
	}
}
