package tensor

import "slices"

// For is a sequential loop whose body is traced rather than unrolled. body runs for the I32 scalar i from first to last
// inclusive. changed lists the variables that it assigns, which must keep their shapes. Reverse-mode differentiation
// stores them at every step, except long arrays of which a step only reads and sets a few elements.
func For(first, last int, body func(i Value), changed ...*Value) {
	if last < first {
		return
	}
	values := func() []Value {
		out := make([]Value, len(changed))
		for k, v := range changed {
			out[k] = *v
		}
		return out
	}
	assign := func(from []Value) {
		for k, v := range changed {
			*v = from[k]
		}
	}
	start, n := values(), last-first+1
	body(Lift(first).Convert(I32))
	known := ownerOf(values()) == nil
	if assign(start); known { // nothing is traced, at least in the first iteration
		for i := first; i <= last; i++ {
			body(Lift(i).Convert(I32))
		}
		return
	}
	end, _ := ScanN(start, []Value{Iota(I32, 0, n).Add(first)}, n, false, func(before, i []Value) (_, _ []Value) {
		assign(before)
		body(i[0])
		return values(), nil
	})
	assign(end)
}

// Span is the half-open range [From, To) of an axis.
type Span struct{ From, To int }

// Set returns x with the elements selected by at replaced by y. at has one entry for each leading axis: a Go int, an
// I32 scalar or a Span.
func (x Value) Set(y any, at ...any) Value {
	if len(at) > x.Rank() {
		Fail("Set", "%d indices for %s", len(at), x)
	}
	starts, block := slices.Repeat([]any{0}, x.Rank()), slices.Clone(x.Shape())
	var shape []int // of y
	for axis, i := range at {
		span, several := i.(Span)
		if k, one := i.(int); one {
			span = Span{k, k + 1}
		}
		if span.From < 0 || span.To < span.From || span.To > x.Dim(axis) {
			Fail("Set", "%v is outside axis %d of %s", i, axis, x)
		}
		if starts[axis], block[axis] = i, 1; several {
			starts[axis], block[axis], shape = span.From, span.To-span.From, append(shape, span.To-span.From)
		}
	}
	return x.DynamicUpdate(Lift(y).BroadcastTo(append(shape, block[len(at):]...)...).Reshape(block...), starts...)
}
