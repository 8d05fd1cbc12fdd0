package formula

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Factors that are computed from other columns: cut(x, 3), ifelse(x > 0, "up", "down"), factor(x > 0) and
// interaction(a, b). The model computes their codes itself, so they follow their columns in predictions and marginal
// effects.

// interactionCalls are the functions that combine factors into one.
var interactionCalls = []string{"interaction", "paste", "paste0", "strata"}

// maxComputedLevels limits the levels of a computed factor, since each row is compared with each.
const maxComputedLevels = 1000

// categorical is a numeric expression whose values stand for categories.
type categorical struct {
	name    string
	value   expr
	label   func(value float64) string
	ordered bool
}

// computedFactor returns the factor that a call computes, or nil if the call is numeric.
func (b *builder) computedFactor(n *node) *column {
	switch {
	case n.isCall("cut"):
		return b.occurringLevels(b.cut(n), n)
	case n.isCall("strata") && len(n.args) == 1:
		return b.asFactor(n.soleArgument())
	case n.isCall(interactionCalls...):
		return b.occurringLevels(b.crossed(n), n)
	case n.isCall(conditionalCalls...) && hasTextBranch(n):
		return b.occurringLevels(b.conditional(n), n)
	}
	return nil
}

// asFactor returns any expression as a factor with fixed levels.
func (b *builder) asFactor(n *node) *column {
	if n.op == "column" {
		return b.fixedLevels(n)
	}
	if c, ok := b.factor(n); ok {
		return c.column
	}
	label := func(x float64) string { return strconv.FormatFloat(x, 'g', 15, 64) }
	if n.isLogical() {
		label = func(x float64) string { return map[bool]string{false: "FALSE", true: "TRUE"}[x != 0] }
	}
	return b.occurringLevels(categorical{n.String(), b.number(n), label, true}, n)
}

func (n *node) isLogical() bool {
	return comparisons[n.op] != "" || slices.Contains([]string{"|", "||", "&", "!", "%in%"}, n.op)
}

// occurringLevels returns a factor with the categories that occur. As in R, the others are dropped, and new rows must
// not have them.
func (b *builder) occurringLevels(c categorical, n *node) *column {
	numbers := slices.Clone(b.compute(c.value, n))
	values := b.distinct(c.value, numbers, maxComputedLevels)
	if values == nil {
		fail(n.at, "%s has more than %d levels: %s", n, maxComputedLevels, addColumn)
	} else if len(values) > maxComputedLevels {
		fail(n.at, "%s has %d levels, and the limit is %d: %s", n, len(values), maxComputedLevels, addColumn)
	}
	out := &column{field: dataset.Field{Name: c.name, Kind: dataset.Groups}, ordered: c.ordered, numbers: numbers}
	var between []float64
	for i, v := range values {
		if out.levels = append(out.levels, c.label(v)); i > 0 {
			between = append(between, (values[i-1]+v)/2)
		}
	}
	if sorted := slices.Sorted(slices.Values(out.levels)); len(slices.Compact(sorted)) < len(values) {
		fail(n.at, "%s has different levels with the same label", n)
	}
	for i, v := range numbers {
		code, _ := slices.BinarySearch(values, v)
		numbers[i] = float64(code)
	}
	out.computed = call("regress.Interval", c.value, between, true)
	if asCall(c.value, "regress.Interval") != nil && values[len(values)-1] == float64(len(values)-1) {
		out.computed = c.value
	}
	b.requireInNewRows(c.value, func(v float64) string {
		if _, ok := slices.BinarySearch(values, v); ok {
			return ""
		}
		return fmt.Sprintf("%s is %q, a level that no fitted row has", n, c.label(v))
	})
	return out
}

// cut interprets R's cut(). A value outside the breaks is an error; R would drop its row silently.
func (b *builder) cut(n *node) categorical {
	a := n.arguments(2, "x", "breaks", "labels", "include.lowest", "right", "dig.lab", "ordered_result")
	x, right, closed := b.number(a["x"]), a.booleanOr("right", true), a.boolean("include.lowest")
	values := b.compute(x, a["x"])
	breaks := b.breaks(a, b.extremes(x, values))
	labels := intervalLabels(breaks, a.integer("dig.lab", 3, 1, 15), right, closed)
	if given := a["labels"]; given != nil && given.isBoolean() {
		fail(given.at, "labels = %s is not supported: as.numeric(cut(…)) gives the codes of the intervals", given)
	} else if given != nil {
		labels = labelsOf(given, len(labels))
	}
	for i, limit := range breaks {
		breaks[i] = b.stored32(limit)
	}
	low, high := breaks[0], breaks[len(breaks)-1]
	outside := func(v float64) string {
		if v > low && v < high || v == low && (closed || !right) || v == high && (closed || right) {
			return ""
		}
		return fmt.Sprintf("%s is %v, outside the intervals of cut(): extend the breaks, as far as -Inf and Inf, "+
			"or set include.lowest = TRUE", a["x"], v)
	}
	b.checkRows(x, values, func(v float64) bool { return outside(v) == "" }, func(v float64, place string) {
		fail(n.at, "in %s, %s", place, outside(v))
	})
	b.requireInNewRows(x, outside)
	return categorical{"cut(" + a["x"].String() + ")", call("regress.Interval", x, breaks[1:len(breaks)-1], right),
		func(v float64) string { return labels[int(v)] }, true}
}

// stored32 rounds a number as the run's data are rounded, so that a value on a break stays on it.
func (t *modelFrame) stored32(x float64) float64 {
	if t.float == tensor.F32 {
		return float64(float32(x))
	}
	return x
}

// breaks returns the sorted breaks of cut(). A single number asks for that many intervals of equal length.
func (b *builder) breaks(a arguments, x []float64) []float64 {
	given := a["breaks"]
	if given.op == "text" {
		fail(given.at, "cut() by calendar periods is not supported: %s", addColumn)
	}
	breaks := b.constants(given)
	if len(breaks) == 1 {
		n, low, high := a.integer("breaks", 0, 2, maxComputedLevels), slices.Min(x), slices.Max(x)
		breaks = make([]float64, n+1)
		for i := range breaks {
			breaks[i] = low + float64(float64(i)*((high-low)/float64(n)))
		}
		const margin = 1000 // as in R, the ends move out by a thousandth of the range
		breaks[0], breaks[n] = low-(high-low)/margin, high+(high-low)/margin
	}
	if slices.Sort(breaks); len(breaks) < 2 || len(slices.Compact(slices.Clone(breaks))) < len(breaks) {
		fail(given.at, "cut() needs at least two breaks, all different, but they are %v", breaks)
	}
	return breaks
}

// intervalLabels returns R's labels for the intervals between breaks, such as (0,2.5], with enough digits to tell them
// apart.
func intervalLabels(breaks []float64, digits int, right, closed bool) (labels []string) {
	texts := make([]string, len(breaks))
	for ; digits <= 17 && len(slices.Compact(slices.Clone(texts))) < len(texts); digits++ {
		for i, x := range breaks {
			if texts[i] = strconv.FormatFloat(x, 'g', digits, 64); math.IsInf(x, 1) {
				texts[i] = "Inf"
			}
		}
	}
	for i := range len(breaks) - 1 {
		open, end := "(", ")"
		if !right || closed && i == 0 {
			open = "["
		}
		if right || closed && i == len(breaks)-2 {
			end = "]"
		}
		labels = append(labels, open+texts[i]+","+texts[i+1]+end)
	}
	return labels
}

// labelsOf returns the words of a labels argument, which must be n different ones.
func labelsOf(given *node, n int) []string {
	labels := given.words()
	if len(labels) != n || len(slices.Compact(slices.Sorted(slices.Values(labels)))) != n {
		fail(given.at, "want %d different labels, one for each level, not %s", n, given)
	}
	return labels
}

// hasTextBranch reports whether an ifelse() can result in a string.
func hasTextBranch(n *node) bool {
	if !n.isCall(conditionalCalls...) {
		return n.op == "text"
	}
	a := n.arguments(3, "test", "yes", "no")
	return hasTextBranch(a["yes"]) || hasTextBranch(a["no"])
}

// conditional interprets an ifelse() whose results are strings or factors. Its levels are sorted.
func (b *builder) conditional(n *node) categorical {
	var labels []string
	code := func(label string) float64 {
		if !slices.Contains(labels, label) {
			labels = append(labels, label)
		}
		return float64(slices.Index(labels, label))
	}
	var branch func(n *node) expr
	branch = func(n *node) expr {
		switch {
		case n.op == "text" || n.op == "number":
			return lifted(code(n.word()))
		case n.isCall(conditionalCalls...):
			a := n.arguments(3, "test", "yes", "no")
			return call("tensor.Select", b.truth(a["test"]), branch(a["yes"]), branch(a["no"]))
		}
		c := b.asFactor(n)
		codes := make([]float64, len(c.levels))
		for i, level := range c.levels {
			codes[i] = code(level)
		}
		return call("tensor.Lift", codes).then("At", c.expr())
	}
	branch(n) // collects the labels
	dataset.SortGroups(labels, nil)
	return categorical{n.String(), branch(n), func(v float64) string { return labels[int(v)] }, false}
}

// crossed interprets interaction() and paste(). As in R, the first factor varies fastest in the levels of the former,
// and slowest in those of the latter.
func (b *builder) crossed(n *node) categorical {
	parts, named := n.split("sep", "drop")
	separator := map[string]string{"interaction": ".", "paste": " ", "strata": "."}[n.name]
	if named["sep"] != nil {
		separator = named["sep"].word()
	}
	value, labels := lifted(0), []string{""}
	for k, part := range parts {
		c := b.asFactor(part)
		old, own := 1, len(labels) // the strides of the earlier factors and of this one
		if !n.isCall("interaction") {
			old, own = len(c.levels), 1
		}
		if len(labels)*len(c.levels) > maxCoefficients {
			fail(n.at, "%s has more than %d combinations of levels", n, maxCoefficients)
		}
		both := make([]string, len(labels)*len(c.levels))
		for i, label := range labels {
			for j, level := range c.levels {
				if both[i*old+j*own] = level; k > 0 {
					both[i*old+j*own] = label + separator + level
				}
			}
		}
		value, labels = method(value, "Mul", old).then("Add", method(c.expr(), "Float").then("Mul", own)), both
	}
	return categorical{n.String(), value, func(v float64) string { return labels[int(v)] }, false}
}

// requireInNewRows records a check of new rows: problem describes what is wrong with a value of e, or returns "".
func (b *builder) requireInNewRows(e expr, problem func(float64) string) {
	values := b.evaluator(e, b.stored32)
	b.checks = append(b.checks, func(rows model.Data) error {
		x, _ := values(rows) // unusable columns are reported when they are bound
		for i, v := range x {
			if text := problem(v); text != "" {
				return fmt.Errorf("in row %d of the rows to predict, %s", i+1, text)
			}
		}
		return nil
	})
}

func parseNumbers(texts []string) []float64 {
	out := make([]float64, len(texts))
	for i, text := range texts {
		out[i], _ = strconv.ParseFloat(text, 64)
	}
	return out
}
