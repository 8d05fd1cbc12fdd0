package formula

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/drey-sampler/drey/internal/text/message"
)

// node is a node of a formula's syntax tree: a column, a number, a string, an operator or a call.
type node struct {
	op            string // "column", "number", "text", "call", "dot" or an operator; see also rightSide.add
	name          string // of a column or function, or the value of a string
	value         float64
	args          []*node
	key           string // the name of a named argument: df in df = 4
	at            int    // offset in the formula, in runes
	parenthesised bool
}

// String returns the canonical text of the expression, which is also its name in the output.
func (n *node) String() string {
	switch n.op {
	case "column", "dot", "intercept", "uncentred":
		return n.name
	case "censored":
		return "!" + n.args[0].operand()
	case "number":
		return strconv.FormatFloat(n.value, 'g', -1, 64)
	case "text":
		return "'" + n.name + "'"
	case "call":
		args := make([]string, len(n.args))
		for i, a := range n.args {
			if args[i] = a.String(); a.key != "" {
				args[i] = a.key + "=" + args[i]
			}
		}
		return n.name + "(" + strings.Join(args, ", ") + ")"
	}
	if len(n.args) == 1 {
		return n.op + n.args[0].operand()
	}
	gap := " "
	if n.op == ":" || n.op == "^" {
		gap = ""
	}
	return n.args[0].operand() + gap + n.op + gap + n.args[1].operand()
}

// operand is String with the expression's original parentheses.
func (n *node) operand() string {
	if n.parenthesised {
		return "(" + n.String() + ")"
	}
	return n.String()
}

// isCall reports whether n is a call of one of the named functions.
func (n *node) isCall(names ...string) bool { return n.op == "call" && slices.Contains(names, n.name) }

// formulaError is an error at an offset in the formula; -1 means no position.
type formulaError struct {
	at  int
	err error
}

func fail(at int, format string, args ...any) {
	panic(&formulaError{at, message.Errorf(format, args...)})
}

// parser is a recursive-descent parser for text[at:]. It reports errors by panicking with a *formulaError.
type parser struct {
	text  []rune
	at    int
	depth int
}

// maxDepth limits the nesting of parentheses and signs, and with it the use of the stack.
const maxDepth = 200

// precedence lists the binary operators, from the loosest binding to the tightest.
var precedence = [][]string{{"||", "|"}, {"&&", "&"}, {"==", "!=", "<=", ">=", "<", ">"}, {"+", "-"}, {"*", "/"},
	{"%in%", "%%", "%/%"}, {":"}}

// comparisonLevel is the level of the comparisons in precedence. As in R, ! applies to a whole comparison.
const comparisonLevel = 2

// space skips white space and comments.
func (p *parser) space() {
	for comment := false; p.at < len(p.text); p.at++ {
		c := p.text[p.at]
		if comment = c == '#' || comment && c != '\n'; !comment && !unicode.IsSpace(c) {
			return
		}
	}
}

// accept consumes an operator or parenthesis if it comes next.
func (p *parser) accept(text string) bool {
	p.space()
	if string(p.text[p.at:min(len(p.text), p.at+len(text))]) != text {
		return false
	}
	p.at += len(text)
	return true
}

// parseAll parses an expression that must extend to the end of the text.
func (p *parser) parseAll(hint string) *node {
	n := p.expression(0)
	if p.space(); p.at < len(p.text) {
		if p.text[p.at] == ',' {
			hint = "R's other arguments are flags, such as --family and --data, or terms, such as offset(…) and y | weights(w)"
		}
		fail(p.at, "unexpected %q: %s", string(p.text[p.at]), hint)
	}
	return n
}

// expression parses an expression whose operators have at least the given level of precedence.
func (p *parser) expression(level int) *node {
	if level == len(precedence) {
		return p.unary()
	}
	x := p.expression(level + 1)
	for {
		p.space()
		at := p.at
		i := slices.IndexFunc(precedence[level], p.accept)
		if i < 0 {
			return x
		}
		x = &node{op: strings.Replace(precedence[level][i], "&&", "&", 1), args: []*node{x, p.expression(level + 1)}, at: at}
	}
}

func (p *parser) unary() *node {
	p.space()
	at := p.at
	if p.depth++; p.depth > maxDepth {
		fail(at, "parentheses are nested more than %d deep", maxDepth)
	}
	defer func() { p.depth-- }()
	if p.accept("-") {
		return &node{op: "-", args: []*node{p.unary()}, at: at}
	}
	if p.accept("+") {
		return p.unary()
	}
	if p.accept("!") {
		return &node{op: "!", args: []*node{p.expression(comparisonLevel)}, at: at}
	}
	x := p.primary()
	if p.accept("[") {
		fail(p.at-1, "indexing with [ is not supported: write the column or function alone, and select rows in the data")
	}
	if p.accept("^") || p.accept("**") {
		return &node{op: "^", args: []*node{x, p.unary()}, at: at}
	}
	return x
}

func (p *parser) primary() *node {
	p.space()
	at := p.at
	if at == len(p.text) {
		fail(at, "the formula ends where a term is expected")
	}
	switch c := p.text[at]; {
	case p.accept("("):
		x := p.expression(0)
		if !p.accept(")") {
			fail(p.at, "a ')' is missing")
		}
		x.parenthesised = true
		return x
	case c == '`' || c == '"' || c == '\'':
		end := slices.Index(p.text[at+1:], c)
		if end < 0 {
			fail(at, "the closing %c is missing", c)
		}
		p.at += end + 2
		if c == '`' {
			return &node{op: "column", name: string(p.text[at+1 : p.at-1]), at: at}
		}
		return &node{op: "text", name: string(p.text[at+1 : p.at-1]), at: at}
	case unicode.IsDigit(c) || c == '.' && at+1 < len(p.text) && unicode.IsDigit(p.text[at+1]):
		return p.number()
	case c == '.' && (at+1 == len(p.text) || !isNameRune(p.text[at+1])):
		p.at++
		return &node{op: "dot", name: ".", at: at}
	case !isNameRune(c):
		fail(at, "unexpected %q: a term is a column, a function of one, or (… | group)", string(c))
	}
	return p.nameOrCall()
}

func (p *parser) number() *node {
	at := p.at
	digits := regexp.MustCompile(`^[\d.]*([eE][-+]?\d+)?`).FindString(string(p.text[at:]))
	p.at += len(digits)
	x, err := strconv.ParseFloat(digits, 64)
	if err != nil {
		fail(at, "%s is not a number", string(p.text[at:max(p.at, at+1)]))
	}
	if p.at < len(p.text) && p.text[p.at] == 'L' { // R's suffix for integers
		p.at++
	}
	return &node{op: "number", value: x, at: at}
}

func isNameRune(c rune) bool {
	return unicode.IsLetter(c) || unicode.IsDigit(c) || c == '_' || c == '.'
}

// name parses a name. It drops R's qualifiers: the package in splines::ns, and the data frame in d$x.
func (p *parser) name() string {
	at := p.at
	for p.at < len(p.text) && isNameRune(p.text[p.at]) {
		p.at++
	}
	for _, qualifier := range []string{"::", "$"} {
		if next := p.at + len(qualifier); next < len(p.text) && string(p.text[p.at:next]) == qualifier && isNameRune(p.text[next]) {
			p.at = next
			return p.name()
		}
	}
	return string(p.text[at:p.at])
}

// nameOrCall parses a column name or a function call.
func (p *parser) nameOrCall() *node {
	at := p.at
	name := p.name()
	if !p.accept("(") {
		return &node{op: "column", name: name, at: at}
	}
	call := &node{op: "call", name: strings.TrimPrefix(name, "np."), at: at}
	for !p.accept(")") {
		if len(call.args) > 0 && !p.accept(",") {
			fail(p.at, "a ')' is missing after the arguments of %s", name)
		}
		a := p.argument()
		if a.op == "column" && p.accept("=") {
			key := a.name
			a = p.argument()
			a.key = key
		}
		call.args = append(call.args, a)
	}
	return call
}

// argument parses an expression or, as in bf(y ~ x), a formula with one side or two.
func (p *parser) argument() *node {
	var sides []*node
	if !p.accept("~") {
		if sides = []*node{p.expression(0)}; !p.accept("~") {
			return sides[0]
		}
	}
	at := p.at - 1
	return &node{op: "~", args: append(sides, p.expression(0)), at: at}
}
