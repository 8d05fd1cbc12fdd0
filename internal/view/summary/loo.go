package summary

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/pkg/diag"
)

// What is shown of estimates of predictions.
const (
	mostBad         = 10 // observations that a model predicts badly
	nameRoom        = 20 // of a run in a comparison: all else leaves so much of 80 columns
	observationRoom = 45 // likewise of an observation
	clear           = 2  // standard errors from which on a difference is one
	small           = 4  // a difference of so little matters to nobody: Sivula, Magnusson and Vehtari (2020), arXiv 2008.10296

	fullGoodK   = 0.7  // up to which a pareto_k is good with enoughDraws
	enoughDraws = 2200 // see diag.Predictive.GoodK
	leastDraws  = 100
	leastGoodK  = 0.5 // that of leastDraws
)

// weightsNote says what is left out of weighted observations.
const weightsNote = "Note: the observations have weights, and each row is left out with its whole weight. If these are " +
	"frequency weights, that leaves out all observations of the row at once: elpd_loo is too low, and its se and " +
	"pareto_k too high. To leave out one at a time, repeat the rows instead of weighting them."

// Estimate writes how well a model predicts its observations, those first for which that is not known well. place is where the run is, if it
// has a directory.
func Estimate(w io.Writer, e *loo.Estimate, place string) error {
	var b strings.Builder
	about := fmt.Sprintf("%s of %s, %s", Count(len(e.Elements), "observation"), e.Site.Name, Count(e.Draws, "draw"))
	if place != "" {
		about += ", in " + screen.Printable(place)
	}
	wrap(&b, about)
	b.WriteByte('\n')
	align(&b, [][]string{
		{"", "estimate", "se"},
		{"elpd_loo", two(e.LOO.ELPD), two(e.LOO.SE)}, {"p_loo", two(e.LOO.EffectiveParameters), ""},
		{"elpd_waic", two(e.WAIC.ELPD), two(e.WAIC.SE)}, {"p_waic", two(e.WAIC.EffectiveParameters), ""},
	})
	b.WriteByte('\n')
	if e.Weighted {
		wrap(&b, weightsNote)
		b.WriteByte('\n')
	}
	if hopeless := unfit(e); hopeless != "" {
		wrapWarning(&b, hopeless)
		_, err := io.WriteString(w, b.String())
		return err
	}
	bad, names, k := e.Bad(), screen.Names(e.Labels(), observationRoom), e.LOO.ParetoK
	if len(bad) == 0 {
		largest := 0
		for i := range k {
			if k[i] > k[largest] {
				largest = i
			}
		}
		wrap(&b, fmt.Sprintf("Every pareto_k is below %.2g (%s has the largest, %s): elpd_loo is reliable.", e.LOO.GoodK, names[largest], two(k[largest])))
		_, err := io.WriteString(w, b.String())
		return err
	}
	rows := [][]string{{"", "pareto_k", "elpd_loo"}}
	scalar := len(e.Observed) == e.Site.Size() && !math.IsNaN(e.Observed[e.Elements[bad[0]]])
	if scalar {
		rows[0] = append(rows[0], "observed")
	}
	for _, i := range bad[:min(len(bad), mostBad)] {
		row := []string{names[i], two(k[i]), two(e.LOO.Pointwise[i])}
		if scalar {
			row = append(row, strconv.FormatFloat(e.Observed[e.Elements[i]], 'g', 6, 64))
		}
		rows = append(rows, row)
	}
	align(&b, rows)
	if more := len(bad) - mostBad; more > 0 {
		fmt.Fprintf(&b, "… and %d more, listed by --json\n", more)
	}
	b.WriteByte('\n')
	wrapWarning(&b, badObservations(e, len(bad)))
	_, err := io.WriteString(w, b.String())
	return err
}

// unfit says why an estimate can't be relied on, whatever its observations; "" where it may be.
func unfit(e *loo.Estimate) string {
	switch {
	case e.LOO.GoodK < leastGoodK:
		return fmt.Sprintf("Too few draws for a reliable elpd_loo: %d; use at least %d, preferably %d.", e.Draws, leastDraws, enoughDraws)
	case len(e.Elements) == 1:
		return fmt.Sprintf("%s is a single observation: there are no others to predict it from, so elpd_loo is not meaningful.", e.Site.Name)
	case e.Guide != "":
		return fmt.Sprintf("The draws are from the guide %s, so elpd_loo is only as accurate as that approximation: drey summary checks it, and drey run samples the posterior. "+
			"pareto_k is above %.2g for %d of %s.", e.Guide, e.LOO.GoodK, len(e.Bad()), Count(len(e.Elements), "observation"))
	}
	return ""
}

// badObservations says what to do about observations whose pareto_k is too large.
func badObservations(e *loo.Estimate, bad int) string {
	have, them, right := "have", "them", "Are the values"
	if bad == 1 {
		have, them, right = "has", "it", "Is the value"
	}
	out := fmt.Sprintf("%d of %s %s a pareto_k above %.2g: elpd_loo is unreliable there, because removing %s would change the posterior too much. "+
		"%s correct? If so, try a likelihood with heavier tails (StudentT, NegativeBinomial2), or fewer parameters per observation.",
		bad, Count(len(e.Elements), "observation"), have, e.LOO.GoodK, them, right)
	if e.LOO.GoodK < fullGoodK {
		out += fmt.Sprintf(" With %d draws the threshold would be %.1f.", enoughDraws, fullGoodK)
	}
	return out
}

// Comparison writes how the models of some runs compare, the best one first.
func Comparison(w io.Writer, names []string, estimates []*loo.Estimate, compared []diag.Comparison) error {
	order := make([]int, len(names))
	for i, c := range compared {
		order[c.Rank] = i
	}
	short := screen.Names(withoutFolder(names), nameRoom)
	rows, unsure := [][]string{{"", "elpd_loo", "p_loo", "elpd_diff", "dse", "weight", "se", "bad_k"}}, 0
	for _, i := range order {
		e, c, bad := estimates[i], compared[i], len(estimates[i].Bad())
		unsure += bad
		rows = append(rows, []string{
			short[i], two(e.LOO.ELPD), two(e.LOO.EffectiveParameters), two(c.ELPDDiff), two(c.SEDiff), two(c.Weight), two(e.LOO.SE), strconv.Itoa(bad),
		})
	}
	var b strings.Builder
	align(&b, rows)
	b.WriteByte('\n')
	if len(order) > 1 {
		wrap(&b, verdict(screen.Printable(names[order[0]]), screen.Printable(names[order[1]]), compared[order[1]]))
	}
	if slices.ContainsFunc(estimates, func(e *loo.Estimate) bool { return e.Weighted }) {
		wrap(&b, weightsNote)
	}
	if unsure > 0 {
		wrapWarning(&b, "bad_k counts the observations with a high pareto_k, for which elpd_loo is unreliable: drey loo DIR lists them.")
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// withoutFolder leaves out the folders that all paths begin with.
func withoutFolder(paths []string) []string {
	common := paths[0][:strings.LastIndexByte(paths[0], '/')+1]
	for _, path := range paths {
		for !strings.HasPrefix(path, common) {
			common = common[:strings.LastIndexByte(common[:len(common)-1], '/')+1]
		}
	}
	out := make([]string, len(paths))
	for i, path := range paths {
		out[i] = path[len(common):]
	}
	return out
}

// verdict says what the difference between the two best models is worth.
func verdict(best, next string, c diag.Comparison) string {
	switch {
	case math.IsNaN(c.ELPDDiff):
		return "An elpd_loo is NaN: the models can't be compared."
	case c.ELPDDiff < small:
		return fmt.Sprintf("%s and %s predict about equally well: a difference below %d is small.", best, next, small)
	case c.ELPDDiff < clear*c.SEDiff:
		return fmt.Sprintf("Whether %s or %s predicts better is not clear: elpd_diff is less than twice its standard error, dse.", best, next)
	}
	return fmt.Sprintf("%s predicts best: the elpd_diff of %s is %.1f times its standard error, dse.", best, next, c.ELPDDiff/c.SEDiff)
}

// wrap writes a text in lines of a terminal.
func wrap(b *strings.Builder, text string) {
	b.WriteString(strings.Join(screen.Wrap(text, screen.Columns), "\n") + "\n")
}

// wrapWarning writes a warning about PSIS-LOO, and the command that explains it.
func wrapWarning(b *strings.Builder, text string) {
	wrap(b, text)
	wrap(b, message.HelpLine(warn(message.LOO, text)))
}

// two writes a number with two decimals, or fewer where it is large.
func two(x float64) string {
	decimals := 2
	for limit := 1e5; decimals > 0 && math.Abs(x) >= limit; limit *= 10 {
		decimals--
	}
	return strings.ToLower(unsigned(strconv.FormatFloat(x, 'f', decimals, 64)))
}

// align writes rows whose first cells are texts and whose others are numbers, side by side.
func align(b *strings.Builder, rows [][]string) {
	width := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			width[i] = max(width[i], screen.Width(cell))
		}
	}
	for _, row := range rows {
		line := screen.Pad(row[0], width[0])
		for i, cell := range row[1:] {
			line += strings.Repeat(" ", gaps[0]+width[i+1]-screen.Width(cell)) + cell
		}
		b.WriteString(strings.TrimRight(line, " ") + "\n")
	}
}
