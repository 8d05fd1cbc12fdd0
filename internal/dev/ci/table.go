package main

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/drey-sampler/drey/internal/dev/outcome"
)

const columns = "result\tminutes\tpassed\tfailed\tskipped"

// printTable prints a row for each step. Steps overlap, so the total time is less than the sum of theirs.
func printTable(w io.Writer, results []result, total time.Duration) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "\n%s\tstep\n", columns)
	for _, r := range results {
		fmt.Fprintf(table, "%s\t%s\t%s\n", r.verdict(), r.figures(), r.Command)
	}
	fmt.Fprintf(table, "\t%.1f\t\t\t\tin total\n", total.Minutes())
	_ = table.Flush()
}

// printStatuses is printTable for the release test, with the commit and the time of each step's last run.
func printStatuses(w io.Writer, all []status, total time.Duration) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "\n%s\tcommit\tended (UTC)\tstep\n", columns)
	for _, s := range all {
		if s.last.Ended.IsZero() {
			fmt.Fprintf(table, "not run\t\t\t\t\t\t\t%s\n", s.command)
			continue
		}
		verdict := s.last.verdict()
		if !s.current {
			verdict = "stale, was " + verdict
		}
		ended := s.last.Ended.UTC().Format("2006-01-02 15:04")
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", verdict, s.last.figures(), s.last.Commit, ended, s.command)
	}
	fmt.Fprintf(table, "\t%.1f\t\t\t\t\t\tin this call\n", total.Minutes())
	_ = table.Flush()
}

func (r result) count(want outcome.Result) (n int) {
	for _, t := range r.Tests {
		if t.Result == want {
			n++
		}
	}
	return n
}

func (r result) verdict() string {
	switch {
	case r.Failed:
		return "FAILED"
	case r.count(outcome.Skip) > 0 && r.count(outcome.Pass) == 0:
		return "skipped"
	}
	return "ok"
}

// figures returns the cells of the columns from minutes to skipped.
func (r result) figures() string {
	counts := "\t\t" // such as a linter's
	if len(r.Tests) > 0 {
		counts = fmt.Sprintf("%d\t%d\t%d", r.count(outcome.Pass), r.count(outcome.Fail), r.count(outcome.Skip))
	}
	return fmt.Sprintf("%.1f\t%s", r.Elapsed.Minutes(), counts)
}

// testsRun returns the names of the tests that some step did not skip.
func testsRun(results []result) map[string]bool {
	ran := map[string]bool{}
	for _, r := range results {
		for _, t := range r.Tests {
			ran[t.Name] = ran[t.Name] || t.Result != outcome.Skip
		}
	}
	return ran
}

// missing returns the step's tests that are not among those that ran, each with the reason for its skip.
func (r result) missing(ran map[string]bool) (lines []string) {
	for _, t := range r.Tests {
		if !ran[t.Name] {
			lines = append(lines, t.Name+": "+t.Reason)
		}
	}
	return lines
}

// printNeverRun lists the tests that were skipped and that no other step ran, and returns their number.
func printNeverRun(w io.Writer, results []result) int {
	ran := testsRun(results)
	var lines []string
	for _, r := range results {
		lines = append(lines, r.missing(ran)...)
	}
	slices.Sort(lines)
	lines = slices.Compact(lines)
	for _, line := range lines {
		fmt.Fprintln(w, "never run:", line)
	}
	return len(lines)
}

// printFailed lists the tests that failed. Their own output may lie thousands of lines earlier, where a service cuts the log.
func printFailed(w io.Writer, results []result) {
	for _, r := range results {
		for _, t := range r.Tests {
			if t.Result == outcome.Fail {
				fmt.Fprintln(w, "failed:", t.Name, t.Reason)
			}
		}
	}
}
