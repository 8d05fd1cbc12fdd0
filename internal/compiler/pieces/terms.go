package pieces

// This file expresses the elements of a sum as formulas of one row. Short axes are unrolled, and views disappear, so that
// all that is left has the same shape and XLA makes one kernel of it.

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/prologue"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// mostUnrolled bounds the elements of the axes that are unrolled, such as the columns of a design matrix. Each sorted copy
// of more columns would be larger than an array of rows by 8 lanes.
const mostUnrolled = 8

// position selects elements of an array. For each axis it has an index, everyRow or everyLane, the last two once at most.
type position []int

// The axes of a position that stay whole.
const (
	everyRow  = -1
	everyLane = -2
)

// kind says how a term gets its value.
type kind uint8

const (
	shared    kind = iota // from the array v, the same in all rows
	rowNumber             // 0, 1, …
	column                // from the array v, in the term's own row
	lookUp                // from the array v, in the row that in[0] gives
	computed              // by the elementwise operation op
)

// term is a number for each row, each lane, both or neither.
type term struct {
	kind              kind
	dtype             tensor.DType
	hasRows, hasLanes bool
	isFixed           bool
	isLight           bool // it needs no array of rows by lanes, and only arithmetic

	v     tensor.Value // of the original program; for a computed term its result, if the program has that
	at    position     // in v
	index tensor.Value // of a lookUp, in the original program
	op    tensor.Op
	attr  *tensor.Attr
	in    []*term
}

// analysis finds the terms of arrays with one number of rows and of lanes.
type analysis struct {
	fixed       *prologue.Fixed
	rows, lanes int
	terms       map[termKey]*term
}

type termKey struct {
	v  tensor.Value
	at string
}

func newAnalysis(fixed *prologue.Fixed, rows, lanes int) *analysis {
	return &analysis{fixed: fixed, rows: rows, lanes: lanes, terms: map[termKey]*term{}}
}

// termOf returns the elements of v at a position.
func (a *analysis) termOf(v tensor.Value, at position) *term {
	key := termKey{v, fmt.Sprint(at)}
	if a.terms[key] == nil {
		t := a.derive(v, at)
		if t == nil {
			t = a.read(v, at)
		}
		a.terms[key] = t
	}
	return a.terms[key]
}

// read returns a term that takes the elements of v from the array itself.
func (a *analysis) read(v tensor.Value, at position) *term {
	t := &term{kind: shared, dtype: v.DType(), v: v, at: at, isFixed: a.fixed.Has(v)}
	t.hasRows, t.hasLanes = slices.Contains(at, everyRow), slices.Contains(at, everyLane)
	if t.hasRows {
		t.kind = column
	}
	t.isLight = t.isFixed || !t.hasRows
	return t
}

// derive returns the elements of v in terms of its operands, or nil if they are to be read.
func (a *analysis) derive(v tensor.Value, at position) *term {
	n := v.Node()
	if x, from := throughView(n, at); x.IsValid() {
		return a.termOf(x, from)
	}
	if !slices.Contains(at, everyRow) {
		return nil
	}
	if n.Op == tensor.OpIota && at[n.Attr.Axis] == everyRow {
		number := &term{kind: rowNumber, dtype: tensor.I32, hasRows: true, isFixed: true, isLight: true}
		return apply(tensor.OpConvert, &tensor.Attr{DType: n.DType}, n.DType, number)
	}
	t := a.compute(n, at)
	if t == nil || a.fixed.Has(v) && !slices.Contains(at, everyLane) && !isWidening(t) {
		return nil // a fixed column is computed once, and then sorted
	}
	if !t.v.IsValid() {
		t.v, t.at = v, at
	}
	return t
}

// isWidening reports whether a term is arithmetic on one column that is no wider than its result.
func isWidening(t *term) bool {
	columns := slices.DeleteFunc(slices.Clone(t.in), func(x *term) bool { return !x.hasRows })
	return t.kind == computed && prologue.IsArithmetic(t.op) && len(columns) == 1 && columns[0].dtype.Size() <= t.dtype.Size()
}

// compute returns the result of n as a formula, or nil if it has none.
func (a *analysis) compute(n *tensor.Node, at position) *term {
	switch {
	case n.Op.IsElementwise():
		in := make([]*term, len(n.In))
		for i, x := range n.In {
			in[i] = a.termOf(x, at)
		}
		return apply(n.Op, n.Attr, n.DType, in...)
	case n.Op == tensor.OpTake:
		return a.take(n, at)
	case n.Op == tensor.OpDot || folds[n.Op] != tensor.OpInvalid:
		return a.fold(n, at, unroll(foldedShape(n), nil))
	}
	return nil
}

// apply returns the result of an elementwise operation.
func apply(op tensor.Op, attr *tensor.Attr, d tensor.DType, in ...*term) *term {
	t := &term{kind: computed, dtype: d, op: op, attr: attr, in: in, isFixed: true, isLight: prologue.IsArithmetic(op)}
	for _, x := range in {
		t.hasRows, t.hasLanes = t.hasRows || x.hasRows, t.hasLanes || x.hasLanes
		t.isFixed, t.isLight = t.isFixed && x.isFixed, t.isLight && x.isLight
	}
	t.isLight = t.isLight || t.isFixed || !t.hasRows
	return t
}

// take returns a look-up whose index has the rows, and nil for any other.
func (a *analysis) take(n *tensor.Node, at position) *term {
	from, to := n.Attr.Axis, n.Attr.Axis+n.In[1].Rank()
	if !slices.Contains(at[from:to], everyRow) {
		return nil
	}
	index := a.termOf(n.In[1], at[from:to])
	if !index.isLight || !index.hasRows {
		return nil
	}
	t := a.read(n.In[0], slices.Concat(at[:from], position{everyRow}, at[to:]))
	t.kind, t.in, t.index = lookUp, []*term{index}, n.In[1]
	t.hasLanes, t.isFixed, t.isLight = t.hasLanes || index.hasLanes, t.isFixed && index.isFixed, true
	return t
}

// folds are the operations that reductions repeat.
var folds = map[tensor.Op]tensor.Op{
	tensor.OpReduceSum: tensor.OpAdd, tensor.OpReduceProd: tensor.OpMul, tensor.OpReduceMin: tensor.OpMin,
	tensor.OpReduceMax: tensor.OpMax, tensor.OpReduceAny: tensor.OpOr, tensor.OpReduceAll: tensor.OpAnd,
}

// foldedShape returns the lengths of the axes that a reduction or a matrix product removes.
func foldedShape(n *tensor.Node) (shape []int) {
	if n.Op != tensor.OpDot {
		return n.In[0].Shape()[n.Attr.Axis:n.Attr.Axis2]
	}
	for _, axis := range n.Attr.Dot.ContractA {
		shape = append(shape, n.In[0].Dim(axis))
	}
	return shape
}

// fold returns the result of a reduction or a matrix product at a position, given the positions in its foldedShape. It
// returns nil if there are none.
func (a *analysis) fold(n *tensor.Node, at position, folded []position) (out *term) {
	for _, inner := range folded {
		var t *term
		op := folds[n.Op]
		if n.Op == tensor.OpDot {
			x, y := dotPositions(n, at, inner)
			t, op = apply(tensor.OpMul, nil, n.DType, a.termOf(n.In[0], x), a.termOf(n.In[1], y)), tensor.OpAdd
		} else {
			t = a.termOf(n.In[0], slices.Concat(at[:n.Attr.Axis], inner, at[n.Attr.Axis:]))
		}
		if out != nil {
			t = apply(op, nil, n.DType, out, t)
		}
		out = t
	}
	return out
}

// dotPositions returns the positions of two factors of a matrix product: at is in its result, and inner in its foldedShape.
func dotPositions(n *tensor.Node, at, inner position) (x, y position) {
	d := n.Attr.Dot
	free := at[len(d.BatchA):]
	of := func(v tensor.Value, batch, contract []int) (out position) {
		for axis := range v.Rank() {
			if i := slices.Index(batch, axis); i >= 0 {
				out = append(out, at[i])
			} else if i := slices.Index(contract, axis); i >= 0 {
				out = append(out, inner[i])
			} else {
				out, free = append(out, free[0]), free[1:]
			}
		}
		return out
	}
	x = of(n.In[0], d.BatchA, d.ContractA)
	return x, of(n.In[1], d.BatchB, d.ContractB)
}

// unroll returns all positions in a shape, in row-major order. whole has the marks of the axes that are not unrolled. It
// returns nil if there are more than mostUnrolled.
func unroll(shape []int, whole map[int]int) []position {
	all := []position{{}}
	for axis, length := range shape {
		mark, isWhole := whole[axis]
		if !isWhole && len(all)*length > mostUnrolled {
			return nil
		}
		var longer []position
		for _, at := range all {
			if isWhole {
				longer = append(longer, append(at, mark))
				continue
			}
			for i := range length {
				longer = append(longer, append(slices.Clone(at), i))
			}
		}
		all = longer
	}
	return all
}

// stored returns t with all but its last steps read from an array of the original program. The steps that remain have
// one such operand at most, so that a residual is stored once for all of its multiples.
func (a *analysis) stored(t *term) *term {
	if t.isLight || t.kind != computed {
		return t
	}
	heavy := slices.DeleteFunc(slices.Clone(t.in), func(x *term) bool { return x.isLight })
	if len(heavy) > 1 || !prologue.IsArithmetic(t.op) || !t.v.Node().Op.IsElementwise() {
		return a.read(t.v, t.at)
	}
	in := make([]*term, len(t.in))
	for i, x := range t.in {
		in[i] = a.stored(x)
	}
	return apply(t.op, t.attr, t.dtype, in...)
}

// termSet is some terms with all that they are computed from.
type termSet map[*term]bool

func reach(terms []*term) termSet {
	set := termSet{}
	for todo := slices.Clone(terms); len(todo) > 0; todo = todo[1:] {
		if t := todo[0]; !set[t] {
			set[t], todo = true, append(todo, t.in...)
		}
	}
	return set
}

// needsMemory reports whether a term reads an array of rows that is not fixed.
func (s termSet) needsMemory() bool {
	for t := range s {
		if t.kind == column && !t.isFixed {
			return true
		}
	}
	return false
}

// sharesWith reports whether two sets have some of a row's work in common.
func (s termSet) sharesWith(other termSet) bool {
	for t := range s {
		if other[t] && t.hasRows && !t.isFixed {
			return true
		}
	}
	return false
}

// Estimates of the machine instructions of an operation.
const (
	elementaryWork = 25  // a division, an exponential or a logarithm
	specialWork    = 150 // the gamma function and its relatives
)

// work estimates the machine instructions that the terms take for one row and lane.
func (s termSet) work() (sum int) {
	for t := range s {
		switch {
		case !t.hasRows:
		case t.kind != computed || prologue.IsArithmetic(t.op):
			sum++
		case t.op == tensor.OpLgamma || t.op == tensor.OpDigamma || t.op == tensor.OpTrigamma:
			sum += specialWork
		default:
			sum += elementaryWork
		}
	}
	return sum
}
