package stan

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ending is how statements end.
type ending int

const (
	goesOn    ending = iota
	continued        // the iteration is over
	broke            // the loop is over
	returned         // the function is over
)

// outcome is what came of statements.
type outcome struct {
	ending ending
	value  *lanes.Value // of a return
}

// follow is what comes after a block, up to the end of the iteration or function.
type follow struct {
	statements []syntax.Statement
	scope      *scope
	next       *follow
}

// run runs the statements of a block.
func (m *machine) run(list []syntax.Statement, then *follow) outcome {
	for i, s := range list {
		m.at = s.At()
		if out := m.statement(s, &follow{list[i+1:], m.scope, then}); out.ending != goesOn {
			return out
		}
	}
	return outcome{}
}

// finish runs what follows to the end.
func (m *machine) finish(f *follow) outcome {
	for ; f != nil; f = f.next {
		m.scope = f.scope
		if out := m.run(f.statements, f.next); out.ending != goesOn {
			return out
		}
	}
	return outcome{ending: m.edge}
}

func (m *machine) statement(s syntax.Statement, then *follow) outcome {
	switch s := s.(type) {
	case *syntax.Declaration:
		m.declaration(s)
	case *syntax.Assignment:
		m.assign(s)
	case *syntax.Increment:
		m.increase(s)
	case *syntax.Tilde:
		m.tilde(s)
	case *syntax.For:
		return m.loop(s, then)
	case *syntax.While:
		return m.while(s, then)
	case *syntax.If:
		return m.branch(s, then)
	case *syntax.Jump:
		if s.Continue {
			return outcome{ending: continued}
		}
		return outcome{ending: broke}
	case *syntax.Return:
		if s.Value == nil {
			return outcome{ending: returned}
		}
		return outcome{ending: returned, value: m.space.Here(m.eval(s.Value)).As(m.returns)}
	case *syntax.Block:
		return m.inner(func() outcome { return m.run(s.Statements, then) })
	case *syntax.Telling:
		m.telling(s)
	case *syntax.Do:
		m.call(s.Call)
	}
	return outcome{}
}

func (m *machine) declaration(s *syntax.Declaration) {
	x := m.blank(s.Type)
	if s.Value != nil {
		x = lanes.Partwise(x.Type, []*lanes.Value{x, m.space.Here(m.eval(s.Value)).As(x.Type)}, func(_ syntax.Type, a []*lanes.Value) *lanes.Value {
			if !slices.Equal(a[0].Shape, a[1].Shape) {
				lanes.Fail("%s is declared with %s, and its value has %s", s.Name, lanes.Sizes(a[0].Shape), lanes.Sizes(a[1].Shape))
			}
			return a[1]
		})
	}
	m.declare(s.Name, x, m.typing.locals)
}

func (m *machine) assign(s *syntax.Assignment) {

	if x := m.summand(s); x != nil {
		m.storeTo(s.To, x, true)
		return
	}
	x := m.eval(s.Value)
	if s.Op != "" {
		x = m.space.Binary(s.Op, m.eval(s.To), x)
	}
	m.storeTo(s.To, x, false)
}

// summand returns what an assignment adds to its left side, where that is all it does: x += e, x -= e, x = x + e. Iterations can add in any order.
func (m *machine) summand(s *syntax.Assignment) *lanes.Value {
	name, by := root(s.To)
	v := m.scope.find(name)
	if v == nil || v.watch == nil || m.space.Lanes == nil || v.lanes == m.space.Lanes {
		return nil
	}
	if slices.ContainsFunc(by, func(i syntax.Index) bool { return i.One != nil && several(i) }) { // an element that the array has twice gains once
		return nil
	}
	value, op := s.Value, s.Op
	if b, ok := value.(*syntax.Binary); ok && op == "" && (b.Op == "+" || b.Op == "-") && same(b.X, s.To) {
		value, op = b.Y, b.Op
	} else if ok && op == "" && b.Op == "+" && same(b.Y, s.To) {
		value, op = b.X, b.Op
	}
	if op != "+" && op != "-" || mentions(value, name) {
		return nil
	}
	x := m.space.Here(m.eval(value))
	if op == "-" {
		x = m.space.Unary("-", x)
	}
	shape := m.space.Find(v.typ, v.shape(), m.indices(by)).Shape
	if len(x.Shape) == 0 && len(shape) > 0 {
		x = m.space.Binary("+", lanes.Numbers(syntax.Of(syntax.Vector), shape, make([]float64, tensor.NumElements(shape))), x)
	}
	return x
}

// storeTo assigns to a left side.
func (m *machine) storeTo(to syntax.Expr, x *lanes.Value, add bool) {
	if t, ok := to.(*syntax.Tupled); ok {
		for i, e := range t.Elements {
			m.storeTo(e, x.Parts[i], false)
		}
		return
	}
	name, by := root(to)
	if name == "" {
		panic(syntax.Errorf(to.At(), "elements of a slice can't be assigned to: write x[i, j] in the place of x[…][j]"))
	}
	if t := to.Type(); t.Split() != nil { // which may have complex numbers where x has real ones
		x = x.As(t)
	}
	m.storeAt(name, m.indices(by), x, add)
}

// storeAt assigns to the elements of a variable that indices choose.
func (m *machine) storeAt(name string, by []lanes.Index, x *lanes.Value, add bool) {
	for i, p := range x.Parts {
		m.storeAt(partName(name, x.Type, i), by, p, false)
	}
	switch v := m.scope.find(name); {
	case x.Parts != nil:
	case lanes.Traced(by):
		m.storeTraced(v, by, x)
	case len(by) == 0:
		m.store(v, lanes.All(v.typ, v.shape()), x, add)
	default:
		m.store(v, m.space.Find(v.typ, v.shape(), by), x, add)
	}
}

// storeTraced assigns to elements whose places depend on parameters.
func (m *machine) storeTraced(v *variable, by []lanes.Index, x *lanes.Value) {
	if v.lanes != m.space.Lanes || m.watched(v) || v.stream != nil {
		panic(&lanes.Conflict{Why: "an index depends on parameters"})
	}
	m.set(v, m.space.PutTraced(v.value, by, m.space.Here(x)))
}

// telling prints, or says that the program rejects its data or parameters.
func (m *machine) telling(s *syntax.Telling) {
	text := m.tell(s)
	switch {
	case s.What == "print":
		m.told = append(m.told, text)
	case len(m.when) == 0:
		panic(syntax.Errorf(s.Place, "the program rejects its data: %s", text))
	default: // where the parameters lead here, the density is 0
		m.add(&term{at: s.Place, what: s.What, value: lanes.Number(impossible)})
	}
}

// same reports whether two expressions are written the same way.
func same(a, b syntax.Expr) bool {
	x, y := syntax.Children(a), syntax.Children(b)
	if len(x) != len(y) {
		return false
	}
	for i := range x {
		if !same(x[i], y[i]) {
			return false
		}
	}
	switch a := a.(type) {
	case *syntax.Name:
		b, ok := b.(*syntax.Name)
		return ok && a.Name == b.Name
	case *syntax.Number:
		b, ok := b.(*syntax.Number)
		return ok && a.Value == b.Value
	case *syntax.Binary:
		b, ok := b.(*syntax.Binary)
		return ok && a.Op == b.Op
	case *syntax.Indexed:
		b, ok := b.(*syntax.Indexed)
		return ok && len(a.By) == len(b.By) && slices.EqualFunc(a.By, b.By, func(i, j syntax.Index) bool {
			return i.Range == j.Range && (i.One == nil) == (j.One == nil) && (i.From == nil) == (j.From == nil) && (i.To == nil) == (j.To == nil)
		})
	}
	return false
}

// mentions reports whether an expression has a variable in it.
func mentions(e syntax.Expr, name string) bool {
	if n, ok := e.(*syntax.Name); ok {
		variable, _, _ := strings.Cut(name, ".")
		return n.Name == variable
	}
	return slices.ContainsFunc(syntax.Children(e), func(x syntax.Expr) bool { return mentions(x, name) })
}
