package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
)

// worstTargets is the number of targets in the table of those with the most silent errors.
const worstTargets = 4

// table returns the rows in Markdown, followed by the two tables of docs/benchmarks.md.
func table(rows []row, cores int) string {
	var b strings.Builder
	b.WriteString(benchtable.Header("target", "kind", "default: right", "wrong, warned", "wrong, silent", "all warned", "with a map",
		"NUTS: right", "wrong, warned", "wrong, silent", "all warned"))
	for _, r := range rows {
		fmt.Fprintf(&b, "| %s | %s | %s | %d | %s |\n", r.name, r.kind, r.byDefault, r.byDefault.mapped, r.baseline)
	}
	if cores > 0 { // the manual has one table for all numbers of cores
		return b.String() + "\n" + kindTable(rows) + "\n" + worstTable(rows)
	}
	return b.String() + benchtable.Mark("traps", kindTable(rows)) + benchtable.Mark("traps-worst", worstTable(rows))
}

// kindTable has the sums for each kind of target.
func kindTable(rows []row) string {
	text := benchtable.Header("kind of target", "default: runs", "with a map", "right", "wrong, warned", "wrong, silent", "all warned",
		"NUTS: right", "wrong, warned", "wrong, silent", "all warned")
	for _, r := range totals(rows) {
		text += fmt.Sprintf("| %s | %d | %d | %s | %s |\n", r.kind, r.byDefault.runs(), r.byDefault.mapped, r.byDefault, r.baseline)
	}
	return text
}

// worstTable has the targets on which the default settings are most often silently wrong.
func worstTable(rows []row) string {
	sorted := slices.SortedStableFunc(slices.Values(rows), func(a, b row) int {
		return cmp.Compare(b.byDefault.wrongSilent, a.byDefault.wrongSilent)
	})
	text := benchtable.Header("target", "runs", "silently wrong: default", "NUTS")
	for _, r := range sorted[:min(worstTargets, len(sorted))] {
		text += fmt.Sprintf("| `%s` | %d | %d | %d |\n", r.name, r.byDefault.runs(), r.byDefault.wrongSilent, r.baseline.wrongSilent)
	}
	return text
}
