package structure

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Constraints that the Python exporter gives to PyMC's sites.
const (
	PackedCholesky = "a packed Cholesky factor" // LKJCholeskyCov: the rows of a lower triangle
	Circular       = "in [-π, π]"               // the density is periodic in the position
)

// PlateauSlope bounds the slope of the log density on a plateau, in the log of a scale. The likelihood levels off where a
// scale is near 0, so a prior like Gamma(0.05, 0.05) gives one. A prior that is finite at 0 gives a slope of 1 or more.
const PlateauSlope = 0.25

// Scales returns the indices in the position of the elements that have a constraint, such as scales and correlations.
// Those of the smallest sites come first, because they are the most likely to be hyperparameters.
func Scales(m *bundle.Manifest) (elements []int) {
	sites := slices.DeleteFunc(slices.Clone(m.Sites), func(s bundle.SiteInfo) bool {
		return !s.IsLatent() || s.Constraint == "" || s.IsReal() || s.Constraint == Circular
	})
	slices.SortStableFunc(sites, func(a, b bundle.SiteInfo) int {
		return cmp.Or(cmp.Compare(a.UnconstrainedSize, b.UnconstrainedSize), cmp.Compare(a.Offset, b.Offset))
	})
	for _, s := range sites {
		for i := range s.UnconstrainedSize {
			elements = append(elements, s.Offset+i)
		}
	}
	return elements
}

// hasLogScale reports whether an active instruction is the exponential of a scalar that depends on the position.
func hasLogScale(density *tensor.Func, active map[*tensor.Node]bool) bool {
	varies := map[*tensor.Node]bool{density.Body.Params[0].Node(): true}
	for _, n := range density.Body.Nodes {
		varies[n] = active[n] && slices.ContainsFunc(n.In, func(v tensor.Value) bool { return varies[v.Node()] })
		if varies[n] && n.Op == tensor.OpExp && tensor.NumElements(n.Shape) == 1 {
			return true
		}
	}
	return false
}

// correlationsAt returns the number of correlations in the site at an offset of the position.
func correlationsAt(m *bundle.Manifest, offset int) int {
	for _, s := range m.Sites {
		switch rank, size := len(s.Shape), tensor.NumElements(s.Shape); {
		case !s.IsLatent() || s.Offset != offset || s.UnconstrainedSize == 0:
		case s.Constraint == PackedCholesky: // of n rows, with n(n+1)/2 elements
			return size - int(math.Sqrt(float64(2*size)))
		case rank >= 2 && s.Shape[rank-1] == s.Shape[rank-2] && s.UnconstrainedSize < size:
			return (size - size/s.Shape[rank-1]) / 2
		}
	}
	return 0
}

// Correlations returns the elements of the position that belong to correlation matrices or their Cholesky factors.
func Correlations(m *bundle.Manifest) (elements []int) {
	for _, site := range Sites(m) {
		if len(site) > 0 && correlationsAt(m, site[0]) == len(site) {
			elements = append(elements, site...)
		}
	}
	return elements
}

// Sites returns the elements of the position that belong to each latent site.
func Sites(m *bundle.Manifest) (sites [][]int) {
	for _, s := range m.Sites {
		if s.IsLatent() {
			elements := make([]int, s.UnconstrainedSize)
			for i := range elements {
				elements[i] = s.Offset + i
			}
			sites = append(sites, elements)
		}
	}
	return sites
}

// largeSite is the number of elements from which a site is taken for local parameters, if nothing else is known of it.
const largeSite = 16

// SmallSites returns the elements of the position that belong to small sites, if it has large ones too. Those are usually
// the global parameters of a multilevel model. Unlike Analyse, it evaluates no gradient.
func SmallSites(m *bundle.Manifest) (elements []int) {
	for _, site := range Sites(m) {
		if len(site) < largeSite {
			elements = append(elements, site...)
		}
	}
	if len(elements) == m.Dimension {
		return nil
	}
	return elements
}
