package formula

import (
	"fmt"
	"slices"
	"strings"
)

// sides are what cens() takes, as brms does. Their numbers are their places less 1.
var sides = []string{"left", "none", "right", "interval"}

const inInterval = 2

// censored returns the Go of a distribution whose true values may be smaller than the outcome, or larger, or between it and another column.
func (b *builder) censored(o *outcome, code string) string {
	n := o.said["cens"]
	if n == nil {
		return code
	}
	a := n.arguments(1, "x", "y2")
	marks, of := b.marks(a["x"])
	for i, mark := range of {
		if !slices.Contains([]float64{-1, 0, 1, inInterval}, mark) {
			fail(a["x"].at, "%s is %v in %s, and a mark of cens() is 0, 1 for right, -1 for left, or 2 for an interval", a["x"], mark, o.column.where(i))
		}
	}
	switch least, most := slices.Min(of), slices.Max(of); {
	case most == inInterval && a["y2"] == nil:
		fail(n.at, "%s marks an interval in %s: cens(%[1]s, upper) names the column of its upper end", a["x"], o.column.where(slices.Index(of, most)))
	case most == inInterval:
		return fmt.Sprintf("dist.Marked(%s, %s, %s)", code, marks, b.upperEnds(o, a["y2"], of))
	case least < 0 && most > 0:
		return fmt.Sprintf("dist.Marked(%s, %s, nil)", code, marks)
	case least < 0:
		return fmt.Sprintf("dist.LeftCensored(%s, %s.Lt(0))", code, marks)
	}
	return fmt.Sprintf("dist.RightCensored(%s, %s.Gt(0))", code, marks)
}

// marks returns the Go of the numbers of sides, and these of each row.
func (b *builder) marks(n *node) (code string, rows []float64) {
	c := b.column(n.name)
	if n.op != "column" || c == nil || !slices.ContainsFunc(c.levels, func(level string) bool { return slices.Contains(sides, level) }) {
		code = b.number(n)
		return code, b.compute(code, n)
	}
	var numbers []float64
	for _, level := range c.levels {
		if !slices.Contains(sides, level) {
			fail(n.at, "%s has %q: cens() takes %s", n, level, strings.Join(sides, ", "))
		}
		numbers = append(numbers, float64(slices.Index(sides, level)-1))
	}
	for _, level := range c.numbers {
		rows = append(rows, numbers[int(level)])
	}
	return fmt.Sprintf("tensor.Lift(%s).At(%s)", slice(numbers), b.names(n).code()), rows
}

// upperEnds returns the Go of the intervals' upper ends. Other rows need none.
func (b *builder) upperEnds(o *outcome, n *node, marks []float64) string {
	var code string
	var ends []float64
	if c := b.column(n.name); n.op == "column" && c != nil && c.partial() {
		code, ends = c.code()+".Fill(0.0)", c.numbers
	} else {
		code = b.number(n)
		ends = b.compute(code, n)
	}
	if o.column.field.Scaling.Log {
		code, ends = code+".Log()", logarithms(ends...)
	}
	for i, end := range ends {
		if marks[i] == inInterval && !(end > o.column.numbers[i]) {
			fail(n.at, "%s is not above %s in %s, whose value lies between them", n, o.node, o.column.where(i))
		}
	}
	return code
}
