package enumerate

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// dot enumerates a contraction. Variables shared by both operands become batch axes, the others free axes.
func (p *pass) dot(n *tensor.Node, a, b operand) operand {
	d := n.Attr.Dot
	for _, side := range []struct {
		x        operand
		contract []int
	}{{a, d.ContractA}, {b, d.ContractB}} {
		for _, q := range side.x.places {
			if slices.Contains(side.contract, q.axis) {
				p.meet(q.variable, n.Op.String())
			}
		}
	}
	a, b = p.whole(a, all), p.whole(b, all)
	var shared, onlyA, onlyB []int
	vars := union(a, b)
	for _, i := range vars {
		switch {
		case !slices.Contains(b.vars, i):
			onlyA = append(onlyA, i)
		case !slices.Contains(a.vars, i):
			onlyB = append(onlyB, i)
		default:
			shared = append(shared, i)
		}
	}
	dims := &tensor.DotDims{Order: d.Order, ContractA: shifted(d.ContractA, len(a.vars)), ContractB: shifted(d.ContractB, len(b.vars))}
	for _, i := range shared {
		dims.BatchA, dims.BatchB = append(dims.BatchA, slices.Index(a.vars, i)), append(dims.BatchB, slices.Index(b.vars, i))
	}
	dims.BatchA, dims.BatchB = append(dims.BatchA, shifted(d.BatchA, len(a.vars))...), append(dims.BatchB, shifted(d.BatchB, len(b.vars))...)
	v := p.emit(n.Op, &tensor.Attr{Dot: dims}, a.v, b.v)
	// The result has shared, batch, onlyA, free axes of a, onlyB, free axes of b.
	freeA := len(a.shape) - len(d.BatchA) - len(d.ContractA)
	firstA := len(shared) + len(d.BatchA)
	firstB := firstA + len(onlyA) + freeA
	axes := make([]int, 0, v.Rank())
	for _, i := range vars {
		if k := slices.Index(shared, i); k >= 0 {
			axes = append(axes, k)
		} else if k := slices.Index(onlyA, i); k >= 0 {
			axes = append(axes, firstA+k)
		} else {
			axes = append(axes, firstB+slices.Index(onlyB, i))
		}
	}
	for i := range v.Rank() {
		if !slices.Contains(axes, i) {
			axes = append(axes, i)
		}
	}
	a.places = moved(a.places, resultAxis(d.BatchA, d.ContractA, len(d.BatchA)))
	b.places = moved(b.places, resultAxis(d.BatchB, d.ContractB, len(d.BatchB)+freeA))
	return operand{p.transpose(v, axes), lanes{vars, p.meeting(n.Op.String(), a, b)}, n.Shape}
}

func shifted(axes []int, by int) []int {
	out := make([]int, len(axes))
	for i, a := range axes {
		out[i] = a + by
	}
	return out
}

// resultAxis maps an operand's axes to those of the product, in which its free axes start at first.
func resultAxis(batch, contract []int, first int) func(int) int {
	return func(axis int) int {
		if k := slices.Index(batch, axis); k >= 0 {
			return k
		}
		k := first
		for a := range axis {
			if !slices.Contains(batch, a) && !slices.Contains(contract, a) {
				k++
			}
		}
		return k
	}
}
