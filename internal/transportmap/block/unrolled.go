package block

import (
	"slices"

	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file traces a stage of many small blocks. Each element of a matrix is a vector over the blocks. The absent Value
// is a structural zero.

// packCliques returns the lower triangles of the cliques of a stage's curvature, with a row for each element.
func packCliques(s *blockStage, blocks [][]float64) (rows [][]float64) {
	elements := transpose(blocks)
	for a, clique := range s.clique {
		for b := range a + 1 {
			if s.clique[b] == clique {
				rows = append(rows, elements[a*len(s.clique)+b])
			}
		}
	}
	return rows
}

// addProducts returns sum plus, or with a negative sign minus, the inner product of x and y, as long as x.
func addProducts(sum tensor.Value, sign int, x, y []tensor.Value) tensor.Value {
	for i, v := range x {
		if !v.IsValid() || !y[i].IsValid() {
			continue
		}
		switch product := v.Mul(y[i]); {
		case !sum.IsValid() && sign < 0:
			sum = product.Neg()
		case !sum.IsValid():
			sum = product
		case sign < 0:
			sum = sum.Sub(product)
		default:
			sum = sum.Add(product)
		}
	}
	return sum
}

func valueMatrix(rows, columns int) [][]tensor.Value {
	return slices.Collect(slices.Chunk(make([]tensor.Value, rows*columns), columns))
}

// unrolledDesign returns Ŝᵀ.
func (t *blockTracer) unrolledDesign(s *blockStage) [][]tensor.Value {
	design := valueMatrix(len(s.columns), len(s.rows))
	for i, columns := range s.columns {
		for a, rows := range s.rows {
			entries, found := make([]entry, s.blocks()), false
			for g := range entries {
				column := t.columns[columns[g]]
				if at := slices.IndexFunc(column, func(e entry) bool { return e.row == rows[g] }); at >= 0 {
					entries[g], found = column[at], true
				}
			}
			if found {
				// If each use broadcast a scalar anew, the adjoint would have a sum over the blocks for each.
				design[i][a] = t.entries(entries).Mul(t.weightsOf(rows)).BroadcastTo(s.blocks())
			}
		}
	}
	return design
}

func (t *blockTracer) manyBlocks(s *blockStage, array func(string) tensor.Value, in tensor.Value) stageValues {
	n, m, blocks := len(s.columns), len(s.rows), s.blocks()
	w, packed := valueMatrix(m, m), 0
	slots, gradient, design := make([]tensor.Value, m), make([]tensor.Value, m), t.unrolledDesign(s)
	for a, clique := range s.clique {
		_, slots[a], gradient[a] = t.atOrigin(array("moments"), a*blocks, s.rows[a])
		for b := range a + 1 {
			if s.clique[b] == clique {
				w[a][b], packed = array("curvature").At(packed), packed+1
				w[b][a] = w[a][b]
			}
		}
	}
	for a := range gradient {
		gradient[a] = addProducts(gradient[a], -1, w[a], slots)
	}
	if len(s.linked) > 0 {
		coupled := t.coupled(s, array("coupling"))
		for i, a := range s.linked {
			gradient[a] = gradient[a].Sub(coupled.Slice(0, i*blocks, (i+1)*blocks))
		}
	}
	// l has the factor below its diagonal, and sd the inverses of the diagonal.
	l, sd, mean, volume := valueMatrix(n, n), make([]tensor.Value, n), make([]tensor.Value, n), tensor.In(in, 1.0)
	for i := range n {
		weighted := make([]tensor.Value, m)
		for a := range weighted {
			weighted[a] = addProducts(tensor.Value{}, 1, w[a], design[i])
		}
		for j := range i + 1 {
			rest := addProducts(addProducts(tensor.Value{}, 1, weighted, design[j]), -1, l[i][:j], l[j])
			if j == i {
				// The pivot reaches the result directly, so its gradient needs no guards against infinities: see package grad.
				sd[i] = rest.Rsqrt()
				volume = volume.Mul(rest.Mul(sd[i]))
			} else if rest.IsValid() {
				l[i][j] = rest.Mul(sd[j])
			}
		}
		mean[i] = addProducts(addProducts(tensor.Value{}, 1, design[i], gradient), -1, l[i][:i], mean).Mul(sd[i])
	}
	x, out, upper := make([]tensor.Value, n), make([]tensor.Value, n), transpose(l)
	for i := n - 1; i >= 0; i-- {
		if given := in.Slice(0, i*blocks, (i+1)*blocks); t.inverse {
			x[i], out[i] = given, addProducts(given.Div(sd[i]), 1, upper[i][i+1:], x[i+1:]).Sub(mean[i])
		} else {
			x[i] = addProducts(mean[i].Add(given), -1, upper[i][i+1:], x[i+1:]).Mul(sd[i])
			out[i] = x[i]
		}
	}
	for a, row := range transpose(design) {
		slots[a] = addProducts(slots[a], 1, row, x)
	}
	return stageValues{transportmap.Join(out...), transportmap.Join(slots...), volume.Log().Sum().Neg()}
}
