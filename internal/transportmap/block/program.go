package block

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file traces a block map, from (θ, z) to the position or back. With Ŝ = w∘S, each stage in turn has
//
//	L·Lᵀ = ŜᵀWŜ,   x = L⁻ᵀ(L⁻¹·Ŝᵀ·(the quadratic's gradient at x = 0, given the earlier stages) + z).
//
// The fitted numbers are data columns, so one compiled program serves all fits of a model.

// tracer traces the map of a quadratic.
type blockTracer struct {
	*quadratic
	env     bundle.Env
	inverse bool

	position                  tensor.Value // θ, with x = 0
	factors, offsets, weights tensor.Value // offsets: of the effects; weights: of the classes
	known                     tensor.Value // the weighted slots so far, less their centres
}

// stageValues are the results of a stage.
type stageValues struct {
	out    tensor.Value // x, or z for the inverse
	slots  tensor.Value
	logDet tensor.Value
}

// arrays returns the columns that the map's program reads.
func (q *quadratic) arrays() (columns []dataset.Column) {
	add := func(name string, a *tensor.Array) {
		columns = append(columns, dataset.ColumnOf(transportmap.ColumnPrefix+name, a))
	}
	if len(q.direct) > 0 {
		add("centre", vec.Vector(q.centre[:len(q.direct)]))
		add("powers", vec.Matrix(q.powers))
	}
	for k, s := range q.stages {
		add := func(name string, a *tensor.Array) { add(fmt.Sprint(name, k), a) }
		if s.form == eigenBlock {
			q.addEigenArrays(s, q.stageBlocks[k], add)
			continue
		}
		slots := len(s.rows) * s.blocks()
		add("moments", vec.Matrix([][]float64{q.centre[s.first:][:slots], q.linear[s.first:][:slots], q.offsets[s.first:][:slots]}))
		if len(s.linked) > 0 {
			add("coupling", vec.Matrix(q.coupling(s)))
		}
		if s.form == manyBlocks {
			add("curvature", vec.Matrix(packCliques(s, q.stageBlocks[k])))
		} else {
			q.addDenseArrays(s, q.stageBlocks[k][0], add)
		}
	}
	return columns
}

// coupling returns the curvature between the linked rows of a stage's blocks and its earlier slots.
func (q *quadratic) coupling(s *blockStage) (out [][]float64) {
	for _, a := range s.linked {
		for g := range s.blocks() {
			out = append(out, vec.Permuted(q.curvature[s.slot(int(a), g)], s.earlier))
		}
	}
	return out
}

// order returns the index in the position of each element of (θ, z).
func (b *cutModel) order() []int32 {
	order := slices.Clone(b.globals)
	for _, s := range b.stages {
		order = append(order, slices.Concat(s.columns...)...)
	}
	return order
}

// inverted returns the place in a list of each number below n, or fill for those that it lacks.
func inverted(list []int32, n int, fill int32) []int32 {
	places := slices.Repeat([]int32{fill}, n)
	for i, at := range list {
		places[at] = int32(i)
	}
	return places
}

// traceMap returns the position for (θ, z) and the log determinant, or for the inverse (θ, z) for a position.
func (q *quadratic) traceMap(env bundle.Env, v tensor.Value, inverse bool) (out, logDet tensor.Value) {
	t, order, k := &blockTracer{quadratic: q, env: env, inverse: inverse}, q.order(), len(q.globals)
	if inverse {
		v = v.Take(vec.Integers(order), 0)
	}
	theta := v.Slice(0, 0, k)
	t.traceFactors(theta.Pad(0.0, []int{0}, []int{1}).Take(vec.Integers(inverted(q.globals, len(order), int32(k))), 0))
	t.weights, t.known = tensor.In(v, vec.Vector([]float64{1})), v.Slice(0, 0, 0)
	if len(q.direct) > 0 {
		t.known = theta.Take(vec.Integers(q.direct), 0).Sub(transportmap.Column(env, "centre"))
		t.weights = transportmap.Column(env, "powers").MatMul(t.known).Exp()
	}
	parts, logDet := []tensor.Value{theta}, tensor.In(v, 0.0)
	for i, s := range q.stages {
		array := func(name string) tensor.Value { return transportmap.Column(env, fmt.Sprint(name, i)) }
		trace := []func(*blockStage, func(string) tensor.Value, tensor.Value) stageValues{t.manyBlocks, t.denseBlock, t.eigenBlock}[s.form]
		r := trace(s, array, v.Slice(0, k, k+s.size()))
		parts, logDet, t.known, k = append(parts, r.out), logDet.Add(r.logDet), transportmap.Join(t.known, r.slots), k+s.size()
	}
	if out = transportmap.Join(parts...); !inverse {
		out = out.Take(vec.Integers(inverted(order, len(order), 0)), 0)
	}
	return out, logDet
}

// traceToModel returns the position in the model's coordinates for (θ, z), the log determinant, and the position in polar
// coordinates.
func (q *quadratic) traceToModel(env bundle.Env, v tensor.Value) (position, logDet, polar tensor.Value) {
	polar, logDet = q.traceMap(env, v, false)
	position, more := q.polar.toModel(polar)
	return position, logDet.Add(more), polar
}

// From costlyFactors on, the blocks' intermediate results exceed the cache. It counts the cube of each block's order. Tuned.
// Lower: with 300 blocks of order 12, a step was no quicker if they were computed again.
// Higher: with 750, it took twice as long if they were kept.
const costlyFactors = 1 << 20

// pullBack is marginal.PullBack for a function of the map. The compiler would keep its intermediate results while the model
// computes its gradient. Large ones are computed again instead, from a copy of v that waits for that gradient.
func (b *cutModel) pullBack(forward func(tensor.Value) (position, logDet tensor.Value), v, gradient tensor.Value) tensor.Value {
	work := 0
	for _, s := range b.stages {
		if n := len(s.columns); s.form == manyBlocks {
			work += n * n * s.size()
		}
	}
	if work >= costlyFactors {
		first := gradient.At(0)
		v = tensor.Select(first.Eq(first), v, math.NaN())
	}
	return marginal.PullBack(forward, v, gradient)
}

// maxInlinedProbes is the number of probes beyond which they are vectorised, as for a Gaussian process.
const maxInlinedProbes = 6

// traceFactors is factorsAt.
func (t *blockTracer) traceFactors(position tensor.Value) {
	t.position = position
	f, err := tensor.TraceLike(t.inner, t.traceProbes)
	if err != nil {
		tensor.Fail("block map", "%v", err)
	}
	// The probes share all that depends on θ alone, such as a Cholesky factor. Merged before differentiation, they share its adjoint too.
	out := t.env.Apply(simplify.Exact(f), position, tensor.ZerosLike(position))
	t.factors, t.offsets = out[0], out[1]
}

// traceProbes returns the factors and the offsets, given the arguments of Cut.Inner.
func (b *cutModel) traceProbes(args []tensor.Value) []tensor.Value {
	position := args[0]
	apply := func(f *tensor.Func, source *tensor.Array) tensor.Value {
		return f.ApplyWith(nil, slices.Concat([]tensor.Value{position, tensor.In(position, source)}, args[2:])...)[0]
	}
	one, offsets := tensor.In(position, vec.Vector([]float64{1})), b.inner.ApplyWith(nil, args...)[0]
	probes, effects := len(b.probes), len(b.effectOf)
	if probes == 0 {
		return []tensor.Value{one, offsets}
	}
	var all tensor.Value
	at := make([]int32, len(b.factorRow)-1)
	if probes > maxInlinedProbes {
		batched := make([]bool, len(b.inner.In))
		batched[1] = true
		f, err := vmap.Of(b.inner, probes, batched)
		if err != nil {
			tensor.Fail("block map", "%v", err)
		}
		all = apply(f, vec.Matrix(transpose(b.probes))).Reshape(effects * probes)
		for i := range at {
			at[i] = b.factorRow[i+1]*int32(probes) + b.factorProbe[i+1]
		}
	} else {
		var each []tensor.Value
		for _, probe := range b.probes {
			each = append(each, apply(b.inner, vec.Vector(probe)))
		}
		all = transportmap.Join(each...)
		for i := range at {
			at[i] = b.factorProbe[i+1]*int32(effects) + b.factorRow[i+1]
		}
	}
	factors := all.Take(vec.Integers(at), 0)
	if slices.ContainsFunc(b.factorRow[1:], func(row int32) bool { return b.hasOffset[row] }) {
		factors = factors.Sub(offsets.Take(vec.Integers(b.factorRow[1:]), 0))
	}
	return []tensor.Value{transportmap.Join(one, factors), offsets}
}

// gather returns some elements of a vector, or a scalar if they are all the same one.
func gather(x tensor.Value, indices []int32) tensor.Value {
	if slices.Min(indices) == slices.Max(indices) {
		return x.At(int(indices[0]))
	}
	return x.Take(vec.Integers(indices), 0)
}

// entries returns the values of some entries of S, or a scalar if they are all the same.
func (t *blockTracer) entries(entries []entry) tensor.Value {
	factors, scales, uniform := make([]int32, len(entries)), make([]float64, len(entries)), true
	for i, e := range entries {
		factors[i], scales[i] = e.factor, e.scale
		uniform = uniform && math.Abs(e.scale-scales[0]) <= sameFactor*math.Abs(e.scale)
	}
	var value tensor.Value
	if value = tensor.In(t.factors, scales[0]); !uniform {
		value = tensor.In(t.factors, vec.Vector(scales))
	}
	if slices.Max(factors) == 0 {
		return value
	}
	return value.Mul(gather(t.factors, factors))
}

// weightsOf returns the weights of some effects, or a scalar if they are all the same.
func (t *blockTracer) weightsOf(effects []int32) tensor.Value {
	if classes := vec.Permuted(t.class, effects); slices.Max(classes) > 0 {
		return gather(t.weights, classes)
	}
	return tensor.In(t.weights, 1.0)
}

// atOrigin returns, for the slots of a stage from an index on, the weights, the weighted slots at x = 0, and the weighted
// linear term.
func (t *blockTracer) atOrigin(moments tensor.Value, from int, effects []int32) (weights, slots, linear tensor.Value) {
	moments = moments.Slice(1, from, from+len(effects))
	weights, slots = t.weightsOf(effects), moments.At(2)
	if slices.ContainsFunc(effects, func(e int32) bool { return t.shifts[e] }) {
		slots = t.offsets.Take(vec.Integers(effects), 0).Sub(moments.At(0))
	}
	return weights, slots.Mul(weights), moments.At(1).Mul(weights)
}

// earlierSlots returns the slots that a stage is coupled to.
func (t *blockTracer) earlierSlots(s *blockStage) tensor.Value {
	return t.known.Take(vec.Integers(s.earlier), 0)
}

// coupled returns the product of a stage's coupling and those slots. The matrix is finite, which automatic differentiation
// would check in each call.
func (t *blockTracer) coupled(s *blockStage, coupling tensor.Value) tensor.Value {
	return tensor.CustomVJP("coupling", []tensor.Value{coupling, t.earlierSlots(s)}, func(args []tensor.Value) []tensor.Value {
		return []tensor.Value{args[0].MatMul(args[1])}
	}, func(args, _, cotangents []tensor.Value) []tensor.Value {
		return []tensor.Value{tensor.ZerosLike(args[0]), cotangents[0].MatMul(args[0])}
	})[0]
}
