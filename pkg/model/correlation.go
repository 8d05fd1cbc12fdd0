package model

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Correlation declares the correlations of two or more named quantities with an LKJ prior (Lewandowski, Kurowicka & Joe
// 2009), and returns the Cholesky factor of the correlation matrix. The site has one element per pair, labelled with
// both names.
func (c *Context) Correlation(name string, concentration float64, of ...string) tensor.Value {
	if len(of) < 2 || !(concentration > 0) {
		tensor.Fail("Correlation", "site %q: %d dimensions with concentration %v, want at least 2 dimensions and a positive concentration", name, len(of), concentration)
	}
	each, places := c.pairs(name, of)
	if len(of) == 2 { // one number, whose density is proportional to (1 - r²)^(concentration - 1)
		var prior dist.Distribution = dist.Uniform(-1.0, 1.0)
		if concentration != 1 {
			prior = dist.Transformed(dist.Beta(concentration, concentration), dist.AffineTransform(-1.0, 2.0))
		}
		r := each.Sample(name, prior)
		rest := tensor.Sub(1.0, r).Mul(r.Add(1.0)).Sqrt()
		return tensor.Concat(0, tensor.In(r, []float64{1, 0}), r, rest).Reshape(2, 2)
	}
	factor := c.visit(&Site{Name: name + "_factor", Kind: Auxiliary, Dist: dist.LKJCholesky(len(of), concentration)}, nil)
	each.Deterministic(name, factor.MatMul(factor.Transpose()).Reshape(len(of)*len(of)).At(places))
	return factor
}

// UniformCorrelations is Correlation with the prior under which each correlation is uniform on (-1, 1): that of an
// inverse Wishart matrix with one more degree of freedom than dimensions (Barnard, McCulloch and Meng 2000, section
// 2.2). LKJ(1) is uniform on the matrices instead, and pulls many high correlations towards 0.
func (c *Context) UniformCorrelations(name string, of ...string) tensor.Value {
	n := len(of)
	if n <= 2 {
		return c.Correlation(name, 1, of...)
	}
	each, places := c.pairs(name, of)
	// The correlations of such a Wishart matrix are LKJ(1), and those of its inverse do not depend on its scales. The
	// inverse of L·Lᵀ has the upper factor L⁻ᵀ, which is a lower one for the dimensions in reverse order.
	precision := c.visit(&Site{Name: name + "_factor", Kind: Auxiliary, Dist: dist.LKJCholesky(n, 1)}, nil)
	factor := precision.TriangularSolve(tensor.In(precision, tensor.Full(1.0, n)).Diag(), true, true).Reverse(0, 1)
	factor = factor.Mul(factor.Square().Sum(1).Rsqrt().ExpandDims(1))
	each.Deterministic(name, factor.MatMul(factor.Transpose()).Reshape(n*n).At(places))
	return factor
}

// pairs returns the plate of the pairs of a correlation matrix, and their flat indices in it.
func (c *Context) pairs(name string, of []string) (_ *Context, places []int32) {
	var pairs []string
	for i := range of {
		for j := i + 1; j < len(of); j++ {
			pairs, places = append(pairs, of[i]+","+of[j]), append(places, int32(i*len(of)+j))
		}
	}
	return c.Plate(name+"_pair", len(pairs), Coords(pairs...)), places
}
