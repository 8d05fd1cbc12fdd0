package formula

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/model"
)

// The families of compositional responses, whose columns sum to a total: cbind(a, b, c) ~ x. As in the categorical
// family, each column has a linear predictor relative to the first.
const (
	multinomial          = "multinomial"
	dirichletMultinomial = "dirichlet_multinomial"
	dirichlet            = "dirichlet"
	logisticNormal       = "logistic_normal"
)

// isCompositional reports whether the family is one of them.
func (f *family) isCompositional() bool {
	return slices.Contains([]string{multinomial, dirichletMultinomial, dirichlet, logisticNormal}, f.name())
}

// compositionalFamily returns the name of the formula's family if it is compositional, and "" otherwise.
func (f *Formula) compositionalFamily() string {
	for _, n := range f.allFamilies() {
		if name := findFamily(n).name(); findFamily(n).isCompositional() && !n.isCall("mixture") {
			if len(f.allFamilies()) > 1 {
				fail(n.at, "family %s cannot be combined with other responses", name)
			}
			return name
		}
	}
	return ""
}

// partsOf returns the responses on the left side of a compositional formula. Those of logistic_normal are the additive
// log ratios, which are multivariate normal.
func partsOf(left *node, family string) []*node {
	if !left.isCall("cbind") || len(left.args) < 2 {
		fail(left.at, "family %s needs several columns that sum to a total: cbind(a, b, c) ~ …", family)
	}
	parts, _ := left.split()
	if family != logisticNormal {
		return parts
	}
	var ratios []*node
	for _, n := range parts[1:] {
		ratios = append(ratios,
			&node{op: "call", name: "log", at: n.at, args: []*node{{op: "/", args: []*node{n, parts[0]}, at: n.at}}})
	}
	return ratios
}

// emitCompositional emits the columns of a compositional response, each conditional on the earlier ones.
func (b *builder) emitCompositional(all []*response) {
	first, last := all[0], all[len(all)-1]
	if last.statement != first.statement {
		fail(last.node.at, "family %s cannot be combined with other responses", first.family.name())
	}
	b.description.Families = append(b.description.Families, model.FamilyDescription{
		Response: fmt.Sprint(first.statement), Family: first.family.name(), Note: ", each column against " + first.node.String(),
	})
	b.comment("Family %s. Each column has its own linear predictor, relative to %s.", first.family.name(), first.node)
	columns := first.statement
	if columns.op == "|" {
		columns = columns.args[0]
	}
	b.references[columns.String()] = first.node.String()
	odds := []expr{lifted(0)}
	for _, o := range all[1:] {
		b.current = o
		p := b.locations(o)[0]
		if !b.bambi {
			p.scale = b.logRatioScale(p, o.column.numbers, first.column.numbers, o.family.support.isInteger())
		}
		b.declareFixedEffects(p, true)
		odds = append(odds, b.completePredictor(p))
	}
	in := familyInputs{"trials": lifted(1)}
	b.current, first.prefix = first, ""
	b.declareDistParams(first, in)
	b.applyAdditionTerms(first, in)
	b.requireTotal(all, in["trials"])
	b.comment("Each column is observed conditionally on the total that the earlier ones leave.")
	left, conditional := b.define("left", in["trials"]), first.family.likelihood.(direct).function
	if first.family.has("phi") {
		level := b.define("level", call("regress.Concentration", in["phi"], odds))
		for i := range odds {
			odds[i] = method(odds[i], "Add", level)
		}
	}
	for i, o := range all[:len(all)-1] {
		b.update(left, "Sub", b.observe(o, call(conditional, left, odds[i:]), true))
	}
	b.observe(last, call("regress.Remainder", left), false)
}

// requireTotal fails unless the columns sum to total in every row. Proportions may be rounded, provided that a positive
// remainder is left for the last column.
func (b *builder) requireTotal(all []*response, total expr) {
	const rounding = 0.02
	for i, left := range b.compute(total, all[0].node) {
		want := left
		for _, o := range all[:len(all)-1] {
			left -= o.column.numbers[i]
		}
		last := all[len(all)-1].column
		if math.Abs(left-last.numbers[i]) > rounding || left <= 0 && all[0].family.name() == dirichlet {
			fail(all[0].node.at, "the columns of %s add up to %.4g in %s, not to %v", all[0].statement,
				want-left+last.numbers[i], last.rowName(i), want)
		}
	}
	left := total
	for _, o := range all[:len(all)-1] {
		left = method(left, "Sub", o.column.expr())
	}
	isWrong := method(left, "Sub", all[len(all)-1].column.expr()).then("Abs").then("Gt", rounding)
	if all[0].family.name() == dirichlet {
		isWrong = isWrong.then("Or", method(left, "Le", 0))
	}
	b.forbidBeyondSample(isWrong, all[0].node.at, "the columns of %s don't add up to their total", all[0].statement)
}
