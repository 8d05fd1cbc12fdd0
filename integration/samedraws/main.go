// Command samedraws compares the draws and warnings of two builds of drey, bit for bit. make same-draws runs it in the
// module's root.
//
//	samedraws REFERENCE CANDIDATE [RUN...]
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/integration/internal/fixedruns"
)

func main() {
	if err := run(os.Stdout, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "samedraws:", err)
		os.Exit(1)
	}
}

func run(w io.Writer, args []string) error {
	if len(args) < 2 {
		return errors.New("usage: samedraws REFERENCE CANDIDATE [RUN...]")
	}
	runs, err := named(args[2:])
	if err != nil {
		return err
	}
	inputs, err := os.MkdirTemp("", "drey-same-draws-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(inputs) }()
	if err := fixedruns.WriteInputs(inputs, "."); err != nil {
		return err
	}
	failed := 0
	for _, r := range runs {
		if err := compare(r, args[0], args[1], inputs); err != nil {
			fmt.Fprintf(w, "FAILED  %s: %v\n", r.Name, err)
			failed++
		} else {
			fmt.Fprintf(w, "same    %s\n", r.Name)
		}
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d runs differ or failed", failed, len(runs))
	}
	return nil
}

// named returns the runs with some names, or all of them for none.
func named(names []string) ([]fixedruns.Run, error) {
	if len(names) == 0 {
		return fixedruns.All, nil
	}
	var runs []fixedruns.Run
	for _, name := range names {
		i := slices.IndexFunc(fixedruns.All, func(r fixedruns.Run) bool { return r.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("no run is called %q: integration/internal/fixedruns/runs.go lists them", name)
		}
		runs = append(runs, fixedruns.All[i])
	}
	return runs, nil
}

// compare returns an error unless two executables give the same report of a run.
func compare(r fixedruns.Run, reference, candidate, inputs string) error {
	var reports []string
	for _, program := range []string{reference, candidate} {
		path, err := filepath.Abs(program)
		if err != nil {
			return err
		}
		report, err := r.Report(func(args ...string) *exec.Cmd { return exec.Command(path, args...) }, inputs)
		if err != nil {
			return fmt.Errorf("%s: %w", program, err)
		}
		reports = append(reports, report)
	}
	if reports[0] != reports[1] {
		return fmt.Errorf("%s gives\n%sand %s\n%s", reference, reports[0], candidate, reports[1])
	}
	return nil
}
