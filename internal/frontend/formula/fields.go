package formula

import (
	"cmp"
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
	var structures []expr
	for _, f := range factors {
		structures = append(structures, b.structure(p, f, name, alone))
	}
	p.summands = append(p.summands, b.define(name, call("gmrf.Effect", rootContext(), name, scale, structures)))
}

// structure returns the gmrf.Structure of one factor of the named field, and declares its hyperparameters.
func (b *builder) structure(p *linearPredictor, f fieldFactor, field string, alone bool) (s *callExpr) {
	switch {
	case f.call == "car":
		s = b.spatialStructure(p, f, field, alone)
	case !f.isTime(b.times):
		by := b.groupingFactor(f.columns...)
		s = call("gmrf.IID", b.defineOnce(by.field.Name+" levels", call("gmrf.Levels", by.field.Name, by.expr())))
	case f.call == "ar1":
		s = call("gmrf.AR1", b.timeAxis(f), b.declare(parameter{
			name: "phi_" + field, aliases: []string{p.prefix + "ar"}, prior: call("dist.Uniform", -1, 1),
			description: "correlation of consecutive steps", support: correlation,
		}))
	default:
		s = call("gmrf."+strings.ToUpper(f.call), b.timeAxis(f))
	}
	if f.call == "rw2" && alone && f.constr != "Anchored" && !p.fixed.has(f.columns) {
		unit := p.scale.unit / momentsOf(b.column(f.columns[0].name).numbers).sd
		s = s.then("WithTrend", b.declare(parameter{
			name: "slope_" + field, aliases: []string{p.prefix + "b"}, prior: call("dist.Normal", 0, b.rounded(priorWidth*unit)),
			description: "slope of the linear trend", unit: unit,
		}))
	}
	if f.constr != "" {
		return s.then(f.constr)
	}
	return s
}

// spatialStructure is structure for car(). The default type is BYM2, or ICAR in an interaction (Knorr-Held 2000).
func (b *builder) spatialStructure(p *linearPredictor, f fieldFactor, field string, alone bool) *callExpr {
	kind, areas := cmp.Or(f.carType, "BYM2"), b.areaAxis(f)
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
