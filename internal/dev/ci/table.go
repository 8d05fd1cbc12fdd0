package main

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/drey-sampler/drey/internal/dev/outcome"
)

// printTable prints a row for each step. Steps overlap, so the total time is less than the sum of theirs.
func printTable(w io.Writer, results []result, total time.Duration) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\nresult\tminutes\tpassed\tfailed\tskipped\tstep")
	label := "in total"
	for _, r := range results {
		count := map[outcome.Result]int{}
		for _, t := range r.tests {
			count[t.Result]++
		}
		verdict := "ok"
		if r.err != nil {
			verdict = "FAILED"
		} else if count[outcome.Skip] > 0 && count[outcome.Pass] == 0 {
			verdict = "skipped"
		}
		if r.earlier {
			verdict, label = verdict+" earlier", "since the interruption"
		}
		counts := "\t\t" // such as a linter's
		if len(r.tests) > 0 {
			counts = fmt.Sprintf("%d\t%d\t%d", count[outcome.Pass], count[outcome.Fail], count[outcome.Skip])
		}
		fmt.Fprintf(table, "%s\t%.1f\t%s\t%s\n", verdict, r.elapsed.Minutes(), counts, r.command)
	}
	fmt.Fprintf(table, "\t%.1f\t\t\t\t%s\n", total.Minutes(), label)
	_ = table.Flush()
}

// neverRun returns the tests that were skipped and that no other step ran, each with its reason.
func neverRun(results []result) []string {
	ran := map[string]bool{}
	for _, r := range results {
		for _, t := range r.tests {
			ran[t.Name] = ran[t.Name] || t.Result != outcome.Skip
		}
	}
	var lines []string
	for _, r := range results {
		for _, t := range r.tests {
			if !ran[t.Name] {
				lines = append(lines, t.Name+": "+t.Reason)
			}
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}
