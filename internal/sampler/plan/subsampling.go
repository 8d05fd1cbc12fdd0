package plan

import (
	"fmt"
	"strconv"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// A run suggests subsampling from suggestedRows rows, if it has suggestedRowsPerParameter for each parameter. The default
// subsample then suffices even with 1 % of events, and a draw costs less than a tenth of a pass.
const suggestedRows, suggestedRowsPerParameter = 1_000_000, 10_000

// SubsamplingPays reports whether the plan has chosen an exact kernel where hmcecs would be much faster.
func (p *Plan) SubsamplingPays() bool {
	c, f := &p.Config, &p.Facts
	chosen := p.auto() && !c.Stored && !c.Series && !c.IsVariational()
	separable := f.OutOfCore || (f.Separation != nil && f.Separation.Obstacle == nil)
	return chosen && separable && !f.Gibbs && p.allowsOneMode() &&
		f.Rows >= max(suggestedRows, suggestedRowsPerParameter*f.Dimension)
}

func (p *Plan) hasExpansionMetric() bool {
	return p.expansion().HasMetric && len(p.given.InverseMassMatrix.Text) == 0 && len(p.given.Transport.Text) == 0
}

// MetricFromExpansion reports whether the chains keep the expansion's covariance as their inverse mass matrix.
func (p *Plan) MetricFromExpansion() bool {
	const fixed = string(adapt.MetricUnit)
	return p.hasExpansionMetric() && p.Config.Metric == fixed && p.given.Metric != fixed
}

// Drawback returns a sentence that says why the kernel can't pay, or "". Only a kernel that was given can have one.
func (p *Plan) Drawback() string {
	why := p.expansion().Drawback
	if why == nil {
		return ""
	}
	return fmt.Sprintf("The kernel %s does not suit this model: %v.", p.Config.Kernel, why)
}

// exactRowsChoices records the rows that a Taylor expansion leaves out, if there are any.
func (p *Plan) exactRowsChoices() []store.PlanChoice {
	n := p.expansion().ExactRows
	if n == 0 {
		return nil
	}
	return []store.PlanChoice{{Topic: "exact rows", Value: strconv.Itoa(n), Reason: "the Taylor expansion fits them poorly"}}
}
