package regression

import (
	"slices"

	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
)

// maxAbsorbed bounds the entries that absorb adds to the factor.
const maxAbsorbed = 30_000

// absorb returns the problem in which the coefficients are local parameters, and its mode; nil if that is not worthwhile.
// Where a scale is wide, the shrinkage of each effect depends on it, and so the mean of x has a term for every product of
// a coefficient and a feature. As rows of the factor, all coefficients share their terms, and their own sd follows the scale.
func absorb(p *marginal.Problem, manifest *bundle.Manifest, s *structure.Structure, m *marginal.Mode) (*marginal.Problem, *marginal.Mode) {
	if len(m.Wide) == 0 || len(s.Local) == 0 || !p.Exact() {
		return nil, nil
	}
	if m.Kinked { // the factor of x comes from Hessians
		return nil, nil
	}
	var coefficients []int32
	for _, k := range m.Narrow {
		if !p.Transformed[k] && !(p.Quadratic && slices.Contains(m.Tangent.LogSD[0].Terms, marginal.Term{1 + k})) {
			coefficients = append(coefficients, s.Global[k])
		}
	}
	if len(coefficients) == 0 || len(coefficients)*len(s.Local) > maxAbsorbed {
		return nil, nil
	}
	q := marginal.NewProblem(p.Density, manifest, marginal.WithLocal(s, coefficients))
	if !q.Exact() {
		return nil, nil
	}
	found := q.Climb(q.Translate(p, m), nil)
	if found == nil {
		return nil, nil
	}
	classify(q, found)
	return q, found
}
