package formula

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// Families of columns that make up a whole: cbind(a, b, c) ~ x. As with categories, the terms are those of each column against the first.
const (
	multinomial          = "multinomial"
	dirichletMultinomial = "dirichlet_multinomial"
	dirichlet            = "dirichlet"
	logisticNormal       = "logistic_normal"
)

// isCompositional reports whether a family is one of those.
func (f *family) isCompositional() bool {
	return slices.Contains([]string{multinomial, dirichletMultinomial, dirichlet, logisticNormal}, f.name())
}

// compositionalFamily returns the formula's family if it is one of those, else "".
func (f *Formula) compositionalFamily() string {
	for _, n := range f.families {
		if name := findFamily(n).name(); findFamily(n).isCompositional() && !n.isCall("mixture") {
			if len(f.families) > 1 {
				fail(n.at, "family %s is for a formula without other outcomes", name)
			}
			return name
		}
	}
	return ""
}

// partsOf returns the outcomes that the left side of such a formula has. Those of logistic_normal are logarithms of ratios, which are normal together.
func partsOf(left *node, family string) []*node {
	if !left.isCall("cbind") || len(left.args) < 2 {
		fail(left.at, "family %s is for several columns that make up a whole: cbind(a, b, c) ~ …", family)
	}
	parts, _ := left.split()
	if family != logisticNormal {
		return parts
	}
	var ratios []*node
	for _, n := range parts[1:] {
		ratios = append(ratios, &node{op: "call", name: "log", at: n.at, args: []*node{{op: "/", args: []*node{n, parts[0]}, at: n.at}}})
	}
	return ratios
}

// emitCompositional writes columns that make up a whole, each given those before it.
func (b *builder) emitCompositional(all []*response) {
	first, last := all[0], all[len(all)-1]
	if last.statement != first.statement {
		fail(last.node.at, "family %s is for a formula without other outcomes", first.family.name())
	}
	b.descriptions = append(b.descriptions, fmt.Sprintf("%s: family %s, each column against %s", first.statement, first.family.name(), first.node))
	b.comment("The family is %s. Each column has its own terms, against %s.", first.family.name(), first.node)
	columns := first.statement
	if columns.op == "|" {
		columns = columns.args[0]
	}
	b.references[columns.String()] = first.node.String()
	odds := []string{lifted(0)}
	for _, o := range all[1:] {
		b.current = o
		p := b.locations(o)[0]
		if !b.bambi {
			p.scale = b.logRatioScale(p, o.column.numbers, first.column.numbers, o.family.support.isInteger())
		}
		b.declareFixedEffects(p, true)
		odds = append(odds, b.completePredictor(p))
	}
	words := map[string]string{"TRIALS": lifted(1)}
	b.current, first.prefix = first, ""
	b.declareDistParams(first, words)
	b.applyAdditionTerms(first, words)
	b.requireTotal(all, words["TRIALS"])
	b.comment("Each column takes its part of what those before it have left.")
	left, part := b.define("left", "%s", words["TRIALS"]), "regress.Count"
	if first.family.has("phi") {
		level := b.define("level", "regress.Concentration(%s, %s)", words["PHI"], strings.Join(odds, ", "))
		for i := range odds {
			odds[i] += ".Add(" + level + ")"
		}
		part = map[string]string{dirichlet: "regress.Share", dirichletMultinomial: "regress.DispersedCount"}[first.family.name()]
	}
	for i, o := range all[:len(all)-1] {
		taken := b.observe(o, fmt.Sprintf("%s(%s, %s)", part, left, strings.Join(odds[i:], ", ")), true)
		b.line("%s = %[1]s.Sub(%s)", left, taken)
	}
	b.observe(last, "regress.Rest("+left+")", false)
}

// requireTotal fails unless columns add up to a total in each row. Shares may have been rounded, as long as something is left for the last one.
func (b *builder) requireTotal(all []*response, total string) {
	const rounding = 0.02
	for i, left := range b.compute(total, all[0].node) {
		want := left
		for _, o := range all[:len(all)-1] {
			left -= o.column.numbers[i]
		}
		last := all[len(all)-1].column
		if math.Abs(left-last.numbers[i]) > rounding || left <= 0 && all[0].family.name() == dirichlet {
			fail(all[0].node.at, "the columns of %s add up to %.4g in %s, not to %v", all[0].statement, want-left+last.numbers[i], last.rowName(i), want)
		}
	}
}
