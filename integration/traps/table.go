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
func table(rows []row) string {
	var b strings.Builder
	b.WriteString(benchtable.Header("target", "kind", "default: right", "wrong, warned", "wrong, silent", "all warned",
		"conservative: right", "wrong, warned", "wrong, silent", "all warned"))
	for _, r := range rows {
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", r.name, r.kind, r.byDefault, r.conservative)
	}
	return b.String() + benchtable.Mark("traps", kindTable(rows)) + benchtable.Mark("traps-worst", worstTable(rows))
}

// kindTable has the sums for each kind of target, and the false alarms.
func kindTable(rows []row) string {
	text, alarms := benchtable.Header("kind of target", "runs", "default: right", "wrong, warned", "wrong, silent",
		"conservative: right", "wrong, warned", "wrong, silent"), ""
	for _, r := range totals(rows) {
		d, c := r.byDefault, r.conservative
		text += fmt.Sprintf("| %s | %d | %d | %d | %d | %d | %d | %d |\n",
			r.kind, d.runs(), d.right, d.wrongWarned, d.wrongSilent, c.right, c.wrongWarned, c.wrongSilent)
		if r.kind == healthy {
			alarms = fmt.Sprintf("\nRuns of healthy targets with a warning: %d by default, %d with conservative settings.\n", d.warned, c.warned)
		}
	}
	return text + alarms
}

// worstTable has the targets on which the default settings are most often silently wrong.
func worstTable(rows []row) string {
	sorted := slices.SortedStableFunc(slices.Values(rows), func(a, b row) int {
		return cmp.Compare(b.byDefault.wrongSilent, a.byDefault.wrongSilent)
	})
	text := benchtable.Header("target", "runs", "silently wrong: default", "conservative")
	for _, r := range sorted[:min(worstTargets, len(sorted))] {
		text += fmt.Sprintf("| `%s` | %d | %d | %d |\n", r.name, r.byDefault.runs(), r.byDefault.wrongSilent, r.conservative.wrongSilent)
	}
	return text
}
