package main

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat/combin"
	"gonum.org/v1/gonum/stat/distuv"
)

// This file decides whether a table passes.

const (
	// chance is the p-value below which an excess is no accident: 7 silent errors of 20, or 6 of 12, against none.
	chance = 0.01
	// familyChance bounds the probability that any cell of a route exceeds a reference by accident.
	familyChance = 0.05
	// mostFalseAlarms is the share of the runs of healthy targets that may have a false alarm.
	mostFalseAlarms = 0.05
	// With fewer than enoughRuns, two false alarms would exceed that share. It must then be exceeded beyond chance.
	enoughRuns = 40
)

// check returns the requirements that a table fails. Plain NUTS is only a reference, and has none but to run.
func check(cells []*cell) error {
	var failed []error
	for _, x := range excesses(cells) {
		failed = append(failed, errors.New(x.String()))
	}
	for _, c := range cells {
		switch t := c.tally(); {
		case c.err != nil && !errors.Is(c.err, errCannotRun):
			failed = append(failed, fmt.Errorf("%s: %w", c, c.err))
		case c.mustBeRight() && t.right < t.runs():
			failed = append(failed, fmt.Errorf("%s: right in only %d of %d runs", c, t.right, t.runs()))
		case c.target.kind == reported && !c.route.isPlainNUTS() && t.wrongSilent > 0:
			failed = append(failed, fmt.Errorf("%s: silently wrong in %d of %d runs, want none", c, t.wrongSilent, t.runs()))
		}
	}
	for _, g := range slices.Concat(groupBy(cells, byKindAndRoute), groupBy(cells, byRoute)) {
		if t := total(g.cells); !g.cells[0].route.isPlainNUTS() && tooManyAlarms(t.falseAlarms, t.healthy) {
			failed = append(failed, fmt.Errorf("%s: a false alarm in %d of %d healthy runs, more than %g %%",
				g.name, t.falseAlarms, t.healthy, 100*mostFalseAlarms))
		}
	}
	return errors.Join(failed...)
}

func tooManyAlarms(alarms, runs int) bool {
	if float64(alarms) <= mostFalseAlarms*float64(runs) {
		return false
	}
	return runs >= enoughRuns || distuv.Binomial{N: float64(runs), P: mostFalseAlarms}.Survival(float64(alarms-1)) < chance
}

// contrast counts the silent errors of a target on a route and on a reference, in the same seeds.
type contrast struct{ route, reference, runs int }

// comparison sets cells of one route against a reference.
type comparison struct {
	cellGroup
	reference string
	contrasts []contrast // one for each cell
	missing   int        // runs that the reference lacks, which count as not silently wrong
}

func compareWith(reference string, g cellGroup, table []*cell) comparison {
	x := comparison{cellGroup: g, reference: reference}
	for _, c := range g.cells {
		var same cell
		if other := findCell(table, c.target.name, reference); other != nil {
			same.runs = other.runs[:min(len(c.runs), len(other.runs))]
		}
		x.missing += len(c.runs) - len(same.runs)
		x.contrasts = append(x.contrasts, contrast{route: c.tally().wrongSilent, reference: same.tally().wrongSilent, runs: len(c.runs)})
	}
	return x
}

func (x comparison) String() string {
	own, other := total(x.cells), 0
	for _, c := range x.contrasts {
		other += c.reference
	}
	return fmt.Sprintf("%s: silently wrong in %d of %d runs, %s in %d of %d (p = %.2g)",
		x.name, own.wrongSilent, own.runs(), x.reference, other, own.runs()-x.missing, exactTest(x.contrasts...))
}

// excesses returns where a route is silently wrong more often than a reference, beyond chance. If no cell of a route
// is, its sums are tested: they show a small excess that is spread over many targets.
func excesses(table []*cell) (out []comparison) {
	for _, all := range groupBy(table, byRoute) {
		own := all.cells[0].route
		for _, reference := range []string{byDefault, cmp.Or(own.baseline, byNUTS)} {
			if own.name == reference || own.isPlainNUTS() {
				continue
			}
			for _, level := range []func(*cell) string{(*cell).String, byKindAndRoute, byRoute} {
				groups := groupBy(all.cells, level)
				found := significant(generate(len(groups), func(i int) comparison { return compareWith(reference, groups[i], table) }))
				if len(found) > 0 {
					out = append(out, found...)
					break
				}
			}
		}
	}
	return out
}

// significant returns the comparisons that are beyond chance. As in Tarone's (1990) test for discrete data, Bonferroni's
// correction counts only those with enough silent errors to be significant at all.
func significant(family []comparison) []comparison {
	family = slices.DeleteFunc(family, func(x comparison) bool {
		extreme := generate(len(x.contrasts), func(i int) contrast {
			c := x.contrasts[i]
			moved := min(c.reference, c.runs-c.route)
			return contrast{route: c.route + moved, reference: c.reference - moved, runs: c.runs}
		})
		return exactTest(extreme...) >= chance
	})
	level := min(chance, familyChance/float64(len(family)))
	return slices.DeleteFunc(family, func(x comparison) bool { return exactTest(x.contrasts...) >= level })
}

// exactTest returns the one-sided p-value of the exact Cochran-Mantel-Haenszel test, which for one contrast is Fisher's.
// Given each target's total of silent errors, the route's count is a sum of independent hypergeometric variables.
func exactTest(contrasts ...contrast) float64 {
	choose := func(n, k int) float64 { return combin.LogGeneralizedBinomial(float64(n), float64(k)) }
	mass, observed := []float64{1}, 0
	for _, c := range contrasts {
		both := c.route + c.reference
		next := make([]float64, len(mass)+both)
		for k := max(0, both-c.runs); k <= min(both, c.runs); k++ {
			p := math.Exp(choose(c.runs, k) + choose(c.runs, both-k) - choose(2*c.runs, both))
			floats.AddScaled(next[k:k+len(mass)], p, mass)
		}
		mass = next
		observed += c.route
	}
	return floats.Sum(mass[observed:])
}

// withReferences returns the table with the runs wanted that could explain an excess. No others are needed: a route
// that passes against a reference without silent errors passes against any. Targets with silent errors come first,
// because they usually settle it.
func withReferences(table []*cell) []*cell {
	for _, x := range excesses(table) {
		pending := false
		for _, silentOnly := range []bool{true, false} {
			for _, c := range x.cells {
				if silentOnly && c.tally().wrongSilent == 0 {
					continue
				}
				other := findCell(table, c.target.name, x.reference)
				if other == nil {
					other = &cell{target: c.target, route: routeNamed(x.reference), added: true}
					table = append(table, other)
				}
				other.wanted = max(other.wanted, len(c.runs))
				pending = pending || other.isPending()
			}
			if pending {
				break
			}
		}
	}
	return table
}
