package block

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file traces a stage that is one dense block.

// denseShape divides the rows of a dense block. A lone row, as of a prior, has one entry and is coupled to no other.
type denseShape struct {
	lone, loneColumns, coupled []int32
	loneEntries                []entry
	// entries is S in the coupled rows, and an entry's row is its index among them. If S has few entries in each column, as
	// for smooths and slopes, they form layers with one for each column. Otherwise layers is 0, and entries is all of S.
	entries []entry
	layers  int
}

func (q *quadratic) denseShape(s *blockStage) (d denseShape) {
	n, m := len(s.columns), len(s.rows)
	columns, count, members := q.design(s, []int{0}, slices.Repeat([]float64{1}, len(q.factors))), make([]int, m), make([]int, m)
	for _, e := range slices.Concat(columns...) {
		count[e.row]++
	}
	for _, clique := range s.clique {
		members[clique]++
	}
	isLone := func(e entry) bool { return count[e.row] == 1 && members[s.clique[e.row]] == 1 }
	index := map[int32]int32{}
	for i, column := range columns {
		columns[i] = nil
		for k, e := range column {
			if isLone(e) && (i > 0 || k > 0) { // so that there is a coupled row
				d.lone, d.loneColumns, d.loneEntries = append(d.lone, e.row), append(d.loneColumns, int32(i)), append(d.loneEntries, e)
				continue
			}
			if _, known := index[e.row]; !known {
				index[e.row], d.coupled = int32(len(d.coupled)), append(d.coupled, e.row)
			}
			e.row = index[e.row]
			columns[i] = append(columns[i], e)
		}
		d.layers = max(d.layers, len(columns[i]))
	}
	// Layers take layers²·n² operations, and products of matrices about 2n³ that are several times as fast.
	if d.layers > 1 && 2*d.layers*d.layers > n {
		d.layers = 0
	}
	d.entries = make([]entry, n*cmp.Or(d.layers, len(d.coupled)))
	for i, column := range columns {
		for l, e := range column {
			if d.layers == 0 {
				l = int(e.row)
			}
			d.entries[l*n+i] = e
		}
	}
	return d
}

// entryRows returns the row of each of entries.
func (d denseShape) entryRows() (rows []int32) {
	for _, e := range d.entries {
		rows = append(rows, e.row)
	}
	return rows
}

func (q *quadratic) addDenseArrays(s *blockStage, w []float64, add func(string, *tensor.Array)) {
	d, rows := q.denseShape(s), slices.Collect(slices.Chunk(w, len(s.rows)))
	part := func(of [][]float64, kept []int32) [][]float64 {
		return vec.Permuted(transpose(vec.Permuted(of, kept)), kept)
	}
	coupled := part(rows, d.coupled)
	if add("curvature", vec.Matrix(coupled)); d.layers > 0 {
		add("layers", vec.Matrix(part(coupled, d.entryRows())))
	}
	var lone []float64
	for _, a := range d.lone {
		lone = append(lone, rows[a][a])
	}
	if len(lone) > 0 {
		add("lone", vec.Vector(lone))
	}
}

// layeredPrecision returns SᵀWS, given the layers of S and W in their rows. All terms fuse into one loop over the result.
func layeredPrecision(w, layers tensor.Value) (precision tensor.Value) {
	count, n := layers.Dim(0), layers.Dim(1)
	for a := range count {
		var parts, columns []tensor.Value
		for b := range count {
			parts, columns = append(parts, w.Slice(0, a*n, (a+1)*n).Slice(1, b*n, (b+1)*n)), append(columns, layers.At(b))
		}
		row := addProducts(tensor.Value{}, 1, parts, columns)
		precision = addProducts(precision, 1, []tensor.Value{row}, []tensor.Value{layers.At(a).ExpandDims(1)})
	}
	return precision
}

// densePrecision returns SᵀWS. W is symmetric, so the derivative takes one more product of matrices, and not three.
func densePrecision(w, design tensor.Value) tensor.Value {
	return tensor.CustomVJP("precision", []tensor.Value{w, design}, func(args []tensor.Value) []tensor.Value {
		return []tensor.Value{args[1].Transpose(1, 0).MatMul(args[0].MatMul(args[1]))}
	}, func(args, _, cotangents []tensor.Value) []tensor.Value {
		return []tensor.Value{tensor.ZerosLike(args[0]), args[0].MatMul(args[1]).MatMul(cotangents[0].Add(cotangents[0].Transpose(1, 0)))}
	})[0]
}

func (t *blockTracer) denseBlock(s *blockStage, array func(string) tensor.Value, in tensor.Value) stageValues {
	d, n, m := t.denseShape(s), len(s.columns), len(s.rows)
	weights, slots, gradient := t.atOrigin(array("moments"), 0, slices.Concat(s.rows...))
	if weights = weights.BroadcastTo(m); len(s.linked) > 0 {
		gradient = gradient.ScatterAdd(0, vec.Integers(s.linked), t.coupled(s, array("coupling")).Neg())
	}
	coupled, w, rows := vec.Integers(d.coupled), array("curvature"), vec.Integers(vec.Permuted(d.coupled, d.entryRows()))
	design, residual := t.entries(d.entries).BroadcastTo(len(d.entries)), gradient.Take(coupled, 0).Sub(w.MatMul(slots.Take(coupled, 0)))
	var precision, linear tensor.Value
	if d.layers > 0 {
		design = design.Mul(weights.Take(rows, 0))
		precision = layeredPrecision(array("layers"), design.Reshape(d.layers, n))
		linear = design.Mul(residual.Take(vec.Integers(d.entryRows()), 0)).Reshape(d.layers, n).Sum(0)
	} else {
		design = design.Reshape(len(d.coupled), n).Mul(weights.Take(coupled, 0).ExpandDims(1))
		precision, linear = densePrecision(w, design), residual.MatMul(design)
	}
	var loneDesign tensor.Value
	if lone, columns := vec.Integers(d.lone), vec.Integers(d.loneColumns); len(d.lone) > 0 {
		loneDesign = t.entries(d.loneEntries).Mul(weights.Take(lone, 0))
		precision = precision.Add(tensor.ZerosLike(in).ScatterAdd(0, columns, array("lone").Mul(loneDesign.Square())).Diag())
		linear = linear.ScatterAdd(0, columns, gradient.Take(lone, 0).Sub(array("lone").Mul(slots.Take(lone, 0))).Mul(loneDesign))
	}
	l := precision.Cholesky()
	mean := l.TriangularSolve(linear.Reshape(n, 1), true, false)
	x := l.TriangularSolve(mean.Add(in.Reshape(n, 1)), true, true).Reshape(n)
	out := x
	if t.inverse {
		x, out = in, in.MatMul(l).Sub(mean.Reshape(n))
	}
	if d.layers > 0 {
		slots = slots.ScatterAdd(0, rows, design.Reshape(d.layers, n).Mul(x).Reshape(d.layers*n))
	} else {
		slots = slots.ScatterAdd(0, coupled, design.MatMul(x))
	}
	if len(d.lone) > 0 {
		slots = slots.ScatterAdd(0, vec.Integers(d.lone), loneDesign.Mul(x.Take(vec.Integers(d.loneColumns), 0)))
	}
	return stageValues{out, slots, l.Diagonal().Log().Sum().Neg()}
}
