package syntax

import (
	"slices"
	"strconv"
)

// levels are the operators between two expressions, those that bind least first. All go from the left.
var levels = [][]string{
	{"||"}, {"&&"}, {"==", "!="}, {"<", "<=", ">", ">="}, {"+", "-"}, {"*", "/", "%", ".*", "./"}, {"%/%", "\\"},
}

// expression reads an expression, whatever binds it.
func (r *reader) expression() Expr {
	at := r.peek().Place
	cond := r.binary(0)
	if !r.accept("?") {
		return cond
	}
	c := &Choice{expr: expr{Place: at}, Cond: cond, Then: r.expression()}
	r.want(":", "what a condition chooses first")
	c.Else = r.expression()
	return c
}

func (r *reader) binary(level int) Expr {
	if level == len(levels) {
		return r.prefix()
	}
	at := r.peek().Place
	x := r.binary(level + 1)
	for {
		op := r.peek()
		if op.kind != mark || !slices.Contains(levels[level], op.text) || r.within && (level == 2 || level == 3) {
			return x
		}
		r.next++
		x = &Binary{expr: expr{Place: at}, Op: op.text, X: x, Y: r.binary(level + 1)}
	}
}

func (r *reader) prefix() Expr {
	t := r.peek()
	if t.kind == mark && (t.text == "-" || t.text == "+" || t.text == "!") {
		r.next++
		return &Unary{expr: expr{Place: t.Place}, Op: t.text, X: r.prefix()}
	}
	return r.power()
}

// power reads x ^ y, which goes from the right and binds more than a sign before it.
func (r *reader) power() Expr {
	at := r.peek().Place
	x := r.postfix()
	if op := r.peek(); op.kind == mark && (op.text == "^" || op.text == ".^") {
		r.next++
		return &Binary{expr: expr{Place: at}, Op: op.text, X: x, Y: r.prefix()}
	}
	return x
}

func (r *reader) postfix() Expr {
	at := r.peek().Place
	x := r.primary()
	for {
		t := r.peek()
		if t.kind != mark {
			return x
		}
		switch t.text {
		case "'":
			r.next++
			x = &Transposed{expr: expr{Place: at}, X: x}
		case "[":
			r.next++
			x = &Indexed{expr: expr{Place: at}, X: x, By: r.indices()}
		case ".":
			r.next++
			n := r.take()
			i, err := strconv.Atoi(n.text)
			if err != nil || i < 1 {
				fail(n.Place, "a part of a tuple has a number from 1 on: t.1")
			}
			x = &Part{expr: expr{Place: at}, X: x, Index: i}
		default:
			return x
		}
	}
}

// open reads with what was open before set aside: between brackets > compares again.
func open[T any](r *reader, read func() T) T {
	within := r.within
	r.within = false
	defer func() { r.within = within }()
	return read()
}

func (r *reader) indices() []Index {
	return open(r, func() []Index {
		var out []Index
		for {
			i := Index{Place: r.peek().Place}
			if !r.is(",") && !r.is("]") && !r.is(":") {
				i.One = r.expression()
			}
			if r.accept(":") {
				i.Range, i.From, i.One = true, i.One, nil
				if !r.is(",") && !r.is("]") {
					i.To = r.expression()
				}
			} else if i.One == nil {
				i.Range = true
			}
			out = append(out, i)
			if r.accept("]") {
				return out
			}
			r.want(",", "an index")
		}
	})
}

// arguments reads expressions up to what ends them.
func (r *reader) arguments(end string) []Expr {
	return open(r, func() []Expr {
		var out []Expr
		for !r.accept(end) {
			if len(out) > 0 {
				r.want(",", "an argument")
			}
			out = append(out, r.expression())
		}
		return out
	})
}

func (r *reader) primary() Expr {
	t := r.take()
	at := expr{Place: t.Place}
	switch t.kind {
	case whole, fraction:
		x, err := strconv.ParseFloat(t.text, 64)
		if err != nil || t.kind == whole && x > 1<<31-1 {
			fail(t.Place, "%s is too large", t)
		}
		return &Number{at, x, t.kind == whole}
	case imaginary:
		x, err := strconv.ParseFloat(t.text, 64)
		if err != nil {
			fail(t.Place, "%s is too large", t)
		}
		return &Imaginary{at, x}
	case quoted:
		return &String{at, t.text}
	case word:
		if r.accept("(") {
			return r.call(t)
		}
		if slices.Contains(keywords, t.text) {
			fail(t.Place, "%s can't stand in an expression", t)
		}
		return &Name{at, t.text}
	case mark:
		switch t.text {
		case "(":
			first := open(r, r.expression)
			if r.accept(")") {
				return first
			}
			if !r.is(",") {
				r.want(")", "an expression")
			}
			r.next++
			return &Tupled{at, append([]Expr{first}, r.arguments(")")...)} // (x,) has one part
		case "{":
			return &Array{at, r.arguments("}")}
		case "[":
			return &Row{at, r.arguments("]")}
		}
	}
	fail(t.Place, "here should be an expression, not %s", t)
	return nil
}

// call reads the arguments of a function. A density has a bar after the first.
func (r *reader) call(name token) Expr {
	c := &Call{expr: expr{Place: name.Place}, Name: name.text}
	if name.text != "target" && slices.Contains(keywords, name.text) {
		fail(name.Place, "%s is no function", name)
	}
	c.Args = open(r, func() []Expr {
		var out []Expr
		for !r.accept(")") {
			switch {
			case len(out) == 1 && r.accept("|"):
				c.Bar = true
			case len(out) > 0:
				if r.peek().kind == endOfText || r.is(";") || r.is("}") {
					r.missing(")", "the arguments of "+c.Name)
				}
				r.want(",", "an argument of "+c.Name)
			}
			if c.Bar && r.accept(")") { // std_normal_lpdf(x |)
				return out
			}
			out = append(out, r.expression())
		}
		return out
	})
	return c
}
