package formula

import (
	"maps"
	"math"
	"slices"
)

// Responses in the notations of R's survival and glm, which are translated to brms's addition terms.

// survivalTime returns the time of Surv(time, event) or Surv(start, stop, event), and adds its censoring and its delayed
// entry to the addition terms.
func survivalTime(n *node, additions map[string]*node) *node {
	a := n.arguments(1, "time", "time2", "event", "type")
	time, event, kind := a["time"], a["event"], "right"
	if a["type"] != nil {
		kind = a["type"].word()
	}
	if !slices.Contains([]string{"right", "left", "counting"}, kind) {
		fail(a["type"].at, "Surv() of type %s is not supported: lower | cens(how, upper) gives interval censoring", a["type"])
	}
	if additions["cens"] != nil || additions["trunc"] != nil {
		fail(n.at, "Surv() takes the place of cens() and trunc(): use one or the other")
	}
	if event == nil {
		event = a["time2"]
	} else if a["time2"] != nil {
		time, additions["trunc"] = a["time2"], callNode("trunc", a["time"].positional())
	}
	if event != nil {
		censored := &node{op: "censored", args: []*node{event.positional()}, at: event.at}
		if kind == "left" {
			censored = &node{op: "-", args: []*node{censored}, at: event.at}
		}
		additions["cens"] = callNode("cens", censored)
	}
	return time.positional()
}

// positional returns an argument without its name.
func (n *node) positional() *node {
	out := *n
	out.key = ""
	return &out
}

// censoredByStatus returns 1 for the rows without an event. As in Surv(), the status is 0 or 1, or else 1 or 2, and the
// larger code is the event.
func (b *builder) censoredByStatus(status *node) expr {
	x := b.indicator(status)
	values, event := b.compute(x, status), 1.0
	highest := slices.Max(b.extremes(x, values))
	if highest == 2 {
		event = 2
	}
	b.checkRows(x, values, func(v float64) bool { return v == event || v == event-1 }, func(v float64, place string) {
		fail(status.at, "%s is %v in %s, but the status of Surv() is 0 or 1, or else 1 or 2: name the event, as in %[1]s == %[4]v",
			status, v, place, highest)
	})
	return method(x, "Ne", event).then("Float")
}

// successes returns the number of successes that a response stands for if it is a proportion with weights(trials).
func (o *response) successes() *node {
	w := o.additions["weights"]
	if w == nil {
		return o.node
	}
	trials := w.soleArgument().positional()
	share := o.node
	if share.isCall("I") {
		share = share.soleArgument()
	}
	if share.op == "/" && share.args[1].String() == trials.String() {
		return share.args[0]
	}
	return callNode("round", binaryNode("*", o.node, trials))
}

// countSuccesses turns proportion | weights(n) into successes | trials(n) for the binomial families, which is what glm
// and glmer take it for. Weighted zeros and ones stay a weighted Bernoulli response, whose posterior is the same.
func (b *builder) countSuccesses(o *response) {
	w := o.additions["weights"]
	if w == nil || o.additions["trials"] != nil || o.familySpec == nil || o.node.isCall(factorCalls...) || o.number != "" {
		return
	}
	f, c := findFamily(o.familySpec), b.column(o.node.name)
	if !f.has("trials") || f.isCompositional() || o.node.op == "column" && (c == nil || c.levels != nil) {
		return
	}
	share := b.number(o.node)
	shares, n := b.compute(share, o.node), w.soleArgument()
	if f.name() == "binomial" && !slices.ContainsFunc(b.extremes(share, shares), func(x float64) bool { return !binary.contains(x) }) {
		return
	}
	b.require(b.number(o.node), o.node, closedUnit, "a proportion with weights()")
	b.require(b.number(n), n, counts, "the number of trials of a proportion")
	const rounding = 0.0051 // of a proportion with two decimals
	for i, trials := range b.compute(b.number(n), n) {
		if x := float64(shares[i] * trials); math.Abs(x-math.Round(x)) > rounding*trials {
			fail(o.node.at, "%s is %.4g of %v trials in %s, which is no whole number of successes: family beta takes proportions "+
				"without trials", o.node, shares[i], trials, b.columns[0].rowName(i))
		}
	}
	successes := method(share, "Mul", b.number(n))
	isFraction := successes.then("Sub", successes.then("Round")).then("Abs").then("Gt", method(b.number(n), "Mul", rounding))
	b.forbidBeyondSample(isFraction, o.node.at, "%s is no whole number of successes: family beta takes proportions without trials", o.node)
	for _, c := range b.columns {
		if mentions(n, c.field.Name) {
			c.needed, c.field.Optional = true, false
		}
	}
	o.node, o.additions = o.successes(), maps.Clone(o.additions)
	o.additions["trials"] = callNode("trials", n)
	delete(o.additions, "weights")
}
