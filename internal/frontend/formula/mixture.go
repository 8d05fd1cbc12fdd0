package formula

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// A mixture has an outcome of its own for each component, with the same column. Parameters have the component's number, as in brms: mu1, sigma2, theta2.

// maxComponents is how many a mixture may have: their numbers have one digit.
const maxComponents = 9

// componentsOf returns the families of mixture(gaussian, student) or mixture(gaussian, nmix = 3), and whether their intercepts may be put in order.
func componentsOf(n *node) (all []*node, ordered bool) {
	if len(n.args) == 0 || n.args[0].key != "" {
		fail(n.at, "a mixture names its families: mixture(gaussian, gaussian)")
	}
	plain, named := n.split("nmix", "order")
	for _, f := range plain {
		if f.isCall("mixture") {
			fail(f.at, "a mixture's components are no mixtures: name them all in one")
		}
		all = append(all, slices.Repeat([]*node{f}, named.integer("nmix", 1, 1, maxComponents))...)
	}
	if len(all) < 2 || len(all) > maxComponents {
		fail(n.at, "%s has %s: want 2 to %d, as in mixture(gaussian, gaussian)", n, count(len(all), "component"), maxComponents)
	}
	order := named["order"]
	return all, order == nil || order.word() == "mu" || order.word() != "none" && named.boolean("order")
}

// isComponentParam reports whether a name is that of a component's parameter.
func isComponentParam(name string) bool {
	stem := strings.TrimRight(name, "123456789")
	return len(stem) == len(name)-1 && (stem == "mu" || stem == "theta" || isDistParam(stem))
}

// inspectMixture is inspect for each component. The mixture itself takes after the first one.
func (b *builder) inspectMixture(o *response) {
	all, _ := componentsOf(o.familySpec)
	if o.nonlinear != nil {
		fail(o.node.at, "a mixture takes sums of terms, and no curve")
	}
	for _, name := range slices.Sorted(maps.Keys(o.componentParams)) {
		if int(name[len(name)-1]-'0') > len(all) {
			fail(o.componentParams[name].at, "there is no %s: the mixture has %d components", name, len(all))
		}
	}
	for k, f := range all {
		part := *o
		part.familySpec, part.number, part.componentParams, part.components, part.distParams = f, strconv.Itoa(k+1), nil, nil, map[string]*linearPredictor{}
		if family := findFamily(f); family.support == categories || family.isCompositional() || family.has("dec") || family.has("baseline") {
			fail(f.at, "family %s can't be in a mixture", family.name())
		}
		part.mean = o.componentPredictor("mu", part.number, o.mean)
		for _, name := range distParamNames() {
			if p := o.componentPredictor(name, part.number, o.distParams[name]); p != nil {
				part.distParams[name] = p
			}
		}
		if b.inspect(&part); k > 0 && part.family.support.isInteger() != o.components[0].family.support.isInteger() {
			fail(f.at, "a mixture is of counts or of measurements, not of %s and %s", o.components[0].family.name(), part.family.name())
		}
		o.components = append(o.components, &part)
	}
	o.column, o.family, o.link = o.components[0].column, o.components[0].family, o.components[0].link
}

// componentPredictor returns a component's terms of a parameter: those of its number, or else a copy of those of all; nil for none.
func (o *response) componentPredictor(name, number string, all *linearPredictor) *linearPredictor {
	if p := o.componentParams[name+number]; p != nil || all == nil {
		return p
	}
	p := *all
	p.name = name
	return &p
}

// mixture writes the components of an outcome, and returns the Go of its distribution.
func (b *builder) mixture(o *response) string {
	var names, codes []string
	for _, part := range o.components {
		part.prefix, names = o.prefix, append(names, "mu"+part.number)
	}
	if b.needsOrdering(o) {
		b.comment("%s is a mixture. The order of its components is that of their levels in the middle of the data.", o.node)
		b.orderedIntercepts(o, names)
	}
	for _, part := range o.components {
		codes = append(codes, b.define(o.prefix+"component"+part.number, "%s", b.familyOf(part, b.emitPredictors(part))))
	}
	b.current = o
	b.comment("Each row is of one of the components, and nobody knows of which.")
	return fmt.Sprintf("regress.Mixture(%s, %s)", b.mixingWeights(o, names), strings.Join(codes, ", "))
}

// needsOrdering reports whether nothing but an order tells the components apart. Without one, chains would each number them in their own way.
func (b *builder) needsOrdering(o *response) bool {
	_, ordered := componentsOf(o.familySpec)
	return ordered && !slices.ContainsFunc(o.components, func(part *response) bool {
		name := o.prefix + "mu" + part.number + "_Intercept"
		return part.family != o.family || part.link != o.link || !part.mean.fixed.has(nil) || b.userPrior(name, "b_"+name) != nil
	})
}

// orderedIntercepts declares the components' slopes, and then their intercepts in one site.
func (b *builder) orderedIntercepts(o *response, names []string) {
	var centres []string
	width := 0.0
	for _, part := range o.components {
		b.current = part
		p := b.locations(part)[0]
		b.declareFixedEffects(p, false)
		centres, width = append(centres, b.centringShift(parameter{name: p.prefix + "Intercept", centre: p.centre})), max(width, p.interceptWidth())
	}
	r, name := o.components[0].mean.scale, o.prefix+"Intercept"
	prior, _ := b.priorOf(parameter{name: name, aliases: []string{"b_" + name}, prior: b.interceptPrior(r, width), description: "the components' levels in the middle of the data, in order", context: "c"})
	if !isLocationScale(prior) {
		fail(-1, "the prior of %s is one of %s", name, locationScalePriors)
	}
	b.line("c.Plate(%q, %d, model.Coords(%s))", o.prefix+"component", len(names), quoted(names))
	all := b.define(name, "regress.Intercepts(c, %q, %s, %s, tensor.Stack(0, %s), model.Dims(%q))", name, prior, formatNumber(b.rounded(r.unit)), strings.Join(floating(centres), ", "), o.prefix+"component")
	for k, part := range o.components {
		part.mean.summands, part.mean.done = slices.Insert(part.mean.summands, 0, fmt.Sprintf("%s.At(%d)", all, k)), true
	}
}

// floating writes zeros as floats.
func floating(codes []string) []string {
	for i, code := range codes {
		if code == "0" {
			codes[i] = "0.0"
		}
	}
	return codes
}

// mixingWeights returns the Go of the distribution that says a row's component. With formulas, theta2 ~ x, these are log odds against the components without one.
func (b *builder) mixingWeights(o *response, names []string) string {
	odds, given := slices.Repeat([]string{lifted(0)}, len(names)), 0
	for k, part := range o.components {
		p := o.componentParams["theta"+part.number]
		if p == nil {
			continue
		}
		if given++; given == len(names) {
			fail(p.at, "the shares add up to 1: leave the formula of one theta out")
		}
		p.prefix, p.scale = o.prefix+p.name+"_", priorScale{unit: 1, logOdds: true, interceptWidth: 1.5, groupWidth: 1}
		if !b.bambi {
			p.scale = b.scaleFromWorkingResponse(p, nil, 1)
		}
		b.declareFixedEffects(p, true)
		odds[k] = b.completePredictor(p)
	}
	if given == 0 {
		b.line("c.Plate(%q, %d, model.Coords(%s))", o.prefix+"component", len(names), quoted(names))
		return "dist.Categorical(" + b.simplex(o.prefix+"theta", "the components' shares", len(names), fmt.Sprintf(", model.Dims(%q)", o.prefix+"component")) + ")"
	}
	for k := 1; k < len(odds) && o.componentParams["theta1"] != nil; k++ {
		odds[k] += ".Sub(" + odds[0] + ")"
	}
	return "regress.Categories(" + strings.Join(odds[1:], ", ") + ")"
}
