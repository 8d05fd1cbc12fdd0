package values

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Index is one index of x[i, j:k]: an int or an array of ints in Value, or else a range whose ends may be nil.
type Index struct {
	Value    *Value
	From, To *Value
}

// Selection is the set of elements of a container that some indices select.
type Selection struct {
	Offsets []int // row-major; lane after lane if PerLane is set, else shared by all lanes
	Count   int   // elements per lane
	PerLane bool  // each lane has its own offsets
	Shape   []int
	Type    syntax.Type
	Lengths *Value // set if the selection is ragged
}

// None is an offset that selects nothing: reading it gives an arbitrary value, and writing it has no effect.
const None = -1

// SelectAll selects all elements.
func SelectAll(t syntax.Type, shape []int) *Selection {
	p := &Selection{Count: tensor.NumElements(shape), Shape: shape, Type: t}
	p.Offsets = make([]int, p.Count)
	for i := range p.Offsets {
		p.Offsets[i] = i
	}
	return p
}

// Lane returns the offsets of lane i.
func (p *Selection) Lane(i int) []int {
	if p.PerLane {
		return p.Offsets[i*p.Count : (i+1)*p.Count]
	}
	return p.Offsets
}

// axis holds the one-based indices that are selected along one dimension.
type axis struct {
	indices *Value
	single  bool // the index is a scalar, so the dimension is dropped
}

// Resolve returns the selection that indices make from a container. Dimensions without an index are taken whole.
func (s *State) Resolve(t syntax.Type, shape []int, by []Index) *Selection {
	return s.resolve(t, shape, by, false)
}

// resolve is Resolve. If pad is set, the first dimension of the selection may be ragged.
func (s *State) resolve(t syntax.Type, shape []int, by []Index, pad bool) *Selection {
	if len(by) > len(shape) {
		Fail("%d indices of something with %d", len(by), len(shape))
	}
	axes := make([]axis, len(shape))
	own := false
	for k, size := range shape {
		index := Index{}
		if k < len(by) {
			index = by[k]
		}
		axes[k] = s.axis(index, size, pad)
		own, pad = own || axes[k].indices.Lanes != nil, pad && axes[k].single
	}
	p := &Selection{PerLane: own, Type: indexedType(t, axes)}
	for _, a := range axes {
		if !a.single {
			p.Shape, p.Lengths = append(p.Shape, a.indices.Size()), cmp.Or(p.Lengths, a.indices.Lengths)
		}
	}
	p.Count = tensor.NumElements(p.Shape)
	var lanes *Lanes
	if own {
		lanes = s.Lanes
	}
	inputs := append(make([]any, 0, 8), shape, lanes.ActiveMask())
	for _, a := range axes {
		inputs = append(inputs, a.indices)
	}
	p.Offsets = Memoize(s.LoopMemo(), "offsets", func() []int {
		Reserve(lanes, p.Shape...)
		p.Offsets = make([]int, lanes.Len()*p.Count)
		repeats, strides := p.Count, tensor.Strides(shape)
		for k := 0; k < len(axes) && p.Count > 0; k++ {
			repeats /= axes[k].indices.Size()
			axes[k].addOffsets(p, shape[k], strides[k], repeats)
		}
		return p.Offsets
	}, inputs...)
	return p
}

// addOffsets adds the contribution of one axis to the offsets of a selection. Each of its indices applies to repeats
// consecutive offsets.
func (a axis) addOffsets(p *Selection, size, stride, repeats int) {
	v, n := a.indices, a.indices.Size()
	if p.Count == 1 && v.Lanes != nil && p.Lengths == nil { // the common case of one element per lane
		for lane, x := range v.Numbers {
			if x >= 1 && x <= float64(size) {
				p.Offsets[lane] += (int(x) - 1) * stride
			} else if v.Lanes.IsActive(lane) {
				outOfRange(x, size, true)
			}
		}
		return
	}
	for lane, at := 0, 0; at < len(p.Offsets); lane++ {
		indices, length := v.Numbers, n
		if v.Lanes != nil {
			indices = indices[lane*n:]
		}
		if v.Lengths != nil {
			length = int(v.Lengths.Numbers[lane])
		}
		for end := at + p.Count; at < end; {
			for k, x := range indices[:n] {
				if k < length && !(x >= 1 && x <= float64(size)) {
					if v.Lanes.IsActive(lane) {
						outOfRange(x, size, v.Lanes != nil)
					}
					x = 1
				}
				for range repeats {
					if k >= length {
						p.Offsets[at] = None
					} else if p.Offsets[at] != None {
						p.Offsets[at] += (int(x) - 1) * stride
					}
					at++
				}
			}
		}
	}
}

// outOfRange reports an invalid index. With lanes it only fails the vectorization, since a sequential loop might never
// reach it.
func outOfRange(x float64, size int, lanes bool) {
	message := fmt.Sprintf("the index %v is out of range: there are elements 1 to %d", x, size)
	if x != x {
		message = "an index has no value yet"
	}
	if lanes {
		panic(&VectorizeError{Reason: message, Invalid: x == x})
	}
	Fail("%s", message)
}

func (s *State) axis(index Index, size int, pad bool) axis {
	if index.Value != nil {
		v := s.InLanes(index.Value)
		if !v.Known() {
			Fail("an index depends on parameters")
		}
		if !pad {
			RequireRectangular(v)
		} else if v.Lengths != nil {
			v = s.Broadcast(v, s.Lanes).WithLengths(v.Lengths)
		}
		return axis{v, len(v.Shape) == 0}
	}
	from, to := Int(1), Int(size)
	if index.From != nil {
		from = s.InLanes(index.From)
	}
	if index.To != nil {
		to = s.InLanes(index.To)
	}
	if !from.Known() || !to.Known() {
		Fail("the end of a range depends on parameters")
	}
	return axis{s.span(from, to, pad), false}
}

// indexedType returns the type of the result of indexing.
func indexedType(t syntax.Type, axes []axis) syntax.Type {
	single := make([]bool, len(axes))
	for i, a := range axes {
		single[i] = a.single
	}
	return IndexedType(t, single)
}

// IndexedType returns the type of x[…], where x has type t and single says which indices are scalars. Dimensions
// without an index are kept.
func IndexedType(t syntax.Type, single []bool) syntax.Type {
	if t.IsComplex() {
		return IndexedType(t.Real(), single).Complex()
	}
	out := t
	for k, one := range single {
		if !one {
			continue
		}
		switch {
		case k < t.ArrayRank:
			out.ArrayRank--
		case t.Kind == syntax.Vector || t.Kind == syntax.RowVector:
			out.Kind = syntax.Real
		case out.Kind == syntax.Matrix && k == t.ArrayRank:
			out.Kind = syntax.RowVector
		case out.Kind == syntax.Matrix:
			out.Kind = syntax.Vector
		default:
			out.Kind = syntax.Real
		}
	}
	return out
}

// Take returns the selected elements of v, which is in the current lanes or in any that enclose them.
func (s *State) Take(v *Value, p *Selection) *Value {
	out := &Value{Type: p.Type, Shape: p.Shape, Lanes: v.Lanes, Lengths: p.Lengths}
	if p.PerLane {
		out.Lanes = s.Lanes
	}
	switch {
	case p.Count == 0:
		out.Numbers, out.Lanes = []float64{}, nil
	case v.Known():
		out.Numbers = Memoize(s.LoopMemo(), "take", func() []float64 { return v.gather(p, out.Lanes) }, v, p, out.Lanes)
	case p.PerLane && s.Lanes.IsScan():
		out.Traced = s.takeStep(v.Traced.Reshape(-1), p).Reshape(p.Shape...)
	default:
		out.Traced = s.takeLanes(v, p, out.Lanes).Reshape(out.tracedShape()...)
	}
	return s.InLanes(out)
}

// gather returns the selected elements of a known value for each of the lanes l.
func (v *Value) gather(p *Selection, l *Lanes) []float64 {
	Reserve(l, p.Shape...)
	out := make([]float64, 0, p.Count*l.Len())
	add := func(from []float64, offsets []int) {
		for _, i := range offsets {
			if i == None {
				out = append(out, 1) // valid as an index, a size or a scale
			} else {
				out = append(out, from[i])
			}
		}
	}
	if v.Lanes == nil {
		add(v.Numbers, p.Offsets)
		return out
	}
	size := v.Size()
	for lane, home := range l.IndicesIn(v.Lanes) {
		add(v.Numbers[home*size:], p.Lane(lane))
	}
	return out
}

// takeLanes gathers the selected elements of a traced value for each of the lanes l.
func (s *State) takeLanes(v *Value, p *Selection, l *Lanes) tensor.Value {
	width := p.width(v.Shape)
	rows := v.Size() / width
	at := Memoize(s.LoopMemo(), "rows", func() []int {
		homes := []int{0}
		if l.HasAxis() {
			homes = l.IndicesIn(v.Lanes)
		}
		at := make([]int, 0, len(homes)*p.Count/width)
		for lane, home := range homes {
			offsets := p.Lane(lane)
			for i := 0; i < len(offsets); i += width {
				at = append(at, home*rows+max(offsets[i], 0)/width)
			}
		}
		return at
	}, l, l.HasAxis(), v.Lanes, p, rows, width)
	if width > 1 {
		return s.takeRows(v.Traced.Reshape(-1, width), at)
	}
	return s.takeRows(v.Traced.Reshape(-1), at)
}

// width returns the size of the largest trailing sub-array that is always selected whole, and can be gathered with one
// index.
func (p *Selection) width(shape []int) int {
	width := 1
	for k := len(shape) - 1; k >= 0; k-- {
		next := width * shape[k]
		if next == 0 || p.Count%next != 0 || !p.inRows(next) {
			break
		}
		width = next
	}
	return width
}

func (p *Selection) inRows(width int) bool {
	for i := 0; i < len(p.Offsets); i += width {
		if p.Offsets[i]%width != 0 {
			return false
		}
		for j := 1; j < width; j++ {
			if p.Offsets[i+j] != p.Offsets[i]+j {
				return false
			}
		}
	}
	return true
}

// Put returns v with x assigned, or added, to some elements. at holds the offsets in v for each current lane in turn,
// and x is in the current lanes or shared by all. If an offset is repeated, the last assignment wins. In a scan, use
// PutStep.
func (s *State) Put(v *Value, at []int, x *Value, add bool) *Value {
	count := len(at) / s.Lanes.Len()
	out := &Value{Type: v.Type, Shape: v.Shape, Lanes: v.Lanes}
	if v.Known() && x.Known() {
		out.Numbers = slices.Clone(v.Numbers)
		for l := range s.Lanes.Len() {
			from := x.Lane(l)
			for i, p := range at[l*count : (l+1)*count] {
				if y := from[min(i, len(from)-1)]; p != None && add {
					out.Numbers[p] += y
				} else if p != None {
					out.Numbers[p] = y
				}
			}
		}
		return out
	}
	u := tensor.In(s.Trace, s.Tensor(x))
	if x.Lanes != nil {
		u = u.Reshape(s.Lanes.Len(), -1)
	} else {
		u = u.Reshape(1, -1)
	}
	u = u.BroadcastTo(s.Lanes.Len(), count).Reshape(len(at))
	total := v.Size() * v.Lanes.Len()
	base := tensor.In(s.Trace, s.Tensor(v))
	switch {
	case !add && isIota(at, total):
		out.Traced = u.Reshape(out.tracedShape()...)
	case add && isIota(at, total):
		out.Traced = base.Add(u.Reshape(out.tracedShape()...))
	case add && total == 1 && !slices.Contains(at, None):
		out.Traced = base.Add(u.Sum())
	case add: // scatter into zeros, so that the gradient needs no copy of base
		out.Traced = base.Add(tensor.In(s.Trace, tensor.Full(0.0, total)).ScatterAdd(0, s.indices(at), u).Reshape(out.tracedShape()...))
	default:
		out.Traced = base.Reshape(total).Scatter(0, s.indices(at), u).Reshape(out.tracedShape()...)
	}
	return out
}

// IsPrefix reports whether the selection is the first Count elements, in order.
func (p *Selection) IsPrefix() bool { return isIota(p.Offsets, p.Count) }

func isIota(at []int, n int) bool { return len(at) == n && (n == 0 || at[0] == 0 && isRun(at)) }
