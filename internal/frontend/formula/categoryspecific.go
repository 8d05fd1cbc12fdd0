package formula

import "slices"

// Category-specific effects of ordinal families, brms's cs(): a coefficient for each threshold (Bürkner & Vuorre 2019).

// checkCategorySpecific fails if a linear predictor has category-specific effects that its family cannot take.
func (o *response) checkCategorySpecific(p *linearPredictor) {
	if p.specific == nil {
		return
	}
	at := p.specific[0][0].at
	if p != o.mean || !slices.Contains([]string{"sratio", "cratio", "acat"}, o.family.name()) {
		fail(at, "cs() is not supported with family %s: use sratio, cratio or acat, whose thresholds need no order", o.family.name())
	}
	if i := slices.IndexFunc(p.specific, p.fixed.has); i >= 0 {
		fail(p.specific[i][0].at, "%s is both inside and outside cs(): remove one of them", p.specific[i][0])
	}
}

// declareCategorySpecific declares the category-specific effects and returns what they add to the linear predictor of
// each row at each threshold, or nil if there are none. Default priors of the thresholds apply with these predictors
// centred, too. A user's prior does not, as in brms.
func (b *builder) declareCategorySpecific(o *response) (sum expr) {
	p := o.mean
	if p.specific == nil {
		return nil
	}
	labels := o.thresholdLabels()
	terms := b.codeTerms(termList{nil}.plus(p.specific), p)
	b.setScales(terms, true, nil)
	for _, e := range terms {
		if len(e.sd) > maxRandomEffects {
			fail(e.at, "%s has %d coefficients for each threshold, and the limit is %d", e.name, len(e.sd), maxRandomEffects)
		}
		var columns []expr
		var widths, means []float64
		for cell := range e.sd {
			columns, means = append(columns, e.designColumn(cell)), append(means, b.roundToWidth(e.mean[cell], e.sd[cell]))
			widths = append(widths, slices.Repeat([]float64{b.rounded(p.scale.slope(e, cell))}, len(labels))...)
		}
		slope := b.coefficients(p, e)
		slope.aliases = append([]string{"bcs_" + slope.name}, slope.aliases...)
		slope.description += ", for each threshold"
		slope.plates = e.platesIn(labelledPlate(rootContext(), o.prefix+"between", labels))
		slope.prior, slope.unit = call("dist.Normal", 0, array(widths, append(e.shape(), len(labels)))), slices.Min(widths)/priorWidth
		matrix := method(b.declare(slope), "Reshape", len(columns), len(labels))
		if term := call("tensor.Stack", 1, columns).then("MatMul", matrix); sum == nil {
			sum = term
		} else {
			sum = method(sum, "Add", term)
		}
		if b.userPrior(o.prefix+"threshold") == nil {
			p.centre = append(p.centre, call("tensor.Lift", means).then("ExpandDims", 1).then("Mul", matrix).then("Sum", 0))
		}
	}
	return sum
}
