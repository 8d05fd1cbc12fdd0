// Command ci runs a fixed list of steps, and ends with a table of what ran. .ci/run gives it the list.
//
//	ci STEP...
//	ci -release FILE [-group NAME] [-for DURATION] STEP...
//
// A step is a shell command, such as "make test". It has the machine to itself, unless it ends with "&": two such steps
// run at a time. A step that fails doesn't stop the others. After the table come the tests that no step ran, and
// those that failed.
//
// With -release, the steps in FILE follow those of the arguments. Each step's result is kept, and a step runs only if it
// has not passed with today's inputs. A test that no step ran is then a failure.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"time"
)

func main() {
	if err := command(os.Stdout, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "ci:", err)
		os.Exit(1)
	}
}

func command(w io.Writer, args []string) error {
	flags := flag.NewFlagSet("ci", flag.ContinueOnError)
	list := flags.String("release", "", "run the release test, whose further steps this `file` lists")
	group := flags.String("group", "", "run only this `group` of the release test's steps")
	budget := flags.Duration("for", 0, "run the release test's stalest steps that fit in this `time`, such as 90m")
	if err := flags.Parse(args); err != nil {
		return err
	}
	var steps []step
	for _, text := range flags.Args() {
		steps = append(steps, newStep(text, ciGroup))
	}
	switch {
	case *budget < 0:
		return fmt.Errorf("-for %v: want a positive time, such as 90m", *budget)
	case *list != "":
		further, err := readSteps(*list)
		if err != nil {
			return err
		}
		return release{steps: append(steps, further...), group: *group, budget: *budget}.run(w)
	case *group != "" || *budget != 0:
		return errors.New("-group and -for need -release")
	case len(steps) == 0:
		return fmt.Errorf("no steps: give shell commands, such as %q", "make test")
	}
	return runAll(w, steps)
}

// runAll runs every step, and keeps nothing.
func runAll(w io.Writer, steps []step) error {
	start := time.Now()
	results := make([]result, len(steps))
	schedule(w, steps, func(step) bool { return true }, func(i int, say func(string)) {
		results[i] = runStep(steps[i].command, say)
	})
	printTable(w, results, time.Since(start))
	printNeverRun(w, results)
	printFailed(w, results)
	return failures(results)
}

// failures returns an error if any step failed.
func failures(results []result) error {
	failed := 0
	for _, r := range results {
		if r.Failed {
			failed++
		}
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d steps failed", failed, len(results))
	}
	return nil
}
