package lower

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/scattermax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Form is a way to add rows to the elements of an array by index.
type Form uint8

// The forms. The package's comment describes them.
const (
	Scatter Form = iota
	OneHot
	fixedPoint
)

// String returns the form's name.
func (f Form) String() string { return [...]string{"scatter", "one-hot", "fixed-point"}[f] }

// Limits of the forms.
const (
	// largestOnGPU bounds the elements of OneHot's matrix on a GPU, which reads 2^20 of them in the time that it takes to
	// launch the other form's additional kernels.
	largestOnGPU = 1 << 20
	// largestOnTPU bounds them on a TPU, where the matrix stays in the device's memory: 2^27 are 1 GiB of f64.
	largestOnTPU = 1 << 27
	// fewRows is the number of rows up to which a TPU's loop over them is no longer than the product.
	fewRows = 16
)

// Choose returns the form for adding so many rows into so many targets on a platform. known says that the index depends on
// parameters of the program alone.
//
// On a GPU: Scatter for a single row, OneHot for matrices of up to 2^20 elements, and otherwise fixed point. On a TPU, which
// is made for products and slow at look-ups: OneHot for a known index of over 16 rows and matrices of up to 2^27 elements.
// On a CPU, where a row of lanes is added by a short loop: Scatter.
func Choose(platform string, rows, targets int, known bool) Form {
	elements := float64(rows) * float64(targets)
	switch {
	case platform == CUDA && rows > 1 && elements <= largestOnGPU:
		return OneHot
	case platform == CUDA && rows > 1:
		return fixedPoint
	case platform == TPU && known && rows > fewRows && elements <= largestOnTPU:
		return OneHot
	}
	return Scatter
}

// scatterAdd returns the result of a scatter-add in another form, or an absent Value where it stays.
func (l *lowering) scatterAdd(n *tensor.Node, in []tensor.Value) tensor.Value {
	x, idx, axis := in[0], in[1], n.Attr.Axis
	if n.DType != tensor.F64 && n.DType != tensor.F32 || n.In[2].Size() == 0 || x.Size() == 0 {
		return tensor.Value{}
	}
	if l.platform == CUDA && ascends(idx) { // no two rows meet, and the printed scatter says so
		return tensor.Value{}
	}
	// Rows first.
	perm := append([]int{axis}, slices.DeleteFunc(axes(x.Rank()), func(a int) bool { return a == axis })...)
	rows := in[2].Transpose(perm...)
	var sums tensor.Value
	switch Choose(l.platform, idx.Size(), x.Dim(axis), l.isKnown(n.In[1])) {
	case OneHot:
		sums = oneHotSums(rows, idx, x.Dim(axis))
	case fixedPoint:
		sums = fixedPointSums(rows, idx, x.Dim(axis))
	default:
		return tensor.Value{}
	}
	back := make([]int, len(perm))
	for i, a := range perm {
		back[a] = i
	}
	return x.Add(sums.Transpose(back...))
}

// ascends reports whether an index is a constant whose elements strictly ascend.
func ascends(idx tensor.Value) bool {
	if idx.Node().Op != tensor.OpConst {
		return false
	}
	at := idx.Node().Attr.Array.Float64s()
	return slices.IsSorted(at) && len(slices.Compact(at)) == idx.Size()
}

// gatheredScatter returns x.Scatter(axis, idx, updates) as a look-up of the last update of each target. The printed form
// of a scatter of several rows would sort the index to find those.
func gatheredScatter(x, idx, updates tensor.Value, axis int) tensor.Value {
	if idx.Rank() > 1 { // each lane has its own
		at := Places(x, idx, updates.Shape(), axis)
		return gatheredScatter(x.Reshape(x.Size()), at.Reshape(at.Size()), updates.Reshape(at.Size()), 0).Reshape(x.Shape()...)
	}
	none := tensor.In(x, tensor.Zeros(tensor.I32, x.Dim(axis))).Sub(1)
	last := scattermax.Of(none, idx, tensor.In(x, tensor.Iota(tensor.I32, 0, idx.Dim(0))))
	return tensor.Select(last.Ge(0).BroadcastInDim(x.Shape(), []int{axis}), updates.Take(last, axis), x)
}

func axes(rank int) []int {
	out := make([]int, rank)
	for i := range out {
		out[i] = i
	}
	return out
}

// oneHotSums returns the sums [targets, …] of the rows [n, …] of each target. Rows whose index is none are left out.
func oneHotSums(rows, idx tensor.Value, targets int) tensor.Value {
	n := idx.Dim(0)
	number := tensor.In(rows, tensor.Iota(tensor.I32, 1, n, targets))
	belongs := idx.BroadcastInDim([]int{n, targets}, []int{0}).Eq(number).Convert(rows.DType())
	// Zero times an infinity is NaN, which would reach every target. Infinities are therefore counted in columns of their own.
	shape := append([]int{n, 3}, rows.Shape()[1:]...)
	terms := rows.ExpandDims(1).BroadcastTo(shape...)
	column := tensor.In(rows, tensor.Iota(tensor.I32, 1, shape...))
	up, down := infinities(terms)
	marks := tensor.Select(column.Eq(1), up, down).Convert(rows.DType())
	terms = tensor.Select(column.Eq(0), tensor.Select(up.Or(down), 0.0, terms), marks)
	sums := tensor.DotGeneral(belongs, terms, nil, []int{0}, nil, []int{0})
	of := func(column int) tensor.Value { return sums.Slice(1, column, column+1).Squeeze(1) }
	return withInfinities(of(0), of(1).Gt(0.0), of(2).Gt(0.0))
}

// Places returns where updates of the given shape, which lanes scatter along an axis at the indices idx [n, lanes…], go in the
// elements of x, in row-major order; -1 where an index is out of range. x has no more elements than an i32 counts.
func Places(x, idx tensor.Value, shape []int, axis int) tensor.Value {
	rank, strides := x.Rank(), tensor.Strides(x.Shape())
	row := idx.BroadcastInDim(shape, append([]int{axis}, axes(rank)[rank-(idx.Rank()-1):]...))
	at := row.Mul(strides[axis])
	for k, stride := range strides {
		if k != axis {
			at = at.Add(tensor.Iota(tensor.I32, k, shape...).Mul(stride))
		}
	}
	return tensor.Select(row.Ge(0).And(row.Lt(x.Dim(axis))), at, -1)
}
