package syntax

import (
	"slices"
	"strconv"
	"strings"
)

// Precedences below and above those of the binary operators, which are their indices in precedence.
const (
	ternaryLevel = -1
	prefixLevel  = 100
	powerLevel   = 101
	postfixLevel = 102
)

// Format returns an expression as Stan source, with the parentheses that it needs.
func Format(e Expr) string { return operand(e, ternaryLevel) }

// FormatOperand is Format for the right operand of a binary operator.
func FormatOperand(op string, e Expr) string { return operand(e, levelOf(op)+1) }

// Format returns the type as it is declared: array[N] vector<lower=0>[K]. It does not support tuples.
func (d *SizedType) Format() string {
	out := d.Kind.String()
	if d.Constraint != "" {
		out = d.Constraint
	}
	var bounds []string
	for i, e := range []Expr{d.Lower, d.Upper, d.Offset, d.Multiplier} {
		if e != nil { // a comparison would end the angle brackets
			bounds = append(bounds, []string{"lower=", "upper=", "offset=", "multiplier="}[i]+operand(e, levelOf("+")))
		}
	}
	if bounds != nil {
		out += "<" + strings.Join(bounds, ", ") + ">"
	}
	if len(d.Sizes) > 0 {
		out += "[" + formatList(d.Sizes) + "]"
	}
	if len(d.ArrayDims) > 0 {
		out = "array[" + formatList(d.ArrayDims) + "] " + out
	}
	return out
}

func levelOf(op string) int {
	if i := slices.IndexFunc(precedence, func(ops []string) bool { return slices.Contains(ops, op) }); i >= 0 {
		return i
	}
	return powerLevel
}

// operand formats e, in parentheses if its precedence is below least.
func operand(e Expr, least int) string {
	text, level := "", prefixLevel
	switch e := e.(type) {
	case *Ternary:
		text, level = operand(e.Cond, 0)+" ? "+Format(e.Then)+" : "+Format(e.Else), ternaryLevel
	case *Unary:
		text = e.Op + operand(e.X, powerLevel)
	case *Binary:
		if level = levelOf(e.Op); level == powerLevel { // associates to the right
			text = operand(e.X, postfixLevel) + " " + e.Op + " " + operand(e.Y, prefixLevel)
		} else {
			text = operand(e.X, level) + " " + e.Op + " " + operand(e.Y, level+1)
		}
	default:
		return formatPrimary(e)
	}
	if level < least {
		return "(" + text + ")"
	}
	return text
}

func formatPrimary(e Expr) string {
	switch e := e.(type) {
	case *Number:
		if e.IsInt {
			return strconv.FormatFloat(e.Value, 'f', -1, 64)
		}
		text := strconv.FormatFloat(e.Value, 'g', -1, 64)
		if !strings.ContainsAny(text, ".e") { // 1 / 2.0 is not 1 / 2
			text += ".0"
		}
		return text
	case *Imaginary:
		return strconv.FormatFloat(e.Value, 'g', -1, 64) + "i"
	case *String:
		return `"` + e.Value + `"`
	case *Variable:
		return e.Name
	case *Transpose:
		return operand(e.X, postfixLevel) + "'"
	case *Indexed:
		return operand(e.X, postfixLevel) + "[" + formatIndices(e.Indices) + "]"
	case *TupleProjection:
		return operand(e.X, postfixLevel) + "." + strconv.Itoa(e.Index)
	case *Call:
		if e.Conditional && len(e.Args) > 0 {
			return e.Name + "(" + Format(e.Args[0]) + " | " + formatList(e.Args[1:]) + ")"
		}
		return e.Name + "(" + formatList(e.Args) + ")"
	case *ArrayExpr:
		return "{" + formatList(e.Elements) + "}"
	case *RowVectorExpr:
		return "[" + formatList(e.Elements) + "]"
	}
	return "(" + formatList(Children(e)) + ")" // a tuple
}

func formatList(list []Expr) string {
	parts := make([]string, len(list))
	for i, e := range list {
		parts[i] = Format(e)
	}
	return strings.Join(parts, ", ")
}

func formatIndices(by []Index) string {
	end := func(e Expr) string {
		if e == nil {
			return ""
		}
		return operand(e, 0)
	}
	parts := make([]string, len(by))
	for i, index := range by {
		if parts[i] = end(index.Expr); index.Expr == nil {
			parts[i] = end(index.From) + ":" + end(index.To)
		}
	}
	return strings.Join(parts, ", ")
}
