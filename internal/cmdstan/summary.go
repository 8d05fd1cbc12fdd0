package cmdstan

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/drey-sampler/drey/pkg/diag"
)

// sampled are the files of some chains, cut to the same number of draws.
type sampled []*table

func readSampled(paths []string) (all sampled, err error) {
	if len(paths) == 0 {
		return nil, errors.New("no CSV file is named")
	}
	for _, path := range paths {
		t, err := readTable(path)
		if err != nil {
			return nil, err
		}
		if all = append(all, t); len(t.rows) == 0 || !slices.Equal(t.names, all[0].names) {
			return nil, fmt.Errorf("%s has no draws, or other columns than %s", path, paths[0])
		}
	}
	draws := len(slices.MinFunc(all, func(a, b *table) int { return len(a.rows) - len(b.rows) }).rows)
	for _, t := range all {
		t.rows = t.rows[:draws]
	}
	return all, nil
}

// column returns the draws of one, by chain; nil for a place that is none.
func (s sampled) column(place int) (out [][]float64) {
	for _, t := range s {
		if place < 0 {
			break
		}
		draws := make([]float64, len(t.rows))
		for i, row := range t.rows {
			draws[i] = row[place]
		}
		out = append(out, draws)
	}
	return out
}

func (s sampled) named(name string) [][]float64 { return s.column(slices.Index(s[0].names, name)) }

// bracketed returns a[1,2] for a.1.2.
func bracketed(name string) string {
	if variable, index, ok := strings.Cut(name, "."); ok {
		return variable + "[" + strings.ReplaceAll(index, ".", ",") + "]"
	}
	return name
}

// options returns the values of flags by their first letters, and the other words. A value may follow its flag as a word of its own.
func options(args []string) (flags map[byte]string, others []string) {
	flags = map[byte]string{}
	for i := 0; i < len(args); i++ {
		name, value, _ := strings.Cut(strings.TrimLeft(args[i], "-"), "=")
		if !strings.HasPrefix(args[i], "-") || name == "" {
			others = append(others, args[i])
			continue
		}
		if value = strings.TrimSpace(value); value == "" && i+1 < len(args) {
			i++
			value = args[i]
		}
		flags[name[0]] = strings.TrimSpace(flags[name[0]] + " " + value)
	}
	return flags, others
}

// stansummary prints a table of the columns of some chains' files, and writes it with --csv_filename.
func (c *call) stansummary(args []string) error {
	flags, paths := options(args)
	header, digits := []string{"Mean", "MCSE", "StdDev", "MAD"}, 2
	var probabilities []float64
	if flags['p'] == "" {
		flags['p'] = "5,50,95"
	}
	for word := range strings.SplitSeq(flags['p'], ",") {
		p, err := strconv.ParseFloat(strings.TrimSpace(word), 64)
		if err != nil || !(p >= 0 && p <= 100) {
			return fmt.Errorf("--percentiles %s: want numbers from 0 to 100, with commas between them", flags['p'])
		}
		header, probabilities = append(header, number(p, 6)+"%"), append(probabilities, p/100)
	}
	header = append(header, "ESS_bulk", "ESS_tail", "ESS_bulk/s", "R_hat")
	fileDigits := 6
	if n, err := strconv.Atoi(flags['s']); err == nil && n > 0 {
		digits, fileDigits = n, n
	}
	all, err := readSampled(paths)
	if err != nil {
		return err
	}
	c.say("Inference for Stan model: %s\n%d chains: each with %d iterations saved.\n\n", all[0].settings["model"], len(all), len(all[0].rows))
	w := tabwriter.NewWriter(c.out, 0, 0, 2, ' ', tabwriter.AlignRight)
	_, _ = fmt.Fprintf(w, "\t%s\t\n", strings.Join(header, "\t"))
	var file strings.Builder
	file.WriteString("name," + strings.Join(header, ",") + "\n")
	for _, place := range all.byRows() {
		name := bracketed(all[0].names[place])
		if variable, _, _ := strings.Cut(name, "["); flags['i'] != "" && !slices.ContainsFunc(strings.Fields(flags['i']), func(w string) bool { return w == name || w == variable }) {
			continue
		}
		var shown, cells []string
		for i, x := range all.summary(place, probabilities) {
			cells, shown = append(cells, number(x, fileDigits)), append(shown, readable(x, digits+2*(i/(len(header)-1))))
		}
		fmt.Fprintf(&file, "%q,%s\n", name, strings.Join(cells, ","))
		_, _ = fmt.Fprintf(w, "%s\t%s\t\n", name, strings.Join(shown, "\t"))
	}
	if err := w.Flush(); err != nil || flags['c'] == "" {
		return err
	}
	return os.WriteFile(flags['c'], []byte(file.String()), 0o644)
}

// readable writes a number in so many digits, and large ones whole.
func readable(x float64, digits int) string {
	if size := math.Abs(x); size >= math.Pow10(digits-1) && size < 1e9 {
		return strconv.FormatFloat(x, 'f', 0, 64)
	}
	return number(x, digits)
}

// byRows returns the places of the columns, those of each variable with the last index running fastest.
func (s sampled) byRows() []int {
	keys, places, first := make([][]int, len(s[0].names)), make([]int, len(s[0].names)), map[string]int{}
	for i, name := range s[0].names {
		parts := strings.Split(name, ".")
		if _, ok := first[parts[0]]; !ok {
			first[parts[0]] = i
		}
		keys[i], places[i] = []int{first[parts[0]]}, i
		for _, index := range parts[1:] {
			n, _ := strconv.Atoi(index)
			keys[i] = append(keys[i], n)
		}
	}
	slices.SortStableFunc(places, func(a, b int) int { return slices.Compare(keys[a], keys[b]) })
	return places
}

// summary returns the numbers of a column's row.
func (s sampled) summary(place int, probabilities []float64) []float64 {
	draws, seconds := s.column(place), 0.0
	for _, t := range s {
		seconds += t.seconds
	}
	x := diag.Summarise(draws, 0.9)
	apart := slices.Concat(draws...)
	for i := range apart {
		apart[i] = math.Abs(apart[i] - x.Median)
	}
	const normalMAD = 1.4826
	out := []float64{x.Mean, x.MCSEMean, x.SD, normalMAD * diag.Quantile([][]float64{apart}, 0.5)}
	for _, p := range probabilities {
		out = append(out, diag.Quantile(draws, p))
	}
	return append(out, x.ESSBulk, x.ESSTail, x.ESSBulk/seconds, splitRHat(draws))
}

// splitRHat is R-hat, of a single chain that of its halves.
func splitRHat(draws [][]float64) float64 {
	if n := len(draws[0]) / 2; len(draws) == 1 {
		draws = [][]float64{draws[0][:n], draws[0][n : 2*n]}
	}
	return diag.RHat(draws)
}

// diagnose says what is wrong with the draws of some chains' files, in the words that people search CmdStan's output for.
func (c *call) diagnose(paths []string) error {
	all, err := readSampled(paths)
	if err != nil {
		return err
	}
	total, problems := len(all)*len(all[0].rows), 0
	verdict := func(bad bool, wrong, right string) {
		if bad {
			problems, right = problems+1, wrong
		}
		c.say("%s\n\n", right)
	}
	count := func(name string, least float64) (n int, share string) {
		n = len(slices.DeleteFunc(slices.Concat(all.named(name)...), func(x float64) bool { return x < least }))
		return n, fmt.Sprintf("%d of %d (%.2f%%) transitions", n, total, 100*float64(n)/float64(total))
	}
	if energies := all.named("energy__"); energies != nil {
		depth := all[0].int("max_depth")
		n, share := count("treedepth__", float64(depth))
		c.say("Checking sampler transitions treedepth.\n")
		verdict(n > 0, fmt.Sprintf("%s hit the maximum treedepth limit of %d, or 2^%[2]d leapfrog steps.\nThat is slow, not wrong: try a higher limit.", share, depth),
			"Treedepth satisfactory for all transitions.")
		n, share = count("divergent__", 1)
		c.say("Checking sampler transitions for divergences.\n")
		verdict(n > 0, share+" ended with a divergence.\n"+all.divergencePlace()+"The draws may miss a part of the posterior: try an adapt delta closer to 1, or reparameterize.", "No divergent transitions found.")
		least := slices.Min(diag.EBFMI(energies))
		c.say("Checking E-BFMI - sampler transitions HMC potential energy.\n")
		verdict(least < diag.MinEBFMI, fmt.Sprintf("The E-BFMI, %.2f, is below the nominal threshold of %.2f: chains reach the tails slowly. Try to reparameterize.", least, diag.MinEBFMI), "E-BFMI satisfactory.")
	}
	var few, apart []string
	for place, name := range all[0].names {
		if strings.HasSuffix(name, "__") {
			continue
		}
		draws := all.column(place)
		if min(diag.ESSBulk(draws), diag.ESSTail(draws)) < 0.001*float64(total) {
			few = append(few, bracketed(name))
		}
		if splitRHat(draws) > 1.01 {
			apart = append(apart, bracketed(name))
		}
	}
	verdict(few != nil, "The following parameters had fewer than 0.001 effective draws per transition:\n  "+strings.Join(few, ", "),
		"Rank-normalized split effective sample size satisfactory for all parameters.")
	verdict(apart != nil, "The following parameters had rank-normalized split R-hat greater than 1.01:\n  "+strings.Join(apart, ", ")+"\nChains disagree: draw more, or give the parameters priors.",
		"Rank-normalized split R-hat values satisfactory for all parameters.")
	verdict(problems > 0, "Processing complete.", "Processing complete, no problems detected.")
	return nil
}
