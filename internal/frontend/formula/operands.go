package formula

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/model"
)

// The quantities of which a computed response is a function, such as y in sqrt(y + 1) and cfu / weight in
// log10(cfu / weight). Post-processing inverts that function to report results in the units of the data.

// Operand is a quantity in the units of the data that alone determines a response.
type Operand struct {
	Name   string
	Values []float64                 // in the fitted rows, or in the sample of a large table
	Apply  func([]float64) []float64 // returns the response for any values; NaN outside its domain
}

// subexpression is a part of a formula with its compiled form.
type subexpression struct {
	node *node
	expr expr
}

// computedResponse is the model.Response.Expression of a numeric response that is not a column.
type computedResponse struct {
	parts []subexpression // innermost first, so the last is the whole response
	rows  int
}

func (c *computedResponse) whole() subexpression { return c.parts[len(c.parts)-1] }

func (c *computedResponse) String() string { return c.whole().node.String() }

// compileResponse is number, and keeps the subexpressions in o.computed.
func (b *builder) compileResponse(o *response, n *node) expr {
	o.computed = &computedResponse{rows: b.rows}
	b.recording = o.computed
	defer func() { b.recording = nil }()
	return b.number(n)
}

// Operands returns the operands of a response's Expression, innermost first: y and abs(y) for log(abs(y)). There may be
// none, as in log(after) - log(before). Summaries of the data, such as those in scale(y), count as constants.
func Operands(r model.Response) (all []Operand) {
	c, ok := r.Expression.(*computedResponse)
	if !ok {
		return nil
	}
	argument := columnRef{new(column)}
	isOther := func(ref columnRef) bool { return ref != argument }
	for _, part := range c.parts {
		name := part.node.String()
		if !part.isQuantity() || slices.ContainsFunc(all, func(o Operand) bool { return o.Name == name }) {
			continue
		}
		outer := replaced(c.whole().expr, part.expr.String(), argument)
		if slices.ContainsFunc(leaves[columnRef](outer), isOther) {
			continue
		}
		all = append(all, Operand{
			Name:   name,
			Values: evalRows(part.expr, c.rows, func(c *column) []float64 { return c.numbers }),
			Apply: func(x []float64) []float64 {
				return evalRows(outer, len(x), func(*column) []float64 { return x })
			},
		})
	}
	return all
}

// unitPreservingCalls round, bound, select or convert values, and leave them on their scale.
var unitPreservingCalls = slices.Concat(
	strings.Fields("abs fabs round floor ceiling trunc pmin pmax fmin fmax"), conditionalCalls, conversionCalls)

// isQuantity reports whether a subexpression defines an outcome instead of transforming one. It is then a column, an
// event, arithmetic on several columns, or one of the unitPreservingCalls.
func (s subexpression) isQuantity() bool {
	refs := leaves[columnRef](s.expr)
	if refs == nil {
		return false
	}
	n, several := s.node, len(slices.Compact(refs)) > 1
	defines := several || n.op == "column" || n.isLogical() || n.isCall(unitPreservingCalls...)
	return defines && !n.changesScale(several)
}

// changesScale reports whether an expression applies a function such as log to a column. Powers don't count if several
// columns are combined, as in weight / height^2.
func (n *node) changesScale(several bool) bool {
	switch {
	case n.names() == nil, n.isLogical(), n.isCall(summaryCalls...), n.isCall(factorCalls...), n.isCall("cut", "as.character"):
		return false
	case n.op == "^" && !several, n.op == "call" && !n.isCall("I") && !n.isCall(unitPreservingCalls...):
		return true
	}
	return slices.ContainsFunc(n.args, func(a *node) bool { return a.changesScale(several) })
}

// replaced returns e with another expression in place of each one whose Go source is given.
func replaced(e expr, source string, with expr) expr {
	if e.String() == source {
		return with
	}
	c, ok := e.(*callExpr)
	if !ok {
		return e
	}
	out := &callExpr{name: c.name, function: c.function}
	if c.receiver != nil {
		out.receiver = replaced(c.receiver, source, with)
	}
	for _, a := range c.args {
		out.args = append(out.args, replaced(a, source, with))
	}
	return out
}
