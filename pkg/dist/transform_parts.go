package dist

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// IndependentTransform returns base with its last n batch axes treated as event axes: the log Jacobian sums over them.
func IndependentTransform(base Bijector, n int) Bijector {
	if n < 0 {
		tensor.Fail("IndependentTransform", "%d axes", n)
	}
	return reinterpreted{base, n}
}

// InverseTransform returns the inverse of t.
func InverseTransform(t Bijector) Bijector {
	if back, ok := t.(inverted); ok {
		return back.of
	}
	return inverted{t}
}

type inverted struct{ of Bijector }

func (t inverted) Forward(u tensor.Value) tensor.Value { return t.of.Inverse(u) }
func (t inverted) Inverse(x tensor.Value) tensor.Value { return t.of.Forward(x) }
func (t inverted) LogAbsDetJacobian(u, x tensor.Value) tensor.Value {
	return t.of.LogAbsDetJacobian(x, u).Neg()
}
func (t inverted) DomainDim() int                   { return t.of.CodomainDim() }
func (t inverted) CodomainDim() int                 { return t.of.DomainDim() }
func (t inverted) ConstrainedShape(u []int) []int   { return t.of.UnconstrainedShape(u) }
func (t inverted) UnconstrainedShape(x []int) []int { return t.of.ConstrainedShape(x) }

// Image is exact for the inverses of the Cholesky transforms. Other bijectors are assumed to have an unconstrained
// domain.
func (t inverted) Image(Constraint) Constraint {
	if f, ok := t.of.(factorOf); ok && f.Positive {
		return PositiveDefinite
	} else if ok {
		return CorrMatrix
	}
	return Independent(Real, t.of.DomainDim())
}

// parts divides an array along an axis into segments, which have different constraints or bijectors.
type parts struct {
	axis    int   // negative
	lengths []int // of the constrained segments
}

func partsOf(name string, axis int, lengths []int, n int) parts {
	if axis >= 0 || n == 0 || len(lengths) != n || slices.Min(lengths) < 1 {
		tensor.Fail(name, "axis %d and lengths %v of %d parts: want an axis counted from the right, and a length for each part", axis, lengths, n)
	}
	return parts{axis, slices.Clone(lengths)}
}

// split returns the segments of x with the given lengths.
func (p parts) split(x tensor.Value, lengths []int) []tensor.Value {
	total := 0
	for _, n := range lengths {
		total += n
	}
	if x.Rank() < -p.axis || x.Dim(p.axis) != total {
		tensor.Fail("cat", "%s has not %d elements along axis %d", x, total, p.axis)
	}
	out, at := make([]tensor.Value, len(lengths)), 0
	for i, n := range lengths {
		out[i] = x.Slice(p.axis, at, at+n)
		at += n
	}
	return out
}

// Cat returns the set of arrays that are concatenations along an axis, with lengths[i] elements from sets[i]. For
// example, Cat(-1, []int{2, 3}, Positive, Simplex) holds vectors of two positive numbers followed by three
// probabilities. The axis is counted from the right.
func Cat(axis int, lengths []int, sets ...Constraint) Constraint {
	return cat{partsOf("Cat", axis, lengths, len(sets)), slices.Clone(sets)}
}

type cat struct {
	parts
	sets []Constraint
}

func (c cat) EventDim() int {
	dim := -c.axis
	for _, s := range c.sets {
		dim = max(dim, s.EventDim())
	}
	return dim
}

func (c cat) Discrete() bool { return slices.ContainsFunc(c.sets, Constraint.Discrete) }

func (c cat) Check(x tensor.Value) tensor.Value {
	var in tensor.Value
	for i, part := range c.split(x, c.lengths) {
		ok := allOver(c.sets[i].Check(part), c.EventDim()-c.sets[i].EventDim())
		if in.IsValid() {
			ok = in.And(ok)
		}
		in = ok
	}
	return in
}

func (c cat) String() string {
	texts := make([]string, len(c.sets))
	for i, s := range c.sets {
		texts[i] = fmt.Sprintf("%d %s", c.lengths[i], s)
	}
	return "joined of " + strings.Join(texts, ", ")
}

// Bijector panics with a *tensor.Error if a part has no bijector.
func (c cat) Bijector() Bijector {
	maps := make([]Bijector, len(c.sets))
	for i, s := range c.sets {
		b, err := BijectTo(s)
		if err != nil {
			tensor.Fail("Cat", "%v", err)
		}
		maps[i] = b
	}
	return CatTransform(c.axis, c.lengths, maps...)
}

// CatTransform applies maps[i] to the i-th segment of an array along an axis, counted from the right. lengths are the
// lengths of the output segments. Scalar and vector bijectors can be combined, but not those that change the number of
// axes.
func CatTransform(axis int, lengths []int, maps ...Bijector) Bijector {
	t := catTransform{partsOf("CatTransform", axis, lengths, len(maps)), slices.Clone(maps), nil}
	for i, m := range maps {
		if m.DomainDim() != m.CodomainDim() {
			tensor.Fail("CatTransform", "part %d maps %d axes to %d, and can't be joined with others", i, m.DomainDim(), m.CodomainDim())
		}
		shape := slices.Repeat([]int{lengths[i]}, max(m.CodomainDim(), -axis))
		t.free = append(t.free, m.UnconstrainedShape(shape)[len(shape)+axis])
	}
	return t
}

type catTransform struct {
	parts
	maps []Bijector
	free []int // lengths of the unconstrained segments
}

func (t catTransform) DomainDim() int {
	dim := -t.axis
	for _, m := range t.maps {
		dim = max(dim, m.DomainDim())
	}
	return dim
}
func (t catTransform) CodomainDim() int { return t.DomainDim() }

func (t catTransform) joined(pieces []tensor.Value, f func(Bijector, tensor.Value) tensor.Value) tensor.Value {
	out := make([]any, len(pieces))
	for i, x := range pieces {
		out[i] = f(t.maps[i], x)
	}
	return tensor.Concat(t.axis, out...)
}
func (t catTransform) Forward(u tensor.Value) tensor.Value {
	return t.joined(t.split(u, t.free), Bijector.Forward)
}
func (t catTransform) Inverse(x tensor.Value) tensor.Value {
	return t.joined(t.split(x, t.lengths), Bijector.Inverse)
}

func (t catTransform) LogAbsDetJacobian(u, x tensor.Value) tensor.Value {
	var sum tensor.Value
	images := t.split(x, t.lengths)
	for i, piece := range t.split(u, t.free) {
		j := sumOver(t.maps[i].LogAbsDetJacobian(piece, images[i]), t.DomainDim()-t.maps[i].DomainDim())
		if sum.IsValid() {
			j = sum.Add(j)
		}
		sum = j
	}
	return sum
}

// shape returns the shape x with the sum of lengths along the axis.
func (t catTransform) shape(x []int, lengths []int) []int {
	out := slices.Clone(x)
	out[len(x)+t.axis] = 0
	for _, n := range lengths {
		out[len(x)+t.axis] += n
	}
	return out
}
func (t catTransform) ConstrainedShape(u []int) []int   { return t.shape(u, t.lengths) }
func (t catTransform) UnconstrainedShape(x []int) []int { return t.shape(x, t.free) }

func (t catTransform) Image(c Constraint) Constraint {
	sets := make([]Constraint, len(t.maps))
	for i, m := range t.maps {
		if sets[i] = m.Image(c); m.DomainDim() == 0 {
			sets[i] = m.Image(Real)
		}
	}
	return cat{t.parts, sets}
}

// Unpack splits the last axis of v into consecutive parts with the given shapes. It fails if their sizes do not sum to
// the length of that axis.
func Unpack(v tensor.Value, shapes ...[]int) []tensor.Value {
	lengths := make([]int, len(shapes))
	for i, s := range shapes {
		lengths[i] = tensor.NumElements(s)
	}
	out := parts{axis: -1}.split(v, lengths)
	for i, s := range shapes {
		out[i] = out[i].Reshape(slices.Concat(v.Shape()[:v.Rank()-1], s)...)
	}
	return out
}
