package coordinates

// This file converts positions to the coordinates v. Only initial values need that, so it is done on the host, and
// traces no program of the states.

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// Invert returns the points v that the forward program of Sparsify maps to some positions. The other arguments are those
// of Sparsify, whose search it repeats: keeping the scalar graph would take too much memory. States may overflow.
func Invert(density *tensor.Func, data func(param int) *tensor.Array, m *bundle.Manifest, positions [][]float64) (
	points [][]float64, err error) {
	defer func() {
		if r := recover(); r != nil { // as in Sparsify
			points, err = nil, fmt.Errorf("coordinates: %v", r)
		}
	}()
	c := newSearch(data, m, defaultMinimum).run(density)
	if c == nil {
		return nil, errors.New("coordinates: there is no change of variables to invert")
	}
	for _, position := range positions {
		points = append(points, c.inverse(position))
	}
	return points, nil
}

// inverse returns the position with each pivot's state in its slot.
func (p *pivoter) inverse(position []float64) []float64 {
	bits, v := p.scalarValues(position), slices.Clone(position)
	for _, x := range p.exchanges { // a later pivot may take the slot of an earlier one
		state := &p.scalars[x.state]
		v[state.slot] = tensor.DecodeFloat(state.dtype, bits[x.state])
	}
	return v
}

// scalarValues evaluates the pivots' states and their operands at a position, and returns the bits of each scalar.
// Pivots change no operands, and these precede their scalar.
func (p *pivoter) scalarValues(position []float64) []uint64 {
	needed := make([]bool, len(p.scalars))
	for _, x := range p.exchanges {
		needed[x.state] = true
	}
	for x := len(needed) - 1; x > 0; x-- {
		for _, operand := range p.scalars[x].in {
			needed[operand] = needed[operand] || needed[x]
		}
	}
	at := tensor.ArrayOf(p.f.In[0].DType, p.f.In[0].Shape, position)
	opaque := p.opaqueValues(at)
	bits := make([]uint64, len(p.scalars))
	for x := 1; x < len(bits); x++ {
		switch s := &p.scalars[x]; {
		case !needed[x]:
		case s.op == tensor.OpParam:
			bits[x] = at.Bits[s.slot]
		case s.op == tensor.OpConst:
			bits[x] = s.bits
		case s.op == opOpaque:
			bits[x] = opaque[s.origin].Bits[s.bits]
		default:
			bits[x] = p.operate(s, bits)
		}
	}
	return bits
}

// opaqueValues evaluates expander.opaque at a position.
func (e *expander) opaqueValues(position *tensor.Array) []*tensor.Array {
	if len(e.opaque) == 0 {
		return nil
	}
	f := trace(e.f, "opaque values", func(args []tensor.Value) (values []tensor.Value) {
		env := tensor.Env{}
		tensor.CopyRegion(e.f.Body, env, args, nil)
		for _, v := range e.opaque {
			values = append(values, env[v])
		}
		return values
	})
	return e.evaluate(f, position)
}

// operate returns the bits of an elementwise operation, given those of all earlier scalars. It panics on an error.
func (g *graph) operate(s *scalar, bits []uint64) uint64 {
	var in []*tensor.Array
	for _, operand := range s.in {
		if operand != unknown {
			a := tensor.NewArray(g.scalars[operand].dtype, nil)
			a.Bits[0] = bits[operand]
			in = append(in, a)
		}
	}
	out, err := eval.Fold(s.op, attributes(s.op, s.dtype), in)
	if err != nil {
		panic(err)
	}
	return out.Bits[0]
}

// invert replaces the free elements in v by their coordinates in the Householder basis: vᵢ = φᵢ − φ_N/(√N + 1).
func (z *zeroSum) invert(v []float64) {
	for slots := range slices.Chunk(z.slots, z.free) {
		whole := z.vector(v, slots)
		shift := whole[z.free] / (math.Sqrt(float64(z.free+1)) + 1)
		for i, slot := range slots {
			v[slot] = whole[i] - shift
		}
	}
}

// vector returns the sum-to-zero vector φ whose free elements, in the model's own basis, are in some slots of a position.
func (z *zeroSum) vector(position []float64, slots []int32) []float64 {
	whole, sum := make([]float64, z.free+1), 0.0
	if !z.helmert {
		for i, slot := range slots {
			whole[i] = position[slot]
			whole[z.free] -= position[slot]
		}
		return whole
	}
	for i := z.free; i > 0; i-- {
		w := position[slots[i-1]] / math.Sqrt(float64(i)*float64(i+1))
		sum += w
		whole[i-1] = sum
		whole[i] -= float64(float64(i) * w)
	}
	return whole
}
