package vmap

// This file vectorises a program whose lanes the host fills and reads one at a time.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// LanesFirst is like Predicated, but the lane axis comes first, so that the host finds each lane in one piece. The first
// varying parameters of f are batched.
func LanesFirst(f *tensor.Func, width, varying int) (*tensor.Func, error) {
	in, batched := slices.Clone(f.In), make([]bool, len(f.In))
	for i := range varying {
		in[i].Shape = append([]int{width}, in[i].Shape...)
		batched[i] = true
	}
	lanes, err := Predicated(f, width, batched)
	if err != nil {
		return nil, err
	}
	return tensor.Trace(f.Name, f.Float, in, func(args []tensor.Value) []tensor.Value {
		args = slices.Clone(args)
		for i := range varying {
			args[i] = rotateAxes(args[i], 1)
		}
		results := lanes.ApplyWith(nil, args...)
		for i, x := range results {
			results[i] = rotateAxes(x, x.Rank()-1)
		}
		return results
	})
}

// rotateAxes returns x with its axes in cyclic order from the given one on.
func rotateAxes(x tensor.Value, first int) tensor.Value {
	if x.Rank() == 1 {
		return x
	}
	axes := make([]int, x.Rank())
	for i := range axes {
		axes[i] = (first + i) % len(axes)
	}
	return x.Transpose(axes...)
}
