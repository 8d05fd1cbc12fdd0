package formula

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/regress"
)

// The baseline hazard of family cox (ADR 0083). Right-censored times get Breslow's step function. Times that are known
// only to lie in an interval have no risk sets, and get M-splines.

// breslowLine is in the stored formula of a run whose baseline hazard follows the event times. A stored run without it
// has brms's five M-splines, and keeps them.
const breslowLine = "baseline hazard from event times"

// baselineKind is a form of the baseline hazard.
type baselineKind int

const (
	noBaseline      baselineKind = iota // the family is not cox
	breslowSteps                        // regress.Breslow
	quantileSplines                     // regress.Cox, with knots at quantiles of the event times
	brmsSplines                         // regress.Cox, with one interior knot
)

// hasCox reports whether a response may be of family cox.
func (f *Formula) hasCox() bool {
	return slices.ContainsFunc(f.allFamilies(), func(n *node) bool {
		return strings.EqualFold(strings.NewReplacer("_", "", ".", "").Replace(n.name), "cox")
	}) || slices.ContainsFunc(f.statements, func(s statement) bool {
		return s.family == nil && f.families == nil && (s.left.isCall("Surv") || s.left.op == "|" && s.left.args[0].isCall("Surv"))
	})
}

// coxLikelihood returns the distribution of family cox. Only M-splines have knots.
func coxLikelihood(in familyInputs) expr {
	if in["knots"] != nil {
		return call("regress.Cox", in.list("mu baseline knots"))
	}
	return call("regress.Breslow", in.list("mu baseline stratum steps"))
}

// chooseBaseline sets the kind of a response's baseline hazard, and checks that its terms suit it.
func (b *builder) chooseBaseline(o *response) {
	var strata *node
	if o.mean != nil {
		strata = o.mean.strata()
	}
	if !o.family.has("baseline") {
		if strata != nil {
			fail(strata.at, "strata() gives each level its own baseline hazard, which only family cox has: with family %s, "+
				"write the column as a term, and in the formula of a parameter such as shape", o.family.name())
		}
		return
	}
	b.needsAllRows(o.node.at, "family cox")
	if first := slices.Min(o.column.numbers); first == slices.Max(o.column.numbers) {
		fail(o.node.at, "%s is %v in all rows: there is nothing to explain", o.node, first)
	}
	switch {
	case !b.eventBaseline || b.userPrior(o.prefix+"sbhaz", o.baseName()+"_sbhaz", "sbhaz") != nil:
		o.baseline = brmsSplines
		b.note("the baseline hazard has brms's five M-splines (sbhaz), which bias the coefficients if the hazard changes quickly. " +
			"In a new run without a prior for sbhaz, it follows the event times")
	case b.hasRiskSets(o):
		o.baseline = breslowSteps
	default:
		o.baseline = quantileSplines
	}
	if o.baseline != breslowSteps {
		b.require(o.column.expr(), o.node, positive, "a response of family cox")
		if strata != nil {
			fail(strata.at, "strata() needs times that are exact or right-censored, and no prior for sbhaz")
		}
	}
	if o.baseline != brmsSplines && o.mean != nil && !b.setsLevel(o.mean.fixed) {
		o.mean.fixed = slices.Insert(o.mean.fixed, 0, nil) // as in coxph, 0 + x is the same model as x
	}
}

// hasRiskSets reports whether it is known who was at risk at each event: the times are exact or right-censored.
func (b *builder) hasRiskSets(o *response) bool {
	if n := o.additions["trunc"]; n != nil {
		if upper := n.arguments(0, "lb", "ub")["ub"]; upper != nil && upper.String() != "Inf" {
			return false
		}
	}
	return !o.column.partial() && !slices.ContainsFunc(b.censoringOf(o), func(code float64) bool { return code != 0 && code != 1 })
}

// censoringOf returns the censoring code of each row of a response.
func (b *builder) censoringOf(o *response) []float64 {
	n := o.additions["cens"]
	if n == nil {
		return b.constantColumn(0)
	}
	_, codes := b.censoringCodes(n.arguments(1, "x", "y2")["x"])
	return codes
}

// setsLevel reports whether some terms have an intercept, or the cell means of factors in its place.
func (b *builder) setsLevel(terms termList) bool {
	return slices.ContainsFunc(terms, func(t term) bool {
		return !t.isStrata() && !slices.ContainsFunc(t, func(n *node) bool { _, ok := b.factor(n); return !ok })
	})
}

// declareBaseline declares the parameters of a baseline hazard, and adds it to the inputs of the likelihood.
func (b *builder) declareBaseline(o *response, in familyInputs) {
	if o.baseline == breslowSteps {
		b.declareSteps(o, in)
		return
	}
	knots := b.baselineKnots(o)
	in["baseline"] = b.simplex(o.prefix+"sbhaz", "weights of the M-splines in the baseline hazard", len(knots)+2)
	in["knots"] = sliceLiteral(knots)
}

// baselineKnots returns the knots of a baseline of M-splines, with the two at its ends.
func (b *builder) baselineKnots(o *response) []float64 {
	times := slices.Sorted(slices.Values(o.column.numbers))
	first, last := times[0], times[len(times)-1]
	beyond := (last - first) / 50
	if o.baseline == brmsSplines {
		return []float64{max(0, first-beyond), (times[(len(times)-1)/2] + times[len(times)/2]) / 2, last + beyond}
	}
	var events []float64 // the bounds that the data give for them
	codes := b.censoringOf(o)
	for i, t := range o.column.numbers {
		if codes[i] != 1 && t == t {
			events = append(events, t)
		}
	}
	if slices.Contains(codes, intervalCensored) {
		if n := o.additions["cens"].arguments(1, "x", "y2")["y2"]; n != nil {
			_, upper := b.upperBounds(o, n, codes)
			for i, t := range upper {
				if codes[i] == intervalCensored && !math.IsInf(t, 0) {
					events, last = append(events, t), max(last, t)
				}
			}
		}
	}
	slices.Sort(events)
	knots, n := []float64{0}, pieceCount(len(events))/2
	for j := 1; j < n; j++ {
		knots = append(knots, events[pieceEnd(j, n, len(events)-1)])
	}
	return append(slices.Compact(knots), last+last/50)
}

// declareSteps declares the scale of each piece of Breslow's baseline hazard.
func (b *builder) declareSteps(o *response, in familyInputs) {
	strata := &column{levels: []string{""}, numbers: b.constantColumn(0), computed: numberLiteral(0)}
	if o.mean != nil && o.mean.strata() != nil {
		strata = b.asFactor(o.mean.strata())
	}
	sets := b.riskSetsOf(o, strata)
	baseline := sets.baseline(b.pilotPredictor(o, sets, strata))
	labels := pieceLabels(baseline, strata.levels)
	in["stratum"], in["steps"], in["baseline"] = strata.expr(), b.baselineVariable(o, baseline), lifted(0)
	if len(labels) == 1 { // the intercept is its scale
		return
	}
	// With the intercept these are independent normal variables, which together say no more than the intercept's prior.
	p := parameter{
		name: o.prefix + "bhaz", description: "log scales of the pieces of the baseline hazard, relative to Breslow's estimate",
		prior: call("dist.ZeroSumNormal", b.rounded(priorWidth*math.Sqrt(float64(len(labels)))), len(labels)),
	}
	if plate := labelledPlate(rootContext(), o.prefix+"bhaz_piece", labels); b.userPrior(p.name) != nil {
		p.plates = plate
	} else {
		b.emit(plate)
		p.options = []expr{call("model.Dims", o.prefix+"bhaz_piece")}
	}
	in["baseline"] = b.declare(p)
}

// pieceLabels names each piece of a baseline after its stratum and its first event time.
func pieceLabels(baseline regress.Baseline, strata []string) (labels []string) {
	for k, steps := range baseline.Strata {
		for _, step := range steps {
			if step.Piece == len(labels) {
				labels = append(labels, strings.TrimPrefix(fmt.Sprintf("%s:%.8g", strata[k], step.Time), ":"))
			}
		}
	}
	return labels
}

// baselineVariable returns a package-level variable that holds a baseline.
func (b *builder) baselineVariable(o *response, baseline regress.Baseline) expr {
	name := b.ident(o.prefix + "baseline")
	var w strings.Builder
	fmt.Fprintf(&w, "// %s is Breslow's estimate for the data that the formula was given. Other event times need a new one.\n", name)
	fmt.Fprintf(&w, "var %s = regress.Baseline{Start: %v, End: %v, Strata: [][]regress.Step{\n", name, baseline.Start, baseline.End)
	for _, steps := range baseline.Strata {
		w.WriteString("{\n")
		for _, s := range steps {
			fmt.Fprintf(&w, "{Time: %v, Jump: %v, Tied: %v, Piece: %d},\n", s.Time, s.Jump, s.Tied, s.Piece)
		}
		w.WriteString("},\n")
	}
	b.globals = append(b.globals, w.String()+"}}\n")
	return literal{name, baseline}
}

// isStrata reports whether a term has nothing but strata(). The baseline hazard takes the place of its coefficients.
func (t term) isStrata() bool {
	return len(t) > 0 && !slices.ContainsFunc(t, func(n *node) bool { return !n.isCall("strata") })
}

// strataTerms returns each strata() of some terms as a term of its own. As in coxph, one in an interaction stratifies too.
func (l termList) strataTerms() (out termList) {
	for _, n := range slices.Concat(l...) {
		if n.isCall("strata") {
			out = out.plus(termList{{n}})
		}
	}
	return out
}

// strata returns one strata() of all the columns that stratify, or nil.
func (s *rightSide) strata() *node {
	switch all := slices.Concat(s.fixed.strataTerms()...); len(all) {
	case 0:
		return nil
	case 1:
		return all[0]
	default:
		return callNode("strata", all...)
	}
}
