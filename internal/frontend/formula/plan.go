package formula

import (
	"maps"
	"slices"
	"strings"
)

// outcome is what a formula explains, with what is said of it.
type outcome struct {
	node       *node
	said       map[string]*node // trials(n), weights(w), … by their names
	family     *family
	link       string
	mean       *predictor            // nil where that is not linear
	curve      *node                 // the arithmetic of one that is not
	parameters []*predictor          // of the curve
	others     map[string]*predictor // of the family's other parameters
	bound      bool                  // it is one of mvbind()
	statement  *node                 // the left side that it stands on
	prefix     string                // of its parameters' names, where there are several outcomes
	asked      *node                 // its family, nil for what the data suggest

	numbered   map[string]*predictor // of a mixture: the parameters of its components that have terms of their own
	components []*outcome
	number     string // of a component, from 1

	reading reading
	column  *column
	rules   rules
}

// called returns what the names of an outcome's parameters have of it. A ratio of logistic_normal is called as its upper column.
func (o *outcome) called() string {
	if o.family.name() == logisticNormal {
		return o.node.args[0].args[0].String()
	}
	return o.column.field.Name
}

// predictor is a sum of terms.
type predictor struct {
	sum
	name string // of the parameter, "" for an outcome's location
	at   int

	prefix   string // of the names of its coefficients
	rules    rules
	ident    string    // of its variable in Go
	declared []*effect // of those that all rows share
	parts    []string  // that are added up
	centre   []string  // what these are in the middle of the data
	widened  float64   // the variance that the priors of slopes give that
	done     bool      // what all rows share is declared
}

// outcomes sorts a formula's statements. What has a ~ is a parameter of the outcome before it, if that has one of the name, and else another outcome.
func (f *Formula) outcomes(isColumn func(name string) bool) []*outcome {
	var all, last []*outcome
	mixed := slices.ContainsFunc(f.families, func(n *node) bool { return n.is("mixture") })
	isParameter := func(n *node) bool {
		return n.op == "column" && last != nil && (isOther(n.name) || mixed && isNumbered(n.name) || !isColumn(n.name) && mentions(last[0].curve, n.name))
	}
	for _, s := range f.statements {
		if names := s.left.summands(); isParameter(names[0]) {
			for _, o := range last {
				o.add(names, s.right, mixed)
			}
			continue
		}
		last = outcomesOf(s, f.ofWhole())
		all = append(all, last...)
	}
	if len(f.families) > 1 && len(f.families) != len(all) {
		fail(f.families[0].at, "there are %d families for %s: give one for all, or one for each", len(f.families), count(len(all), "outcome"))
	}
	for i, o := range all {
		if o.parameters == nil {
			o.mean, o.curve = &predictor{sum: terms(o.curve), at: o.curve.at}, nil
		}
		if len(f.families) > 0 {
			o.asked = f.families[min(i, len(f.families)-1)]
		}
		if len(o.numbered) > 0 && !o.asked.is("mixture") {
			fail(o.node.at, "%s is of family %s, which has no components with numbers", o.node, o.asked)
		}
	}
	return imputedFirst(all)
}

// add gives parameters of an outcome their terms.
func (o *outcome) add(names []*node, right *node, mixed bool) {
	for _, n := range names {
		p := &predictor{sum: terms(right), name: n.column("the left side"), at: n.at}
		if o.others[p.name] != nil || o.numbered[p.name] != nil || o.parameter(p.name) != nil {
			fail(n.at, "%s has two formulas", p.name)
		}
		switch {
		case mixed && isNumbered(p.name):
			o.numbered[p.name] = p
		case isOther(p.name) && !mentions(o.curve, p.name):
			o.others[p.name] = p
		default:
			o.parameters = append(o.parameters, p)
		}
	}
}

// parameter returns the one of a curve that has a name, nil for none.
func (o *outcome) parameter(name string) *predictor {
	if i := slices.IndexFunc(o.parameters, func(p *predictor) bool { return p.name == name }); i >= 0 {
		return o.parameters[i]
	}
	return nil
}

func mentions(n *node, name string) bool {
	return n.op == "column" && n.name == name || slices.ContainsFunc(n.args, func(a *node) bool { return mentions(a, name) })
}

// additions are what can be said of an outcome.
var additions = []string{"trials", "weights", "cens", "trunc", "rate", "se", "dec", "mi"}

// outcomesOf reads the left side of a statement: wins | trials(games). whole is the family if its columns make up a whole.
func outcomesOf(s statement, whole string) (out []*outcome) {
	left, said := s.left, map[string]*node{}
	if left.op == "|" {
		for _, n := range left.args[1].summands() {
			if !n.is(additions...) {
				fail(n.at, "of an outcome can be said %s(), not %s", strings.Join(additions, "(), "), n)
			}
			said[n.name] = n
		}
		left = left.args[0]
	}
	if whole == "" && left.is("cbind", "p", "prop", "proportion") { // successes with the failures, as lme4 has them, or with the trials, as Bambi does
		a := left.arguments(2, "successes", "others")
		y, n := a["successes"], a["others"]
		if left.is("cbind") && n.op == "-" && len(n.args) == 2 && n.args[1].String() == y.String() {
			n = n.args[0]
		} else if left.is("cbind") {
			n = &node{op: "+", args: []*node{y, n}, at: n.at}
		}
		left, said["trials"] = y, &node{op: "call", name: "trials", args: []*node{n}, at: n.at}
	}
	nodes := []*node{left}
	if whole != "" {
		nodes = partsOf(left, whole)
	} else if left.is("mvbind") {
		nodes, _ = left.split()
	}
	for _, n := range nodes {
		out = append(out, &outcome{node: n, said: said, curve: s.right, others: map[string]*predictor{}, numbered: map[string]*predictor{}, bound: len(nodes) > 1, statement: s.left})
	}
	return out
}

// predictors returns all sums of terms that an outcome has.
func (o *outcome) predictors() []*predictor {
	all := slices.Clone(o.parameters)
	if o.mean != nil {
		all = append(all, o.mean)
	}
	for _, name := range otherNames() {
		if p := o.others[name]; p != nil {
			all = append(all, p)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(o.numbered)) {
		all = append(all, o.numbered[name])
	}
	return all
}

// factors returns all expressions in the terms of a sum, but for its groups.
func (s *sum) factors() []*node {
	all := slices.Concat(slices.Concat(s.common...), s.offsets, s.smooths)
	for _, g := range s.groups {
		all = append(all, slices.Concat(g.terms...)...)
	}
	if s.series != nil {
		all = append(all, s.series)
	}
	return all
}

// imputedFirst puts outcomes whose missing values are inferred before those that may depend on them. What has mi() and no formula gets one with an intercept.
func imputedFirst(all []*outcome) []*outcome {
	var first, rest []*outcome
	for _, o := range all {
		if o.said["mi"] != nil {
			first = append(first, o)
		} else {
			rest = append(rest, o)
		}
	}
	for _, o := range all {
		for _, p := range o.predictors() {
			for _, n := range p.factors() {
				if !n.is("mi") {
					continue
				}
				x := n.only()
				i := slices.IndexFunc(first, func(o *outcome) bool { return o.node.String() == x.column("mi") })
				needed := &outcome{node: x, said: map[string]*node{"mi": n}, mean: &predictor{sum: sum{common: list{nil}}}, asked: &node{op: "column", name: "gaussian"}}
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
