package syntax

import "slices"

var assignments = []string{"=", "+=", "-=", "*=", "/=", ".*=", "./="}

// statement reads one statement; a declaration of several variables is several.
func (r *reader) statement() []Statement {
	t := r.peek()
	if r.declares() && !(t.text == "array" && r.ahead(1).text != "[") {
		return r.declaration()
	}
	if s := r.control(t); s != nil {
		return []Statement{s}
	}
	if r.accept(";") {
		return nil
	}
	return []Statement{r.simple()}
}

// one reads the body of a loop or branch.
func (r *reader) one() Statement {
	at := r.peek().Place
	if r.declares() {
		fail(at, "a variable that is declared here would be gone at once: put the statements in braces")
	}
	s := r.statement()
	if len(s) == 0 {
		return &Block{Place: at}
	}
	return s[0]
}

// arrayFirst reports whether the brace that a statement begins with is that of an array, as in {a, b} ~ multi_normal(…), and not of a block.
func (r *reader) arrayFirst() bool {
	for i, depth := 0, 0; r.ahead(i).kind != endOfText; i++ {
		switch t := r.ahead(i); {
		case t.kind != mark:
		case t.text == ";":
			return false
		case t.text == "{":
			depth++
		case t.text == "}":
			if depth--; depth == 0 {
				return r.ahead(i+1).text == "~"
			}
		}
	}
	return false
}

// control reads a statement that begins with a word or brace of the language, nil where there is none.
func (r *reader) control(t token) Statement {
	if t.kind == mark && t.text == "{" && !r.arrayFirst() {
		r.next++
		return r.rest(t.Place)
	}
	if t.kind != word {
		return nil
	}
	switch t.text {
	case "for":
		return r.loop()
	case "while":
		r.next++
		r.want("(", "'while'")
		s := &While{Place: t.Place, Cond: r.expression()}
		r.want(")", "the condition of 'while'")
		s.Body = r.one()
		return s
	case "if":
		r.next++
		r.want("(", "'if'")
		s := &If{Place: t.Place, Cond: r.expression()}
		r.want(")", "the condition of 'if'")
		s.Then = r.one()
		if r.accept("else") {
			s.Else = r.one()
		}
		return s
	case "else":
		fail(t.Place, "this 'else' has no 'if'")
	case "break", "continue":
		r.next++
		r.want(";", "'"+t.text+"'")
		return &Jump{Place: t.Place, Continue: t.text == "continue"}
	case "return":
		r.next++
		s := &Return{Place: t.Place}
		if !r.is(";") {
			s.Value = r.expression()
		}
		r.want(";", "what is returned")
		return s
	case "print", "reject", "fatal_error":
		r.next++
		r.want("(", "'"+t.text+"'")
		s := &Telling{Place: t.Place, What: t.text, Args: r.arguments(")")}
		r.want(";", "'"+t.text+"(…)'")
		return s
	case "profile":
		r.next++
		r.want("(", "'profile'")
		r.arguments(")")
		at := r.want("{", "'profile(…)'")
		return r.rest(at)
	case "target", "jacobian":
		if r.ahead(1).text == "+=" {
			r.next += 2
			s := &Increment{Place: t.Place, Jacobian: t.text == "jacobian", Value: r.expression()}
			r.want(";", "what is added to "+t.text)
			return s
		}
		if r.ahead(1).text == "=" {
			fail(t.Place, "%s can't be assigned to: add to it with %s += …", t.text, t.text)
		}
	case "increment_log_prob":
		fail(t.Place, "increment_log_prob(x) is written target += x")
	}
	return nil
}

func (r *reader) loop() Statement {
	s := &For{Place: r.take().Place}
	r.want("(", "'for'")
	s.Name = r.name("the loop's variable")
	r.want("in", "the loop's variable")
	s.From = r.expression()
	if r.accept(":") {
		s.To = r.expression()
	} else {
		s.From, s.In = nil, s.From
	}
	r.want(")", "what the loop goes through")
	s.Body = r.one()
	return s
}

// simple reads an assignment, a ~ statement or a call.
func (r *reader) simple() Statement {
	t, first := r.peek(), r.next
	x := r.expression()
	op := r.peek()
	if op.text == ";" {
		r.noArrow(first)
	}
	switch {
	case op.kind == mark && slices.Contains(assignments, op.text):
		r.next++
		s := &Assignment{Place: t.Place, To: target(x), Op: op.text[:len(op.text)-1], Value: r.expression()}
		r.want(";", "an assignment")
		return s
	case r.accept("~"):
		return r.tilde(t.Place, x)
	}
	call, ok := x.(*Call)
	if !ok {
		if op.text == ";" || op.kind == word {
			fail(t.Place, "this is an expression and no statement: it does nothing")
		}
		fail(op.Place, "%s can't stand here: a statement is an assignment x = …, x ~ …, target += … or a call", op)
	}
	r.want(";", "a call of "+call.Name)
	return &Do{Place: t.Place, Call: call}
}

// target returns what can be assigned to.
func target(x Expr) Expr {
	for e := x; ; {
		switch y := e.(type) {
		case *Name:
			return x
		case *Indexed:
			e = y.X
		case *Part:
			e = y.X
		case *Tupled:
			for _, z := range y.Elements {
				target(z)
			}
			return x
		default:
			fail(x.At(), "this can't be assigned to: on the left of = stands a variable, or elements of one")
		}
	}
}

func (r *reader) tilde(at Place, y Expr) Statement {
	s := &Tilde{Place: at, Y: y}
	t := r.take()
	if t.kind != word {
		fail(t.Place, "'~' is followed by a distribution, such as normal(0, 1), and here is %s", t)
	}
	s.Name = t.text
	r.want("(", "the distribution "+s.Name)
	s.Args = r.arguments(")")
	if r.is("T") && r.ahead(1).text == "[" {
		r.next += 2
		s.Truncated = true
		if !r.is(",") && !r.is("]") {
			s.Low = r.expression()
		}
		if r.accept(",") && !r.is("]") {
			s.High = r.expression()
		}
		r.want("]", "the bounds of T")
	}
	r.want(";", "the distribution "+s.Name+"(…)")
	return s
}

// noArrow fails where the expression that was read from a token on is an assignment of older programs: x <- y reads as x < -y.
func (r *reader) noArrow(first int) {
	for i, t := range r.tokens[first:r.next] {
		if next := r.tokens[first+i+1]; t.text == "<" && next.text == "-" && next.Column == t.Column+1 {
			fail(t.Place, "an assignment is written with =, no longer with <-")
		}
	}
}
