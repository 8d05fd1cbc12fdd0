package main

// This file has the tables of docs/benchmarks.md that combine several cases.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// leapfrogCases are the cases of the table of time per leapfrog step.
var leapfrogCases = []string{"eight-schools", "radon", "gp", "logistic-regression", "linear-rows"}

// manualTable is a table to which some of the cases contribute rows.
type manualTable struct {
	name     string
	columns  []string
	includes func(Case) bool
	rows     func(*Results, Case) string
}

var manualTables = []manualTable{
	{
		"leapfrog", []string{"model", "tool", "µs per leapfrog", "gradient, µs", "peak memory, MB"},
		func(c Case) bool { return slices.Contains(leapfrogCases, c.Name) },
		func(r *Results, c Case) string {
			return r.toolRows(c, c.Model, "", microsPerLeapfrog, gradientMicros, peakMemory)
		},
	},
	{
		"many-rows", []string{"data", "sampler", "ESS per second", "ESS per draw", "peak memory, MB", "speed-up over nuts"},
		func(c Case) bool { return c.Rows > 0 && !c.StartToSummary },
		func(r *Results, c Case) string {
			return r.toolRows(c, c.dataSize(), toolNUTS, essPerSecond, essPerDraw, peakMemory)
		},
	},
	{
		"many-rows-total", []string{"data", "surrogate, s", "hmcecs, s", "nuts, s"},
		func(c Case) bool { return c.Rows > 0 && c.StartToSummary },
		func(r *Results, c Case) string {
			seconds := func(tool string) string { return over(r.Records, c.Name, tool, secondsTotal).String() }
			return benchtable.Row(c.dataSize(), seconds(toolSurrogate), seconds(toolHMCECS), seconds(toolNUTS))
		},
	},
	{
		"latent", []string{"model", "drey, µs", "NumPyro, µs", "speed-up", "drey, s in total", "NumPyro, s in total"},
		func(c Case) bool { return c.Hidden && !c.StartToSummary },
		(*Results).latentRow,
	},
	{
		"xla", []string{"model", "tool", "µs per leapfrog", "ESS per leapfrog", "compile, s", "peak memory, MB", "speed-up over NumPyro"},
		func(c Case) bool { return c.XLA },
		func(r *Results, c Case) string {
			label := fmt.Sprintf("%s, %s, %s", c.Model, phrase.Count(c.Tools[0].Chains, "chain"), c.Precision)
			return r.toolRows(c, label, "numpyro", microsPerLeapfrog, essPerLeapfrog, compileSeconds, peakMemory)
		},
	},
}

// manual writes those of manualTables that have rows.
func (r *Results) manual(b *strings.Builder, cases []Case) {
	for _, table := range manualTables {
		rows := ""
		for _, c := range cases {
			if table.includes(c) {
				rows += table.rows(r, c)
			}
		}
		if rows != "" {
			fmt.Fprintf(b, "\n### Overview: %s\n%s", table.name, r.mark(table.name, benchtable.Header(table.columns...)+rows))
		}
	}
}

// mark marks a table for the manual, unless the run was too short to quote or lacked a tool.
func (r *Results) mark(name, table string) string {
	if r.Quick || len(r.Skipped) > 0 {
		return "\n" + table
	}
	return benchtable.Mark(name, table)
}

// toolRows returns a row for each tool of a case. With a baseline, it ends with the speed-up over that tool in the first metric.
func (r *Results) toolRows(c Case, label, baseline string, metrics ...Metric) (rows string) {
	for _, tool := range c.Tools {
		cells := []string{label, tool.Name}
		for _, m := range metrics {
			cells = append(cells, over(r.Records, c.Name, tool.Name, m).String())
		}
		if baseline != "" {
			cells = append(cells, r.speedUp(c, tool.Name, baseline, metrics[0]))
		}
		rows += benchtable.Row(cells...)
	}
	return rows
}

// speedUp formats the advantage of a tool over a baseline, by their medians.
func (r *Results) speedUp(c Case, tool, baseline string, m Metric) string {
	ours, theirs := over(r.Records, c.Name, tool, m), over(r.Records, c.Name, baseline, m)
	if tool == baseline || ours.N == 0 || theirs.N == 0 {
		return "–"
	}
	return significant(m.advantage(ours.Median, theirs.Median)) + "×"
}

// latentRow joins the two cases of a model with latent variables. NumPyro's total is that of its fastest chain method and
// mass matrix.
func (r *Results) latentRow(c Case) string {
	step := func(tool string) string { return over(r.Records, c.Name, tool, microsPerLeapfrog).String() }
	total := func(tool string) Spread { return over(r.Records, totalOf(c.Name), tool, secondsTotal) }
	numpyro := total(r.bestTool(totalOf(c.Name), programNumPyro, secondsTotal))
	speedUp := r.speedUp(c, "drey", "numpyro", microsPerLeapfrog)
	return benchtable.Row(c.Model, step("drey"), step("numpyro"), speedUp, total("drey").String(), numpyro.String())
}

func (c Case) dataSize() string { return fmt.Sprintf("%d × %d", c.Rows, c.Columns) }
