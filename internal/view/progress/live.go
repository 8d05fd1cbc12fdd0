// Package progress shows how a run goes: a table that is redrawn in place on a terminal, plain lines elsewhere.
package progress

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/text/screen"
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
	if r.Status.State.Ended() {
		l.keep()
	}
}

// Note writes a line that stays, above what is redrawn.
func (l *Live) Note(line string) {
	l.draw(func(columns, _ int) []string {
		return strings.Split(strings.TrimSuffix(screen.Hang(line, columns), "\n"), "\n")
	})
	l.keep()
}

// keep leaves what is on the screen there: what is drawn next stands below.
func (l *Live) keep() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.drawn = 0
}

// Stage shows what is done before chains begin, and for how long; without a text it takes that away.
func (l *Live) Stage(text string, took time.Duration) {
	l.draw(func(columns, _ int) (lines []string) {
		if text == "" {
			return nil
		}
		what, hint, _ := strings.Cut(text, "\n")
		for _, line := range []string{what + ": " + short(took), hint} {
			if line != "" {
				lines = append(lines, screen.Cut(line, columns-1))
			}
		}
		return lines
	})
}

// draw writes the lines that render makes for a terminal in the place of those of the last time.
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
	// The run matters more than its display: a terminal that is gone is no reason to end it.
	_, _ = io.WriteString(l.w, b.String())
}

// Lines writes plain lines, for logs: when the state of a run changes, and every few seconds between.
type Lines struct {
	w io.Writer

	mu    sync.Mutex // guards what follows
	begun bool
	state transport.RunState
	last  float64       // seconds of the run
	said  string        // the last notice
	stage string        // that was told, its first line
	hint  string        // what stood below
	told  time.Duration // when it was, from its beginning
}

// NewLines returns the plain display on w.
func NewLines(w io.Writer) *Lines { return &Lines{w: w} }

// lineEvery is the time between two plain lines.
const lineEvery = 5 * time.Second

// stageEvery is the time between two lines about one thing that is done before chains begin.
const stageEvery = 4 * lineEvery

// Stage writes what is done before chains begin, where it takes as long as lines are apart, and from time to time that it goes on.
func (l *Lines) Stage(text string, took time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	what, hint, _ := strings.Cut(text, "\n")
	switch {
	case text == "" || took < lineEvery:
	case what != l.stage:
		l.stage, l.hint, l.told = what, hint, took
		_, _ = fmt.Fprintln(l.w, text)
	case took-l.told >= stageEvery:
		line := what + ": " + short(took)
		if hint != l.hint {
			line += ", " + hint
		}
		l.hint, l.told = hint, took
		_, _ = fmt.Fprintln(l.w, line)
	}
}

// Update writes a line where one is due.
func (l *Lines) Update(r Run) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := r.Status
	news := s.Notice != "" && s.Notice != l.said
	if !s.State.Ended() && (r.brief() || l.begun && s.State == l.state && !news && s.Seconds-l.last < lineEvery.Seconds()) {
		return
	}
	l.begun, l.state, l.last, l.said = true, s.State, s.Seconds, s.Notice
	_, _ = fmt.Fprintln(l.w, Line(r))
	if news {
		_, _ = fmt.Fprintln(l.w, s.Notice)
	}
	if s.State.Ended() && !r.brief() {
		for _, line := range slices.Concat(divergenceRows(s), suspectRows(s), lateRows(s)) {
			_, _ = fmt.Fprintln(l.w, line)
		}
	}
}
