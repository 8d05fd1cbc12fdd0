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

// This file traces an eigenBlock. With two effects, its precision is ψ₀²·B₀ + ψ₁²·B₁ with scalars ψ(θ).
// The generalised eigenvectors V of that pencil make it diagonal for every θ (as in Kang et al. 2008, "Efficient control of
// population structure in model organism association mapping"). The map draws y = V⁻¹x.

var eigenPartNames = [2]string{"first_part", "second_part"}

// eigenParts returns the rows of each effect of an eigenBlock, and the factor of its entries.
func (q *quadratic) eigenParts(s *blockStage) (rows [2][]int32, factors [2]int32) {
	partOf := func(effect int32) int {
		if q.effectOf[effect] == q.effectOf[s.rows[0][0]] {
			return 0
		}
		return 1
	}
	for a, row := range s.rows {
		rows[partOf(row[0])] = append(rows[partOf(row[0])], int32(a))
	}
	for _, column := range s.columns {
		for _, e := range q.columns[column[0]] {
			factors[partOf(e.row)] = e.factor
		}
	}
	return rows, factors
}

func (q *quadratic) addEigenArrays(s *blockStage, w []float64, add func(string, *tensor.Array)) {
	n, m := len(s.columns), len(s.rows)
	rows, factors := q.eigenParts(s)
	var designs [2][][]entry // without their factors
	var precisions [2][]float64
	for p := range designs {
		designs[p] = q.design(s, []int{0}, slices.Repeat([]float64{1}, len(q.factors)))
		for i, column := range designs[p] {
			designs[p][i] = slices.DeleteFunc(column, func(e entry) bool { _, own := slices.BinarySearch(rows[p], e.row); return !own })
		}
		precisions[p] = vec.Scale(precisionOf(designs[p], w, m), vec.Square(q.factors[factors[p]]))
	}
	l := vec.Plus(precisions[0], 1, precisions[1])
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
	add("vectors", vec.Matrix(vectors))
	add("inverse", vec.Matrix(inverse))
	offsets, terms := q.offsets[s.first:][:m], make([][]float64, m) // for each row: the gradient at x = 0, then the coupling
	for a, coupling := range q.coupling(s, int32s(m)) {
		terms[a] = append([]float64{q.linear[s.first+a] - vec.Dot(offsets, w[a*m:])}, vec.Scale(coupling, -1)...)
	}
	for p, design := range designs {
		values := vec.Each(shares, func(share float64) float64 {
			return max(math.Abs(float64(p)-vec.Clamp(share, 0, 1)), 1e-14) / vec.Square(q.factors[factors[p]])
		})
		rotated := [][]float64{values}
		for _, term := range transpose(project(design, terms)) {
			rotated = append(rotated, make([]float64, n))
			for i, v := range vectors {
				rotated[len(rotated)-1][i] = vec.Dot(v, term)
			}
		}
		add(eigenPartNames[p], vec.Matrix(rotated))
	}
	add("offsets", vec.Vector(offsets))
}

func (t *blockTracer) eigenBlock(s *blockStage, array func(string) tensor.Value, in tensor.Value) stageValues {
	rows, factors := t.eigenParts(s)
	precision, linear := tensor.In(in, 0.0), tensor.In(in, 0.0)
	for p, name := range eigenPartNames {
		part, weight := array(name), t.weightsOf(s.rows[rows[p][0]])
		coefficients := weight.Reshape(1)
		if len(s.earlier) > 0 {
			coefficients = transportmap.Join(coefficients, t.earlierSlots(s))
		}
		psi := t.factors.At(int(factors[p])).Mul(weight)
		precision, linear = precision.Add(part.At(0).Mul(psi.Square())), linear.Add(coefficients.Mul(psi).MatMul(part.Slice(0, 1, part.Dim(0))))
	}
	sd := precision.Rsqrt()
	x := linear.Mul(sd).Add(in).Mul(sd).MatMul(array("vectors"))
	out := x
	if t.inverse {
		x, out = in, array("inverse").MatMul(in).Div(sd).Sub(linear.Mul(sd))
	}
	effects, columns := slices.Concat(s.rows...), slices.Concat(s.columns...)
	source := x.Pad(0.0, []int{0}, []int{1}).Take(vec.Integers(inverted(columns, t.position.Size(), int32(len(columns)))), 0)
	slots := t.env.Apply(t.inner, t.position, source)[0].Sub(t.offsets).Take(vec.Integers(effects), 0).Add(array("offsets"))
	return stageValues{out, slots.Mul(t.weightsOf(effects)), sd.Log().Sum()}
}
