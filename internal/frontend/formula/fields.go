package formula

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Latent fields become calls of gmrf.Effect.

// declareField declares a latent field with its hyperparameters, and adds it to a linear predictor.
func (b *builder) declareField(p *linearPredictor, factors []fieldFactor) {
	names := make([]string, len(factors))
	for i, f := range factors {
		names[i] = f.String()
	}
	name := p.prefix + strings.Join(names, ":")
	alone, first := len(factors) == 1, factors[0]
	if !alone && first.isTime(b.times) && factors[1].isTime(b.times) {
		fail(first.at, "%s has two columns of times, but an interaction takes one: add a second copy of the column", name)
	}
	b.comment("%s: a Gaussian Markov random field.", name)
	sd := parameter{
		name: "sd_" + name, prior: halfT(4, b.rounded(p.scale.unit)),
		description: "standard deviation of the field", support: positive, unit: p.scale.unit,
	}
	if alone && first.call == "car" {
		sd.aliases = []string{p.prefix + "sdcar"} // brms's
	}
	scale := b.declare(sd)
	axes, large := make([]expr, len(factors)), !alone
	for i, f := range factors {
		var size int
		axes[i], size = b.axis(f)
		large = large && size > maxConstrained
	}
	var structures []expr
	for i, f := range factors {
		s := b.structure(p, f, axes[i], name, alone)
		if isIntrinsic := asCall(s, "gmrf.BYM2", "gmrf.ICAR", "gmrf.RW1", "gmrf.RW2") != nil; isIntrinsic {
			s = b.identified(s, f, name, large)
		}
		structures = append(structures, s)
	}
	p.summands = append(p.summands, b.define(name, call("gmrf.Effect", rootContext(), name, scale, structures)))
}

// maxConstrained is the most elements that the shorter axis of an interaction may have for it to sum to 0 by default.
// Up to there, the constraints along one axis are short and those along the other are few, so the Hessian is sparse
// apart from small blocks and a term of low rank.
const maxConstrained = 32

// identified anchors an intrinsic structure if the user asks for that, or by default in a large interaction.
func (b *builder) identified(s *callExpr, f fieldFactor, field string, large bool) *callExpr {
	if f.constr == bySize && large {
		note := fmt.Sprintf("%s has more than %d elements along both axes, so it is not constrained to sum to 0, and only "+
			"its sum with the main effects is well determined. constr = TRUE separates them, but may be slow", field, maxConstrained)
		if !slices.Contains(b.notes, note) {
			b.notes = append(b.notes, note)
		}
	} else if f.constr != anchored {
		return s
	}
	return s.then("Anchored")
}

// axis returns the gmrf.Axis of a factor, and its number of elements.
func (b *builder) axis(f fieldFactor) (_ expr, size int) {
	switch {
	case f.call == "car":
		return b.areaAxis(f)
	case f.isTime(b.times):
		return b.timeAxis(f)
	}
	by := b.groupingFactor(f.columns...)
	return b.defineOnce(by.field.Name+" levels", call("gmrf.Levels", by.field.Name, by.expr())), len(by.levels)
}

// structure returns the gmrf.Structure of one factor of the named field, and declares its hyperparameters.
func (b *builder) structure(p *linearPredictor, f fieldFactor, axis expr, field string, alone bool) *callExpr {
	switch {
	case f.call == "car":
		return b.spatialStructure(p, f, axis, field, alone)
	case f.call == "ar1":
		return call("gmrf.AR1", axis, b.declare(parameter{
			name: "phi_" + field, aliases: []string{p.prefix + "ar"}, prior: call("dist.Uniform", -1, 1),
			description: "correlation of consecutive steps", support: correlation,
		}))
	case f.call == "rw2" && alone && f.constr != anchored && !p.fixed.has(f.columns):
		unit := p.scale.unit / b.column(f.columns[0].name).moments().sd
		return call("gmrf.RW2", axis).then("WithTrend", b.declare(parameter{
			name: "slope_" + field, aliases: []string{p.prefix + "b"}, prior: call("dist.Normal", 0, b.rounded(priorWidth*unit)),
			description: "slope of the linear trend", unit: unit,
		}))
	}
	return call("gmrf."+strings.ToUpper(f.call), axis)
}

// spatialStructure is structure for car(). The default type is BYM2, or ICAR in an interaction (Knorr-Held 2000).
func (b *builder) spatialStructure(p *linearPredictor, f fieldFactor, areas expr, field string, alone bool) *callExpr {
	kind := cmp.Or(f.carType, "BYM2")
	if kind == "ICAR" || f.carType == "" && !alone {
		return call("gmrf.ICAR", areas)
	}
	rho := parameter{
		name: "rho_" + field, aliases: []string{p.prefix + "rhocar"}, prior: call("dist.Beta", 1, 1), // as in brms
		description: "spatial share of the field's variance", support: proportion,
	}
	if kind == "CAR" {
		rho.description = "spatial dependence"
	}
	return call("gmrf."+kind, areas, b.declare(rho))
}
