package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/text/message"
)

// cell has the runs of a target on a route.
type cell struct {
	target target
	route  route
	wanted int       // the number of runs to make
	runs   []outcome // of consecutive seeds
	err    error     // why it has fewer runs than wanted
	added  bool      // it was not asked for, and only serves as a reference
}

// outcome is a verdict in its cell.
type outcome struct {
	verdict
	seed       int // before testseed.Shift
	took       time.Duration
	falseAlarm bool
}

func (c *cell) String() string { return c.target.name + " × " + c.route.name }

func (c *cell) isPending() bool { return c.err == nil && len(c.runs) < c.wanted }

// mustBeRight reports whether a warning is not enough.
func (c *cell) mustBeRight() bool { return c.target.alwaysRight && c.route.name == byDefault }

func (c *cell) add(v verdict, seed int, took time.Duration) outcome {
	v.wrong = v.wrong || (c.mustBeRight() && v.far)
	o := outcome{verdict: v, seed: seed, took: took, falseAlarm: c.isFalseAlarm(v)}
	c.runs = append(c.runs, o)
	return o
}

// isFalseAlarm reports whether a run of a healthy target has a warning, other than a true one about poor mixing.
func (c *cell) isFalseAlarm(v verdict) bool {
	var expected []message.Kind
	switch {
	case c.target.needsMap && !v.mapped && c.route.name != byDefault:
		expected = []message.Kind{
			message.ESS, message.RHat, message.TreeDepth, message.EBFMI, message.Divergences, message.StepHalving,
		}
	case c.route.fewDraws:
		expected = []message.Kind{message.ESS, message.RHat}
	}
	unexpected := func(k message.Kind) bool { return !slices.Contains(expected, k) }
	return c.target.kind.isHealthy() && slices.ContainsFunc(v.kinds, unexpected)
}

// describe returns a line about a run, with the arguments of make traps that repeat it alone.
func (c *cell) describe(o outcome) string {
	label := "right"
	switch {
	case o.isSilent():
		label = "SILENT"
	case o.falseAlarm:
		label = "FALSE ALARM"
	case o.wrong:
		label = "wrong"
	}
	return fmt.Sprintf("%s %v: MODELS=%s ROUTES=%s FIRST=%d SEEDS=1 (%s; %s)",
		label, o.kinds, c.target.name, c.route.name, o.seed, o.worst, o.kernel)
}

// tally counts runs by their outcome.
type tally struct {
	right, wrongWarned, wrongSilent int
	warned                          int // right or wrong
	healthy, falseAlarms            int // runs of healthy targets, and those among them with a false alarm
	mapped                          int // runs that took a transport map
	seconds                         float64
}

func (t tally) runs() int { return t.right + t.wrongWarned + t.wrongSilent }

func (c *cell) tally() tally { return total([]*cell{c}) }

func total(cells []*cell) (t tally) {
	count := func(n *int, condition bool) {
		if condition {
			*n++
		}
	}
	for _, c := range cells {
		for _, o := range c.runs {
			count(&t.right, !o.wrong)
			count(&t.wrongWarned, o.wrong && !o.isSilent())
			count(&t.wrongSilent, o.isSilent())
			count(&t.warned, len(o.warnings) > 0)
			count(&t.healthy, c.target.kind.isHealthy())
			count(&t.falseAlarms, o.falseAlarm)
			count(&t.mapped, o.mapped)
			t.seconds += o.took.Seconds()
		}
	}
	return t
}

// cellGroup is a named set of cells.
type cellGroup struct {
	name  string
	cells []*cell
}

// groupBy returns the cells that were asked for, grouped by a name, in the order of first appearance.
func groupBy(cells []*cell, name func(*cell) string) (groups []cellGroup) {
	for _, c := range cells {
		if c.added {
			continue
		}
		own := name(c)
		i := slices.IndexFunc(groups, func(g cellGroup) bool { return g.name == own })
		if i < 0 {
			i = len(groups)
			groups = append(groups, cellGroup{name: own})
		}
		groups[i].cells = append(groups[i].cells, c)
	}
	return groups
}

func byRoute(c *cell) string { return "all × " + c.route.name }

func byKindAndRoute(c *cell) string {
	return fmt.Sprintf("all (%s) × %s", c.target.kind, c.route.name)
}

// findCell returns nil if the table lacks the cell.
func findCell(cells []*cell, target, route string) *cell {
	for _, c := range cells {
		if c.target.name == target && c.route.name == route {
			return c
		}
	}
	return nil
}
