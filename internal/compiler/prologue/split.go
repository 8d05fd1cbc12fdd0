package prologue

// This file chooses the fixed values that are worth storing, and splits a program at them.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// LeastElements is the size of the largest array that a value must derive from to be stored. A device computes anything
// smaller in about the time of a kernel's launch, which does not repay compiling a second program.
const LeastElements = 1 << 14

const (
	// leastSaving is the factor by which storing the result of a cheap instruction must reduce the bytes that are read.
	// It admits a conversion from f64 to f32, and no second copy of a column.
	leastSaving = 1.5
	// A vector that is shortVector times smaller than the array it derives from is stored even if it is cheap. It takes little
	// memory, and might otherwise take a kernel.
	shortVector = 2
	// An elementwise result beyond mostWideBytes is recomputed if it is mostWidening times as large as its sources, as a basis
	// of many functions is. A kernel that reads it never needs all of it in memory. Resource bounds.
	mostWideBytes, mostWidening = 128 << 20, 8
	// mostSources bounds the arrays from which a value is recomputed, and so the time of the analysis.
	mostSources = 16
)

// Split returns a prologue, which takes the fixed parameters of f in the given order, and the rest, which takes the
// parameters of f followed by the prologue's results. If nothing is worth storing, it returns nil and f.
func Split(f *tensor.Func, params []int) (prologue, rest *tensor.Func, err error) {
	s := &splitter{Fixed: Find(f, params), costs: map[tensor.Value]cost{}, seen: map[tensor.Value]bool{}, kept: map[*tensor.Node]bool{}}
	s.visit(f.Body)
	if len(s.stored) == 0 || len(params) == 0 {
		return nil, f, nil
	}
	var in []tensor.Param
	for _, i := range params {
		in = append(in, f.In[i])
	}
	result := map[tensor.Value]int{} // of the prologue, for each stored value
	prologue, err = tensor.Trace(f.Name+".prologue", f.Float, in, func(args []tensor.Value) (out []tensor.Value) {
		lifted := s.Lift(args)
		for _, v := range s.stored {
			if !slices.Contains(out, lifted[v]) {
				out = append(out, lifted[v])
			}
			result[v] = slices.Index(out, lifted[v])
		}
		return out
	})
	if err != nil {
		return nil, nil, err
	}
	rest, err = tensor.Trace(f.Name, f.Float, slices.Concat(f.In, prologue.Out), func(args []tensor.Value) []tensor.Value {
		own, stored := args[:len(f.In)], args[len(f.In):]
		return tensor.CopyRegion(f.Body, tensor.Env{}, own, func(n *tensor.Node, _ []tensor.Value) ([]tensor.Value, bool) {
			if !s.has[n] || s.kept[n] {
				return nil, false
			}
			out := n.Results()
			for i, v := range out {
				out[i] = tensor.Value{} // unless it is stored, only the prologue reads it
				if at, ok := result[v]; ok {
					out[i] = stored[at]
				}
			}
			return out, true
		})
	})
	if err != nil {
		return nil, nil, err
	}
	rest.Out = f.Out
	return simplify.Exact(prologue), rest, nil
}

// splitter is the analysis of one program.
type splitter struct {
	*Fixed
	costs  map[tensor.Value]cost
	seen   map[tensor.Value]bool
	stored []tensor.Value        // the fixed values that the rest gets from the prologue
	kept   map[*tensor.Node]bool // the fixed instructions that it computes itself
}

// visit decides about each fixed value that the other instructions of r read.
func (s *splitter) visit(r *tensor.Region) {
	for _, n := range r.Nodes {
		if s.has[n] {
			continue
		}
		s.need(n.In)
		for _, inner := range n.Regions {
			s.visit(inner)
		}
	}
	s.need(r.Results)
}

// need notes that the rest reads values.
func (s *splitter) need(values []tensor.Value) {
	for _, v := range values {
		if !s.Has(v) || s.seen[v] {
			continue
		}
		s.seen[v] = true
		if s.costOf(v).isStored {
			s.stored = append(s.stored, v)
			continue
		}
		n := maker(v)
		s.kept[n] = true
		s.need(n.Inputs())
	}
}

// maker returns the instruction that computes v.
func maker(v tensor.Value) *tensor.Node {
	if n := v.Node(); n.Op == tensor.OpGet {
		return n.In[0].Node()
	}
	return v.Node()
}

// cost says how the rest would get a fixed value.
type cost struct {
	isStored bool
	sources  []tensor.Value // the arrays in memory that a kernel reads to get it
	largest  int            // the elements of the largest array that it derives from
}

func (s *splitter) costOf(v tensor.Value) cost {
	if c, ok := s.costs[v]; ok {
		return c
	}
	n, c := maker(v), cost{}
	for _, operand := range n.Inputs() {
		of := s.costOf(operand)
		c.largest = max(c.largest, of.largest)
		for _, source := range of.sources {
			if !slices.Contains(c.sources, source) {
				c.sources = append(c.sources, source)
			}
		}
	}
	for _, result := range n.Results() { // all of them, so that a loop is either stored or kept
		c.largest = max(c.largest, result.Size())
	}
	needsMemory := n.Op == tensor.OpParam || n.Op == tensor.OpConst
	if !needsMemory && !isView(n) {
		savesReads := len(c.sources) > mostSources || bytesOf(c.sources...) >= leastSaving*bytesOf(v)
		isShort := v.Rank() == 1 && v.Size() <= c.largest/shortVector
		isWide := n.Op.IsElementwise() && bytesOf(v) > max(mostWideBytes, mostWidening*bytesOf(c.sources...))
		needsMemory = (!isCheap(n) || savesReads || isShort) && !isWide
		c.isStored = needsMemory && c.largest >= LeastElements
	}
	if needsMemory {
		c.sources = []tensor.Value{v}
	}
	if v.Rank() == 0 {
		c.sources = nil
	}
	s.costs[v] = c
	return c
}

func bytesOf(values ...tensor.Value) (bytes float64) {
	for _, v := range values {
		bytes += float64(v.Size() * v.DType().Size())
	}
	return bytes
}

// isView reports whether n only changes how its reader indexes an array.
func isView(n *tensor.Node) bool {
	switch n.Op {
	case tensor.OpIota, tensor.OpReshape, tensor.OpTranspose, tensor.OpBroadcast, tensor.OpSlice, tensor.OpReverse:
		return true
	}
	return false
}

// isCheap reports whether a kernel that reads the result of n can compute it in less time than it would take to load it.
func isCheap(n *tensor.Node) bool {
	if n.Op == tensor.OpTake { // from a table that stays in the cache
		return n.In[0].Size() < LeastElements
	}
	return n.Op == tensor.OpPad || IsArithmetic(n.Op)
}

// IsArithmetic reports whether op is elementwise and takes a machine instruction or two, unlike a division or a logarithm.
func IsArithmetic(op tensor.Op) bool {
	switch op {
	case tensor.OpNeg, tensor.OpAbs, tensor.OpSign, tensor.OpFloor, tensor.OpCeil, tensor.OpRound, tensor.OpTrunc, tensor.OpIsFinite,
		tensor.OpNot, tensor.OpConvert, tensor.OpBitcast, tensor.OpStopGradient, tensor.OpAdd, tensor.OpSub, tensor.OpMul,
		tensor.OpMin, tensor.OpMax, tensor.OpAnd, tensor.OpOr, tensor.OpXor, tensor.OpShl, tensor.OpShr, tensor.OpSelect:
		return true
	}
	return op.IsCompare()
}
