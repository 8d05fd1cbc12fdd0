package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// worstTargets is the number of targets in the table of those with the most silent errors.
const worstTargets = 4

// table returns the rows in Markdown, followed by their sums by kind and the worst targets.
func table(rows []row) string {
	var b strings.Builder
	b.WriteString(header("target", "kind", "default: right", "wrong, warned", "wrong, silent", "all warned", "with a map",
		"NUTS: right", "wrong, warned", "wrong, silent", "all warned"))
	for _, r := range rows {
		fmt.Fprintf(&b, "| %s | %s | %s | %d | %s |\n", r.name, r.kind, r.byDefault, r.byDefault.mapped, r.baseline)
	}
	return b.String() + "\n" + kindTable(rows) + "\n" + worstTable(rows)
}

// header returns the first two lines of a Markdown table.
func header(columns ...string) string {
	return "| " + strings.Join(columns, " | ") + " |\n" + strings.Repeat("|---", len(columns)) + "|\n"
}

// kindTable has the sums for each kind of target.
func kindTable(rows []row) string {
	text := header("kind of target", "default: runs", "with a map", "right", "wrong, warned", "wrong, silent", "all warned",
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
	text := header("target", "runs", "silently wrong: default", "NUTS")
	for _, r := range sorted[:min(worstTargets, len(sorted))] {
		text += fmt.Sprintf("| `%s` | %d | %d | %d |\n", r.name, r.byDefault.runs(), r.byDefault.wrongSilent, r.baseline.wrongSilent)
	}
	return text
}
