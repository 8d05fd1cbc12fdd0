package summary

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/pkg/model"
)

// View selects the part of a summary that is shown, and the layout.
type View struct {
	Columns, Rows int      // terminal size; 0 means the standard size
	Sites         []string // sites or elements to show; none: all
	Sort          string   // one of Orders; "": Worst
	All           bool     // show all rows, including structural constants
	File          bool     // the output is not a terminal: truncate neither names nor rows
	More          string   // the command that shows omitted rows
	State         string   // the state of an unfinished run
	Place         string   // the run's directory; "" also omits timings, so that equal draws give equal output

	Interface Interface // whose options the warnings name
}

// NeedsAll reports whether a table of the view depends on the figures of all parameters, because it shows them or sorts by
// them. Otherwise a results.Screened summary gives the same table.
func (v *View) NeedsAll() bool {
	byDiagnostic := slices.ContainsFunc(sortOrders(), func(o sortOrder) bool { return o.name == v.Sort && o.ranked })
	return byDiagnostic || (len(v.Sites) == 0 && (v.All || v.File))
}

// Table writes a summary that fits one screen: notes, the parameters, warnings, and a line about the run.
func Table(w io.Writer, s *results.Summary, v View) error {
	columns := cmp.Or(v.Columns, screen.Columns)
	var above, below []string
	for _, note := range dataNotes(s) {
		above = append(above, screen.Wrap(note, columns)...)
	}
	above = append(above, "")
	if s.Draws == 0 {
		below = append(below, "No summary yet: some chains have no stored draws.")
	} else if advice := withHelp(v.Interface.warnings(s)); len(advice) > 0 {
		below = append(below, "")
		for _, sentence := range advice {
			below = append(below, screen.Wrap(sentence, columns)...)
		}
	}
	below = append(below, "")
	if size := s.Run.Table; size != nil && s.Run.Schema.SampleStats {
		below = append(below, fmt.Sprintf("Data: %s in %s.", Count(size.Rows, "row"), Count(size.Files, "file")))
	}
	if line := Coding(s.Run); line != "" {
		below = append(below, screen.Wrap(line, columns)...)
	}
	if line := lossLine(s.Fit); line != "" {
		below = append(below, screen.Cut(line, columns))
	}
	if parts := timeParts(s.Run); parts != nil && v.Place != "" {
		below = append(below, screen.Fill(parts, columns)...)
	}
	below = append(below, screen.Fill(about(s, &v), columns)...)
	var rows selection
	if s.Draws > 0 {
		const others = 2 // the header and the prompt
		most := selection{left: len(s.Parameters), constant: len(s.Parameters)}
		room := cmp.Or(v.Rows, screen.Rows) - len(above) - len(below) - others - len(screen.Wrap(most.omitted(v.More), columns))
		var err error
		if rows, err = selectRows(s, &v, max(minRows, room)); err != nil {
			return err
		}
		if err := s.Describe(rows.rows); err != nil {
			return err
		}
		if more := rows.omitted(v.More); more != "" {
			below = append(screen.Wrap(more, columns), below...)
		}
	}
	out := bufio.NewWriterSize(w, 64<<10)
	fmt.Fprintln(out, strings.Join(above, "\n"))
	if s.Draws > 0 {
		writeRows(out, s, rows.rows, columns, v.File)
	}
	fmt.Fprintln(out, strings.Join(below, "\n"))
	return out.Flush()
}

// Notes returns the notes and then the warnings of a run.
func Notes(s *results.Summary) []string {
	all := dataNotes(s)
	if s.Draws > 0 {
		all = append(all, Advice(s)...)
	}
	return all
}

// Annotate stores the notes and the warnings in s, for its JSON. The warnings get their fields.
func Annotate(s *results.Summary, v message.Vocabulary) {
	if s.Advice = Notes(s); s.Draws == 0 {
		return
	}
	s.Warnings = warningsWithFields(s, v)
	s.AllClear = allClear(s)
}

// warningsWithFields returns Warnings with their Parts.
func warningsWithFields(s *results.Summary, v message.Vocabulary) []message.Warning {
	all := Warnings(s)
	marked := *s
	marked.Style = message.Marked
	for i, m := range Warnings(&marked) {
		w := &all[i]
		w.Parts = v.Decode(w.Kind, w.Text, m.Text).Parts
	}
	return all
}

// allClear returns the entries of s.Advice that report no problem.
func allClear(s *results.Summary) []string {
	all := mixedModeNotes(s)
	if s.Jumps != nil {
		all = append(all, sampledModesNote(s))
	}
	if s.Fit != nil {
		if verdict, trusted := accuracyVerdict(s); trusted {
			all = append(all, verdict)
		}
	}
	return slices.DeleteFunc(all, func(text string) bool { return !slices.Contains(s.Advice, text) })
}

// NotesWithHelp is Notes for people: after any warnings, it names the command that explains them.
func NotesWithHelp(s *results.Summary) []string {
	if s.Draws == 0 {
		return dataNotes(s)
	}
	return append(dataNotes(s), AdviceWithHelp(s)...)
}

// AdviceWithHelp is Advice for people: after any warnings, it names the command that explains them.
func AdviceWithHelp(s *results.Summary) []string { return withHelp(Warnings(s)) }

func withHelp(warnings []message.Warning) []string {
	if len(warnings) == 0 {
		return nil
	}
	return append(texts(warnings), message.HelpLine(warnings...))
}

// dataNotes returns the notes on the draws and the data that were summarised.
func dataNotes(s *results.Summary) (all []string) {
	if s.Notice != "" {
		all = append(all, "Note: "+s.Notice+".")
	}
	if dropped := DroppedRows(s); dropped != "" {
		all = append(all, "Note: "+dropped)
	}
	if unchecked := UncheckedPriors(s); unchecked != "" {
		all = append(all, "Note: "+unchecked)
	}
	if s.Run.Schema.SampleStats {
		for _, note := range s.Run.EmptyCells {
			all = append(all, "Note: "+note+".")
		}
		for _, w := range s.Run.Weights {
			all = append(all, "Note: "+model.Weights(w).Notes()[0]+".")
		}
	}
	return append(all, modeNotes(s)...)
}

// Check returns an error if the view names a site that s lacks.
func (v *View) Check(s *results.Summary) error {
	_, err := Named(s, v.Sites)
	return err
}

// minRows is the number of parameters that are shown however many warnings there are.
const minRows = 5

// about returns the parts of the summary's last line.
func about(s *results.Summary, v *View) []string {
	run := s.Run
	parts := []string{fmt.Sprintf("%s: %s × %s", run.Model, Count(run.Settings.Chains, "chain"), Count(s.Draws, "draw"))}
	if s.Fit != nil {
		if parts = aboutFit(s); run.Seconds.Total > 0 && v.Place != "" {
			parts = append(parts, fmt.Sprintf("%.2f s", run.Seconds.Total))
		}
	} else if run.Schema.SampleStats {
		parts = append(parts, fmt.Sprintf("seed %d", run.Seed))
		if s.Divergences == 0 && s.Draws > 0 { // otherwise a warning reports them
			parts = append(parts, "no divergences")
		}
		if t := float64(run.Seconds.Total); t > 0 && v.Place != "" {
			parts = append(parts, fmt.Sprintf("%.2f s", t))
		}
		if rate := s.ESSRate(); rate > 0 && v.Place != "" {
			parts = append(parts, threeDigits(rate)+" ESS/s")
		}
		if s.KernelNote != "" {
			parts = append(parts, s.KernelNote)
		}
		if s.Lockstep != nil && s.Lockstep.NUTS {
			parts = append(parts, "then handed over to NUTS")
		}
		if c := s.Surrogate; c != nil && !math.IsNaN(c.ParetoK) && !math.IsInf(c.ParetoK, 0) {
			parts = append(parts, fmt.Sprintf("Pareto k %.2f", max(0, c.ParetoK))) // a negative k means bounded weights, which is as good as 0
		}
		if c := s.Subsampling; c != nil && hasNegligibleBias(s) { // otherwise a warning reports it
			parts = append(parts, fmt.Sprintf("subsampling bias up to %.2g sd", max(c.Shift, 0.001)))
		}
		if t := s.Tempering; t != nil && t.Error >= 0 {
			parts = append(parts, logEvidence(t))
		}
		if s.Superchains > 0 {
			parts = append(parts, fmt.Sprintf("nested R-hat of %d superchains", s.Superchains))
		}
		if n := s.Transitions(); n < run.Settings.Warmup && !inLockstep(s) {
			parts = append(parts, "warmup of "+Count(n, "transition"))
		}
	}
	if v.State != "" {
		parts = append(parts, v.State)
	}
	if v.Place != "" {
		parts = append(parts, "in "+v.Place)
	}
	for i := range parts[1:] {
		parts[i] += ","
	}
	return parts
}

// About describes a run in one line.
func About(s *results.Summary) string { return strings.Join(about(s, &View{}), " ") }

// threeDigits formats a positive number with three significant digits and no exponent.
func threeDigits(x float64) string {
	unit := math.Pow(10, float64(magnitude(x)-2))
	return format{decimals: 2 - magnitude(x)}.plain(math.Round(x/unit) * unit)
}
