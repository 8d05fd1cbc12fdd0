package linalg

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// SymmetricEigen returns the eigenvalues of the symmetric part of a in ascending order, and its eigenvectors as
// columns. The sign of each eigenvector is chosen to make a fixed weighted sum of its elements positive. Derivatives
// omit the coupling between eigenvectors of a repeated eigenvalue.
func SymmetricEigen(a tensor.Value) (values, vectors tensor.Value) {
	mustBeSquare("SymmetricEigen", a)
	return symmetricEigen("symmetric_eigen", a, byGrading)
}

// eigenMethod returns the unordered eigenvalues of one symmetric matrix, and its eigenvectors as columns. The matrix has
// at least two rows, and its largest element is about 1.
type eigenMethod func(a tensor.Value) (values, vectors tensor.Value)

// byGrading is the QR algorithm, unless that would lose half the digits of the smallest diagonal element, as in the
// covariance of variables in very different units. Jacobi's method is much slower, but keeps them.
func byGrading(a tensor.Value) (values, vectors tensor.Value) {
	diagonal := a.Diagonal().Abs()
	limit := diagonal.MaxOver().Mul(math.Sqrt(rounding(a)))
	isGraded := diagonal.Gt(0.0).And(diagonal.Lt(limit)).Any()
	branch := func(method eigenMethod) func() []tensor.Value {
		return func() []tensor.Value {
			values, vectors := method(a)
			return []tensor.Value{values, vectors}
		}
	}
	out := tensor.CondN(isGraded, branch(jacobi), branch(tridiagonalQR))
	return out[0], out[1]
}

// symmetricEigen is SymmetricEigen by a given method. name identifies the call in the program.
func symmetricEigen(name string, a tensor.Value, method eigenMethod) (values, vectors tensor.Value) {
	if a.Size() == 0 {
		return a.Diagonal(), a
	}
	out := tensor.CustomJVP(name, []tensor.Value{symmetricPart(a)}, func(a []tensor.Value) []tensor.Value {
		return eachMatrix(func(a []tensor.Value) []tensor.Value { return method.apply(a[0]) }, a[0])
	}, eigenJVP)
	return out[0], out[1]
}

func symmetricPart(a tensor.Value) tensor.Value { return a.Add(transposed(a)).Mul(0.5) }

// eigenJVP is first-order perturbation: Giles (2008), "Collected matrix derivative results", 3.1.
func eigenJVP(_, out, da []tensor.Value) []tensor.Value {
	values, vectors := out[0], out[1]
	// In reverse mode, the symmetric part cancels the large terms of close eigenvalues before products spread their
	// rounding errors.
	change := symmetricPart(transposed(vectors).MatMul(da[0]).MatMul(vectors))
	across, down := values.ExpandDims(-2), values.ExpandDims(-1)
	gap := across.Sub(down)
	noise := across.Abs().Add(down.Abs()).Mul(4 * rounding(values))
	inverse := tensor.Select(gap.Abs().Le(noise), 0.0, gap.Reciprocal())
	return []tensor.Value{change.Diagonal(), vectors.MatMul(change.Mul(inverse))}
}

// apply returns the sorted eigenvalues and normalised eigenvectors of any symmetric matrix, or NaN if it is not finite.
func (method eigenMethod) apply(a tensor.Value) []tensor.Value {
	values, vectors := a.At(0), eye(a, 1, 1)
	if a.Dim(0) > 1 {
		scale := safeScale(a)
		values, vectors = method(a.Div(scale))
		order := values.Argsort(0)
		values = values.At(order).Mul(scale)
		vectors = withFixedSigns(vectors.Take(order, 1))
	}
	finite := a.IsFinite().All()
	return []tensor.Value{tensor.Select(finite, values, math.NaN()), tensor.Select(finite, vectors, math.NaN())}
}

// safeScale returns for each matrix a power of two. Divided by that, its squares stay in range.
func safeScale(a tensor.Value) tensor.Value {
	tiny := smallestNormal(a)
	return powerOfTwoBelow(a.Abs().MaxOver(-2, -1).Clamp(tiny, 1/tiny))
}

// withFixedSigns negates the columns in which a fixed weighted sum of the elements is negative.
func withFixedSigns(vectors tensor.Value) tensor.Value {
	places := tensor.In(vectors, tensor.Iota(tensor.I32, 0, vectors.Dim(-2), 1))
	weighted := vectors.Div(places.Convert(vectors.DType()).Add(math.Pi)).Sum(-2).ExpandDims(-2) // no vector with a symmetry is orthogonal to these weights
	return tensor.Select(weighted.Lt(0.0), vectors.Neg(), vectors)
}
