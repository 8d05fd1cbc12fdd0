package plan

import (
	"strconv"

	"github.com/drey-sampler/drey/pkg/store"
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

// exactRowsTopic is also feature.ExactRows, which the workers of such a run need.
const exactRowsTopic = "exact rows"

// exactRowsChoices records the rows that a Taylor expansion leaves out, if there are any.
func (p *Plan) exactRowsChoices() []store.PlanChoice {
	n := p.expansion().ExactRows
	if n == 0 {
		return nil
	}
	return []store.PlanChoice{{Topic: exactRowsTopic, Value: strconv.Itoa(n), Reason: "the Taylor expansion fits them poorly"}}
}
