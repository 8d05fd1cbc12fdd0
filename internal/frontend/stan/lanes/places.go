package lanes

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Index is one of the indices of x[i, j:k]: an int, an array of them, or a range whose ends may be absent.
type Index struct {
	One      *Value
	From, To *Value
}

// Places are elements of a container that indices choose.
type Places struct {
	At    []int // those of each lane after those of the one before, or the same for all: places in row-major order
	Count int   // how many in a lane
	Own   bool  // each lane has its own
	Shape []int
	Type  syntax.Type
}

// All returns the places of all elements.
func All(t syntax.Type, shape []int) *Places {
	p := &Places{Count: tensor.NumElements(shape), Shape: shape, Type: t}
	p.At = make([]int, p.Count)
	for i := range p.At {
		p.At[i] = i
	}
	return p
}

// Lane returns the places of a lane.
func (p *Places) Lane(i int) []int {
	if p.Own {
		return p.At[i*p.Count : (i+1)*p.Count]
	}
	return p.At
}

// axis is an index as the places that it takes along its dimension, counted from 1.
type axis struct {
	places *Value
	single bool // the dimension goes away
}

// Find returns the places that indices take of a container. Dimensions without an index are taken whole.
func (s *Space) Find(t syntax.Type, shape []int, by []Index) *Places {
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
		own = own || axes[k].places.Lanes != nil
	}
	p := &Places{Own: own, Type: indexedType(t, axes)}
	for _, a := range axes {
		if !a.single {
			p.Shape = append(p.Shape, a.places.Size())
		}
	}
	p.Count = tensor.NumElements(p.Shape)
	lanes := 1
	if own {
		lanes = s.Lanes.Len()
	}
	p.At = make([]int, 0, lanes*p.Count)
	for l := range lanes {
		p.At = appendPlaces(p.At, shape, axes, l, 0)
	}
	return p
}

// appendPlaces adds the places of a lane: those of the first axis, each with all of the others.
func appendPlaces(out, shape []int, axes []axis, lane, base int) []int {
	if len(axes) == 0 {
		return append(out, base)
	}
	for _, x := range axes[0].places.Lane(lane) {
		i := int(x)
		if x != x || i < 1 || i > shape[0] {
			if axes[0].places.Lanes.Counts(lane) {
				outOfRange(x, shape[0], axes[0].places.Lanes != nil)
			}
			i = 1
		}
		out = appendPlaces(out, shape[1:], axes[1:], lane, base*shape[0]+i-1)
	}
	return out
}

// outOfRange says which index is wrong. One of several iterations may not get there when they run in their order.
func outOfRange(x float64, size int, lanes bool) {
	if lanes {
		conflict("an index is out of range")
	}
	if x != x {
		Fail("an index has no value yet")
	}
	Fail("the index %v is out of range: there are elements 1 to %d", x, size)
}

func (s *Space) axis(index Index, size int) axis {
	if index.One != nil {
		v := s.Here(index.One)
		if !v.Known() {
			Fail("an index depends on parameters")
		}
		return axis{v, len(v.Shape) == 0}
	}
	from, to := Whole(1), Whole(size)
	if index.From != nil {
		from = s.Here(index.From)
	}
	if index.To != nil {
		to = s.Here(index.To)
	}
	if !from.Known() || !to.Known() {
		Fail("the end of a range depends on parameters")
	}
	return axis{s.Range(from, to), false}
}

// Range returns the ints of a range, which is as long in all lanes.
func (s *Space) Range(from, to *Value) *Value {
	l := from.Lanes
	if to.Lanes != nil {
		l = to.Lanes
	}
	out := &Value{Type: syntax.ArrayOf(syntax.Of(syntax.Int), 1), Lanes: l, Numbers: []float64{}}
	sizes := make([]int, l.Len())
	size, differ := -1, false
	for i := range sizes {
		if n := to.Lane(i)[0] - from.Lane(i)[0]; n != n && l.Counts(i) {
			Fail("the end of a range has no value yet")
		}
		sizes[i] = max(0, int(to.Lane(i)[0]-from.Lane(i)[0])+1)
		if l.Counts(i) {
			differ = differ || size >= 0 && sizes[i] != size
			size = sizes[i]
		}
	}
	for i := range sizes {
		for k := range size {
			out.Numbers = append(out.Numbers, from.Lane(i)[0]+float64(k))
		}
	}
	if differ {
		panic(&Conflict{Why: "the sizes of slices differ between the steps of a loop", Sizes: sizes, Of: l})
	}
	out.Shape = []int{max(size, 0)}
	return out
}

// indexedType returns the type of what indices take.
func indexedType(t syntax.Type, axes []axis) syntax.Type {
	single := make([]bool, len(axes))
	for i, a := range axes {
		single[i] = a.single
	}
	return IndexedType(t, single)
}

// IndexedType returns the type of x[…] where x is a t, and single says of each index whether it is one int. Dimensions without an index stay.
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
		case k < t.Depth:
			out.Depth--
		case t.Kind == syntax.Vector || t.Kind == syntax.RowVector:
			out.Kind = syntax.Real
		case out.Kind == syntax.Matrix && k == t.Depth:
			out.Kind = syntax.RowVector
		case out.Kind == syntax.Matrix:
			out.Kind = syntax.Vector
		default:
			out.Kind = syntax.Real
		}
	}
	return out
}

// Take returns the elements of v, which is in the present lanes, at places.
func (s *Space) Take(v *Value, p *Places) *Value {
	out := &Value{Type: p.Type, Shape: p.Shape, Lanes: v.Lanes}
	if p.Own {
		out.Lanes = s.Lanes
	}
	if v.Known() {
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
	if out.Lanes.Stepped() {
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
	out.Traced = s.rows(x, at).Reshape(out.whole()...)
	return out
}

// width returns how many elements in a row are taken together, all of the last dimensions: what lies together is looked up once.
func (p *Places) width(shape []int) int {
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

func (p *Places) inRows(width int) bool {
	for i := 0; i < len(p.At); i += width {
		if p.At[i]%width != 0 {
			return false
		}
		for j := 1; j < width; j++ {
			if p.At[i+j] != p.At[i]+j {
				return false
			}
		}
	}
	return true
}

// Put returns v with other elements at places, or with x added to those that there are. at are the places in v of each present lane, one lane after the
// other, and x is in the present lanes or the same in all. What comes later stays.
func (s *Space) Put(v *Value, at []int, x *Value, add bool) *Value {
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
	if s.Lanes.Stepped() {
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
	case !add && inOrder(at, total):
		out.Traced = u.Reshape(out.whole()...)
	case add && inOrder(at, total):
		out.Traced = base.Add(u.Reshape(out.whole()...))
	case add && total == 1:
		out.Traced = base.Add(u.Sum())
	case add: // added to zeros, for the gradient needs no copy of those
		out.Traced = base.Add(tensor.In(s.Trace, tensor.Full(0.0, total)).ScatterAdd(0, s.indices(at), u).Reshape(out.whole()...))
	default:
		out.Traced = base.Reshape(total).Scatter(0, s.indices(at), u).Reshape(out.whole()...)
	}
	return out
}

// InOrder reports whether these are the first elements, in their order.
func (p *Places) InOrder() bool { return inOrder(p.At, p.Count) }

func inOrder(at []int, n int) bool {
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
