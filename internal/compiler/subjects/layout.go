package subjects

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// layout says what a part holds of an array. If it is positive, the part holds the elements of its subjects, and the
// layout is their stride: element i in row-major order belongs to subject (i / stride) mod subjects. Unlike an axis, a
// stride survives reshaping. If it is negative, it is minus the reduction that combines the arrays of all parts.
type layout int

const (
	whole      layout = 0 // every part has all elements
	partialSum        = -layout(tensor.OpReduceSum)
	partialAny        = -layout(tensor.OpReduceAny)
	zeroTest          = -layout(tensor.OpEq) // whether a partial sum is zero, which only a guard may ask: see isGuard
)

func (l layout) isDivided() bool { return l > 0 }

// use is a Value in a layout.
type use struct {
	v  tensor.Value
	as layout
}

// partition divides subjects into parts of one width. The last part ends at the last subject, so it may overlap the
// one before. Padding would need made-up subjects, whose loops might never end.
type partition struct{ subjects, parts, width int }

// first returns the first subject of a part.
func (p partition) first(part int) int { return min(part*p.width, p.subjects-p.width) }

// overlap returns the number of subjects that the last two parts share.
func (p partition) overlap() int { return p.parts*p.width - p.subjects }

// locate returns the axis that holds the subjects, and their stride along it. ok is false unless one axis holds them all.
func (p partition) locate(shape []int, l layout) (axis, step int, ok bool) {
	if tensor.NumElements(shape) == 0 {
		return 0, 0, false
	}
	for axis, stride := range tensor.Strides(shape) {
		if int(l)%stride == 0 && (shape[axis]*stride)%(int(l)*p.subjects) == 0 {
			return axis, int(l) / stride, true
		}
	}
	return 0, 0, false
}

// along is the inverse of locate.
func along(shape []int, axis, step int) layout {
	return layout(step * tensor.NumElements(shape[axis+1:]))
}

func (p partition) fits(v tensor.Value, l layout) bool {
	if !l.isDivided() {
		return true
	}
	_, _, ok := p.locate(v.Shape(), l)
	return ok
}

// local returns the shape of what a part holds.
func (p partition) local(shape []int, l layout) []int {
	shape = slices.Clone(shape)
	if l.isDivided() {
		axis, _, _ := p.locate(shape, l)
		shape[axis] = shape[axis] / p.subjects * p.width
	}
	return shape
}

// split returns the parts of x, stacked along a new first axis.
func (p partition) split(x tensor.Value, l layout) tensor.Value {
	shape := slices.Insert(p.local(x.Shape(), l), 0, p.parts)
	x = x.Reshape(-1, p.subjects, int(l))
	if p.overlap() > 0 {
		x = tensor.Concat(1, x.Slice(1, 0, (p.parts-1)*p.width), x.Slice(1, p.subjects-p.width, p.subjects))
	}
	return x.Reshape(-1, p.parts, p.width*int(l)).Transpose(1, 0, 2).Reshape(shape...)
}

// splitArray is split for known elements.
func (p partition) splitArray(a *tensor.Array, l layout) *tensor.Array {
	out := tensor.NewArray(a.DType, slices.Insert(p.local(a.Shape, l), 0, p.parts))
	rest, stride := out.Bits, int(l)
	for part := range p.parts {
		for at := p.first(part) * stride; at < len(a.Bits); at += p.subjects * stride {
			rest = rest[copy(rest, a.Bits[at:][:p.width*stride]):]
		}
	}
	return out
}

// join returns the array of the given shape that the stacked parts stand for.
func (p partition) join(stacked tensor.Value, l layout, shape []int) tensor.Value {
	if l == whole {
		return stacked.At(0)
	}
	if !l.isDivided() {
		return tensor.Emit(tensor.Op(-l), &tensor.Attr{Axis2: 1, Order: tensor.SumIndex}, stacked)
	}
	x := stacked.Reshape(p.parts, -1, p.width*int(l)).Transpose(1, 0, 2).Reshape(-1, p.parts*p.width, int(l))
	if last := (p.parts - 1) * p.width; p.overlap() > 0 {
		x = tensor.Concat(1, x.Slice(1, 0, last), x.Slice(1, last+p.overlap(), last+p.width))
	}
	return x.Reshape(shape...)
}
