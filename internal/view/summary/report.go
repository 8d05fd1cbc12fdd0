// Package summary writes a run's summary as people read it: the table of parameters, and what to do about a bad run.
package summary

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/screen"
)

// View says which part of a summary is shown, and where.
type View struct {
	Columns, Rows int      // of the terminal; 0: those of a usual one
	Sites         []string // sites or elements to show; none: all
	Sort          string   // one of Orders; "": Worst
	All           bool     // all rows, those of elements that their sites fix, too
	File          bool     // it is read where there is room for all: names are whole, and so is the table
	More          string   // how to see what is left out
	State         string   // of a run that is not done
	Place         string   // where the draws are; "": nothing is said of times either, so that the same draws have the same summary
}

// Table writes a summary that fits a screen: the parameters, a sentence of advice for each thing that is wrong with the run, and what run
// it is.
func Table(w io.Writer, s *results.Summary, v View) error {
	columns := cmp.Or(v.Columns, screen.Columns)
	var above, below []string
	for _, note := range preamble(s) {
		above = append(above, screen.Wrap(note, columns)...)
	}
	above = append(above, "")
	if s.Draws == 0 {
		below = append(below, "No summary yet: some chains have no stored draws.")
	} else if advice := AdviceWithHelp(s); len(advice) > 0 {
		below = append(below, "")
		for _, sentence := range advice {
			below = append(below, screen.Wrap(sentence, columns)...)
		}
	}
	below = append(below, "")
	if line := Coding(s.Run); line != "" {
		below = append(below, screen.Wrap(line, columns)...)
	}
	if line := lossLine(s.Fit); line != "" {
		below = append(below, screen.Cut(line, columns))
	}
	below = append(below, screen.Fill(about(s, &v), columns)...)
	if s.Draws > 0 {
		const others = 2 // the header and the prompt
		most := chosen{left: len(s.Parameters), constant: len(s.Parameters)}
		room := cmp.Or(v.Rows, screen.Rows) - len(above) - len(below) - others - len(screen.Wrap(most.more(v.More), columns))
		rows, err := choose(s, &v, max(fewestRows, room))
		if err != nil {
			return err
		}
		above = append(above, rows.lines(s, columns, v.File)...)
		if more := rows.more(v.More); more != "" {
			above = append(above, screen.Wrap(more, columns)...)
		}
	}
	_, err := fmt.Fprintln(w, strings.Join(append(above, below...), "\n"))
	return err
}

// Notes returns what a summary says beside the parameters, a sentence each: which draws it is of, and what is wrong.
func Notes(s *results.Summary) []string {
	all := preamble(s)
	if s.Draws > 0 {
		all = append(all, Advice(s)...)
	}
	return all
}

// Annotate stores the notes and the warnings in s, for its JSON.
func Annotate(s *results.Summary) {
	if s.Advice = Notes(s); s.Draws > 0 {
		s.Warnings = Warnings(s)
	}
}

// NotesWithHelp is Notes for people: after any warnings, it names the command that explains them.
func NotesWithHelp(s *results.Summary) []string {
	if s.Draws == 0 {
		return preamble(s)
	}
	return append(preamble(s), AdviceWithHelp(s)...)
}

// AdviceWithHelp is Advice for people: after any warnings, it names the command that explains them.
func AdviceWithHelp(s *results.Summary) []string {
	warnings := Warnings(s)
	if len(warnings) == 0 {
		return nil
	}
	return append(texts(warnings), message.HelpLine(warnings...))
}

// preamble returns the notes on which draws and which rows of the data a summary is of.
func preamble(s *results.Summary) (all []string) {
	if s.Notice != "" {
		all = append(all, "Note: "+s.Notice+".")
	}
	if dropped := DroppedRows(s); dropped != "" {
		all = append(all, "Note: "+dropped)
	}
	if s.Run.Schema.SampleStats {
		for _, note := range s.Run.EmptyCells {
			all = append(all, "Note: "+note+".")
		}
	}
	return all
}

// Check says which of the sites that are asked for a summary has not.
func (v *View) Check(s *results.Summary) error {
	_, err := Named(s, v.Sites)
	return err
}

// fewestRows is how many parameters are shown at least, however much there is to say.
const fewestRows = 5

// about says what a run was.
func about(s *results.Summary, v *View) []string {
	run := s.Run
	parts := []string{fmt.Sprintf("%s: %s × %s", run.Model, Count(run.Settings.Chains, "chain"), Count(s.Draws, "draw"))}
	if s.Fit != nil {
		if parts = aboutFit(s); run.Seconds.Total > 0 && v.Place != "" {
			parts = append(parts, fmt.Sprintf("%.2f s", run.Seconds.Total))
		}
	} else if run.Schema.SampleStats {
		parts = append(parts, fmt.Sprintf("seed %d", run.Seed))
		if s.Divergences == 0 && s.Draws > 0 { // else Advice has them
			parts = append(parts, "no divergences")
		}
		if t := float64(run.Seconds.Total); t > 0 && v.Place != "" {
			parts = append(parts, fmt.Sprintf("%.2f s", t))
		}
		if rate := s.ESSRate(); rate > 0 && v.Place != "" {
			parts = append(parts, plainDigits(rate)+" ESS/s")
		}
		if s.KernelNote != "" {
			parts = append(parts, s.KernelNote)
		}
		if c := s.Corrected; c != nil && !math.IsNaN(c.ParetoK) && !math.IsInf(c.ParetoK, 0) {
			parts = append(parts, fmt.Sprintf("Pareto k %.2f", max(0, c.ParetoK))) // below 0 tails are bounded: as good
		}
		if t := s.Tempered; t != nil && t.Error >= 0 {
			parts = append(parts, logEvidence(t))
		}
		if s.Superchains > 0 {
			parts = append(parts, fmt.Sprintf("nested R-hat of %d superchains", s.Superchains))
		}
		if n := s.Transitions(); n < run.Settings.Warmup {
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

// About says in a line what a run was.
func About(s *results.Summary) string { return strings.Join(about(s, &View{}), " ") }

// plainDigits writes a positive number in three digits, without an exponent.
func plainDigits(x float64) string {
	unit := math.Pow(10, float64(order(x)-2))
	return format{decimals: 2 - order(x)}.plain(math.Round(x/unit) * unit)
}
