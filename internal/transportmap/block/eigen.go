package block

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/dense"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file traces an eigenBlock. With two effects, the precision of each of its blocks is ψ₀²·B₀ + ψ₁²·B₁ with scalars ψ(θ).
// The generalised eigenvectors V of that pencil make it diagonal for every θ (as in Kang et al. 2008, "Efficient control of
// population structure in model organism association mapping"). The map draws y = V⁻¹x.
//
// A further non-centred site has a scale of its own. Its x is rescaled so that its second effect follows the first site's scale.
// The likelihood's part is then exact, and only that site's prior is not. Where the prior dominates, that would make a funnel, so
// the factor is raised to the likelihood's share of the precision (Papaspiliopoulos, Roberts & Sköld 2003, "Non-centered
// parameterisations for hierarchical models and data augmentation").

var eigenPartNames = [2]string{"first_part", "second_part"}

// eigenParts are the two effects of an eigenBlock's sites.
type eigenParts struct {
	rows    [2][]int32
	factors [2]int32 // of the first site's entries
	own     []int32  // for each column, the factor of its second part
}

// rescales reports whether some site has a scale of its own.
func (p eigenParts) rescales() bool {
	return slices.ContainsFunc(p.own, func(factor int32) bool { return factor != p.factors[1] })
}

func (q *quadratic) eigenParts(s *blockStage) (p eigenParts) {
	firstOfSite := map[int]int{}
	for _, row := range slices.Backward(s.rows) {
		firstOfSite[q.cut.Effects[q.effectOf[row[0]]].Site] = q.effectOf[row[0]]
	}
	partOf := func(effect int32) int {
		if array := q.effectOf[effect]; array == firstOfSite[q.cut.Effects[array].Site] {
			return 0
		}
		return 1
	}
	for a, row := range s.rows {
		p.rows[partOf(row[0])] = append(p.rows[partOf(row[0])], int32(a))
	}
	p.own = slices.Repeat([]int32{-1}, len(s.columns))
	for i, column := range slices.Backward(s.columns) {
		for _, e := range q.columns[column[0]] {
			if p.factors[partOf(e.row)] = e.factor; partOf(e.row) == 1 {
				p.own[i] = e.factor
			}
		}
	}
	for i, factor := range p.own {
		if factor < 0 {
			p.own[i] = p.factors[1]
		}
	}
	return p
}

// rotation is the part of an eigenBlock's arrays that belongs to one block.
type rotation struct {
	vectors, inverse [][]float64 // Vᵀ and V⁻ᵀ
	// For each part: the eigenvalues, the gradient at x = 0, and the coupling to each earlier slot.
	parts    [2][][]float64
	centring []float64 // for each column, the second part's share of its precision
}

// addEigenArrays adds the arrays of all blocks, which are interleaved like the stage's columns.
func (q *quadratic) addEigenArrays(s *blockStage, curvatures [][]float64, add func(string, *tensor.Array)) {
	parts := q.eigenParts(s)
	rotations := make([]rotation, s.blocks())
	for g, w := range curvatures {
		rotations[g] = q.rotate(s, parts, g, w)
	}
	interleave := func(name string, of func(rotation) [][]float64) {
		rows := make([][]float64, len(of(rotations[0])))
		for k := range rows {
			for i := range s.columns {
				for _, r := range rotations {
					rows[k] = append(rows[k], of(r)[k][i])
				}
			}
		}
		add(name, vec.Matrix(rows))
	}
	interleave("vectors", func(r rotation) [][]float64 { return r.vectors })
	interleave("inverse", func(r rotation) [][]float64 { return r.inverse })
	for p, name := range eigenPartNames {
		interleave(name, func(r rotation) [][]float64 { return r.parts[p] })
	}
	add("offsets", vec.Vector(q.offsets[s.first:][:len(s.rows)*s.blocks()]))
	if parts.rescales() {
		centring := make([]float64, len(s.columns))
		for _, r := range rotations {
			vec.AddScaled(centring, 1/float64(len(rotations)), r.centring)
		}
		add("ratios", vec.Matrix([][]float64{vec.Scale(vec.Permuted(q.factors, parts.own), 1/q.factors[parts.factors[1]]), centring}))
	}
}

// rotate diagonalises block g, whose curvature is w.
func (q *quadratic) rotate(s *blockStage, parts eigenParts, g int, w []float64) (r rotation) {
	n, m := len(s.columns), len(s.rows)
	var designs [2][][]entry // without their parts' factors
	var precisions [2][]float64
	for p := range designs {
		factor := q.factors[parts.factors[p]]
		designs[p] = q.design(s, []int{g}, vec.Each(q.factors, func(other float64) float64 { return other / factor }))
		for i, column := range designs[p] {
			designs[p][i] = slices.DeleteFunc(column, func(e entry) bool { _, own := slices.BinarySearch(parts.rows[p], e.row); return !own })
		}
		precisions[p] = vec.Scale(precisionOf(designs[p], w, m), vec.Square(factor))
	}
	l := vec.Plus(precisions[0], 1, precisions[1])
	for i := range n {
		r.centring = append(r.centring, precisions[1][i*(n+1)]/l[i*(n+1)])
	}
	lanes.Factor(l, n)
	whitened := slices.Collect(slices.Chunk(precisions[0], n))
	forwardSubstitute(l, whitened)
	whitened = transpose(whitened)
	forwardSubstitute(l, whitened)
	shares, vectors := dense.Eigen(n, slices.Concat(whitened...))
	var inverse [][]float64
	for _, v := range vectors { // V = L⁻ᵀ·U, and its inverse is Uᵀ·Lᵀ
		row := make([]float64, n)
		for i := range n {
			row[i] = vec.Dot(l[i*n:][:i+1], v)
		}
		for i := n - 1; i >= 0; i-- {
			v[i] /= l[i*n+i]
			vec.AddScaled(v[:i], -v[i], l[i*n:][:i])
		}
		inverse = append(inverse, row)
	}
	r.vectors, r.inverse = vectors, transpose(inverse)
	offsets, terms := make([]float64, m), make([][]float64, m) // for each row: the gradient at x = 0, then the coupling
	for a := range offsets {
		offsets[a] = q.offsets[s.slot(a, g)]
	}
	for a := range terms {
		coupling := vec.Permuted(q.curvature[s.slot(a, g)], s.earlier)
		terms[a] = append([]float64{q.linear[s.slot(a, g)] - vec.Dot(offsets, w[a*m:])}, vec.Scale(coupling, -1)...)
	}
	for p, design := range designs {
		r.parts[p] = [][]float64{vec.Each(shares, func(share float64) float64 {
			return max(math.Abs(float64(p)-vec.Clamp(share, 0, 1)), 1e-14) / vec.Square(q.factors[parts.factors[p]])
		})}
		for _, term := range transpose(project(design, terms)) {
			rotated := make([]float64, n)
			for i, v := range vectors {
				rotated[i] = vec.Dot(v, term)
			}
			r.parts[p] = append(r.parts[p], rotated)
		}
	}
	return r
}

// timesEach returns the product of each block of a vector and its own matrix.
func timesEach(s *blockStage, x, matrices tensor.Value) tensor.Value {
	n, blocks := len(s.columns), s.blocks()
	if blocks == 1 {
		return x.MatMul(matrices)
	}
	return x.Reshape(n, 1, blocks).Mul(matrices.Reshape(n, n, blocks)).Sum(0).Reshape(n * blocks)
}

func (t *blockTracer) eigenBlock(s *blockStage, array func(string) tensor.Value, in tensor.Value) stageValues {
	parts := t.eigenParts(s)
	precision, linear := tensor.In(in, 0.0), tensor.In(in, 0.0)
	for p, name := range eigenPartNames {
		part, weight := array(name), t.weightsOf(s.rows[parts.rows[p][0]])
		coefficients := weight.Reshape(1)
		if len(s.earlier) > 0 {
			coefficients = transportmap.Join(coefficients, t.earlierSlots(s))
		}
		psi := t.factors.At(int(parts.factors[p])).Mul(weight)
		precision, linear = precision.Add(part.At(0).Mul(psi.Square())), linear.Add(coefficients.Mul(psi).MatMul(part.Slice(0, 1, part.Dim(0))))
	}
	sd := precision.Rsqrt()
	x, rotated, logDet := timesEach(s, linear.Mul(sd).Add(in).Mul(sd), array("vectors")), in, sd.Log().Sum()
	if parts.rescales() {
		n := len(s.columns)
		ratios := array("ratios").At(0).Mul(t.factors.At(int(parts.factors[1]))).Div(t.factors.Take(vec.Integers(parts.own), 0))
		logs := ratios.Abs().Log().Mul(array("ratios").At(1))
		each := logs.Exp().Reshape(n, 1).BroadcastTo(n, s.blocks()).Reshape(s.size())
		x, rotated, logDet = x.Mul(each), in.Div(each), logDet.Add(logs.Sum().Mul(float64(s.blocks())))
	}
	out := x
	if t.inverse {
		x, out = in, timesEach(s, rotated, array("inverse")).Div(sd).Sub(linear.Mul(sd))
	}
	effects, columns := slices.Concat(s.rows...), slices.Concat(s.columns...)
	source := x.Pad(0.0, []int{0}, []int{1}).Take(vec.Integers(inverted(columns, t.position.Size(), int32(len(columns)))), 0)
	slots := t.env.Apply(t.inner, t.position, source)[0].Sub(t.offsets).Take(vec.Integers(effects), 0).Add(array("offsets"))
	return stageValues{out, slots.Mul(t.weightsOf(effects)), logDet}
}
