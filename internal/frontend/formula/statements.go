package formula

import (
	"maps"
	"slices"
	"strings"
)

// response is what a formula explains, with what is said of it.
type response struct {
	node            *node
	additions       map[string]*node // trials(n), weights(w), … by their names
	family          *family
	link            string
	mean            *linearPredictor            // nil where that is not linear
	nonlinear       *node                       // the arithmetic of one that is not
	nonlinearParams []*linearPredictor          // of the curve
	distParams      map[string]*linearPredictor // of the family's other parameters
	multivariate    bool                        // it is one of mvbind()
	statement       *node                       // the left side that it stands on
	prefix          string                      // of its parameters' names, where there are several outcomes
	familySpec      *node                       // its family, nil for what the data suggest

	componentParams map[string]*linearPredictor // of a mixture: the parameters of its components that have terms of their own
	components      []*response
	number          string // of a component, from 1

	interpretation interpretation
	column         *column
	scale          priorScale
}

// baseName returns what the names of an outcome's parameters have of it. A ratio of logistic_normal is called as its upper column.
func (o *response) baseName() string {
	if o.family.name() == logisticNormal {
		return o.node.args[0].args[0].String()
	}
	return o.column.field.Name
}

// linearPredictor is a sum of terms.
type linearPredictor struct {
	rightSide
	name string // of the parameter, "" for an outcome's location
	at   int

	prefix        string // of the names of its coefficients
	scale         priorScale
	value         string       // of its variable in Go
	fixedEffects  []*codedTerm // of those that all rows share
	summands      []string     // that are added up
	centre        []string     // what these are in the middle of the data
	slopeVariance float64      // the variance that the priors of slopes give that
	done          bool         // what all rows share is declared
}

// responses sorts a formula's statements. What has a ~ is a parameter of the outcome before it, if that has one of the name, and else another outcome.
func (f *Formula) responses(isColumn func(name string) bool) []*response {
	var all, last []*response
	mixed := slices.ContainsFunc(f.families, func(n *node) bool { return n.isCall("mixture") })
	isParameter := func(n *node) bool {
		return n.op == "column" && last != nil && (isDistParam(n.name) || mixed && isComponentParam(n.name) || !isColumn(n.name) && mentions(last[0].nonlinear, n.name))
	}
	for _, s := range f.statements {
		if names := s.left.summands(); isParameter(names[0]) {
			for _, o := range last {
				o.add(names, s.right, mixed)
			}
			continue
		}
		last = responsesOf(s, f.compositionalFamily())
		all = append(all, last...)
	}
	if len(f.families) > 1 && len(f.families) != len(all) {
		fail(f.families[0].at, "there are %d families for %s: give one for all, or one for each", len(f.families), count(len(all), "outcome"))
	}
	for i, o := range all {
		if o.nonlinearParams == nil {
			o.mean, o.nonlinear = &linearPredictor{rightSide: parseTerms(o.nonlinear), at: o.nonlinear.at}, nil
		}
		if len(f.families) > 0 {
			o.familySpec = f.families[min(i, len(f.families)-1)]
		}
		if len(o.componentParams) > 0 && !o.familySpec.isCall("mixture") {
			fail(o.node.at, "%s is of family %s, which has no components with numbers", o.node, o.familySpec)
		}
	}
	return imputedFirst(all)
}

// add gives parameters of an outcome their terms.
func (o *response) add(names []*node, right *node, mixed bool) {
	for _, n := range names {
		p := &linearPredictor{rightSide: parseTerms(right), name: n.column("the left side"), at: n.at}
		if o.distParams[p.name] != nil || o.componentParams[p.name] != nil || o.nonlinearParam(p.name) != nil {
			fail(n.at, "%s has two formulas", p.name)
		}
		switch {
		case mixed && isComponentParam(p.name):
			o.componentParams[p.name] = p
		case isDistParam(p.name) && !mentions(o.nonlinear, p.name):
			o.distParams[p.name] = p
		default:
			o.nonlinearParams = append(o.nonlinearParams, p)
		}
	}
}

// nonlinearParam returns the one of a curve that has a name, nil for none.
func (o *response) nonlinearParam(name string) *linearPredictor {
	if i := slices.IndexFunc(o.nonlinearParams, func(p *linearPredictor) bool { return p.name == name }); i >= 0 {
		return o.nonlinearParams[i]
	}
	return nil
}

func mentions(n *node, name string) bool {
	return n.op == "column" && n.name == name || slices.ContainsFunc(n.args, func(a *node) bool { return mentions(a, name) })
}

// additionTerms are what can be said of an outcome.
var additionTerms = []string{"trials", "weights", "cens", "trunc", "rate", "se", "dec", "mi"}

// responsesOf reads the left side of a statement: wins | trials(games). whole is the family if its columns make up a whole.
func responsesOf(s statement, whole string) (out []*response) {
	left, said := s.left, map[string]*node{}
	if left.op == "|" {
		for _, n := range left.args[1].summands() {
			if !n.isCall(additionTerms...) {
				fail(n.at, "of an outcome can be said %s(), not %s", strings.Join(additionTerms, "(), "), n)
			}
			said[n.name] = n
		}
		left = left.args[0]
	}
	if whole == "" && left.isCall("cbind", "p", "prop", "proportion") { // successes with the failures, as lme4 has them, or with the trials, as Bambi does
		a := left.arguments(2, "successes", "others")
		y, n := a["successes"], a["others"]
		if left.isCall("cbind") && n.op == "-" && len(n.args) == 2 && n.args[1].String() == y.String() {
			n = n.args[0]
		} else if left.isCall("cbind") {
			n = &node{op: "+", args: []*node{y, n}, at: n.at}
		}
		left, said["trials"] = y, &node{op: "call", name: "trials", args: []*node{n}, at: n.at}
	}
	nodes := []*node{left}
	if whole != "" {
		nodes = partsOf(left, whole)
	} else if left.isCall("mvbind") {
		nodes, _ = left.split()
	}
	for _, n := range nodes {
		out = append(out, &response{node: n, additions: said, nonlinear: s.right, distParams: map[string]*linearPredictor{}, componentParams: map[string]*linearPredictor{}, multivariate: len(nodes) > 1, statement: s.left})
	}
	return out
}

// predictors returns all sums of terms that an outcome has.
func (o *response) predictors() []*linearPredictor {
	all := slices.Clone(o.nonlinearParams)
	if o.mean != nil {
		all = append(all, o.mean)
	}
	for _, name := range distParamNames() {
		if p := o.distParams[name]; p != nil {
			all = append(all, p)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(o.componentParams)) {
		all = append(all, o.componentParams[name])
	}
	return all
}

// factors returns all expressions in the terms of a sum, but for its groups.
func (s *rightSide) factors() []*node {
	all := slices.Concat(slices.Concat(s.fixed...), s.offsets, s.smooths)
	for _, g := range s.random {
		all = append(all, slices.Concat(g.terms...)...)
	}
	if s.autoregression != nil {
		all = append(all, s.autoregression)
	}
	return all
}

// imputedFirst puts outcomes whose missing values are inferred before those that may depend on them. What has mi() and no formula gets one with an intercept.
func imputedFirst(all []*response) []*response {
	var first, rest []*response
	for _, o := range all {
		if o.additions["mi"] != nil {
			first = append(first, o)
		} else {
			rest = append(rest, o)
		}
	}
	for _, o := range all {
		for _, p := range o.predictors() {
			for _, n := range p.factors() {
				if !n.isCall("mi") {
					continue
				}
				x := n.soleArgument()
				i := slices.IndexFunc(first, func(o *response) bool { return o.node.String() == x.column("mi") })
				needed := &response{node: x, additions: map[string]*node{"mi": n}, mean: &linearPredictor{rightSide: rightSide{fixed: termList{nil}}}, familySpec: &node{op: "column", name: "gaussian"}}
				if i >= 0 && (!slices.Contains(first, o) || i < slices.Index(first, o)) {
					continue
				} else if i >= 0 {
					needed = first[i]
					first = slices.Delete(first, i, i+1)
				}
				first = slices.Insert(first, 0, needed)
			}
		}
	}
	return append(first, rest...)
}
