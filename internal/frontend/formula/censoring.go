package formula

import (
	"slices"
	"strings"
)

// censoringLabels are the labels that cens() accepts, as in brms. The code of a label is its index minus 1.
var censoringLabels = []string{"left", "none", "right", "interval"}

const intervalCensored = 2

// censored wraps a distribution for cens(): the true value may lie below the response, above it, or between it and
// another column.
func (b *builder) censored(o *response, d expr) expr {
	n := o.additions["cens"]
	if n == nil {
		return d
	}
	a := n.arguments(1, "x", "y2")
	indicator, codes := b.censoringCodes(a["x"])
	isCode := func(code float64) bool { return slices.Contains([]float64{-1, 0, 1, intervalCensored}, code) }
	b.checkRows(indicator, codes, isCode, func(code float64, place string) {
		fail(a["x"].at, "%s is %v in %s, but cens() takes 0 (observed), 1 (right), -1 (left) or 2 (interval)", a["x"], code, place)
	})
	extremes := b.extremes(indicator, codes)
	least, most := slices.Min(extremes), slices.Max(extremes)
	if most == intervalCensored {
		b.needsAllRows(n.at, "interval censoring")
	}
	switch {
	case most == intervalCensored && a["y2"] == nil:
		fail(n.at, "%s marks %s as interval-censored: name the column of upper bounds, as in cens(%[1]s, upper)",
			a["x"], o.column.rowName(slices.Index(codes, most)))
	case most == intervalCensored:
		upper, _ := b.upperBounds(o, a["y2"], codes)
		return call("dist.Marked", d, indicator, upper)
	case least < 0 && most > 0:
		return call("dist.Marked", d, indicator, nil)
	case least < 0:
		return call("dist.LeftCensored", d, method(indicator, "Lt", 0))
	}
	return call("dist.RightCensored", d, method(indicator, "Gt", 0))
}

// censoringCodes returns the censoring indicator as numeric codes: an expression, and its value in each row.
func (b *builder) censoringCodes(n *node) (indicator expr, rows []float64) {
	c := b.column(n.name)
	isLabel := func(level string) bool { return slices.Contains(censoringLabels, level) }
	if n.op != "column" || c == nil || !slices.ContainsFunc(c.levels, isLabel) {
		indicator = b.indicator(n)
		return indicator, b.compute(indicator, n)
	}
	var codes []float64
	for _, level := range c.levels {
		if !isLabel(level) {
			fail(n.at, "%s has %q: cens() takes %s", n, level, strings.Join(censoringLabels, ", "))
		}
		codes = append(codes, float64(slices.Index(censoringLabels, level)-1))
	}
	for _, level := range c.numbers {
		rows = append(rows, codes[int(level)])
	}
	return call("tensor.Lift", codes).then("At", b.fixedLevels(n).expr()), rows
}

// upperBounds returns the upper bounds of the interval-censored rows. They may be missing in other rows.
func (b *builder) upperBounds(o *response, n *node, codes []float64) (upper expr, values []float64) {
	if c := b.column(n.name); n.op == "column" && c != nil && c.partial() {
		upper, values = method(c.expr(), "Fill", floatLiteral(0)), c.numbers
	} else {
		upper = b.number(n)
		values = b.compute(upper, n)
	}
	if o.column.field.Scaling.Log {
		upper, values = method(upper, "Log"), logarithms(values...)
	}
	for i, bound := range values {
		if codes[i] == intervalCensored && !(bound > o.column.numbers[i]) {
			fail(n.at, "%s is not above %s in %s, which is interval-censored", n, o.node, o.column.rowName(i))
		}
	}
	return upper, values
}
