package formula

import (
	"fmt"
	"slices"
	"strings"
)

// censoringLabels are what cens() takes, as brms does. Their numbers are their places less 1.
var censoringLabels = []string{"left", "none", "right", "interval"}

const intervalCensored = 2

// censored returns the Go of a distribution whose true values may be smaller than the outcome, or larger, or between it and another column.
func (b *builder) censored(o *response, code string) string {
	n := o.additions["cens"]
	if n == nil {
		return code
	}
	a := n.arguments(1, "x", "y2")
	marks, of := b.censoringCodes(a["x"])
	for i, mark := range of {
		if !slices.Contains([]float64{-1, 0, 1, intervalCensored}, mark) {
			fail(a["x"].at, "%s is %v in %s, and a mark of cens() is 0, 1 for right, -1 for left, or 2 for an interval", a["x"], mark, o.column.rowName(i))
		}
	}
	switch least, most := slices.Min(of), slices.Max(of); {
	case most == intervalCensored && a["y2"] == nil:
		fail(n.at, "%s marks an interval in %s: cens(%[1]s, upper) names the column of its upper end", a["x"], o.column.rowName(slices.Index(of, most)))
	case most == intervalCensored:
		return fmt.Sprintf("dist.Marked(%s, %s, %s)", code, marks, b.upperBounds(o, a["y2"], of))
	case least < 0 && most > 0:
		return fmt.Sprintf("dist.Marked(%s, %s, nil)", code, marks)
	case least < 0:
		return fmt.Sprintf("dist.LeftCensored(%s, %s.Lt(0))", code, marks)
	}
	return fmt.Sprintf("dist.RightCensored(%s, %s.Gt(0))", code, marks)
}

// censoringCodes returns the Go of the numbers of sides, and these of each row.
func (b *builder) censoringCodes(n *node) (code string, rows []float64) {
	c := b.column(n.name)
	if n.op != "column" || c == nil || !slices.ContainsFunc(c.levels, func(level string) bool { return slices.Contains(censoringLabels, level) }) {
		code = b.number(n)
		return code, b.compute(code, n)
	}
	var numbers []float64
	for _, level := range c.levels {
		if !slices.Contains(censoringLabels, level) {
			fail(n.at, "%s has %q: cens() takes %s", n, level, strings.Join(censoringLabels, ", "))
		}
		numbers = append(numbers, float64(slices.Index(censoringLabels, level)-1))
	}
	for _, level := range c.numbers {
		rows = append(rows, numbers[int(level)])
	}
	return fmt.Sprintf("tensor.Lift(%s).At(%s)", slice(numbers), b.fixedLevels(n).expr()), rows
}

// upperBounds returns the Go of the intervals' upper ends. Other rows need none.
func (b *builder) upperBounds(o *response, n *node, marks []float64) string {
	var code string
	var ends []float64
	if c := b.column(n.name); n.op == "column" && c != nil && c.partial() {
		code, ends = c.expr()+".Fill(0.0)", c.numbers
	} else {
		code = b.number(n)
		ends = b.compute(code, n)
	}
	if o.column.field.Scaling.Log {
		code, ends = code+".Log()", logarithms(ends...)
	}
	for i, end := range ends {
		if marks[i] == intervalCensored && !(end > o.column.numbers[i]) {
			fail(n.at, "%s is not above %s in %s, whose value lies between them", n, o.node, o.column.rowName(i))
		}
	}
	return code
}
