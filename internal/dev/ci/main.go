// Command ci runs a fixed list of steps, and ends with a table of what ran. .ci/run gives it the list.
//
//	ci [-complete] [-resume DIR] STEP...
//
// A step is a shell command, such as "make test". It has the machine to itself, unless it ends with "&": two such steps
// run at a time. A step that fails doesn't stop the others. After the table come the tests that no step ran; with
// -complete, any such test is a failure. With -resume, a run that was interrupted doesn't repeat the steps that had passed.
package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"time"
)

func main() {
	complete := flag.Bool("complete", false, "fail if a test is skipped in every step")
	resume := flag.String("resume", "", "keep the steps that pass in this `directory`, until the run has reached its end")
	flag.Parse()
	if err := run(os.Stdout, flag.Args(), *complete, progress(*resume)); err != nil {
		fmt.Fprintln(os.Stderr, "ci:", err)
		os.Exit(1)
	}
}

func run(w io.Writer, steps []string, complete bool, kept progress) error {
	if len(steps) == 0 {
		return fmt.Errorf("no steps: give shell commands, such as %q", "make test")
	}
	dir, err := os.MkdirTemp("", "drey-ci-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	start := time.Now()
	results := runSteps(w, dir, steps, kept)
	printTable(w, results, time.Since(start))
	missing := neverRun(results)
	for _, line := range missing {
		fmt.Fprintln(w, "never run:", line)
	}
	if err := kept.clear(results); err != nil {
		return err
	}
	failed := 0
	for _, r := range results {
		if r.err != nil {
			failed++
		}
	}
	switch {
	case failed > 0:
		return fmt.Errorf("%d of %d steps failed", failed, len(results))
	case complete && len(missing) > 0:
		return fmt.Errorf("tests that were never run: %d; install what they need", len(missing))
	}
	return nil
}
