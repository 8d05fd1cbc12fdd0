package stablehlo

import (
	"math"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/compiler/sliding"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// convolution reads what the pretty form has between the name and the types:
// (%x, %kernel) dim_numbers = [b, f, 0]x[o, i, 0]->[b, f, 0], window = {stride = [1], pad = [[1, 1]], …} {…}.
func (p *parser) convolution(o *operation) {
	p.expect("(")
	p.list(")", func() { o.operands = append(o.operands, p.take(valueToken, "an operand").text) })
	for p.is("dim_numbers") || p.is("window") || p.accept(",") {
		switch {
		case p.accept("dim_numbers"):
			p.expect("=")
			o.attrs["dim_numbers"] = p.convolutionAxes()
		case p.accept("window"):
			p.expect("=")
			o.attrs["window"] = p.dict()
		}
	}
	p.items(o)
	p.expect(":")
	p.types(o)
}

// convolutionAxes reads what the axes of the operand, the kernel and the result are: letters, or numbers of spatial ones.
func (p *parser) convolutionAxes() [][]string {
	var out [][]string
	for k := range 3 {
		if k == 1 {
			p.expect("x")
		} else if k == 2 {
			p.expect("->")
		}
		p.expect("[")
		axes := []string{}
		p.list("]", func() { axes = append(axes, p.next().text) })
		out = append(out, axes)
	}
	return out
}

// readConvolution arranges the axes as [batch, features, places…] and [outputs, features of a group, window…], and convolves.
func readConvolution(r *reader, o *operation, in []tensor.Value) tensor.Value {
	names, ok := o.attrs["dim_numbers"].([][]string)
	if !ok {
		o.fail("no dim_numbers: drey reads the pretty form")
	}
	rank := in[0].Rank()
	x := in[0].Transpose(o.arranged(names[0], "b", "f", rank)...)
	kernel := in[1].Transpose(o.arranged(names[1], "o", "i", in[1].Rank())...)
	back := o.arranged(names[2], "b", "f", rank)
	groups, batches := o.count("feature_group_count"), o.count("batch_group_count")
	n, features, outputs, inputs := x.Dim(0), x.Dim(1), kernel.Dim(0), kernel.Dim(1)
	if kernel.Rank() != rank || n%batches != 0 || features != inputs*groups || outputs%(groups*batches) != 0 || groups > 1 && batches > 1 {
		o.fail("of %s and %s in %d groups of features and %d of the batch", in[0], in[1], groups, batches)
	}
	var sum tensor.Value
	if windows := o.convolutionWindows(kernel.Shape()[2:]); r.isLongFilter(x, kernel, windows, groups*batches) {
		sum = r.filter(o, x, kernel, windows[0], groups, batches)
	} else {
		sum = r.convolvePatches(o, x, kernel, windows, groups, batches)
	}
	perm := make([]int, rank)
	for i, axis := range back {
		perm[axis] = i
	}
	return sum.Transpose(perm...)
}

// convolvePatches multiplies the windows of the operand, which are copied beside one another, with the kernel.
func (r *reader) convolvePatches(o *operation, x, kernel tensor.Value, windows []window, groups, batches int) tensor.Value {
	rank, n, outputs, inputs := x.Rank(), x.Dim(0), kernel.Dim(0), kernel.Dim(1)
	zero := r.in(tensor.Lift(tensor.NewArray(x.DType(), nil)))
	y := r.patches(o, x, zero, 2, windows)
	places := y.Shape()[2:rank]
	p, q := tensor.NumElements(places), tensor.NumElements(kernel.Shape()[2:])
	all := groups * batches
	// Of each group: the batch, features, places, elements of a window; and outputs, features, elements of a window.
	if groups > 1 {
		y = y.Reshape(n, groups, inputs, p, q).Transpose(1, 0, 2, 3, 4)
	} else {
		y = y.Reshape(batches, n/batches, inputs, p, q)
	}
	k := kernel.Reshape(all, outputs/all, inputs, q)
	sum := squeezedDot(y, k, &tensor.DotDims{BatchA: []int{0}, ContractA: []int{2, 4}, BatchB: []int{0}, ContractB: []int{2, 3}})
	// Its axes are the group, the batch, the place and the output.
	return sum.Transpose(1, 0, 3, 2).Reshape(append([]int{n / batches, outputs}, places...)...)
}

// maxFilters is the number of kernels for each series beyond which its windows are worth copying, as in a neural network:
// gathering a term costs about as much as that many terms of a Toeplitz product.
const maxFilters = 4

// isLongFilter reports whether a convolution slides a few long kernels along one axis, an element at a time. It excepts a
// single group of data, whose windows are a design matrix that may be reduced to sufficient statistics.
func (r *reader) isLongFilter(x, kernel tensor.Value, windows []window, groups int) bool {
	if len(windows) != 1 || !x.DType().IsFloat() || x.Size() == 0 || kernel.Size() == 0 || kernel.Dim(0) > maxFilters*groups {
		return false
	}
	w := windows[0]
	dense := w.stride == 1 && w.dilation == 1 && w.spread == 1
	long := dense && min(w.size, w.steps(x.Dim(2))) >= sliding.MinSize
	return long && (groups > 1 || r.dependsOnPosition(x, map[tensor.Value]bool{}))
}

// dependsOnPosition reports whether x is computed from the first parameter, which in a log density is the position.
func (r *reader) dependsOnPosition(x tensor.Value, seen map[tensor.Value]bool) bool {
	if seen[x] {
		return false
	}
	seen[x] = true
	return x == r.anchor || slices.ContainsFunc(x.Node().Inputs(), func(in tensor.Value) bool { return r.dependsOnPosition(in, seen) })
}

// filter is convolvePatches where isLongFilter holds. A result with an infinite factor is NaN.
func (r *reader) filter(o *operation, x, kernel tensor.Value, w window, groups, batches int) tensor.Value {
	n, length, outputs, inputs := x.Dim(0)/batches, x.Dim(2), kernel.Dim(0), kernel.Dim(1)
	all, count := groups*batches, w.steps(length)
	checkSize(o.line, []int{n, outputs, inputs, length + max(w.low, -w.low) + max(w.high, -w.high)})
	if w.reverse {
		kernel = kernel.Reverse(2)
	}
	// Both get the axes batch, group, output of the group, feature of the group, and place.
	x = r.in(x).Reshape(batches, n, -1).SwapAxes(0, 1).Reshape(n, all, 1, inputs, length)
	x = x.BroadcastTo(n, all, outputs/all, inputs, length)
	kernel = r.in(kernel).Reshape(all, outputs/all, inputs, w.size).BroadcastTo(n, all, outputs/all, inputs, w.size)

	// Padding counts as zeros, so a weight that is not finite rightly reaches all results.
	finite, counts := sliding.Finite(x)
	start := r.in(tensor.Iota(tensor.I32, 0, count)).Sub(w.low)
	valid := counts.Take(start, -1).Eq(counts.Take(start.Add(w.size), -1)) // the indices clamp
	sums := tensor.Select(valid, sliding.Correlate(finite, kernel, -w.low, count), math.NaN())
	return sums.Sum(-2).Reshape(n, outputs, count)
}

// arranged returns the axes named first and second, and then the spatial ones in order.
func (o *operation) arranged(names []string, first, second string, rank int) []int {
	out := []int{slices.Index(names, first), slices.Index(names, second)}
	for i := range max(0, rank-2) {
		out = append(out, slices.Index(names, strconv.Itoa(i)))
	}
	if len(names) != rank || rank < 2 || slices.Contains(out, -1) {
		o.fail("axes %v of a tensor of rank %d", names, rank)
	}
	return out
}

func (o *operation) count(name string) int {
	if _, there := o.attrs[name]; !there {
		return 1
	}
	return max(1, o.integer(name))
}

// convolutionWindows are those of a kernel of the given spatial shape.
func (o *operation) convolutionWindows(size []int) []window {
	w, _ := o.attrs["window"].(dict)
	list := func(name string, n int) []int {
		x := w[name]
		if pairs, ok := x.([]any); ok && name == "pad" {
			var flat []any
			for _, pair := range pairs {
				two, _ := pair.([]any)
				flat = append(flat, two...)
			}
			x = flat
		}
		out := o.toInts(name, x)
		if len(out) != 0 && len(out) != n {
			o.fail("%d of %s for %d spatial axes", len(out), name, len(size))
		}
		return out
	}
	stride, pad, dilation, spread := list("stride", len(size)), list("pad", 2*len(size)), list("lhs_dilate", len(size)), list("rhs_dilate", len(size))
	reverse, _ := w["reverse"].([]any)
	out := make([]window, len(size))
	for i, n := range size {
		out[i] = window{size: n, stride: 1, dilation: 1, spread: 1, reverse: i < len(reverse) && reverse[i] == true}
		if len(stride) > 0 {
			out[i].stride = stride[i]
		}
		if len(dilation) > 0 {
			out[i].dilation = dilation[i]
		}
		if len(spread) > 0 {
			out[i].spread = spread[i]
		}
		if len(pad) > 0 {
			out[i].low, out[i].high = pad[2*i], pad[2*i+1]
		}
	}
	return out
}
