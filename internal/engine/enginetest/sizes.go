package enginetest

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// sizes are the lengths of a program's axes. Most programs have few elements; in some many arrays have the same number of
// rows, so that engines join what they compute by rows, and in a few there are so many rows that they pause on the way.
type sizes struct {
	shared []int // lengths that many arrays have in common
	often  float64
	most   int // elements of an array, about
}

func randomSizes(g *generator) sizes {
	switch u := g.r.Float64(); {
	case u < 0.02:
		return sizes{[]int{g.between(9_990, 10_010)}, 0.5, 30_000}
	case u < 0.25:
		return sizes{[]int{pick(g, []int{63, 64, 65, 66, 67, 72, 100, 130})}, 0.5, 8_500}
	case u < 0.6:
		return sizes{[]int{pick(g, []int{2, 3, 7, 8, 9, 15, 16, 17, 18}), g.between(1, 5)}, 0.6, 600}
	}
	return sizes{[]int{1, 2, 3}, 0.2, 600}
}

// shape returns dimensions of 0 to 3 axes, long ones only where there are few.
func (g *generator) shape() []int {
	longest := []int{0, 17, 9, 5}
	rank := pick(g, []int{0, 0, 1, 1, 1, 2, 2, 3})
	return g.dims(rank, longest[rank])
}

// dims returns dimensions: up to the longest, of the program's own lengths, and now and then none.
func (g *generator) dims(rank, longest int) []int {
	out := make([]int, rank)
	for i := range out {
		switch {
		case g.chance(g.sizes.often):
			out[i] = pick(g, g.sizes.shared)
		case g.chance(0.03):
			out[i] = 0
		default:
			out[i] = g.between(1, longest)
		}
	}
	for i := range out {
		if tensor.NumElements(out) > g.sizes.most {
			out[i] = g.between(1, min(3, longest))
		}
	}
	return out
}

// along returns a shape with another length of an axis.
func (g *generator) along(shape []int, axis, longest int) []int {
	out := slices.Clone(shape)
	if out[axis] = g.dims(1, longest)[0]; tensor.NumElements(out) > g.sizes.most {
		out[axis] = g.between(1, min(3, longest))
	}
	return out
}

// few returns dimensions that stay short, where there are many axes.
func (g *generator) few(rank, longest int) []int {
	out := make([]int, rank)
	for i := range out {
		if !g.chance(0.02) {
			out[i] = g.between(1, longest)
		}
	}
	return out
}

// filled returns the dimensions with those of length 0 made longer.
func (g *generator) filled(shape []int) []int {
	out := slices.Clone(shape)
	for i, n := range out {
		if n == 0 {
			out[i] = g.between(1, 4)
		}
	}
	return out
}

// part returns a view of the given shape of a larger value, or one with its axes in another order: a block of it, with steps or
// reversed.
func (g *generator) part(d tensor.DType, shape []int) (tensor.Value, bool) {
	if len(shape) == 0 {
		return tensor.Value{}, false
	}
	var perm []int
	at := g.having(func(v tensor.Value) bool {
		return v.DType() == d && v.Rank() == len(shape) && orderThatHolds(v.Shape(), shape) != nil
	})
	if len(at) == 0 {
		return tensor.Value{}, false
	}
	x := pick(g, at)
	perm = orderThatHolds(x.Shape(), shape)
	if g.chance(0.3) {
		x = x.Reverse(g.axes(x.Rank())...)
	}
	x = x.Transpose(perm...)
	start, limit, step := make([]int, len(shape)), make([]int, len(shape)), make([]int, len(shape))
	for i, n := range shape {
		step[i] = 1
		if 2*n <= x.Dim(i) && g.chance(0.3) {
			step[i] = 2
		}
		start[i] = g.between(0, x.Dim(i)-n*step[i])
		limit[i] = start[i] + n*step[i]
	}
	x = x.SliceStep(start, limit, step)
	if g.chance(0.3) {
		x = x.Reverse(g.axes(x.Rank())...)
	}
	return x, true
}

// orderThatHolds returns the axes of a shape in an order in which each is as long as the wanted one or longer; nil where there is none.
func orderThatHolds(shape, want []int) []int {
	byLength := func(s []int) []int {
		axes := make([]int, len(s))
		for i := range axes {
			axes[i] = i
		}
		slices.SortStableFunc(axes, func(a, b int) int { return s[a] - s[b] })
		return axes
	}
	out := make([]int, len(shape))
	from, to := byLength(shape), byLength(want)
	for i := range from {
		if shape[from[i]] < want[to[i]] {
			return nil
		}
		out[to[i]] = from[i]
	}
	return out
}

// again adds results that are others once more, or views of them.
func (g *generator) again(results []tensor.Value) []tensor.Value {
	for range g.between(0, 2) {
		v := pick(g, results)
		if v.Rank() > 0 && g.chance(0.7) {
			v, _ = g.part(v.DType(), v.Shape())
			if s := v.Shape(); g.chance(0.5) && v.Size() > 0 {
				v = v.Slice(0, g.between(0, s[0]-1), s[0])
			}
		}
		results = append(results, v)
	}
	return results
}
