package dense

import (
	"math/rand/v2"
	"slices"
	"testing"

	"gonum.org/v1/gonum/mat"
)

// TestEigen includes singular matrices, as the information about an interaction is.
func TestEigen(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, size := range [][2]int{{1, 1}, {2, 2}, {3, 1}, {40, 40}, {40, 5}} {
		n := size[0]
		factor := mat.NewDense(n, size[1], nil)
		factor.Apply(func(int, int, float64) float64 { return r.NormFloat64() }, factor)
		a := mat.NewSymDense(n, nil)
		a.SymOuterK(1, factor)
		values, vectors := Eigen(n, mat.DenseCopyOf(a).RawMatrix().Data)
		v := mat.NewDense(n, n, slices.Concat(vectors...))
		var rebuilt, gram mat.Dense
		rebuilt.Product(v.T(), mat.NewDiagDense(n, values), v)
		gram.Mul(v, v.T())
		if !mat.EqualApprox(&rebuilt, a, 1e-11) || !mat.EqualApprox(&gram, mat.NewDiagDense(n, slices.Repeat([]float64{1}, n)), 1e-12) {
			t.Errorf("%d rows of rank %d: no orthogonal decomposition", n, size[1])
		}
	}
}
