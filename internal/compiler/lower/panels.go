package lower

// This file computes a Cholesky factor together with its inverse, for a GPU or TPU. There a kernel costs as much as millions of
// multiplications, and each distinct one takes long to compile. So two nested loops of fixed shapes make the whole factor, and
// all that follows from it is a matrix product.

import (
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// panelRows are the rows that one kernel factorises. Each of its threads repeats their triangle, whose code grows as
	// the cube. With 4, a factor of 2,000 rows would take over 2,000 kernels.
	panelRows = 8
	// blockRows bounds the rows of a block, between which there are matrix products. It is a tile of cuBLAS.
	blockRows = 128
)

// divide returns the number of blocks for n rows, and their width, which is a whole number of panels.
func divide(n int) (blocks, width int) {
	blocks = (n + blockRows - 1) / blockRows
	return blocks, (n + blocks*panelRows - 1) / (blocks * panelRows) * panelRows
}

// CholeskyKernels returns the number of kernels that a GPU launches for a Cholesky factor of n rows, by XLA's dump.
func CholeskyKernels(n int) int {
	const perPanel, perBlock = 4, 14 // of which two are the loop's counter and condition
	if n <= panelRows {
		return 1
	}
	blocks, width := divide(n)
	if blocks == 1 {
		return perPanel * width / panelRows
	}
	return blocks * (perBlock + perPanel*width/panelRows)
}

// AdjointKernels are those of a factor's adjoint: seven products, and what lies between them.
const AdjointKernels = 13

// factorWithInverse returns the lower Cholesky factor L of a, of which it reads the lower triangle, and the transpose of L⁻¹.
func factorWithInverse(a tensor.Value) (l, inverseT tensor.Value) {
	n := a.Dim(-1)
	if n <= panelRows {
		return factorBlock(a)
	}
	blocks, width := divide(n)
	a = padded(a.Tril(0), 0, 0, blocks*width, blocks*width)
	a = tensor.Select(indices(a, -2).Ge(n), identity(a), a)
	if blocks == 1 {
		l, inverseT = factorBlock(a)
	} else {
		l, inverseT = factorByBlocks(a, width)
	}
	return part(l, 0, n, 0, n), part(inverseT, 0, n, 0, n)
}

// factorByBlocks is factorWithInverse for a lower triangle whose side is a multiple of width.
//
// It is the left-looking factorisation of A stacked on I, which yields L stacked on L⁻ᵀ. The two triangles share one array, since a
// row of L is last read in the turn in which that row of L⁻ᵀ begins. All turns multiply the whole array: that is three times the
// necessary arithmetic, but one kernel.
func factorByBlocks(a tensor.Value, width int) (l, inverseT tensor.Value) {
	out := inSteps(a.Dim(-1), width, []tensor.Value{tensor.ZerosLike(a), a}, func(first tensor.Value, state []tensor.Value) []tensor.Value {
		l, work := state[0], state[1]
		rows := span(work, -2, first, width)
		rows = tensor.Select(indices(rows, -1).Lt(first), rows, 0.0)
		column := span(work, -1, first, width).Sub(timesTransposed(work, rows))
		diagonal, inverseT := factorBlock(span(column, -2, first, width))

		// Solve X·Dᵀ = column, as factorView.solve does. Without refinement, a nearly singular matrix would become indefinite.
		solved := column.MatMul(inverseT)
		solved = solved.Add(column.Add(timesTransposed(solved, diagonal.Neg())).MatMul(inverseT))

		work = overwritten(work, -1, first, solved)
		work = overwritten(work, -2, first, overwritten(tensor.ZerosLike(rows), -1, first, inverseT))
		return []tensor.Value{overwritten(l, -2, first, overwritten(rows, -1, first, diagonal)), work}
	})
	return out[0], out[1]
}

// factorBlock is factorWithInverse for a side that is at most panelRows, or a multiple. It eliminates [A I] to [Lᵀ L⁻¹], with two
// kernels for each panel of rows.
func factorBlock(a tensor.Value) (l, inverseT tensor.Value) {
	n := a.Dim(-1)
	work := joined(-1, transposed(a), identity(a))
	if n <= panelRows {
		work = solvePanel(work, tensor.In(a, int32(0)))
	} else {
		work = inSteps(n, panelRows, []tensor.Value{work}, func(first tensor.Value, state []tensor.Value) []tensor.Value {
			return []tensor.Value{eliminate(state[0], solvePanel(span(state[0], -2, first, panelRows), first), first)}
		})[0]
	}
	return transposed(work.Slice(-1, 0, n)), transposed(work.Slice(-1, n, 2*n))
}

// solvePanel returns L⁻¹·panel, with zeros before the diagonal. The panel's diagonal begins in the column first, and L is the factor
// of the square there, of which it reads the upper triangle.
func solvePanel(panel, first tensor.Value) tensor.Value {
	height := panel.Dim(-2)
	square := span(panel, -1, first, height)
	isKept := indices(panel, -1).Ge(indices(panel, -2).Add(first))

	// Each row has the square's elements and then the panel's. All have the panel's shape, so that one elementwise kernel
	// makes them. The select keeps XLA from moving the broadcast to the end, and so from splitting that kernel.
	rows := make([][]tensor.Value, height)
	out := tensor.ZerosLike(panel)
	for r := range rows {
		row := make([]tensor.Value, height+1)
		for c := r; c < height; c++ {
			row[c] = tensor.Select(isKept, part(square, r, r+1, c, c+1).BroadcastTo(panel.Shape()...), 1.0)
		}
		row[height] = panel.Slice(-2, r, r+1).BroadcastTo(panel.Shape()...)
		for _, above := range rows[:r] {
			for c := r; c <= height; c++ {
				row[c] = row[c].Sub(above[r].Mul(above[c]))
			}
		}
		scale := row[r].Rsqrt()
		for c := r + 1; c <= height; c++ {
			row[c] = row[c].Mul(scale)
		}
		rows[r] = row
		out = tensor.Select(indices(panel, -2).Eq(r), row[height], out)
	}
	return tensor.Select(isKept, out, 0.0)
}

// eliminate returns work with a solved panel from the row first on, and with the panel's products taken from the rows below.
func eliminate(work, panel, first tensor.Value) tensor.Value {
	for r := range panel.Dim(-2) {
		row := panel.Slice(-2, r, r+1)
		multipliers := transposed(row.Slice(-1, 0, work.Dim(-2)))
		isOwn := indices(work, -2).Eq(first.Add(r))
		work = tensor.Select(isOwn, row.BroadcastTo(work.Shape()...), work.Sub(multipliers.Mul(row)))
	}
	return work
}

// inSteps is a loop over first = 0, step, 2·step, … below end.
func inSteps(end, step int, state []tensor.Value, body func(first tensor.Value, state []tensor.Value) []tensor.Value) []tensor.Value {
	state = append([]tensor.Value{tensor.In(state[0], int32(0))}, state...)
	return tensor.WhileN(state, func(c []tensor.Value) tensor.Value { return c[0].Lt(end) }, func(c []tensor.Value) []tensor.Value {
		return append([]tensor.Value{c[0].Add(step)}, body(c[0], c[1:])...)
	})[1:]
}

// indices returns each element's index on an axis that is counted from behind.
func indices(x tensor.Value, axis int) tensor.Value {
	return tensor.In(x, tensor.Iota(tensor.I32, x.Rank()+axis, x.Shape()...))
}

// overwritten returns x with update from the index first of an axis on.
func overwritten(x tensor.Value, axis int, first, update tensor.Value) tensor.Value {
	return x.DynamicUpdate(update, starts(x, axis, first)...)
}

// timesTransposed returns a·bᵀ.
func timesTransposed(a, b tensor.Value) tensor.Value { return product(a, -1, b, -1) }

// product contracts an axis of the matrices a with one of b.
func product(a tensor.Value, axisA int, b tensor.Value, axisB int) tensor.Value {
	batch := make([]int, a.Rank()-2)
	for i := range batch {
		batch[i] = i
	}
	return tensor.DotGeneral(a, b, batch, []int{axisA}, batch, []int{axisB})
}
