// Command acceptance samples the posteriors of integration/posteriors and a stochastic volatility model with several target acceptance
// rates. It prints what each costs and misses, as the tables of docs/adr/0015-target-acceptance.md.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"runtime"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/integration/internal/survey"
)

func main() { survey.Main("acceptance", parse, settings.measure, settings.print) }

// settings say what is run.
type settings struct {
	rates         []float64 // target acceptance rates; 0 is what a run has where nobody says any
	seeds         int
	chains        int
	warmup, draws int // of each chain
	workers       int
	results       string    // a file of runs, "" for none
	progress      io.Writer // gets a line a run
}

// parse reads the command line and returns the targets it names.
func parse(args []string) (settings, []survey.Target, error) {
	s := settings{progress: os.Stderr}
	flags := flag.NewFlagSet("acceptance", flag.ContinueOnError)
	pattern := flags.String("models", "", "regular expression of the names of models; all where empty")
	rates := flags.String("rates", "default,0.8,0.85,0.9,0.95", "target acceptance rates, separated by commas; default: 0.9, and shorter steps where warmup goes on to diverge")
	flags.IntVar(&s.seeds, "seeds", 5, "runs of each model and rate, with seeds 1, 2, …")
	flags.IntVar(&s.chains, "chains", 4, "chains of a run")
	flags.IntVar(&s.warmup, "warmup", 1000, "warmup transitions of a chain")
	flags.IntVar(&s.draws, "draws", 1000, "draws of a chain")
	flags.IntVar(&s.workers, "workers", runtime.GOMAXPROCS(0), "runs at a time")
	flags.StringVar(&s.results, "results", "", "`file` to which runs are added; those that it has are not run again")
	err := survey.Parse(flags, args, map[string]int{"seeds": 1, "chains": 1, "warmup": 0, "draws": 4, "workers": 1})
	if err != nil {
		return s, nil, err
	}
	if s.rates, err = parseRates(*rates); err != nil {
		return s, nil, err
	}
	chosen, err := survey.Matching(targets(), *pattern)
	return s, chosen, err
}

// defaultRate is the word for what a run has where nobody says a rate.
const defaultRate = "default"

// nameOf returns what parseRates reads as a rate.
func nameOf(rate float64) string {
	if rate == 0 {
		return defaultRate
	}
	return strconv.FormatFloat(rate, 'g', -1, 64)
}

// parseRates reads target acceptance rates separated by commas.
func parseRates(text string) ([]float64, error) {
	var rates []float64
	for field := range strings.SplitSeq(text, ",") {
		field = strings.TrimSpace(field)
		if field == defaultRate {
			rates = append(rates, 0)
			continue
		}
		x, err := strconv.ParseFloat(field, 64)
		if err == nil && !(x > 0 && x < 1) {
			err = errors.New("want rates between 0 and 1")
		}
		if err != nil {
			return nil, fmt.Errorf("-rates %q: %w", text, err)
		}
		rates = append(rates, x)
	}
	return rates, nil
}
