package convert

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// try writes something, and returns nil; or it leaves everything as it was, and returns why that can't be written.
func (w *writer) try(write func()) (refusal *syntax.Error) {
	was, variables := *w, map[*variable]variable{}
	was.vars, was.sites, was.done, was.lines = maps.Clone(w.vars), maps.Clone(w.sites), maps.Clone(w.done), slices.Clone(w.lines)
	for _, v := range w.vars {
		variables[v] = *v
	}
	functions := len(w.functions.list)
	defer func() {
		if refusal = refusalOf(recover()); refusal != nil {
			*w, w.functions.list = was, w.functions.list[:functions]
			for v, old := range variables {
				*v = old
			}
		}
	}()
	write()
	return nil
}

// refusalOf returns what was recovered, if it is nothing or a refusal.
func refusalOf(r any) *syntax.Error {
	e, ok := r.(*syntax.Error)
	if r != nil && !ok {
		panic(r)
	}
	return e
}

// forLoop writes a loop in the best way that it has.
func (w *writer) forLoop(s *syntax.For, b *syntax.Block) {
	if w.loop != nil {
		refuse(s.Place, "a loop within rows")
	}
	if s.In != nil {
		refuse(s.Place, "a loop through the elements of a container")
	}
	first, last := w.size(s.From), w.size(s.To)
	counter := &variable{Declaration: &syntax.Declaration{Name: s.Name, Type: &syntax.Declared{Kind: syntax.Int}}}
	w.vars[s.Name] = counter
	if w.try(func() {
		w.loop = s
		w.statement(s.Body, b)
		w.loop = nil
	}) == nil {
		return
	}
	w.compound(s, func(changed []string) {
		counter.code, counter.counts = w.fresh(s.Name), true
		defer delete(w.sites, "go "+counter.code)
		if w.try(func() {
			w.say("tensor.For(%s, %s, func(%s tensor.Value) {", first, last, counter.code)
			w.within(s.Body, b)
			w.say("}%s)", strings.Join(append([]string{""}, changed...), ", &"))
		}) == nil {
			return
		}
		counter.counts, counter.number = false, true
		w.say("for %[1]s := %[2]s; %[1]s <= %[3]s; %[1]s++ {", counter.code, first, last)
		w.within(s.Body, b)
		w.say("}")
	})
}

// within writes statements between braces of Go.
func (w *writer) within(s syntax.Statement, b *syntax.Block) {
	w.depth++
	w.statement(s, b)
	w.depth--
}

// compound has write put a statement between braces. What it needs is declared before them: parameters, the variables that it assigns to, whose names in Go
// write gets, and one for what it adds to the log density.
func (w *writer) compound(s syntax.Statement, write func(changed []string)) {
	var changed []string
	inner, adds := map[string]bool{}, false
	syntax.Walk(s, func(s syntax.Statement) bool {
		for _, e := range syntax.Expressions(s) {
			w.sampleAll(e)
		}
		switch s := s.(type) {
		case *syntax.Declaration:
			inner[s.Name] = true
		case *syntax.Assignment:
			if name, _ := elementsOf(s.To); !inner[name] && !slices.Contains(changed, w.name(s.Place, name).text) {
				changed = append(changed, w.vars[name].code)
			}
		case *syntax.Telling:
			adds = adds || s.What != "print"
		case *syntax.Tilde, *syntax.Increment:
			adds = true
		}
		return true
	})
	outermost := adds && w.sum == "" && w.function == nil
	if outermost {
		w.sum = w.fresh("log_density")
		w.say("%s := tensor.Lift(0.0)", w.sum)
	}
	if adds && w.sum != "" {
		changed = append(changed, w.sum)
	}
	if write(changed); outermost {
		w.say("c.Factor(%q, %s)", w.factorName(s.At()), w.sum)
		w.sum = ""
	}
}

// sampleAll writes the sites of the parameters in an expression.
func (w *writer) sampleAll(e syntax.Expr) {
	if v := w.vars[nameOf(e)]; v != nil && v.block != nil && v.block == w.Parameters {
		w.sample(v)
	}
	for _, child := range syntax.Children(e) {
		w.sampleAll(child)
	}
}

// branch writes an if: that of Go where the condition is known while tracing. Else both sides are computed, and each counts where it is chosen.
func (w *writer) branch(s *syntax.If, b *syntax.Block) {
	holds := w.condition(s.Cond)
	if holds.number && w.loop == nil {
		w.compound(s, func([]string) {
			w.say("if %s {", holds.text)
			if w.within(s.Then, b); s.Else != nil {
				w.say("} else {")
				w.within(s.Else, b)
			}
			w.say("}")
		})
		return
	}
	outer, name := w.when, w.fresh("holds")
	w.say("%s := %s", name, holds.truth())
	for i, side := range []syntax.Statement{s.Then, s.Else} {
		if w.when = (code{text: name + []string{"", ".Not()"}[i], rows: holds.rows || outer.rows}); outer.text != "" {
			w.when.text = outer.text + ".And(" + w.when.text + ")"
		}
		if side != nil {
			w.statement(side, b)
		}
	}
	w.when = outer
}

// chosen returns x where the present conditions hold, else another.
func (w *writer) chosen(x, otherwise code) code {
	if w.when.text == "" {
		return x
	}
	return made("tensor.Select($1, @2, $3)", w.when, x, otherwise)
}

var comparisons = map[string]string{"==": "Eq", "!=": "Ne", "<": "Lt", "<=": "Le", ">": "Gt", ">=": "Ge", "&&": "And", "||": "Or"}

// condition returns whether an expression is not 0: a bool of Go if that is a number, else a Value of bools.
func (w *writer) condition(e syntax.Expr) code {
	if not, ok := e.(*syntax.Unary); ok && not.Op == "!" {
		x := w.condition(not.X)
		if x.number {
			return code{text: "!(" + x.text + ")", number: true}
		}
		return made("$1.Not()", x)
	}
	b, ok := e.(*syntax.Binary)
	if !ok || comparisons[b.Op] == "" {
		b = &syntax.Binary{Op: "!=", X: e, Y: &syntax.Number{Whole: true}}
	}
	logical, of := b.Op == "&&" || b.Op == "||", w.expr
	if logical {
		of = w.condition
	}
	switch x, y := of(b.X), of(b.Y); {
	case x.number && y.number && (logical || b.X.Type().Kind == syntax.Int && b.Y.Type().Kind != syntax.Real):
		return code{text: fmt.Sprintf("(%s %s %s)", x.text, b.Op, y.text), number: true}
	case logical:
		return code{text: fmt.Sprintf("%s.%s(%s)", x.truth(), comparisons[b.Op], y.truth()), rows: x.rows || y.rows}
	default:
		return made("@1."+comparisons[b.Op]+"($2)", x, y)
	}
}

// truth returns a condition as a Value.
func (c code) truth() string {
	if c.number {
		return "tensor.Lift(" + c.text + ")"
	}
	return c.text
}
