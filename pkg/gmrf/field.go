package gmrf

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// field is the normal distribution of an array with one or two axes, whose precision matrix is the Kronecker product of
// those of the axes. Only the last axis can be a time axis.
type field struct {
	axes       []Axis
	precisions []precision
}

func (field) Name() string               { return "GMRF" }
func (field) Batch() []int               { return nil }
func (f field) Support() dist.Constraint { return dist.Independent(dist.Real, len(f.axes)) }

func (f field) Event() (shape []int) {
	for _, a := range f.axes {
		shape = append(shape, a.size())
	}
	return shape
}

func (f field) size() int { return tensor.NumElements(f.Event()) }

func (f field) LogProb(x tensor.Value) tensor.Value {
	const log2Pi = math.Ln2 + 1.1447298858494002
	total, pieces := tensor.Lift(-log2Pi*float64(f.size())), []tensor.Value{x}
	var axes []int
	for i, p := range f.precisions {
		axis := i - len(f.axes)
		var whitened []tensor.Value
		for _, piece := range pieces {
			whitened = append(whitened, p.whiten(piece, axis)...)
		}
		pieces, axes = whitened, append(axes, axis)
		total = total.Add(p.logDet().Mul(float64(f.size() / f.axes[i].size())))
	}
	for _, piece := range pieces {
		total = total.Sub(piece.Square().Sum(axes...))
	}
	return total.Mul(0.5)
}

func (f field) Sample(k rng.Key, sample ...int) tensor.Value {
	return f.colour(k.Normal(slices.Concat(sample, f.noise())...))
}

// noise returns the shape of the standard normal numbers that colour turns into one draw.
func (f field) noise() (shape []int) {
	for _, p := range f.precisions {
		shape = append(shape, p.noise())
	}
	return shape
}

func (f field) colour(z tensor.Value) tensor.Value {
	for i, p := range f.precisions {
		z = p.colour(z, i-len(f.axes))
	}
	return z
}

// centre applies the sum-to-zero constraints of all axes.
func (f field) centre(u tensor.Value) tensor.Value {
	for i, p := range f.precisions {
		u = p.centre(u, i-len(f.axes))
	}
	return u
}

// Given implements dist.Continued.
func (f field) Given(old dist.Distribution, x tensor.Value) dist.Distribution {
	for i, was := range old.(field).axes {
		if _, grows := f.precisions[i].(independent); !grows && was.size() != f.axes[i].size() {
			tensor.Fail("gmrf", "the axis %q has %d elements, and had %d in the run: list all its levels in the field's tag",
				was.name, f.axes[i].size(), was.size())
		}
	}
	return forecast{f, x}
}
