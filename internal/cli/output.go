package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// defaultProb is the probability of intervals, as in NumPyro's summary: 5 % to 95 %.
const defaultProb = 0.9

// display shows the progress of a run. stage and update may be nil.
type display struct {
	begin  func(title string)
	note   func(line string)
	stage  func(text string, took time.Duration) // reports slow steps before sampling
	update func(progress.Run)
	// figures enables live R-hat and ESS, which are not worth their cost in a log.
	figures bool
}

// display returns the progress display: a live table if Err is a terminal, plain lines otherwise, and nothing with
// --quiet. --json suppresses the plain lines too.
func (c *command) display(o outputFlags) display {
	file, ok := c.Err.(*os.File)
	switch {
	case o.quiet:
	case o.progress == progressJSON:
		return display{c.events().Begin, c.note, c.events().Stage, c.events().Update, true}
	case ok && terminal(file) && screen.TakesEscapes(file):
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
	case c.jsonLog != nil:
		c.jsonLog.Info(line)
		return
	case c.eventWriter != nil || jsonMessages():
		c.events().Note(line)
		return
	case c.live != nil:
		c.live.Note(line)
		return
	}
	_ = say(c.Err, line+"\n")
}

// say writes text, wrapped if w is a terminal.
func say(w io.Writer, text string) error {
	if columns := lineLength(w); columns > 0 {
		text = screen.Hang(text, columns)
	}
	_, err := io.WriteString(w, text)
	return err
}

// events returns the JSON event writer. From the first call, notes are written as events too.
func (c *command) events() *events {
	if c.eventWriter == nil {
		c.eventWriter = &events{w: c.Err}
	}
	return c.eventWriter
}

// busy shows a slow task until end is called. A parent program shows its own message, unless it reads events.
func (c *command) busy(o outputFlags, text string) (end func()) {
	return c.busyFunc(o, func() string { return text })
}

// busyFunc is busy for a text that changes below its first line.
func (c *command) busyFunc(o outputFlags, text func() string) (end func()) {
	if os.Getenv(untilEOFVariable) != "" && o.progress != progressJSON {
		return func() {}
	}
	return local.StageOf(c.display(o).stage, text)
}

// busyContext is busy for a task that reports its progress to the returned context with chain.Advance.
func (c *command) busyContext(ctx context.Context, text string) (told context.Context, end func()) {
	ctx, share := chain.WithProgress(ctx)
	return ctx, c.busyFunc(outputFlags{}, func() string {
		if done := share(); done > 0 {
			return fmt.Sprintf("%s\n%.0f %% done", text, math.Floor(100*done))
		}
		return text
	})
}

// notes returns the receiver of notices about a run, which is nil with --quiet.
func (c *command) notes(o outputFlags) func(line string) {
	if o.quiet {
		return nil
	}
	if o.progress == progressJSON {
		return c.events().Note
	}
	return c.note
}

// terminalSize returns a function that reports a terminal's current size, or 0 if that is unknown.
func terminalSize(file *os.File) func() (columns, rows int) {
	return func() (columns, rows int) {
		columns, rows, err := term.GetSize(int(file.Fd()))
		if err != nil {
			return 0, 0
		}
		return columns, rows
	}
}

// summaryOptions says how to print the summary of a run.
type summaryOptions struct {
	prob float64 // of the intervals
	outputFlags
	hpdi     bool   // include highest posterior density intervals in the JSON
	showHPDI bool   // show them in the table, instead of quantiles
	run      string // the run's name, if that is not its directory
	to       string // spreadsheet to write; "" prints a table
	more     int    // lines that follow the summary on the screen
	view     summary.View
	endsRun  bool // this command has sampled, so the summary's time counts as the run's
}

// report prints the summary of a run.
func (c *command) report(d results.Draws, dir string, how summaryOptions) error {
	defer concurrent.Stage("summary")()
	began := time.Now()
	end := c.busy(how.outputFlags, "summarising the draws")
	run := c.host("summary").Wrap(d, modeldata.Model{})
	run.Dir = cmp.Or(run.Dir, dir)
	c.fitView(&how)
	summarise := run.Screen
	switch {
	case how.json:
		summarise = run.SummariseFully
	case how.to != "" || how.view.NeedsAll():
		summarise = run.Summarise
	}
	s, err := summarise(how.prob)
	if err == nil {
		err = summary.Explain(s, d, func() summary.Data { return summary.StoredData(run.Inputs) })
	}
	end()
	if err != nil {
		return err
	}
	s.StoreVerdict(d)
	if how.endsRun {
		took := time.Since(began)
		s.CountTime(took)
		results.StoreSummaryTime(d, took)
	}
	c.outcome = strings.Join(append([]string{summary.About(s) + ", in " + cmp.Or(how.run, dir) + ": " + progress.VerdictText(s.Verdict())}, summary.Notes(s)...), "\n")
	if err := c.printSummary(s, d, dir, how); err != nil || !how.requireConvergence {
		return err
	}
	return checkConvergence(s.Verdict())
}

// fitView fits the table to the output. A file or a pipe gets all rows. The null device gets a screenful, since nobody reads
// the others.
func (c *command) fitView(how *summaryOptions) {
	v := &how.view
	v.Columns, v.Rows, v.File = 0, 0, true
	switch file, ok := c.Out.(*os.File); {
	case ok && terminal(file):
		v.Columns, v.Rows = terminalSize(file)()
		v.Rows, v.File = max(0, v.Rows-how.more), false
	case ok && how.to == "" && isNullDevice(file):
		v.File = false
	}
}

func isNullDevice(file *os.File) bool {
	info, err := file.Stat()
	null, nullErr := os.Stat(os.DevNull)
	return err == nil && nullErr == nil && info.Mode()&os.ModeCharDevice != 0 && os.SameFile(info, null)
}

// printSummary writes a summary as JSON, a table or a file.
func (c *command) printSummary(s *results.Summary, d results.Draws, dir string, how summaryOptions) error {
	if how.json {
		s.HPDI = how.hpdi
		summary.Annotate(s, c.vocabulary())
		text, err := s.MarshalJSON() // json.Marshal would scan and copy it, which may be hundreds of megabytes
		if err == nil {
			_, err = c.Out.Write(append(text, '\n'))
		}
		return err
	}
	s.HPDI = how.showHPDI
	again := c.call() + " summary "
	if !how.latest {
		again += cmp.Or(how.run, dir) + " "
	}
	how.view.More = again + "--all"
	switch {
	case how.view.File:
	case !d.Run().Schema.SampleStats: // no chains, so no R-hat
		how.view.More += " (or --sites NAME)"
	default:
		how.view.More += " (or --sites NAME, --sort r_hat)"
	}
	how.view.State, how.view.Place = displayState(d, dir), dir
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

// displayState returns the state to show for an unfinished run, or else the kind of its draws.
func displayState(d results.Draws, place string) string {
	run := d.Run()
	live, ok := d.(interface{ Live() bool })
	switch {
	case run.State == store.Running && run.Cluster != "":
		return "still running"
	case objectstore.IsURL(place) && isCheckpoint(run):
		return stateCheckpoint
	case run.State == store.Running && ok && !live.Live():
		return "killed"
	case run.State == store.Interrupted && run.StoppedAfter != "":
		return "stopped after " + run.StoppedAfter
	case run.State != store.Done:
		return string(run.State)
	}
	return string(fitted.KindOf(run))
}
