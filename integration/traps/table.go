package main

import (
	"fmt"
	"slices"
	"strings"
)

// table returns the cells in Markdown, then their sums, then the cells and runs to look at.
func table(cells []*cell) string {
	text := matrix(cells) + "\n" + sums(groupBy(cells, byKindAndRoute)) + "\n" + sums(groupBy(cells, byRoute)) + "\n"
	for _, c := range cells {
		if c.err != nil {
			text += fmt.Sprintf("- %s: %v\n", c, c.err)
		}
		for _, o := range c.runs {
			if o.isSilent() || o.falseAlarm {
				text += "- " + c.describe(o) + "\n"
			}
		}
	}
	return text
}

func tableRow(columns ...string) string { return "| " + strings.Join(columns, " | ") + " |\n" }

// header returns the first two lines of a Markdown table.
func header(columns ...string) string {
	return tableRow(columns...) + strings.Repeat("|---", len(columns)) + "|\n"
}

// matrix has a row for each target, and a column for each route.
func matrix(cells []*cell) string {
	columns := []string{"right / wrong, warned / wrong, silent"}
	for _, r := range routes {
		if slices.ContainsFunc(cells, func(c *cell) bool { return c.route.name == r.name }) {
			columns = append(columns, r.name)
		}
	}
	text := header(columns...)
	for _, g := range groupBy(cells, func(c *cell) string { return c.target.name }) {
		row := []string{g.name}
		for _, route := range columns[1:] {
			row = append(row, entry(findCell(cells, g.name, route)))
		}
		text += tableRow(row...)
	}
	return text
}

func entry(c *cell) string {
	switch {
	case c == nil:
		return ""
	case len(c.runs) == 0:
		return "not run"
	}
	t := c.tally()
	return fmt.Sprintf("%d/%d/%d", t.right, t.wrongWarned, t.wrongSilent)
}

func sums(groups []cellGroup) string {
	text := header("cells", "runs", "with a map", "right", "wrong, warned", "wrong, silent", "all warned", "false alarms", "seconds")
	for _, g := range groups {
		t := total(g.cells)
		text += fmt.Sprintf("| %s | %d | %d | %d | %d | %d | %d | %d of %d | %.0f |\n",
			g.name, t.runs(), t.mapped, t.right, t.wrongWarned, t.wrongSilent, t.warned, t.falseAlarms, t.healthy, t.seconds)
	}
	return text
}
