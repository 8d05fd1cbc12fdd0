package convert

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// try calls write and returns nil. If the code can't be converted, it restores the writer's state and returns the
// reason.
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

// refusalOf returns a recovered value that is nil or a conversion error, and panics again with any other.
func refusalOf(r any) *syntax.Error {
	e, ok := r.(*syntax.Error)
	if r != nil && !ok {
		panic(r)
	}
	return e
}

// forLoop writes a loop in the first form that works: vectorized, as a tensor.For, or as a Go loop.
func (w *writer) forLoop(s *syntax.For, b *syntax.Block) {
	if w.loop != nil {
		refuse(s.Pos, "a loop within rows")
	}
	if s.In != nil {
		refuse(s.Pos, "a loop through the elements of a container")
	}
	first, last := w.size(s.From), w.size(s.To)
	counter := &variable{Declaration: &syntax.Declaration{Name: s.Name, Type: &syntax.SizedType{Kind: syntax.Int}}}
	w.vars[s.Name] = counter
	if w.try(func() {
		w.loop = s
		w.statement(s.Body, b)
		w.loop = nil
	}) == nil {
		return
	}
	w.compound(s, func(changed []string) {
		counter.code, counter.isLoopIndex = w.fresh(s.Name), true
		defer delete(w.sites, "go "+counter.code)
		if w.try(func() {
			w.emit("tensor.For(%s, %s, func(%s tensor.Value) {", first, last, counter.code)
			w.nested(s.Body, b)
			w.emit("}%s)", strings.Join(append([]string{""}, changed...), ", &"))
		}) == nil {
			return
		}
		counter.isLoopIndex, counter.isGoInt = false, true
		w.emit("for %[1]s := %[2]s; %[1]s <= %[3]s; %[1]s++ {", counter.code, first, last)
		w.nested(s.Body, b)
		w.emit("}")
	})
}

// nested writes statements inside Go braces.
func (w *writer) nested(s syntax.Statement, b *syntax.Block) {
	w.depth++
	w.statement(s, b)
	w.depth--
}

// compound calls write to emit a statement with braces, after declaring what it needs: the parameters it reads, the
// variables it assigns, and an accumulator for what it adds to the log density. write receives the Go names of the
// variables that change.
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
			if name, _ := indexedVariable(s.LHS); !inner[name] && !slices.Contains(changed, w.name(s.Pos, name).text) {
				changed = append(changed, w.vars[name].code)
			}
		case *syntax.PrintStmt:
			adds = adds || s.Keyword != "print"
		case *syntax.Tilde, *syntax.TargetIncrement:
			adds = true
		}
		return true
	})
	outermost := adds && w.accumulator == "" && w.function == nil
	if outermost {
		w.accumulator = w.fresh("log_density")
		w.emit("%s := tensor.Lift(0.0)", w.accumulator)
	}
	if adds && w.accumulator != "" {
		changed = append(changed, w.accumulator)
	}
	if write(changed); outermost {
		w.emit("c.Factor(%q, %s)", w.factorName(s.Position()), w.accumulator)
		w.accumulator = ""
	}
}

// sampleAll writes the sites of all parameters in an expression.
func (w *writer) sampleAll(e syntax.Expr) {
	if v := w.vars[nameOf(e)]; v != nil && v.block != nil && v.block == w.Parameters {
		w.sample(v)
	}
	for _, child := range syntax.Children(e) {
		w.sampleAll(child)
	}
}

// branch writes an if statement. A condition that is known while tracing becomes a Go if. Otherwise both branches are
// computed, each under a mask.
func (w *writer) branch(s *syntax.If, b *syntax.Block) {
	holds := w.condition(s.Cond)
	if holds.isGoNumber && w.loop == nil {
		w.compound(s, func([]string) {
			w.emit("if %s {", holds.text)
			if w.nested(s.Then, b); s.Else != nil {
				w.emit("} else {")
				w.nested(s.Else, b)
			}
			w.emit("}")
		})
		return
	}
	outer, name := w.mask, w.fresh("holds")
	w.emit("%s := %s", name, holds.truth())
	for i, side := range []syntax.Statement{s.Then, s.Else} {
		if w.mask = (code{text: name + []string{"", ".Not()"}[i], perRow: holds.perRow || outer.perRow}); outer.text != "" {
			w.mask.text = outer.text + ".And(" + w.mask.text + ")"
		}
		if side != nil {
			w.statement(side, b)
		}
	}
	w.mask = outer
}

// masked returns x where the current mask holds, and otherwise elsewhere.
func (w *writer) masked(x, otherwise code) code {
	if w.mask.text == "" {
		return x
	}
	return expand("tensor.Select($1, @2, $3)", w.mask, x, otherwise)
}

var comparisons = map[string]string{"==": "Eq", "!=": "Ne", "<": "Lt", "<=": "Le", ">": "Gt", ">=": "Ge", "&&": "And", "||": "Or"}

// condition returns code that tests whether e is non-zero: a Go bool for Go numbers, else a boolean Value.
func (w *writer) condition(e syntax.Expr) code {
	if not, ok := e.(*syntax.Unary); ok && not.Op == "!" {
		x := w.condition(not.X)
		if x.isGoNumber {
			return code{text: "!(" + x.text + ")", isGoNumber: true}
		}
		return expand("$1.Not()", x)
	}
	b, ok := e.(*syntax.Binary)
	if !ok || comparisons[b.Op] == "" {
		b = &syntax.Binary{Op: "!=", X: e, Y: &syntax.Number{IsInt: true}}
	}
	logical, of := b.Op == "&&" || b.Op == "||", w.expr
	if logical {
		of = w.condition
	}
	switch x, y := of(b.X), of(b.Y); {
	case x.isGoNumber && y.isGoNumber && (logical || b.X.Type().Kind == syntax.Int && b.Y.Type().Kind != syntax.Real):
		return code{text: fmt.Sprintf("(%s %s %s)", x.text, b.Op, y.text), isGoNumber: true}
	case logical:
		return code{text: fmt.Sprintf("%s.%s(%s)", x.truth(), comparisons[b.Op], y.truth()), perRow: x.perRow || y.perRow}
	default:
		return expand("@1."+comparisons[b.Op]+"($2)", x, y)
	}
}

// truth returns a condition as a Value.
func (c code) truth() string {
	if c.isGoNumber {
		return "tensor.Lift(" + c.text + ")"
	}
	return c.text
}
