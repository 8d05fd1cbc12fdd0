// Command traps samples targets with exact answers, many of them built to hide a mode, neck, spike, wall or tail, and
// counts the runs that are right, wrong with a warning, and wrong in silence. It compares the default settings with
// plain NUTS, and fails if the default is silently wrong more often, or warns about healthy targets.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/integration/internal/survey"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Args[1:], os.Stdout)
	stop()
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintf(os.Stderr, "traps: %v\n", err)
		os.Exit(1)
	}
}

// run measures the targets that the command line names, prints their table, and returns the requirements that fail.
func run(ctx context.Context, args []string, out io.Writer) error {
	flags := flag.NewFlagSet("traps", flag.ContinueOnError)
	pattern := flags.String("models", "", "regular expression of the names or kinds of targets; all where empty")
	var e experiment
	flags.IntVar(&e.count, "seeds", 0, "runs of each target with each of the two settings; 0 means 20, or 12 if its data are simulated")
	flags.IntVar(&e.first, "first", 101, "the first seed; the warning about necks was tuned on 1 to 20")
	flags.BoolVar(&e.baseline, "baseline", true, "compare with plain NUTS; if false, it counts as never silently wrong")
	flags.IntVar(&e.cores, "cores", 0, "test the lockstep kernel, with --chains auto on so many cores, instead of the default")
	verbose := flags.Bool("v", false, "describe each run on standard error")
	workers := flags.Int("workers", runtime.GOMAXPROCS(0), "targets at a time")
	if err := survey.Parse(flags, args, map[string]int{"seeds": 0, "cores": 0, "first": 0, "workers": 1}); err != nil {
		return err
	}
	targets, err := matching(*pattern)
	if err != nil {
		return err
	}
	if e.log = io.Discard; *verbose {
		e.log = os.Stderr
	}
	rows, err := e.measure(ctx, targets, *workers)
	if err != nil {
		return err
	}
	_, err = io.WriteString(out, table(rows))
	return errors.Join(err, check(rows))
}

// matching returns the targets whose names or kinds match a regular expression.
func matching(pattern string) ([]target, error) {
	name, err := regexp.Compile(pattern)
	if err != nil {
		return nil, fmt.Errorf("-models: %w", err)
	}
	targets, err := allTargets()
	targets = slices.DeleteFunc(targets, func(t target) bool { return !name.MatchString(t.name) && !name.MatchString(string(t.kind)) })
	if err == nil && len(targets) == 0 {
		err = fmt.Errorf("-models %q: no target has such a name", pattern)
	}
	return targets, err
}
