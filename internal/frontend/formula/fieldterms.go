package formula

import (
	"slices"
	"strings"
)

// The syntax of latent fields: car(), rw1(), rw2(), ar1() and iid(), alone or in an interaction of two.

// fieldCalls are the functions that make up a latent field.
var fieldCalls = []string{"car", "rw1", "rw2", "ar1", "iid"}

// carTypes maps the types of car() to their functions in package gmrf. esicar and escar are brms's names.
var carTypes = map[string]string{"bym2": "BYM2", "icar": "ICAR", "esicar": "ICAR", "proper": "CAR", "escar": "CAR"}

// fieldFactor is the structure of a latent field along one axis.
type fieldFactor struct {
	call    string  // one of fieldCalls
	columns term    // one, or for iid() the several of a grouping factor a:b
	file    *node   // the adjacency file of car()
	carType string  // a value of carTypes; "" for the default
	step    float64 // between times; 0 to infer it
	constr  constraint
	at      int
}

// constraint is the user's choice between a sum-to-zero constraint and an anchor.
type constraint int

const (
	bySize constraint = iota // see maxConstrained
	constrained
	anchored
)

func (f fieldFactor) isSeries() bool { return f.call != "car" && f.call != "iid" }

// String returns the factor's part of the field's name: car(area).
func (f fieldFactor) String() string {
	names := make([]string, len(f.columns))
	for i, n := range f.columns {
		names[i] = n.name
	}
	return f.call + "(" + strings.Join(names, ":") + ")"
}

// isField reports whether a term contains a latent field.
func isField(t term) bool {
	return slices.ContainsFunc(t, func(n *node) bool { return n.isCall(fieldCalls...) })
}

// parseField returns the one or two factors of a latent field, with areas first and a series last.
func parseField(t term) (factors []fieldFactor) {
	for _, n := range t {
		switch {
		case n.isCall("car"):
			factors = append(factors, parseCAR(n))
		case n.isCall("iid"):
			factors = append(factors, parseIID(n.soleArgument()))
		case n.isCall(fieldCalls...):
			factors = append(factors, parseSeries(n)...)
		default:
			fail(n.at, "a latent field interacts only with another: for a copy of it in each level of %s, write iid(%[1]s)", n)
		}
	}
	if len(factors) > 2 {
		fail(t[len(t)-1].at, "an interaction of latent fields has two factors, counting the groups of a series")
	}
	if len(factors) == 1 {
		return factors
	}
	a, b := factors[0], factors[1]
	if a.isSeries() && b.isSeries() || a.call == "car" && b.call == "car" || a.columns.same(b.columns) {
		fail(b.at, "%s cannot interact with %s: one must be for areas or groups, and the other for another column", a, b)
	}
	if a.isSeries() || b.call == "car" {
		return []fieldFactor{b, a}
	}
	return factors
}

// parseCAR interprets car(area, "file"), or brms's order: car("file", gr = area).
func parseCAR(n *node) fieldFactor {
	names := []string{"gr", "M", "type", "constr"}
	if len(n.args) > 0 && n.args[0].key == "" && (n.args[0].op == "text" || slices.ContainsFunc(n.args, func(a *node) bool { return a.key == "gr" })) {
		names[0], names[1] = names[1], names[0]
	}
	a := n.arguments(0, names...)
	if a["gr"] == nil || a["M"] == nil || a["M"].op != "text" {
		fail(n.at, `car() takes the column of areas and the name of an adjacency file in quotes: car(area, "neighbours.csv")`)
	}
	a["gr"].column("car")
	f := fieldFactor{call: "car", columns: term{a["gr"]}, file: a["M"], constr: a.constraint(), at: n.at}
	if kind := a["type"]; kind != nil {
		if f.carType = carTypes[strings.ToLower(kind.word())]; f.carType == "" {
			fail(kind.at, "unknown type %s: the types of car() are bym2, icar and proper", kind.word())
		}
	}
	if f.carType == "CAR" && f.constr != bySize {
		fail(a["constr"].at, "a proper CAR field has no sum-to-zero constraint")
	}
	return f
}

// parseSeries interprets rw1(), rw2() or ar1(). A series by group is its interaction with iid(group), except that
// by default each group has its own level.
func parseSeries(n *node) []fieldFactor {
	names := []string{"time", "gr", "step", "constr"}
	if n.isCall("ar1") {
		names = names[:3]
	}
	a := n.arguments(1, names...)
	a["time"].column(n.name)
	f := fieldFactor{call: n.name, columns: term{a["time"]}, constr: a.constraint(), at: n.at}
	if step := a["step"]; step != nil {
		if f.step = step.constant(); !(f.step > 0) {
			fail(step.at, "step is %v: want the time between steps, above 0", f.step)
		}
	}
	if a["gr"] == nil {
		return []fieldFactor{f}
	}
	if f.constr == bySize {
		f.constr = anchored
	}
	return []fieldFactor{parseIID(a["gr"]), f}
}

// parseIID interprets the argument of iid(): a column or a:b.
func parseIID(n *node) fieldFactor {
	var by termList
	if n.op == "column" || n.op == ":" {
		by = expand(n)
	}
	if len(by) != 1 || len(by[0]) == 0 || slices.ContainsFunc(by[0], func(f *node) bool { return f.op != "column" }) {
		fail(n.at, "groups are a column or a:b, not %s", n)
	}
	return fieldFactor{call: "iid", columns: by[0], at: n.at}
}

// constraint interprets constr, which is INLA's name for the sum-to-zero constraint.
func (a arguments) constraint() constraint {
	switch {
	case a["constr"] == nil:
		return bySize
	case a.boolean("constr"):
		return constrained
	}
	return anchored
}

// fieldFactorsOf returns the factors of all latent fields of some responses.
func fieldFactorsOf(responses []*response) (all []fieldFactor) {
	for _, o := range responses {
		for _, p := range o.predictors() {
			all = append(all, slices.Concat(p.fields...)...)
		}
	}
	return all
}

// timeColumns returns the columns that some series runs over. In iid() they are times too, and not a factor, so that
// forecasts need no new levels.
func timeColumns(responses []*response) map[string]bool {
	times := map[string]bool{}
	for _, f := range fieldFactorsOf(responses) {
		if f.isSeries() {
			times[f.columns[0].name] = true
		}
	}
	return times
}

// isTime reports whether the factor's axis is one of times, given the result of timeColumns.
func (f fieldFactor) isTime(times map[string]bool) bool {
	return f.call != "car" && len(f.columns) == 1 && times[f.columns[0].name]
}

// fields records the columns of all latent fields.
func (all *columnUses) fields(responses []*response) {
	times := timeColumns(responses)
	for _, f := range fieldFactorsOf(responses) {
		if f.isTime(times) {
			all.of(f.columns[0]).needed = true
		} else {
			all.groups(f.columns, nil)
		}
	}
}
