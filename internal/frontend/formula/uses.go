package formula

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/model"
)

// use is how a formula uses a column of the data.
type use struct {
	name    string
	at      int
	times   int // that it stands in the formula
	asNames int // of these: as groups, or as a factor
	outcome bool
	needed  bool     // other rows need it for their predictions
	partial bool     // rows in which it has no value are kept
	logged  bool     // the outcome is its logarithm
	shares  string   // the name of the groups that it has in common with other columns
	levels  []string // in the order that was asked for
}

// uses are those of all columns, in the order in which they first stand.
type uses []*use

// reading says what words mean that may be read in two ways.
type reading struct {
	piColumn bool // pi is a column, and not the constant
	byFactor bool // by = x of a smooth is a factor even if x has numbers
}

// readingOf returns how a formula is read for some data. As in R a column hides the constant pi. One that is spelled otherwise, such as PI, only does
// where pi is a factor of a term by itself, which the constant would not be.
func (f *Formula) readingOf(outcomes []*outcome, data model.Data) reading {
	if f.unversioned {
		return reading{byFactor: true}
	}
	_, exact := data["pi"]
	_, similar := lookUp(data, "pi")
	return reading{piColumn: exact || similar && slices.ContainsFunc(outcomes, func(o *outcome) bool {
		return slices.ContainsFunc(o.expressions(), func(n *node) bool { return n.op == "column" && n.name == "pi" })
	})}
}

func (all *uses) of(n *node) *use {
	i := slices.IndexFunc(*all, func(u *use) bool { return u.name == n.name })
	if i < 0 {
		i, *all = len(*all), append(*all, &use{name: n.name, at: n.at})
	}
	(*all)[i].times++
	return (*all)[i]
}

// factorCalls are the functions that take a column as names.
var factorCalls = []string{"factor", "as.factor", "ordered", "C", "S", "T", "relevel", "mo"}

// usesOf finds the columns of a formula.
func usesOf(outcomes []*outcome, r reading) (all uses) {
	for _, o := range outcomes {
		o.reading = r
		for _, n := range o.expressions() {
			all.find(n, o)
			for _, u := range all {
				u.needed = u.needed || n != o.node && !n.is("weights", "cens", "mi") && mentions(n, u.name)
			}
		}
		for _, p := range o.predictors() {
			for _, g := range p.groups {
				all.groups(g.by, o)
			}
		}
	}
	for _, o := range outcomes {
		var own uses
		own.find(o.node, o)
		for _, u := range all {
			if !slices.ContainsFunc(own, func(v *use) bool { return v.name == u.name }) {
				continue
			}
			u.outcome, u.partial = true, o.said["mi"] != nil
			u.logged = o.node.is("log") && o.node.only().op == "column" && u.times == 1
			if o.asked != nil && o.node.op == "column" && findFamily(o.asked).takes == categories {
				u.asNames++
			}
		}
	}
	return all
}

// expressions returns all that an outcome's formulas have, but for groups.
func (o *outcome) expressions() []*node {
	all := []*node{o.node}
	for _, name := range additions {
		if n := o.said[name]; n != nil && name != "mi" {
			all = append(all, n)
		}
	}
	if o.curve != nil {
		all = append(all, o.curve)
	}
	for _, p := range o.predictors() {
		all = append(all, p.factors()...)
	}
	return all
}

// find notes the columns in an expression.
func (all *uses) find(n *node, o *outcome) {
	switch {
	case n.op == "column":
		if o.parameter(n.name) == nil && (n.name != "pi" || o.reading.piColumn) {
			all.of(n)
		}
	case n.is(factorCalls...):
		plain, named := n.split("levels", "ref", "contrast", "ordered")
		u := all.of(&node{name: plain[0].column(n.name), at: plain[0].at})
		u.asNames++
		if l := named["levels"]; l != nil {
			u.levels = nil
			for _, level := range l.elements() {
				u.levels = append(u.levels, level.word())
			}
		}
	case comparisons[n.op] != "" && n.args[0].op == "column" && n.args[1].op == "text" && !isNumber(n.args[1].word()):
		all.of(n.args[0]).asNames++ // dose == '5 mg'
	case n.is("ar"):
		a := n.arguments(1, "time", "gr", "p")
		if all.find(a["time"], o); a["gr"] != nil {
			var by list
			if a["gr"].op != "number" {
				by = expand(a["gr"])
			}
			if len(by) != 1 || len(by[0]) == 0 || slices.ContainsFunc(by[0], func(f *node) bool { return f.op != "column" }) {
				fail(a["gr"].at, "the series of ar() are those of a column, or of a:b; the number of lags is p = 2")
			}
			all.groups(by[0], o)
		}
	case n.is("cens"):
		a := n.arguments(1, "x", "y2")
		if all.find(a["x"], o); a["y2"] != nil && a["y2"].op == "column" {
			all.of(a["y2"]).partial = true // rows that are no intervals have no upper end
		} else if a["y2"] != nil {
			all.find(a["y2"], o)
		}
	default:
		for _, a := range n.args {
			if a.key == "by" && a.op == "column" && o.reading.byFactor {
				all.of(a).asNames++
			} else if !slices.Contains([]string{"raw", "sigma", "intercept", "bs"}, a.key) { // which are words
				all.find(a, o)
			}
		}
	}
}

// groups notes the columns after a |.
func (all *uses) groups(by term, o *outcome) {
	for _, n := range by {
		if n.op == "column" {
			u := all.of(n)
			u.asNames, u.needed = u.asNames+1, true
			continue
		}
		members, named := n.split("weights")
		for _, m := range members {
			m.column("mm")
			u := all.of(m)
			u.asNames, u.needed, u.shares = u.asNames+1, true, membersName(members)
		}
		if w := named["weights"]; w != nil {
			all.find(w, o)
			for _, u := range *all {
				u.needed = u.needed || mentions(w, u.name)
			}
		}
	}
}

// membersName returns what the groups are called that the columns of mm() have in common.
func membersName(members []*node) string {
	name := "mm"
	for _, m := range members {
		name += "_" + m.name
	}
	return name
}
