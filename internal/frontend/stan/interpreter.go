package stan

import (
	"runtime"
	"slices"
	"strconv"
	"unicode"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// interpreter runs a program, computing known values and tracing the others.
type interpreter struct {
	solverRules library.SolverRules

	state       *values.State
	scope       *scope
	changes     []valueUndo
	accesses    []accessUndo
	terms       []*term         // of the log density
	conditions  []condition     // that guard the current statement
	fallOff     signal          // the signal when control reaches the end of the current iteration or function
	returnType  syntax.Type     // of the current function
	draws       int             // number of _rng calls so far
	seed        uint32          // for _rng calls in transformed data
	callDepth   int             // of user-defined functions
	declared    int             // number of variables declared so far
	pos         syntax.Pos      // of the current statement
	loop        *sequentialLoop // the innermost loop, if it is sequential
	forks       int             // how often the rest of a loop was duplicated for one branch of a traced condition
	firstWrites []firstWrite
	probing     bool           // only the increments of induction variables are wanted
	loopIndices []tensor.Value // of the enclosing traced loops; folded into random keys
	level       autodiffLevel
	jacobians   []func() tensor.Value // of the parameters' transforms, which target() includes
	strategies  *strategyCache
	stages      *stageCache            // nil if blocks are interpreted anew
	padding     bool                   // values may be ragged: see ragged.go
	scansWanted bool                   // a long sequential loop should fail the enclosing vectorization, rather than be unrolled in it
	wholeNest   bool                   // any loop that is not vectorized should fail it too: see vectorizeDataNest
	inBranch    bool                   // in switchOn, where densities are evaluated at once, and are no observed sites
	copies      int                    // how many times the enclosing loops are unrolled
	failedScans map[failedScan]string  // with the reasons
	innerScans  map[syntax.Pos]bool    // the loops that have been scans inside another
	bucketing   *bucketing             // set while an outermost scan is analysed
	keys        func() (rng.Key, bool) // returns the random key, or false if there is none
	printed     []string               // output of print statements
	rejection   rejection              // set once the generated quantities have run
	dimension   int                    // number of elements of the parameters so far
	loopRuns    []loopRun
	source      *syntax.Source
	watcher     *watcher  // nil unless the arguments of print and reject are wanted
	profiler    *profiler // nil unless instructions are attributed to the source
	opaque      int       // the number of enclosing solvers and traced while loops, which the watcher can't see into

	// The rest is zero unless the rows are streamed.
	table   *streamedProgram
	rows    int
	columns map[tensor.Value]string // the names of the table's columns
	frame   *rowFrame               // set while code runs for one row
}

// newInterpreter returns an interpreter with the data and transformed data in scope.
func (b *boundProgram) newInterpreter(space *values.State) *interpreter {
	m := &interpreter{state: space, strategies: b.loops, seed: b.seed, rejection: rejection{first: values.Real(0)}, scope: &scope{names: map[string]*variable{}}}
	m.source, m.copies, m.failedScans, m.innerScans = b.source, 1, map[failedScan]string{}, map[syntax.Pos]bool{}
	m.solverRules = b.solverRules
	if space.Memo == nil && !withoutMemo {
		space.Memo = new(values.Memo)
	}
	for name, v := range b.known {
		m.scope.names[name] = &variable{name: name, typ: v.Type, value: v}
	}
	return m
}

// catch runs f and returns a panic that it raises about the program as an error with a source position.
func (m *interpreter) catch(f func()) (err error) {
	defer func() {
		r := recover()
		if r == nil {
			return
		}
		if e, ok := r.(*reachedError); ok {
			r = syntax.Errorf(e.at, "%s", e.reason)
		}
		message, ok := panicMessage(r)
		if !ok {
			panic(r)
		}
		e, ok := r.(*syntax.Error)
		if !ok {
			e = &syntax.Error{Pos: m.pos, Message: message, Limit: exceedsLimit(r)}
		}
		if err = e; len(e.Printed) == 0 {
			e.Printed = m.lastPrinted()
		}
	}()
	f()
	return nil
}

// panicMessage returns the message of a recovered panic, and whether the panic concerns the Stan program.
func panicMessage(r any) (string, bool) {
	switch e := r.(type) {
	case *syntax.Error:
		return e.Message, true
	case *values.Error:
		return e.Message, true
	case *tensor.Error:
		if e.Op != "" && unicode.IsUpper(rune(e.Op[0])) { // the operation is a distribution
			return e.Op + ": " + e.Msg, true
		}
		return e.Msg, true
	case *values.VectorizeError:
		return e.Reason, true
	case runtime.Error:
		return "drey can't run this statement, which is drey's fault: " + e.Error(), true
	}
	return "", false
}

// declare adds a variable to the innermost scope. A tuple becomes one variable per part: t.1 and so on. varies says
// whether it is an autodiff variable: see autodiffLevel.
func (m *interpreter) declare(name string, x *values.Value, varies bool) {
	for i, p := range x.Parts {
		m.declare(partName(name, x.Type, i), p, varies)
	}
	if x.Parts == nil {
		m.declared++
		m.scope.names[name] = &variable{name: name, number: m.declared, typ: x.Type, lanes: m.state.Lanes, value: x.WithLengths(nil), lengths: x.Lengths, isVar: varies}
	}
}

// partName returns the name of the variable that holds part i of a variable of type t: t.1 for a tuple, z.real for a
// complex value.
func partName(name string, t syntax.Type, i int) string {
	if t.IsComplex() {
		return name + complexParts[i]
	}
	return name + "." + strconv.Itoa(i+1)
}

var complexParts = []string{".real", ".imag"}

// scoped runs f in a new scope.
func (m *interpreter) scoped(f func() outcome) outcome {
	outer := m.scope
	m.scope = &scope{outer, map[string]*variable{}}
	defer func() { m.scope = outer }()
	return f()
}

// position is where in the program the interpreter is, and how it traces there.
type position struct {
	scope                         *scope
	pos                           syntax.Pos
	lanes                         *values.Lanes
	trace                         tensor.Value
	loopIndices                   []tensor.Value
	padding, scansWanted, probing bool
	copies                        int
}

func (m *interpreter) position() position {
	return position{m.scope, m.pos, m.state.Lanes, m.state.Trace, m.loopIndices, m.padding, m.scansWanted, m.probing, m.copies}
}

func (m *interpreter) restore(p position) {
	m.scope, m.pos, m.state.Lanes, m.state.Trace, m.loopIndices = p.scope, p.pos, p.lanes, p.trace, p.loopIndices
	m.padding, m.scansWanted, m.probing, m.copies = p.padding, p.scansWanted, p.probing, p.copies
}

// inLaneSubset runs f in a subset of the current lanes.
func (m *interpreter) inLaneSubset(some []int, f func() outcome) outcome {
	l := m.state.Lanes
	if l.IsScan() {
		panic(&values.VectorizeError{Reason: "the length of an inner loop differs between its iterations"})
	}
	m.state.Lanes = &values.Lanes{Parent: l, ParentLane: some}
	defer func() { m.state.Lanes = l }()
	return f()
}

// shape returns the sizes of a declared type.
func (m *interpreter) shape(d *syntax.SizedType) []int {
	var out []int
	for _, list := range [][]syntax.Expr{d.ArrayDims, d.Sizes} {
		for _, e := range list {
			n := values.RequireInt(m.eval(e), "a size")
			if n < 0 {
				panic(syntax.Errorf(e.Position(), "a size is %d: it can't be negative", n))
			}
			out = append(out, n)
		}
	}
	if d.Constraint != "" && d.Kind == syntax.Matrix && len(d.Sizes) == 1 {
		out = append(out, out[len(out)-1])
	}
	values.CheckSize(out...)
	return out
}

// uninitializedOf returns an uninitialized value of a declared type.
func (m *interpreter) uninitializedOf(d *syntax.SizedType) *values.Value {
	if d.Type().PartTypes() != nil {
		return values.Tuple(d.Type(), func(i int, _ syntax.Type) *values.Value { return m.uninitializedOf(partOf(d, i)) })
	}
	shape := m.shape(d)
	if m.rows > 0 && m.state.Trace.IsValid() && slices.Contains(shape, m.rows) {
		if shape[0] != m.rows {
			cannotStream("the rows must be the first dimension of a variable")
		}
		return m.state.Wrap(d.Type(), shape, nil, tensor.In(m.state.Trace, uninitialized))
	}
	return unassigned(d.Type(), shape)
}

// partOf returns the type of the variable that holds part i of a tuple or complex value. A part of an array is an
// array.
func partOf(d *syntax.SizedType, i int) *syntax.SizedType {
	if t := d.Type(); t.IsComplex() {
		p := *d
		p.Kind = t.Real().Kind
		return &p
	}
	p := *d.Parts[i]
	p.ArrayDims = slices.Concat(d.ArrayDims, p.ArrayDims)
	return &p
}

func unassigned(t syntax.Type, shape []int) *values.Value {
	values.Reserve(nil, shape...)
	return values.FromSlice(t, shape, slices.Repeat([]float64{uninitialized}, tensor.NumElements(shape)))
}
