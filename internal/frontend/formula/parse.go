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
	op            string // "column", "number", "text", "call", or an operator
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
	case "column":
		return n.name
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
var precedence = [][]string{{"||", "|"}, {"&"}, {"==", "!=", "<=", ">=", "<", ">"}, {"+", "-"}, {"*", "/"}, {"%in%"}, {":"}}

func (p *parser) space() {
	for p.at < len(p.text) && unicode.IsSpace(p.text[p.at]) {
		p.at++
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
		x = &node{op: precedence[level][i], args: []*node{x, p.expression(level + 1)}, at: at}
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
	x := p.primary()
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
	case c == '.':
		fail(at, "the dot is not supported; name the columns: a + b + c")
	case !unicode.IsLetter(c) && c != '_':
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
	return &node{op: "number", value: x, at: at}
}

// nameOrCall parses a column name or a function call.
func (p *parser) nameOrCall() *node {
	at := p.at
	for p.at < len(p.text) && (unicode.IsLetter(p.text[p.at]) || unicode.IsDigit(p.text[p.at]) ||
		strings.ContainsRune("_.", p.text[p.at])) {
		p.at++
	}
	name := string(p.text[at:p.at])
	if !p.accept("(") {
		return &node{op: "column", name: name, at: at}
	}
	call := &node{op: "call", name: strings.TrimPrefix(name, "np."), at: at}
	for !p.accept(")") {
		if len(call.args) > 0 && !p.accept(",") {
			fail(p.at, "a ')' is missing after the arguments of %s", name)
		}
		a := p.expression(0)
		if a.op == "column" && p.accept("=") {
			key := a.name
			a = p.expression(0)
			a.key = key
		}
		call.args = append(call.args, a)
	}
	return call
}
