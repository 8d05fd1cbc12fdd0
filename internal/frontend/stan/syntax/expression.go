package syntax

import (
	"slices"
	"strconv"
)

// precedence lists the binary operators from lowest to highest precedence. All are left-associative.
var precedence = [][]string{
	{"||"}, {"&&"}, {"==", "!="}, {"<", "<=", ">", ">="}, {"+", "-"}, {"*", "/", "%", ".*", "./"}, {"%/%", "\\"},
}

// expression parses a complete expression.
func (p *parser) expression() Expr {
	at := p.peek().Pos
	cond := p.binary(0)
	if !p.accept("?") {
		return cond
	}
	defer p.nest()()
	c := &Ternary{expr: expr{Pos: at}, Cond: cond, Then: p.expression()}
	p.expect(":", "what a condition chooses first")
	c.Else = p.expression()
	return c
}

func (p *parser) binary(level int) Expr {
	if level == len(precedence) {
		return p.prefix()
	}
	at := p.peek().Pos
	x := p.binary(level + 1)
	for {
		op := p.peek()
		if op.kind != tokPunct || !slices.Contains(precedence[level], op.text) || p.inBounds && (level == 2 || level == 3) {
			return x
		}
		p.next++
		x = &Binary{expr: expr{Pos: at}, Op: op.text, X: x, Y: p.binary(level + 1)}
	}
}

func (p *parser) prefix() Expr {
	defer p.nest()()
	t := p.peek()
	if t.kind == tokPunct && (t.text == "-" || t.text == "+" || t.text == "!") {
		p.next++
		return &Unary{expr: expr{Pos: t.Pos}, Op: t.text, X: p.prefix()}
	}
	return p.power()
}

// power parses x ^ y, which is right-associative and binds more tightly than a prefix operator.
func (p *parser) power() Expr {
	at := p.peek().Pos
	x := p.postfix()
	if op := p.peek(); op.kind == tokPunct && (op.text == "^" || op.text == ".^") {
		p.next++
		return &Binary{expr: expr{Pos: at}, Op: op.text, X: x, Y: p.prefix()}
	}
	return x
}

func (p *parser) postfix() Expr {
	at := p.peek().Pos
	x := p.primary()
	for {
		t := p.peek()
		if t.kind != tokPunct {
			return x
		}
		switch t.text {
		case "'":
			p.next++
			x = &Transpose{expr: expr{Pos: at}, X: x}
		case "[":
			p.next++
			x = &Indexed{expr: expr{Pos: at}, X: x, Indices: p.indices()}
		case ".":
			p.next++
			n := p.take()
			i, err := strconv.Atoi(n.text)
			if err != nil || i < 1 {
				fail(n.Pos, "a part of a tuple has a number from 1 on: t.1")
			}
			x = &TupleProjection{expr: expr{Pos: at}, X: x, Index: i}
		default:
			return x
		}
	}
}

// inBrackets calls read with inBounds cleared, since > is a comparison again between brackets.
func inBrackets[T any](p *parser, read func() T) T {
	within := p.inBounds
	p.inBounds = false
	defer func() { p.inBounds = within }()
	return read()
}

func (p *parser) indices() []Index {
	return inBrackets(p, func() []Index {
		var out []Index
		for {
			i := Index{Pos: p.peek().Pos}
			if !p.is(",") && !p.is("]") && !p.is(":") {
				i.Expr = p.expression()
			}
			if p.accept(":") {
				i.Range, i.From, i.Expr = true, i.Expr, nil
				if !p.is(",") && !p.is("]") {
					i.To = p.expression()
				}
			} else if i.Expr == nil {
				i.Range = true
			}
			out = append(out, i)
			if p.accept("]") {
				return out
			}
			p.expect(",", "an index")
		}
	})
}

// arguments parses a comma-separated list up to the token end.
func (p *parser) arguments(end string) []Expr {
	return inBrackets(p, func() []Expr {
		var out []Expr
		for !p.accept(end) {
			if len(out) > 0 {
				p.expect(",", "an argument")
			}
			out = append(out, p.expression())
		}
		return out
	})
}

func (p *parser) primary() Expr {
	t := p.take()
	at := expr{Pos: t.Pos}
	switch t.kind {
	case tokInt, tokReal:
		x, err := strconv.ParseFloat(t.text, 64)
		if err != nil || t.kind == tokInt && x > 1<<31-1 {
			fail(t.Pos, "%s is too large", t)
		}
		return &Number{at, x, t.kind == tokInt}
	case tokImaginary:
		x, err := strconv.ParseFloat(t.text, 64)
		if err != nil {
			fail(t.Pos, "%s is too large", t)
		}
		return &Imaginary{at, x}
	case tokString:
		return &String{at, t.text}
	case tokIdent:
		if p.accept("(") {
			return p.call(t)
		}
		if slices.Contains(keywords, t.text) {
			fail(t.Pos, "%s can't stand in an expression", t)
		}
		return &Variable{at, t.text}
	case tokPunct:
		switch t.text {
		case "(":
			first := inBrackets(p, p.expression)
			if p.accept(")") {
				return first
			}
			if !p.is(",") {
				p.expect(")", "an expression")
			}
			p.next++
			return &TupleExpr{at, append([]Expr{first}, p.arguments(")")...)} // (x,) is a 1-tuple
		case "{":
			return &ArrayExpr{at, p.arguments("}")}
		case "[":
			return &RowVectorExpr{at, p.arguments("]")}
		}
	}
	fail(t.Pos, "here should be an expression, not %s", t)
	return nil
}

// call parses the arguments of a function. In a density, a vertical bar follows the first.
func (p *parser) call(name token) Expr {
	c := &Call{expr: expr{Pos: name.Pos}, Name: name.text}
	if name.text != "target" && slices.Contains(keywords, name.text) {
		fail(name.Pos, "%s is no function", name)
	}
	c.Args = inBrackets(p, func() []Expr {
		var out []Expr
		for !p.accept(")") {
			switch {
			case len(out) == 1 && p.accept("|"):
				c.Conditional = true
			case len(out) > 0:
				if p.peek().kind == tokEOF || p.is(";") || p.is("}") {
					p.missing(")", "the arguments of "+c.Name)
				}
				p.expect(",", "an argument of "+c.Name)
			}
			if c.Conditional && p.accept(")") { // std_normal_lpdf(x |)
				return out
			}
			out = append(out, p.expression())
		}
		return out
	})
	return c
}
