package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/store"
)

// defaultProb is the probability of intervals, as in NumPyro's summary: 5 % to 95 %.
const defaultProb = 0.9

// display shows the progress of a run; its functions may be nil-like, then it shows nothing.
type display struct {
	begin  func(title string)
	note   func(line string)
	stage  func(text string, took time.Duration) // what is done before the chains begin; nil: not shown
	update func(progress.Run)
	// figures is whether R-hat and effective draws are worth their time: in a log nobody may look at them.
	figures bool
}

// display returns what shows progress: a live table where Err is a terminal, plain lines elsewhere, nothing with --quiet;
// with --json no plain lines either.
func (c *command) display(o outputFlags) display {
	file, ok := c.Err.(*os.File)
	switch {
	case o.quiet:
	case o.progress == progressJSON:
		return display{c.events().Begin, c.note, c.events().Stage, c.events().Update, true}
	case ok && term.IsTerminal(int(file.Fd())) && os.Getenv("TERM") != "dumb":
		if c.live == nil {
			c.live = progress.NewLive(file, terminalSize(file))
		}
		return display{c.note, c.note, c.live.Stage, c.live.Update, true}
	case !o.json:
		lines := progress.NewLines(c.Err)
		return display{c.note, c.note, lines.Stage, lines.Update, false}
	}
	return display{func(string) {}, func(string) {}, nil, nil, false}
}

// note writes a line that is neither a result nor an error.
func (c *command) note(line string) {
	switch {
	case c.told != nil:
		c.told.Note(line)
		return
	case c.live != nil:
		c.live.Note(line)
		return
	}
	_ = say(c.Err, line+"\n")
}

// say writes sentences, broken into lines where w is a terminal.
func say(w io.Writer, text string) error {
	if columns := lineLength(w); columns > 0 {
		text = screen.Hang(text, columns)
	}
	_, err := io.WriteString(w, text)
	return err
}

// events returns what tells programs of a run; from then on all notes are told so.
func (c *command) events() *events {
	if c.told == nil {
		c.told = &events{w: c.Err}
	}
	return c.told
}

// busy shows what is being done, if it takes long, until the function that it returns is called. A program that waits for the command shows
// that itself, unless it reads events.
func (c *command) busy(o outputFlags, text string) (end func()) {
	return c.busyOf(o, func() string { return text })
}

// busyOf is busy with a text that changes below its first line.
func (c *command) busyOf(o outputFlags, text func() string) (end func()) {
	if os.Getenv(untilEOFVariable) != "" && o.progress != progressJSON {
		return func() {}
	}
	return local.StageOf(c.display(o).stage, text)
}

// busyWith is busy with something that tells chain.Advance how far it is, given the context.
func (c *command) busyWith(ctx context.Context, text string) (told context.Context, end func()) {
	ctx, share := chain.WithProgress(ctx)
	return ctx, c.busyOf(outputFlags{}, func() string {
		if done := share(); done > 0 {
			return fmt.Sprintf("%s\n%.0f %% done", text, math.Floor(100*done))
		}
		return text
	})
}

// notes returns what is told of what a run does otherwise than its model says: with --quiet nothing is.
func (c *command) notes(o outputFlags) func(line string) {
	if o.quiet {
		return nil
	}
	if o.progress == progressJSON {
		return c.events().Note
	}
	return c.note
}

// terminalSize returns what tells the size of a terminal, which may change; 0 where it is unknown.
func terminalSize(file *os.File) func() (columns, rows int) {
	return func() (columns, rows int) {
		columns, rows, err := term.GetSize(int(file.Fd()))
		if err != nil {
			return 0, 0
		}
		return columns, rows
	}
}

// reporting says how the summary of a run is printed.
type reporting struct {
	prob float64 // of the intervals
	outputFlags
	hpdi bool   // the object has the intervals of highest density too
	run  string // what it was called, where that is not its directory
	to   string // a file for spreadsheets; "": a table for people is printed
	more int    // lines that follow the summary on the screen
	view summary.View
}

// report prints the summary of a run.
func (c *command) report(d results.Draws, dir string, how reporting) error {
	end := c.busy(how.outputFlags, "summarising the draws")
	s, err := summarised(d, dir, how.prob)
	if err == nil {
		err = summary.Explain(s, d, func() summary.Data { return c.given(here(dir), d.Run()) })
	}
	end()
	if err != nil {
		return err
	}
	c.summed = strings.Join(append([]string{summary.About(s) + ", in " + cmp.Or(how.run, dir)}, summary.Notes(s)...), "\n")
	if how.json {
		s.HPDI = how.hpdi
		summary.Annotate(s)
		text, err := json.Marshal(s)
		if err == nil {
			_, err = fmt.Fprintf(c.Out, "%s\n", text)
		}
		return err
	}
	how.view.Columns, how.view.Rows, how.view.File = 0, 0, true
	if file, ok := c.Out.(*os.File); ok && terminal(file) {
		how.view.Columns, how.view.Rows = terminalSize(file)()
		how.view.File = false
		how.view.Rows = max(0, how.view.Rows-how.more)
	}
	again := c.call() + " summary "
	if !how.latest {
		again += cmp.Or(how.run, dir) + " "
	}
	how.view.More = again + "--all"
	switch {
	case how.view.File:
	case !d.Run().Schema.SampleStats: // no chain, which could be off
		how.view.More += " (or --sites NAME)"
	default:
		how.view.More += " (or --sites NAME, --sort r_hat)"
	}
	how.view.State, how.view.Place = state(d), dir
	if err := how.view.Check(s); err != nil {
		return asUsage(err)
	}
	if how.to == "" {
		return summary.Table(c.Out, s, how.view)
	}
	for _, sentence := range summary.NotesWithHelp(s) {
		c.note(sentence)
	}
	return export.WriteFile(how.to, func(w io.Writer) error { return summary.WriteFile(w, how.fileFormat(), s, how.view) })
}

// mostExplained is the size of data, in bytes, up to which they are searched for what is behind a run that has gone badly.
const mostExplained = 100 << 20

// given returns the data of a run and what its sites observed, or nothing where its directory has not both: a summary needs neither.
func (c *command) given(at place, run *store.Run) summary.Data {
	if info, err := os.Stat(filepath.Join(at.dir, store.DataFile)); err == nil && info.Size() > mostExplained {
		return summary.Data{}
	}
	if _, _, ok := c.textOf(run); !ok && !loo.Kept(run) {
		return summary.Data{}
	}
	note := ""
	observed, columns, err := c.dataOf(at, run, &note)
	if err != nil {
		return summary.Data{}
	}
	return summary.Data{Columns: columns, Observed: observed}
}

// summarised returns the summary of draws, with what was observed beside predictions.
func summarised(d results.Draws, dir string, prob float64) (*results.Summary, error) {
	s, err := results.Summarise(d, prob)
	if err != nil || d.Run().Schema.SampleStats {
		return s, err
	}
	if fitted.Replicates(dir) {
		dir = fitted.ParentDir(dir)
	}
	observed, err := loo.Observed(dir)
	if err != nil {
		return nil, err
	}
	s.SetObserved(observed)
	return s, nil
}

// state says in what state a run is that is not done.
func state(d results.Draws) string {
	run := d.Run()
	live, ok := d.(interface{ Live() bool })
	switch {
	case run.State == store.Running && run.Cluster != "":
		return "still running"
	case run.State == store.Running && ok && !live.Live():
		return "killed"
	case run.State == store.Interrupted && run.StoppedAfter != "":
		return "stopped after " + run.StoppedAfter
	case run.State != store.Done:
		return string(run.State)
	}
	return string(fitted.KindOf(run))
}
