// Command traps samples targets with exact answers, many of them built to hide a mode, neck, spike, wall or tail, and
// counts the runs that are right, wrong with a warning, and wrong in silence. It does so on routes, which change how
// drey samples but not the posterior. It fails if a route is silently wrong more often than the default or plain NUTS,
// or warns about healthy targets. With -watch, it compares a cluster's verdicts on convergence with the summaries' instead.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"strings"
	"time"

	_ "github.com/drey-sampler/drey" // the version's digest
	"github.com/drey-sampler/drey/integration/internal/survey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
)

func main() {
	actAsCmdStan()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintf(os.Stderr, "traps: %v\n", err)
		os.Exit(1)
	}
}

// run measures the cells that the command line names, and returns the requirements that fail. log gets the results as
// they come, and out the table, also after an interrupt.
func run(ctx context.Context, args []string, out, log io.Writer) error {
	flags := flag.NewFlagSet("traps", flag.ContinueOnError)
	e := experiment{log: log}
	models := flags.String("models", "all", "comma-separated regular expressions for whole names or kinds of targets, "+
		"or all, traps, fixed or simulated; the tuned, reserved, ordinary and natural targets must be named")
	ways := flags.String("routes", "", "likewise for routes, or all; by default those on which a target was reported, or default")
	cover := flags.Int("cover", 0, "sample the table: so many routes for each target, and one seed unless it is silently wrong")
	flags.IntVar(&e.count, "seeds", 0, "runs in each cell; 0 means 20, or 12 if the target's data are simulated")
	flags.IntVar(&e.first, "first", 101, "the first seed, and that of -cover; the warning about necks was tuned on 1 to 20")
	flags.BoolVar(&e.references, "baseline", true, "run default and nuts where the verdict needs them; if false, they count as never silently wrong")
	flags.DurationVar(&e.limit, "limit", 2*time.Minute, "give up a cell, and report that, if one run takes longer; 0 for no limit")
	flags.BoolVar(&e.verbose, "v", false, "describe every run, with the text of its warnings")
	flags.IntVar(&e.workers, "workers", runtime.GOMAXPROCS(0), "cells at a time")
	var a agreement
	flags.Func("watch", "compare a cluster's verdicts with the summaries', for these comma-separated numbers of `chains`", func(list string) error {
		for word := range strings.SplitSeq(list, ",") {
			chains, err := strconv.Atoi(word)
			if err != nil || chains < 1 {
				return errors.New("want numbers of chains, such as 4,128")
			}
			a.chains = append(a.chains, chains)
		}
		return nil
	})
	flags.StringVar(&a.textbook, "textbook", "", "with -watch, add the formulas in this `folder`, which bench.scaling.textbook --export writes")
	flags.BoolVar(&a.slow, "slow", true, "with -watch, add a slow run of 100 draws, which shows when the first R-hat appears")
	if err := survey.Parse(flags, args, map[string]int{"seeds": 0, "cover": 0, "first": 0, "workers": 1}); err != nil {
		return err
	}
	if a.chains != nil {
		a.seed, a.limit, a.log = e.first, e.limit, log
		return a.run(ctx, *models, out)
	}
	cells, err := selectCells(*models, *ways)
	if err != nil {
		return err
	}
	if *cover > 0 {
		e.sampled = true
		cells = covering(cells, *cover, testseed.Shift(uint64(e.first)))
	}
	cells, err = e.measure(ctx, cells)
	_, unwritten := io.WriteString(out, table(cells))
	return errors.Join(err, unwritten, check(cells))
}
