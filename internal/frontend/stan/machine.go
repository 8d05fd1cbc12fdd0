package stan

import (
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"unicode"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// machine runs a program.
type machine struct {
	space     *lanes.Space
	scope     *scope
	changes   []change
	accesses  []accessed
	terms     []*term      // summands of the log density
	when      []condition  // under which statements run
	edge      ending       // how what runs ends where its statements do: an iteration, or a function
	returns   syntax.Type  // of the function that runs
	draws     int          // of random numbers, so far
	seed      uint32       // of those in transformed data
	calls     int          // functions that are being called
	declared  int          // variables, so far
	at        syntax.Place // of the statement that runs
	open      *openLoop    // the innermost loop, if its steps run in order
	forks     int          // how often the rest of a loop was run for one side of a condition on parameters
	firsts    []firstWrite
	guessing  bool           // what a loop's counters gain is wanted, and nothing else
	turns     []tensor.Value // of the traced loops around: random numbers differ with them
	typing    typing
	jacobians []func() tensor.Value // of the parameters, which target() has
	known     *manners
	recorder  *recorder
	keys      func() (rng.Key, bool) // for random numbers; false where there are none
	told      []string               // by print
	rejection rejection              // of the generated quantities, once they have run
}

// machine returns one with the variables that are known.
func (b *bound) machine(space *lanes.Space) *machine {
	m := &machine{space: space, known: b.loops, seed: b.seed, rejection: rejection{first: lanes.Number(0)}, scope: &scope{names: map[string]*variable{}}}
	for name, v := range b.known {
		m.scope.names[name] = &variable{name: name, typ: v.Type, value: v}
	}
	return m
}

// guarded runs f and returns what went wrong, with its place.
func (m *machine) guarded(f func()) (err error) {
	defer func() {
		r := recover()
		if r == nil {
			return
		}
		if e, ok := r.(*syntax.Error); ok {
			err = e
			return
		}
		message, ok := trouble(r)
		if !ok {
			panic(r)
		}
		err = &syntax.Error{Place: m.at, Message: message}
	}()
	f()
	return nil
}

// trouble returns what a panic says of a program, and whether it is about one.
func trouble(r any) (string, bool) {
	switch e := r.(type) {
	case *syntax.Error:
		return e.Message, true
	case *lanes.Problem:
		return e.Message, true
	case *tensor.Error:
		if e.Op != "" && unicode.IsUpper(rune(e.Op[0])) { // a distribution
			return e.Op + ": " + e.Msg, true
		}
		return e.Msg, true
	case *lanes.Conflict:
		return e.Why, true
	case runtime.Error:
		return "drey can't run this statement, which is drey's fault: " + e.Error(), true
	}
	return "", false
}

// declare makes a variable of the innermost block; of a tuple one for each part, t.1 and so on. varies says what Stan's types make of it: see typing.
func (m *machine) declare(name string, x *lanes.Value, varies bool) {
	for i, p := range x.Parts {
		m.declare(partName(name, x.Type, i), p, varies)
	}
	if x.Parts == nil {
		m.declared++
		m.scope.names[name] = &variable{name: name, number: m.declared, typ: x.Type, lanes: m.space.Lanes, value: x, varies: varies}
	}
}

// partName returns the name of the variable that has a part of one of a type: t.1 of a tuple, z.real of complex numbers.
func partName(name string, t syntax.Type, i int) string {
	if t.IsComplex() {
		return name + complexParts[i]
	}
	return name + "." + strconv.Itoa(i+1)
}

var complexParts = []string{".real", ".imag"}

// inner runs f with a scope of its own.
func (m *machine) inner(f func() outcome) outcome {
	outer := m.scope
	m.scope = &scope{outer, map[string]*variable{}}
	defer func() { m.scope = outer }()
	return f()
}

// within runs f in some of the present lanes.
func (m *machine) within(some []int, f func() outcome) outcome {
	l := m.space.Lanes
	if l.Stepped() {
		panic(&lanes.Conflict{Why: "its steps differ in how often a loop within them turns"})
	}
	m.space.Lanes = &lanes.Lanes{Up: l, From: some}
	defer func() { m.space.Lanes = l }()
	return f()
}

// shape returns the sizes of a declared type.
func (m *machine) shape(d *syntax.Declared) []int {
	var out []int
	for _, list := range [][]syntax.Expr{d.Array, d.Sizes} {
		for _, e := range list {
			n := lanes.Int(m.eval(e), "a size")
			if n < 0 {
				panic(syntax.Errorf(e.At(), "a size is %d: it can't be negative", n))
			}
			out = append(out, n)
		}
	}
	if d.Set != "" && d.Kind == syntax.Matrix && len(d.Sizes) == 1 {
		out = append(out, out[len(out)-1])
	}
	elements := 1.0
	for _, n := range out {
		elements *= float64(n)
	}
	if elements > mostElements {
		panic(syntax.Errorf(d.Place, "%s elements are more than a variable can have", lanes.Sizes(out)))
	}
	return out
}

// blank returns a value whose elements are not assigned yet.
func (m *machine) blank(d *syntax.Declared) *lanes.Value {
	if d.Type().Split() != nil {
		return lanes.Tuple(d.Type(), func(i int, _ syntax.Type) *lanes.Value { return m.blank(partOf(d, i)) })
	}
	return unassigned(d.Type(), m.shape(d))
}

// partOf returns the type of the variable that has a part of a tuple or of complex numbers: an array, if these are one.
func partOf(d *syntax.Declared, i int) *syntax.Declared {
	if t := d.Type(); t.IsComplex() {
		p := *d
		p.Kind = t.Real().Kind
		return &p
	}
	p := *d.Parts[i]
	p.Array = slices.Concat(d.Array, p.Array)
	return &p
}

func unassigned(t syntax.Type, shape []int) *lanes.Value {
	x := make([]float64, tensor.NumElements(shape))
	for i := range x {
		x[i] = notYet
	}
	return lanes.Numbers(t, shape, x)
}

// tell notes what a program prints.
func (m *machine) tell(s *syntax.Telling) string {
	text := ""
	for _, a := range s.Args {
		if t, ok := a.(*syntax.String); ok {
			text += t.Value
			continue
		}
		v := m.eval(a)
		switch {
		case !v.Known():
			text += "(depends on parameters)"
		case v.Type.Is(syntax.Complex):
			text += fmt.Sprintf("(%v,%v)", v.Parts[0].Numbers[0], v.Parts[1].Numbers[0])
		case v.Type.IsComplex():
			text += "(complex numbers)"
		case v.Parts != nil:
			text += "(a tuple)"
		case len(v.Shape) == 0 && v.Lanes == nil:
			text += fmt.Sprint(v.Numbers[0])
		default:
			text += fmt.Sprint(v.Numbers[:min(len(v.Numbers), 20)])
		}
	}
	return text
}

// mostElements is how many a variable may have: 8 GB.
const mostElements = 1 << 30
