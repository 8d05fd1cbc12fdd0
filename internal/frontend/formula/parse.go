package formula

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// node is an expression of a formula: a column, a number, a text, or an operator or function of others.
type node struct {
	op            string // "column", "number", "text", "call", or an operator
	name          string // of a column or function; the text
	value         float64
	args          []*node
	key           string // of an argument that is given by its name: df in df = 4
	at            int    // where it begins, in characters
	parenthesised bool
}

// String writes the expression as the output names it.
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

// operand is String with the brackets that it had.
func (n *node) operand() string {
	if n.parenthesised {
		return "(" + n.String() + ")"
	}
	return n.String()
}

// isCall reports whether n is a call of one of some functions.
func (n *node) isCall(names ...string) bool { return n.op == "call" && slices.Contains(names, n.name) }

// formulaError is an error at a place of a formula, or at none: -1.
type formulaError struct {
	at      int
	message string
}

func fail(at int, format string, args ...any) { panic(&formulaError{at, fmt.Sprintf(format, args...)}) }

// parser reads a part of a formula's text, up to the end of text. Mistakes are panics with a *mistake.
type parser struct {
	text  []rune
	at    int
	depth int
}

// maxDepth is how many brackets and signs may stand around a term: no formula has as many, and the stack has room for them.
const maxDepth = 200

// precedence are the operators between two expressions, those that bind least first.
var precedence = [][]string{{"||", "|"}, {"&"}, {"==", "!=", "<=", ">=", "<", ">"}, {"+", "-"}, {"*", "/"}, {"%in%"}, {":"}}

func (p *parser) space() {
	for p.at < len(p.text) && unicode.IsSpace(p.text[p.at]) {
		p.at++
	}
}

// accept takes an operator or bracket if it is next.
func (p *parser) accept(text string) bool {
	p.space()
	if string(p.text[p.at:min(len(p.text), p.at+len(text))]) != text {
		return false
	}
	p.at += len(text)
	return true
}

// parseAll reads an expression that goes to the end.
func (p *parser) parseAll(hint string) *node {
	n := p.expression(0)
	if p.space(); p.at < len(p.text) {
		fail(p.at, "%q can't stand here: %s", string(p.text[p.at]), hint)
	}
	return n
}

// expression reads an expression whose operators bind at least as much as those of a level.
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
		fail(at, "there are more than %d brackets around this", maxDepth)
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
			fail(p.at, "a ')' is missing for a '(' before")
		}
		x.parenthesised = true
		return x
	case c == '`' || c == '"' || c == '\'':
		end := slices.Index(p.text[at+1:], c)
		if end < 0 {
			fail(at, "a second %c is missing", c)
		}
		p.at += end + 2
		if c == '`' {
			return &node{op: "column", name: string(p.text[at+1 : p.at-1]), at: at}
		}
		return &node{op: "text", name: string(p.text[at+1 : p.at-1]), at: at}
	case unicode.IsDigit(c) || c == '.' && at+1 < len(p.text) && unicode.IsDigit(p.text[at+1]):
		return p.number()
	case c == '.':
		fail(at, "name the columns in the place of the dot: a + b + c")
	case !unicode.IsLetter(c) && c != '_':
		fail(at, "%q can't stand here: a term is a column, a function of one, or (… | group)", string(c))
	}
	return p.nameOrCall()
}

func (p *parser) number() *node {
	at := p.at
	digits := regexp.MustCompile(`^[\d.]*([eE][-+]?\d+)?`).FindString(string(p.text[at:]))
	p.at += len(digits)
	x, err := strconv.ParseFloat(digits, 64)
	if err != nil {
		fail(at, "%s is no number", string(p.text[at:max(p.at, at+1)]))
	}
	return &node{op: "number", value: x, at: at}
}

// nameOrCall reads a column, or a function with its arguments.
func (p *parser) nameOrCall() *node {
	at := p.at
	for p.at < len(p.text) && (unicode.IsLetter(p.text[p.at]) || unicode.IsDigit(p.text[p.at]) || strings.ContainsRune("_.", p.text[p.at])) {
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
