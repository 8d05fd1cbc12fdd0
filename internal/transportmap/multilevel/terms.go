package multilevel

// This file traces what the scales do to the groups, from the model's own programs without the rows. The map so follows any
// parameterisation: centred, non-centred, or partly centred for each element, as the weights of smooths are.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// stage describes some elements x at given scales.
type stage[T any] struct {
	// Their log prior is linear·x − precision·x²/2. Both are 0 for an element of no group, whose prior counts as part of the
	// likelihood.
	linear, precision T
	// responses has the gradient in x of the rows' values times a probe, for the colour of each twin. A scale that
	// multiplies an element multiplies its response too.
	responses []T
}

// terms has a stage for the dense parameters and one for each factor.
type terms[T any] struct {
	dense      stage[T]
	factors    []stage[T]
	links      []T // the entries of the prior's precision
	hyperprior T   // the log density without the rows, where all groups are 0
}

// flat lists them in the order of the results of traceTerms.
func (t *terms[T]) flat() []*T {
	out := []*T{&t.hyperprior}
	add := func(s *stage[T]) {
		out = append(out, &s.linear, &s.precision)
		for i := range s.responses {
			out = append(out, &s.responses[i])
		}
	}
	add(&t.dense)
	for i := range t.factors {
		add(&t.factors[i])
	}
	for i := range t.links {
		out = append(out, &t.links[i])
	}
	return out
}

func termsOf[T any](l *layout, flat []T) *terms[T] {
	t := &terms[T]{dense: stage[T]{responses: make([]T, 1)}, links: make([]T, l.links)}
	for _, f := range l.factors {
		t.factors = append(t.factors, stage[T]{responses: make([]T, len(f.twins))})
	}
	for i, field := range t.flat() {
		*field = flat[i]
	}
	return t
}

// traceTerms returns (scales, the dense parameters with their groups at 0, probes f[colours, values]) → terms.flat.
func (m *posterior) traceTerms(values int) (*tensor.Func, error) {
	vector := func(name string, shape ...int) tensor.Param {
		return tensor.Param{Name: name, DType: tensor.F64, Shape: shape, Finite: true}
	}
	in := []tensor.Param{vector("scales", len(m.scales)), vector("dense", len(m.dense)), vector("probes", m.colours, values)}
	f, err := tensor.Trace("terms", tensor.F64, in, func(args []tensor.Value) (out []tensor.Value) {
		position := func(step float64, colour int) tensor.Value {
			parts := []tensor.Value{args[0], args[1].Add(vec.Vector(vec.Scale(vec.Permuted(m.members(colour), m.dense), step)))}
			for _, f := range m.factors {
				parts = append(parts, tensor.In(args[0], tensor.Full(step*m.members(colour)[m.levels[f.from]], f.to-f.from)))
			}
			return m.assemble(parts)
		}
		rest := func(x tensor.Value) tensor.Value { return m.rows.Rest.ApplyWith(nil, x)[0] }
		hyperprior, linear := grad.Of(rest, position(0, 0))
		var responses, afterSteps []tensor.Value
		for colour := range m.colours {
			probe := func(x tensor.Value) tensor.Value {
				return m.rows.Values.ApplyWith(nil, x)[0].Mul(args[2].At(colour)).Sum()
			}
			_, response := grad.Of(probe, position(0, 0))
			_, after := grad.Of(rest, position(differenceStep, colour))
			responses = append(responses, response)
			afterSteps = append(afterSteps, after)
		}
		fall := func(colour int, elements []int32) tensor.Value {
			return pick(linear, elements).Sub(pick(afterSteps[colour], elements)).Mul(1 / differenceStep)
		}
		stageOf := func(colour int, elements []int32) stage[tensor.Value] {
			// The absolute value keeps the map a bijection, should the prior be normal only for some scales.
			return stage[tensor.Value]{linear: pick(linear, elements), precision: fall(colour, elements).Abs()}
		}
		t := &terms[tensor.Value]{hyperprior: hyperprior, dense: stageOf(0, m.dense)}
		grouped := vec.Vector(vec.Permuted(m.members(0), m.dense))
		t.dense.responses = []tensor.Value{pick(responses[0], m.dense)}
		t.dense.linear = t.dense.linear.Mul(grouped)
		t.dense.precision = t.dense.precision.Mul(grouped)
		for _, f := range m.factors {
			elements := m.levels[f.from:f.to]
			own := stageOf(m.colourOf[f.group], elements)
			for _, twin := range f.twins {
				own.responses = append(own.responses, pick(responses[m.colourOf[m.factors[twin].group]], elements))
			}
			t.factors = append(t.factors, own)
			for _, k := range f.links {
				t.links = append(t.links, fall(m.colourOf[m.factors[k.parent].group], elements))
			}
		}
		for _, field := range t.flat() {
			out = append(out, *field)
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	return simplify.Run(f), nil
}

// pick returns some elements of a vector. A slice, unlike a gather, lets the compiler leave out the others.
func pick(x tensor.Value, elements []int32) tensor.Value {
	var parts []any
	for _, r := range runsOf(elements) {
		parts = append(parts, x.SliceStep([]int{r.first}, []int{r.first + r.stride*(r.count-1) + 1}, []int{r.stride}))
	}
	if len(parts) > maxGlobal {
		return x.Take(vec.Integers(elements), 0)
	}
	return tensor.Concat(0, parts...)
}

// A run is an increasing arithmetic progression of indices.
type run struct{ first, stride, count int }

// runsOf divides some indices into runs. One with gaps has at least three, so that it doesn't take the start of the next.
func runsOf(indices []int32) (runs []run) {
	for len(indices) > 0 {
		r := run{first: int(indices[0]), stride: 1, count: 1}
		if len(indices) > 2 && indices[1] > indices[0] && indices[2]-indices[1] == indices[1]-indices[0] {
			r.stride = int(indices[1] - indices[0])
		}
		for r.count < len(indices) && int(indices[r.count]) == r.first+r.stride*r.count {
			r.count++
		}
		runs = append(runs, r)
		indices = indices[r.count:]
	}
	return runs
}

// assemble returns the position, given the scales, the dense parameters and each factor.
func (l *layout) assemble(parts []tensor.Value) tensor.Value {
	var all []any
	for _, part := range parts {
		all = append(all, part)
	}
	back := make([]int32, l.dimension)
	for i, element := range slices.Concat(l.scales, l.dense, l.levels) {
		back[element] = int32(i)
	}
	return pick(tensor.Concat(0, all...), back)
}
