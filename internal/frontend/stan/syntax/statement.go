package syntax

import "slices"

var assignments = []string{"=", "+=", "-=", "*=", "/=", ".*=", "./="}

// statement parses one statement. A declaration of several variables yields one statement for each.
func (p *parser) statement() []Statement {
	defer p.nest()()
	list := p.uncheckedStatement()
	for _, s := range list {
		checkHeights(s)
	}
	return list
}

func (p *parser) uncheckedStatement() []Statement {
	t := p.peek()
	if p.atDeclaration() && !(t.text == "array" && p.lookahead(1).text != "[") {
		return p.declaration()
	}
	if s := p.control(t); s != nil {
		return []Statement{s}
	}
	if p.accept(";") {
		return nil
	}
	return []Statement{p.simple()}
}

// body parses the body of a loop or branch.
func (p *parser) body() Statement {
	at := p.peek().Pos
	if p.atDeclaration() {
		fail(at, "a variable that is declared here would be gone at once: put the statements in braces")
	}
	s := p.statement()
	if len(s) == 0 {
		return &Block{Pos: at}
	}
	return s[0]
}

// atArrayExpr reports whether a statement's opening brace begins an array expression, as in {a, b} ~ multi_normal(…),
// rather than a block.
func (p *parser) atArrayExpr() bool {
	for i, depth := 0, 0; p.lookahead(i).kind != tokEOF; i++ {
		switch t := p.lookahead(i); {
		case t.kind != tokPunct:
		case t.text == ";", depth > maxNesting:
			return false
		case t.text == "{":
			depth++
		case t.text == "}":
			if depth--; depth == 0 {
				return p.lookahead(i+1).text == "~"
			}
		}
	}
	return false
}

// control parses a statement that begins with a keyword or a brace. It returns nil for any other.
func (p *parser) control(t token) Statement {
	if t.kind == tokPunct && t.text == "{" && !p.atArrayExpr() {
		p.next++
		return p.blockBody(t.Pos)
	}
	if t.kind != tokIdent {
		return nil
	}
	switch t.text {
	case "for":
		return p.forLoop()
	case "while":
		p.next++
		p.expect("(", "'while'")
		s := &While{Pos: t.Pos, Cond: p.expression()}
		p.expect(")", "the condition of 'while'")
		s.Body = p.body()
		return s
	case "if":
		p.next++
		p.expect("(", "'if'")
		s := &If{Pos: t.Pos, Cond: p.expression()}
		p.expect(")", "the condition of 'if'")
		s.Then = p.body()
		if p.accept("else") {
			s.Else = p.body()
		}
		return s
	case "else":
		fail(t.Pos, "this 'else' has no 'if'")
	case "break", "continue":
		p.next++
		p.expect(";", "'"+t.text+"'")
		return &BreakOrContinue{Pos: t.Pos, Continue: t.text == "continue"}
	case "return":
		p.next++
		s := &Return{Pos: t.Pos}
		if !p.is(";") {
			s.Value = p.expression()
		}
		p.expect(";", "what is returned")
		return s
	case "print", "reject", "fatal_error":
		p.next++
		p.expect("(", "'"+t.text+"'")
		s := &PrintStmt{Pos: t.Pos, Keyword: t.text, Args: p.arguments(")")}
		p.expect(";", "'"+t.text+"(…)'")
		return s
	case "profile":
		return p.profile()
	case "target", "jacobian":
		if p.lookahead(1).text == "+=" {
			p.next += 2
			s := &TargetIncrement{Pos: t.Pos, Jacobian: t.text == "jacobian", Value: p.expression()}
			p.expect(";", "what is added to "+t.text)
			return s
		}
		if p.lookahead(1).text == "=" {
			fail(t.Pos, "%s can't be assigned to: add to it with %s += …", t.text, t.text)
		}
	case "increment_log_prob":
		fail(t.Pos, "increment_log_prob(x) is written target += x")
	}
	return nil
}

func (p *parser) profile() Statement {
	p.next++
	p.expect("(", "'profile'")
	args := p.arguments(")")
	b := p.blockBody(p.expect("{", "'profile(…)'"))
	if len(args) > 0 {
		if name, ok := args[0].(*String); ok {
			b.Profile = name.Value
		}
	}
	return b
}

func (p *parser) forLoop() Statement {
	s := &For{Pos: p.take().Pos}
	p.expect("(", "'for'")
	s.Name = p.name("the loop's variable")
	p.expect("in", "the loop's variable")
	s.From = p.expression()
	if p.accept(":") {
		s.To = p.expression()
	} else {
		s.From, s.In = nil, s.From
	}
	p.expect(")", "what the loop goes through")
	s.Body = p.body()
	return s
}

// simple parses an assignment, a distribution statement (~) or a call.
func (p *parser) simple() Statement {
	t, first := p.peek(), p.next
	x := p.expression()
	op := p.peek()
	if op.text == ";" {
		p.rejectArrowAssignment(first)
	}
	switch {
	case op.kind == tokPunct && slices.Contains(assignments, op.text):
		p.next++
		s := &Assignment{Pos: t.Pos, LHS: lvalue(x), Op: op.text[:len(op.text)-1], Value: p.expression()}
		p.expect(";", "an assignment")
		return s
	case p.accept("~"):
		return p.tilde(t.Pos, x)
	}
	call, ok := x.(*Call)
	if !ok {
		if op.text == ";" || op.kind == tokIdent {
			fail(t.Pos, "this is an expression and no statement: it does nothing")
		}
		fail(op.Pos, "%s can't stand here: a statement is an assignment x = …, x ~ …, target += … or a call", op)
	}
	p.expect(";", "a call of "+call.Name)
	return &CallStmt{Pos: t.Pos, Call: call}
}

// lvalue returns x after checking that it can be assigned to.
func lvalue(x Expr) Expr {
	for e := x; ; {
		switch y := e.(type) {
		case *Variable:
			return x
		case *Indexed:
			e = y.X
		case *TupleProjection:
			e = y.X
		case *TupleExpr:
			for _, z := range y.Elements {
				lvalue(z)
			}
			return x
		default:
			fail(x.Position(), "this can't be assigned to: on the left of = stands a variable, or elements of one")
		}
	}
}

func (p *parser) tilde(at Pos, y Expr) Statement {
	s := &Tilde{Pos: at, Variate: y}
	t := p.take()
	if t.kind != tokIdent {
		fail(t.Pos, "'~' is followed by a distribution, such as normal(0, 1), and here is %s", t)
	}
	s.Name = t.text
	p.expect("(", "the distribution "+s.Name)
	s.Args = p.arguments(")")
	if p.is("T") && p.lookahead(1).text == "[" {
		p.next += 2
		s.Truncated = true
		if !p.is(",") && !p.is("]") {
			s.Lower = p.expression()
		}
		if p.accept(",") && !p.is("]") {
			s.Upper = p.expression()
		}
		p.expect("]", "the bounds of T")
	}
	p.expect(";", "the distribution "+s.Name+"(…)")
	return s
}

// rejectArrowAssignment fails if the tokens from first on are an old-style assignment: x <- y parses as x < -y.
func (p *parser) rejectArrowAssignment(first int) {
	for i, t := range p.tokens[first:p.next] {
		if next := p.tokens[first+i+1]; t.text == "<" && next.text == "-" && next.Column == t.Column+1 {
			fail(t.Pos, "an assignment is written with =, no longer with <-")
		}
	}
}
