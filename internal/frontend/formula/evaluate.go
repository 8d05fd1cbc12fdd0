package formula

import (
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/pkg/model"
)

// Formulas are written in a small part of Go: a line is a call or an assignment of one, and arguments are calls, variables, fields of d, numbers, texts and
// slices of numbers. What else Go has is a mistake of this package, and a panic. go/parser would add ten packages to every user's program.

// expression is a constant, a name, or a field or call of another expression.
type expression struct {
	constant any
	name     string
	of       *expression // what stands before the dot
	args     []*expression
	call     bool
}

// assignment is a line. Its variable is "" where the value is not kept.
type assignment struct {
	variable string
	value    *expression
}

// statementsOf reads the body of a function.
func statementsOf(body string) (all []assignment) {
	for line := range strings.Lines(body) {
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "//") {
			continue
		}
		var a assignment
		if words := strings.SplitN(line, " ", 3); len(words) == 3 && (words[1] == ":=" || words[1] == "=") && !strings.Contains(words[0], "(") {
			a.variable, line = words[0], words[2]
		}
		a.value = expressionOf(line)
		all = append(all, a)
	}
	return all
}

func expressionOf(code string) *expression {
	r := reader{code}
	e := r.expression()
	if r.rest != "" && !r.accept(" //") {
		panic("formula: " + r.rest + " is left of " + code)
	}
	return e
}

// reader has what is not read yet.
type reader struct{ rest string }

func (r *reader) accept(text string) (ok bool) {
	r.rest, ok = strings.CutPrefix(r.rest, text)
	return ok
}

// until reads up to one of some characters, or to the end.
func (r *reader) until(ends string) (word string) {
	end := strings.IndexAny(r.rest+ends, ends)
	if end == 0 {
		panic("formula: a word is missing before " + r.rest)
	}
	word, r.rest = r.rest[:end], r.rest[end:]
	return word
}

func (r *reader) expression() *expression {
	if text, err := strconv.QuotedPrefix(r.rest); err == nil {
		r.rest = r.rest[len(text):]
		text, _ = strconv.Unquote(text) // which QuotedPrefix has tried
		return &expression{constant: text}
	}
	if r.accept("[]float64{") {
		var numbers []float64
		for ; !r.accept("}"); r.accept(", ") {
			numbers = append(numbers, r.float(r.until(",}")))
		}
		return &expression{constant: numbers}
	}
	if strings.IndexAny(r.rest, "-0123456789") == 0 { // in the type that Go gives it
		text := r.until(",) ")
		if n, err := strconv.Atoi(text); err == nil {
			return &expression{constant: n}
		}
		return &expression{constant: r.float(text)}
	}
	e := &expression{name: r.until(".(,) ")}
	for r.accept(".") {
		e = &expression{of: e, name: r.until(".(,) ")}
		for e.call = r.accept("("); e.call && !r.accept(")"); r.accept(", ") {
			e.args = append(e.args, r.expression())
		}
	}
	return e
}

func (r *reader) float(text string) float64 {
	x, err := strconv.ParseFloat(text, 64)
	if err != nil {
		panic("formula: " + err.Error())
	}
	return x
}

// mentions reports whether an expression has a package or a variable of a name.
func (e *expression) mentions(name string) bool {
	if e.of == nil {
		return e.name == name
	}
	return e.of.mentions(name) || slices.ContainsFunc(e.args, func(a *expression) bool { return a.mentions(name) })
}

// scope evaluates expressions.
type scope struct {
	library map[string]any
	values  map[string]any
	column  func(ident string) any // a field of d
}

func (s *scope) run(lines []assignment) {
	for _, a := range lines {
		s.values[a.variable] = s.value(a.value)
	}
}

func (s *scope) value(e *expression) any {
	switch {
	case e.constant != nil:
		return e.constant
	case e.call:
		return s.call(e)
	case e.of != nil:
		return s.column(e.name)
	}
	return s.values[e.name] // nil is none of them
}

// call calls a function of a package, or a method. The library names both: looking methods up by reflection would keep all of them in every program.
func (s *scope) call(e *expression) any {
	var f any
	var args []any
	if e.of.of == nil {
		f = s.library[e.of.name+"."+e.name]
	}
	if f == nil {
		receiver := s.value(e.of)
		if g, ok := receiver.(model.Groups); ok {
			receiver = g.Value
		}
		f, args = s.library[reflect.TypeOf(receiver).String()+"."+e.name], []any{receiver}
	}
	for _, a := range e.args {
		args = append(args, s.value(a))
	}
	t, in := reflect.TypeOf(f), make([]reflect.Value, len(args))
	for i, a := range args {
		want := t.In(min(i, t.NumIn()-1))
		if t.IsVariadic() && i >= t.NumIn()-1 {
			want = want.Elem()
		}
		if in[i] = reflect.Zero(want); a != nil {
			in[i] = reflect.ValueOf(a).Convert(want)
		}
	}
	return reflect.ValueOf(f).Call(in)[0].Interface()
}
