package formula

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// program is the body of the generated model function: a list of statements.
type program struct {
	body    []stmt
	idents  map[string]bool // the Go identifiers in use
	defined map[string]expr // variables of common subexpressions, by their source
	globals []string        // the declarations of package-level variables that the body uses, as Go source
}

// stmt is one line of a program. Without a value it is a comment or a blank line.
type stmt struct {
	target   string // the variable that is assigned; "" discards the value
	declares bool   // := rather than =
	value    expr
	comment  string
}

// String returns the statement as Go source.
func (s stmt) String() string {
	var parts []string
	switch {
	case s.declares:
		parts = []string{s.target, ":="}
	case s.target != "":
		parts = []string{s.target, "="}
	}
	if s.value != nil {
		parts = append(parts, s.value.String())
	}
	if s.comment != "" {
		parts = append(parts, "//", oneLine(s.comment))
	}
	return strings.Join(parts, " ")
}

// source returns the program as Go source.
func (p *program) source() string {
	lines := make([]string, len(p.body))
	for i, s := range p.body {
		lines[i] = s.String()
	}
	return strings.Join(lines, "\n")
}

// run executes statements in order.
func (s *scope) run(body []stmt) {
	for _, line := range body {
		if line.value != nil {
			s.variables[line.target] = line.value.eval(s)
		}
	}
}

// emit appends a statement that discards its value.
func (p *program) emit(e expr) { p.body = append(p.body, stmt{value: e}) }

// define appends the declaration of a new variable, named after hint, and returns the variable.
func (p *program) define(hint string, e expr) variable {
	v := variable{p.ident(hint), e.goType()}
	p.body = append(p.body, stmt{target: v.name, declares: true, value: e})
	return v
}

// defineOnce is define with common subexpression elimination.
func (p *program) defineOnce(hint string, e expr) expr {
	key := e.String()
	if p.defined[key] == nil {
		p.defined[key] = p.define(hint, e)
	}
	return p.defined[key]
}

// update appends v = v.op(operand).
func (p *program) update(v variable, op string, operand expr) {
	p.body = append(p.body, stmt{target: v.name, value: method(v, op, operand)})
}

func (p *program) blankLine() { p.body = append(p.body, stmt{}) }

// comment starts a new paragraph with a comment.
func (p *program) comment(format string, args ...any) {
	if len(p.body) > 0 {
		p.blankLine()
	}
	p.body = append(p.body, stmt{comment: fmt.Sprintf(format, args...)})
}

// oneLine replaces the characters that cannot appear in a line comment with spaces.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text)
}

// reserved lists the identifiers of the generated file and Go's keywords.
const reserved = "c d dist drey gmrf gp model regress tensor nil true false float64 main Model Rows " +
	"break case chan const continue default defer else fallthrough for func go goto if import interface map " +
	"package range return select struct switch type var"

// ident returns an unused variable name derived from text.
func (p *program) ident(text string) string {
	name := camel(text)
	if first := []rune(name + "0")[0]; unicode.IsLetter(first) {
		name = string(unicode.ToLower(first)) + name[len(string(first)):]
	} else {
		name = "b" + name
	}
	return p.uniqueName(name)
}

// exported is like ident, but returns an exported name, for a struct field.
func (p *program) exported(text string) string {
	name := camel(text)
	if name == "" || !unicode.IsUpper([]rune(name)[0]) {
		name = "X" + name
	}
	return p.uniqueName(name)
}

func (p *program) uniqueName(name string) string {
	out := name
	for n := 2; p.idents[out] || slices.Contains(strings.Fields(reserved), out); n++ {
		out = name + strconv.Itoa(n)
	}
	p.idents[out] = true
	return out
}

// camel joins the words of text in upper camel case.
func camel(text string) string {
	var b strings.Builder
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		letters := []rune(word)
		b.WriteString(string(unicode.ToUpper(letters[0])) + string(letters[1:]))
	}
	return b.String()
}
