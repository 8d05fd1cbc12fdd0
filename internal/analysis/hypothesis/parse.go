package hypothesis

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/memo"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/text/spelling"
)

// parser evaluates one expression. Operators have R's precedence. Its methods panic with a failure, which whole recovers.
type parser struct {
	ctx   context.Context
	text  string
	at    int // in bytes
	known *parameters

	resolved []string // sentences on the names that the summary spells differently
}

type failure struct{ err error }

// fail reports a mistake with a caret under its position.
func (p *parser) fail(at int, format string, args ...any) {
	caret := strings.Repeat(" ", screen.Width(screen.Printable(p.text[:at]))) + "^"
	panic(failure{fitted.Invalid(fmt.Errorf("%s\n  %s\n  %s", screen.Printable(fmt.Sprintf(format, args...)), screen.Printable(p.text), caret))})
}

func (p *parser) whole() (v value, err error) {
	defer func() {
		r := recover()
		if f, ok := r.(failure); ok {
			err = f.err
		} else if r != nil {
			panic(r)
		}
	}()
	if v = p.or(); p.rest() != "" {
		p.fail(p.at, "expected an operator, such as + or >")
	}
	return v, nil
}

// rest skips spaces and returns the text that is left.
func (p *parser) rest() string {
	rest := strings.TrimLeftFunc(p.text[p.at:], unicode.IsSpace)
	p.at = len(p.text) - len(rest)
	return rest
}

// accept consumes the first of some tokens that comes next, and returns it in its usual spelling; "" if none does.
func (p *parser) accept(tokens ...string) string {
	for _, token := range tokens {
		if strings.HasPrefix(p.rest(), token) {
			p.at += len(token)
			return cmp.Or(synonyms[token], token)
		}
	}
	return ""
}

// operate applies the operator at a position.
func (p *parser) operate(at int, op string, a, b value) value {
	if m, n := len(a.elements), len(b.elements); m != n && m != 1 && n != 1 {
		p.fail(at, "the left side of %s has %d elements and the right side %d: name single elements", op, m, n)
	}
	connective := op == "&" || op == "|"
	if connective && !(a.logical && b.logical) {
		p.fail(at, "%s joins two comparisons, as in a > 0 %[1]s b > 0", op)
	}
	out := combine(a, b, operators[op])
	out.logical = connective
	return out
}

// chain parses operands with left-associative operators between them.
func (p *parser) chain(operand func() value, tokens ...string) value {
	v := operand()
	for op := p.accept(tokens...); op != ""; op = p.accept(tokens...) {
		at := p.at - 1
		v = p.operate(at, op, v, operand())
	}
	return v
}

func (p *parser) or() value      { return p.chain(p.and, "||", "|") }
func (p *parser) and() value     { return p.chain(p.not, "&&", "&") }
func (p *parser) sum() value     { return p.chain(p.product, "+", "-") }
func (p *parser) product() value { return p.chain(p.signed, "*", "/") }

func (p *parser) not() value {
	if p.accept("!") == "" {
		return p.comparison()
	}
	at := p.at - 1
	v := p.not()
	if !v.logical {
		p.fail(at, "! negates a comparison, as in !(a > 0)")
	}
	v = v.apply(func(x float64) float64 { return 1 - x })
	v.logical = true
	return v
}

// comparison parses a sum or a chain of comparisons. As in Python, a < b < c means a < b & b < c; it is about b.
func (p *parser) comparison() value {
	sides, out := []value{p.sum()}, value{}
	for {
		op := p.accept("<=", ">=", "==", "!=", "<", ">", "=")
		if op == "" {
			break
		}
		at, left := p.at-1, sides[len(sides)-1]
		right := p.sum()
		link := p.operate(at, op, left, right)
		if link.logical = true; len(sides) == 1 {
			out = link
			out.estimate, out.difference, out.equality = combine(left, right, operators["-"]).elements, true, op == "="
		} else if out = p.operate(at, "&", out, link); len(sides) == 2 {
			out.estimate = left.elements
		}
		sides = append(sides, right)
	}
	if len(sides) == 1 {
		return sides[0]
	}
	return out
}

func (p *parser) signed() value {
	switch p.accept("-", "+") {
	case "-":
		return p.signed().apply(func(x float64) float64 { return -x })
	case "+":
		return p.signed()
	}
	v := p.operand()
	if p.accept("**", "^") != "" {
		at := p.at - 1
		return p.operate(at, "^", v, p.signed())
	}
	return v
}

var (
	numberPattern = memo.Regexp(`^(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?`)
	wordPattern   = memo.Regexp(`^[\pL\pM\pN_.]+`)
)

func (p *parser) operand() value {
	rest := p.rest()
	at, word, number := p.at, wordPattern().FindString(rest), numberPattern().FindString(rest)
	// The longest name wins, so that a coefficient such as log(x) or x:z needs no quoting.
	name := p.known.longest(rest)
	called := word != "" && strings.HasPrefix(strings.TrimSpace(rest[len(word):]), "(")
	switch {
	case strings.HasPrefix(rest, "`"):
		quoted, _, closed := strings.Cut(rest[1:], "`")
		if !closed {
			p.fail(at, "this ` is not closed")
		}
		if name = p.known.longest(quoted); name == "" || name != quoted && quoted[len(name)] != '[' {
			p.unknown(at, quoted)
		}
		if p.at += len(quoted) + 2; name != quoted {
			v, _ := p.element(at, name, quoted[len(name):])
			return v
		}
		return p.parameter(at, name)
	case called && len(name) <= len(word):
		p.at += len(word)
		return p.call(at, word)
	case len(name) > len(number):
		p.at += len(name)
		return p.parameter(at, name)
	case number != "":
		x, _ := strconv.ParseFloat(number, 64) // out of range it is infinite
		p.at += len(number)
		return p.known.constant(x)
	case word == "pi":
		p.at += len(word)
		return p.known.constant(math.Pi)
	case word != "":
		p.unknown(at, word)
	case p.accept("(") == "":
		p.fail(at, "expected a parameter, a number or a function")
	}
	v := p.or()
	p.close(at)
	return v
}

func (p *parser) close(opened int) {
	if p.rest() == "" {
		p.fail(opened, "this ( is not closed")
	} else if p.accept(")") == "" {
		p.fail(p.at, "expected an operator or )")
	}
}

func (p *parser) unknown(at int, name string) {
	sites := p.known.siteNames()
	p.fail(at, "the run has no parameter %q%s (parameters: %s)", name, spelling.DidYouMean(name, sites), phrase.Names(sites))
}

func (p *parser) call(at int, name string) value {
	if all := functionNames(); !slices.Contains(all, name) {
		p.fail(at, "there is no function %s%s (functions: %s)", name, spelling.DidYouMean(name, all), strings.Join(all, ", "))
	}
	p.accept("(")
	opened := p.at - 1
	args := []value{p.or()}
	for p.accept(",") != "" {
		args = append(args, p.or())
	}
	if p.close(opened); reductions[name] != nil {
		return reduce(args, reductions[name])
	}
	if len(args) > 1 {
		p.fail(at, "%s takes one argument", name)
	}
	return args[0].apply(elementwise[name])
}

// parameter returns the draws of a name that was just consumed, or of the element that follows it in brackets.
func (p *parser) parameter(at int, name string) value {
	if strings.HasPrefix(p.text[p.at:], "[") {
		v, length := p.element(at, name, p.text[p.at:])
		p.at += length
		return v
	}
	ref := p.known.names[name]
	if n := ref.site.Size(); ref.element < 0 && (n == 0 || n > maxElements) {
		p.fail(at, "%s has %d elements: an expression takes from 1 to %d of a site at once", name, n, maxElements)
	}
	return p.read(name, ref)
}

// element returns the draws of the element whose index begins text, and the length of that index.
func (p *parser) element(at int, name, text string) (value, int) {
	ref := p.known.names[name]
	element, length := p.known.element(ref.site, text)
	if element == referenceElement && ref.element < 0 {
		p.resolved = append(p.resolved, name+text[:length]+" is the reference level, whose coefficient is 0.")
		return p.known.constant(0), length
	}
	if element < 0 || ref.element >= 0 {
		index, _, _ := strings.Cut(text, "]")
		labels := store.Labels(*ref.site)
		p.fail(at, "%s has no element %s]%s (elements: %s)", name, index, spelling.DidYouMean(ref.site.Name+index+"]", labels), phrase.Names(labels))
	}
	return p.read(name+text[:length], reference{ref.site, element}), length
}

// read returns the draws of a parameter, which the expression names as written.
func (p *parser) read(written string, ref reference) value {
	if name := ref.String(); name != written {
		p.resolved = append(p.resolved, written+" is "+name+".")
	}
	v, err := p.known.read(p.ctx, ref)
	if err != nil {
		panic(failure{err})
	}
	return v
}
