// Package progress displays a run's progress. Live redraws a table in place on a terminal, and Lines writes plain lines
// for logs. Both render the same Run: the state, the verdict, the workers, and recent divergences.
package progress

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Live is a table on a terminal, redrawn in place at each event.
type Live struct {
	w    io.Writer
	size func() (columns, rows int)

	mu    sync.Mutex // guards what follows
	drawn int        // lines on the screen
}

// NewLive returns a table on w. size returns the terminal's size, which may change; 0 where it is unknown.
func NewLive(w io.Writer, size func() (columns, rows int)) *Live { return &Live{w: w, size: size} }

// Update redraws the table. The last one stays on the screen.
func (l *Live) Update(r Run) {
	l.draw(func(columns, rows int) []string { return Render(r, columns, rows) })
	if r.Status.State.Ended() && r.Checking == 0 {
		l.keep()
	}
}

// Note writes a permanent line above the table.
func (l *Live) Note(line string) {
	l.draw(func(columns, _ int) []string {
		return strings.Split(strings.TrimSuffix(screen.Hang(line, columns), "\n"), "\n")
	})
	l.keep()
}

// keep makes the current output permanent: the next draw starts below it.
func (l *Live) keep() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.drawn = 0
}

// Stage shows a preparation step, such as compiling, and its duration. An empty text clears it.
func (l *Live) Stage(text string, took time.Duration) {
	l.draw(func(columns, _ int) (lines []string) {
		if text == "" {
			return nil
		}
		what, hint, _ := strings.Cut(text, "\n")
		for _, line := range []string{what + ": " + phrase.Duration(took), hint} {
			if line != "" {
				lines = append(lines, screen.Cut(line, columns-1))
			}
		}
		return lines
	})
}

// draw replaces the previous output with the lines that render returns.
func (l *Live) draw(render func(columns, rows int) []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	columns, rows := l.size()
	if columns <= 0 || rows <= 0 {
		columns, rows = screen.Columns, screen.Rows
	}
	lines := render(columns, rows-1)
	var b strings.Builder
	if l.drawn > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", l.drawn) // up
	}
	for _, line := range lines {
		b.WriteString("\r" + line + "\x1b[K\n") // clear to the end of the line
	}
	b.WriteString("\x1b[J") // clear what a longer table left below
	l.drawn = len(lines)
	// A closed terminal must not end the run.
	_, _ = io.WriteString(l.w, b.String())
}

// Lines writes plain lines, for logs: when the state of a run changes, and every few seconds between.
type Lines struct {
	w io.Writer

	mu      sync.Mutex // guards what follows
	begun   bool
	state   transport.RunState
	last    float64          // seconds of the run
	notice  string           // the last notice
	reasons []verdict.Reason // those that have been explained
	waiting bool             // a line has said that the run is being checked
	stage   string           // first line of the last stage that was written
	hint    string           // its second line
	written time.Duration    // when it was written, since the stage began
}

// NewLines returns the plain display on w.
func NewLines(w io.Writer) *Lines { return &Lines{w: w} }

// lineEvery is the time between two plain lines.
const lineEvery = 5 * time.Second

// stageEvery is the time between two lines about the same preparation step.
const stageEvery = 4 * lineEvery

// Stage reports a preparation step once it has taken lineEvery, and then every stageEvery. A step that is announced
// with a duration of 0 is known to be slow, and is reported at once.
func (l *Lines) Stage(text string, took time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	what, hint, _ := strings.Cut(text, "\n")
	switch {
	case text == "" || (took > 0 && took < lineEvery):
	case what != l.stage:
		l.stage, l.hint, l.written = what, hint, took
		_, _ = fmt.Fprintln(l.w, text)
	case took-l.written >= stageEvery:
		line := what + ": " + phrase.Duration(took)
		if hint != l.hint {
			line += ", " + hint
		}
		l.hint, l.written = hint, took
		_, _ = fmt.Fprintln(l.w, line)
	}
}

// Update writes a line if one is due.
func (l *Lines) Update(r Run) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := r.Status
	news, reasons := s.Notice != "" && s.Notice != l.notice, l.newReasons(&r)
	due := !l.begun || s.State != l.state || news || len(reasons) > 0 || s.Seconds-l.last >= lineEvery.Seconds()
	if r.Checking > 0 { // the last line follows, usually at once
		if r.Checking >= lineEvery && !l.waiting {
			l.waiting = true
			_, _ = fmt.Fprintln(l.w, Line(r))
		}
		return
	}
	if !s.State.Ended() && (r.brief() || !due) {
		return
	}
	l.begun, l.state, l.last, l.notice = true, s.State, s.Seconds, s.Notice
	_, _ = fmt.Fprintln(l.w, Line(r))
	for _, reason := range reasons {
		_, _ = fmt.Fprintln(l.w, Explain(reason))
	}
	l.reasons = append(l.reasons, reasons...)
	if news {
		_, _ = fmt.Fprintln(l.w, s.Notice)
	}
	if s.State.Ended() && !r.brief() {
		for _, line := range slices.Concat(divergenceRows(s), suspectRows(s), lateRows(s)) {
			_, _ = fmt.Fprintln(l.w, line)
		}
	}
}

// newReasons returns the reasons to explain: each kind once while the run is active, and at its end what has changed.
func (l *Lines) newReasons(r *Run) []verdict.Reason {
	if r.brief() {
		return nil
	}
	return slices.DeleteFunc(shownReasons(r.Status), func(x verdict.Reason) bool {
		if r.Status.State.Ended() {
			return slices.Contains(l.reasons, x)
		}
		return slices.ContainsFunc(l.reasons, func(said verdict.Reason) bool { return said.Kind == x.Kind })
	})
}
