package values

import (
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
}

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
		axes[k] = s.axis(index, size)
		own = own || axes[k].indices.Lanes != nil
	}
	p := &Selection{PerLane: own, Type: indexedType(t, axes)}
	for _, a := range axes {
		if !a.single {
			p.Shape = append(p.Shape, a.indices.Size())
		}
	}
	p.Count = tensor.NumElements(p.Shape)
	var lanes *Lanes
	if own {
		lanes = s.Lanes
	}
	Reserve(lanes, p.Shape...)
	p.Offsets = make([]int, 0, lanes.Len()*p.Count)
	for l := range lanes.Len() {
		p.Offsets = appendOffsets(p.Offsets, shape, axes, l, 0)
	}
	return p
}

// appendOffsets appends the offsets of one lane, in row-major order.
func appendOffsets(out, shape []int, axes []axis, lane, base int) []int {
	if len(axes) == 0 {
		return append(out, base)
	}
	for _, x := range axes[0].indices.Lane(lane) {
		i := int(x)
		if x != x || i < 1 || i > shape[0] {
			if axes[0].indices.Lanes.IsActive(lane) {
				outOfRange(x, shape[0], axes[0].indices.Lanes != nil)
			}
			i = 1
		}
		out = appendOffsets(out, shape[1:], axes[1:], lane, base*shape[0]+i-1)
	}
	return out
}

// outOfRange reports an invalid index. With lanes it only fails the vectorization, since a sequential loop might never
// reach it.
func outOfRange(x float64, size int, lanes bool) {
	if lanes {
		cannotVectorize("an index is out of range")
	}
	if x != x {
		Fail("an index has no value yet")
	}
	Fail("the index %v is out of range: there are elements 1 to %d", x, size)
}

func (s *State) axis(index Index, size int) axis {
	if index.Value != nil {
		v := s.InLanes(index.Value)
		if !v.Known() {
			Fail("an index depends on parameters")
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
	return axis{s.Range(from, to), false}
}

// Range returns the ints from:to. The range must have the same length in all active lanes.
func (s *State) Range(from, to *Value) *Value {
	l := from.Lanes
	if to.Lanes != nil {
		l = to.Lanes
	}
	out := &Value{Type: syntax.ArrayOf(syntax.Of(syntax.Int), 1), Lanes: l, Numbers: []float64{}}
	sizes := make([]int, l.Len())
	size, differ := -1, false
	for i := range sizes {
		if n := to.Lane(i)[0] - from.Lane(i)[0]; n != n && l.IsActive(i) {
			Fail("the end of a range has no value yet")
		}
		sizes[i] = max(0, int(to.Lane(i)[0]-from.Lane(i)[0])+1)
		if l.IsActive(i) {
			differ = differ || size >= 0 && sizes[i] != size
			size = sizes[i]
		}
	}
	Reserve(l, max(size, 0))
	for i := range sizes {
		for k := range size {
			out.Numbers = append(out.Numbers, from.Lane(i)[0]+float64(k))
		}
	}
	if differ {
		panic(&VectorizeError{Reason: "the sizes of slices differ between the iterations of a loop", Sizes: sizes, Lanes: l})
	}
	out.Shape = []int{max(size, 0)}
	return out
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

// Take returns the selected elements of v, which is in the current lanes.
func (s *State) Take(v *Value, p *Selection) *Value {
	out := &Value{Type: p.Type, Shape: p.Shape, Lanes: v.Lanes}
	if p.PerLane {
		out.Lanes = s.Lanes
	}
	if v.Known() {
		Reserve(out.Lanes, p.Shape...)
		out.Numbers = make([]float64, 0, p.Count*out.Lanes.Len())
		for l := range out.Lanes.Len() {
			from := v.Lane(l)
			for _, i := range p.Lane(l) {
				out.Numbers = append(out.Numbers, from[i])
			}
		}
		return out
	}
	if p.Count == 0 {
		out.Numbers, out.Lanes = []float64{}, nil
		return out
	}
	if out.Lanes.IsScan() {
		return s.takeStep(v, p)
	}
	width := p.width(v.Shape)
	rows := v.Size() / width
	var at []int
	for l := range out.Lanes.Len() {
		base := 0
		if v.Lanes != nil {
			base = l * rows
		}
		places := p.Lane(l)
		for i := 0; i < len(places); i += width {
			at = append(at, base+places[i]/width)
		}
	}
	x := v.Traced
	if width > 1 {
		x = x.Reshape(-1, width)
	} else {
		x = x.Reshape(-1)
	}
	out.Traced = s.takeRows(x, at).Reshape(out.tracedShape()...)
	return out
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
// and x is in the current lanes or shared by all. If an offset is repeated, the last assignment wins.
func (s *State) Put(v *Value, at []int, x *Value, add bool) *Value {
	count := len(at) / s.Lanes.Len()
	out := &Value{Type: v.Type, Shape: v.Shape, Lanes: v.Lanes}
	if v.Known() && x.Known() {
		out.Numbers = slices.Clone(v.Numbers)
		for l := range s.Lanes.Len() {
			from := x.Lane(l)
			for i, p := range at[l*count : (l+1)*count] {
				if y := from[min(i, len(from)-1)]; add {
					out.Numbers[p] += y
				} else {
					out.Numbers[p] = y
				}
			}
		}
		return out
	}
	if s.Lanes.IsScan() {
		return s.putStep(v, at, x)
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
	case add && total == 1:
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

func isIota(at []int, n int) bool {
	if len(at) != n {
		return false
	}
	for i, p := range at {
		if p != i {
			return false
		}
	}
	return true
}
