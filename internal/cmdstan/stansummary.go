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

// chainFiles are the CSV files of several chains, truncated to the same number of draws.
type chainFiles []*stanCSV

func readChainFiles(paths []string) (all chainFiles, err error) {
	if len(paths) == 0 {
		return nil, errors.New("no CSV file is named")
	}
	for _, path := range paths {
		t, err := readStanCSV(path)
		if err != nil {
			return nil, err
		}
		if all = append(all, t); len(t.rows) == 0 || !slices.Equal(t.names, all[0].names) {
			return nil, fmt.Errorf("%s has no draws, or other columns than %s", path, paths[0])
		}
	}
	draws := len(slices.MinFunc(all, func(a, b *stanCSV) int { return len(a.rows) - len(b.rows) }).rows)
	for _, t := range all {
		t.rows = t.rows[:draws]
	}
	return all, nil
}

// column returns the draws of a column, by chain. It returns nil for a negative index.
func (s chainFiles) column(place int) (out [][]float64) {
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

func (s chainFiles) named(name string) [][]float64 { return s.column(slices.Index(s[0].names, name)) }

// bracketed returns a[1,2] for a.1.2.
func bracketed(name string) string {
	if variable, index, ok := strings.Cut(name, "."); ok {
		return variable + "[" + strings.ReplaceAll(index, ".", ",") + "]"
	}
	return name
}

// parseFlags returns the values of the flags, keyed by their first letter, and the remaining arguments. A value may be
// a separate argument.
func parseFlags(args []string) (flags map[byte]string, others []string) {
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

// stansummary prints a summary of each column of the chains' files, and writes it as CSV with --csv_filename.
func (c *invocation) stansummary(args []string) error {
	flags, paths := parseFlags(args)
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
		header, probabilities = append(header, formatNumber(p, 6)+"%"), append(probabilities, p/100)
	}
	header = append(header, "ESS_bulk", "ESS_tail", "ESS_bulk/s", "R_hat")
	fileDigits := 6
	if n, err := strconv.Atoi(flags['s']); err == nil && n > 0 {
		digits, fileDigits = n, n
	}
	all, err := readChainFiles(paths)
	if err != nil {
		return err
	}
	c.printf("Inference for Stan model: %s\n%d chains: each with %d iterations saved.\n\n", all[0].settings["model"], len(all), len(all[0].rows))
	w := tabwriter.NewWriter(c.out, 0, 0, 2, ' ', tabwriter.AlignRight)
	_, _ = fmt.Fprintf(w, "\t%s\t\n", strings.Join(header, "\t"))
	var file strings.Builder
	file.WriteString("name," + strings.Join(header, ",") + "\n")
	for _, place := range all.rowMajorOrder() {
		name := bracketed(all[0].names[place])
		if variable, _, _ := strings.Cut(name, "["); flags['i'] != "" && !slices.ContainsFunc(strings.Fields(flags['i']), func(w string) bool { return w == name || w == variable }) {
			continue
		}
		var shown, cells []string
		for i, x := range all.summary(place, probabilities) {
			cells, shown = append(cells, formatNumber(x, fileDigits)), append(shown, readable(x, digits+2*(i/(len(header)-1))))
		}
		fmt.Fprintf(&file, "%q,%s\n", name, strings.Join(cells, ","))
		_, _ = fmt.Fprintf(w, "%s\t%s\t\n", name, strings.Join(shown, "\t"))
	}
	if err := w.Flush(); err != nil || flags['c'] == "" {
		return err
	}
	return os.WriteFile(flags['c'], []byte(file.String()), 0o644)
}

// readable formats a number to the given significant digits, but a large one as a whole integer.
func readable(x float64, digits int) string {
	if size := math.Abs(x); size >= math.Pow10(digits-1) && size < 1e9 {
		return strconv.FormatFloat(x, 'f', 0, 64)
	}
	return formatNumber(x, digits)
}

// rowMajorOrder returns the indices of the columns, ordered so that each variable's last index varies fastest.
func (s chainFiles) rowMajorOrder() []int {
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

// summary returns the summary statistics of a column.
func (s chainFiles) summary(place int, probabilities []float64) []float64 {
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

// splitRHat returns R-hat. For a single chain, it compares the two halves.
func splitRHat(draws [][]float64) float64 {
	if n := len(draws[0]) / 2; len(draws) == 1 {
		draws = [][]float64{draws[0][:n], draws[0][n : 2*n]}
	}
	return diag.RHat(draws)
}
