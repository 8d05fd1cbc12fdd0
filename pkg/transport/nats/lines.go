package nats

import (
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// lines forwards the server's log to a logger. Most of what the server logs as errors are client errors. Its log is the
// only place where it reports a full disk, using the operating system's message.
type lines struct {
	log  *slog.Logger
	full *atomic.Bool // set when the disk is full
	said *said
}

func newLines(log *slog.Logger, full *atomic.Bool) lines {
	return lines{log, full, &said{next: map[string]silence{}}}
}

func (l lines) Noticef(format string, v ...any) {
	l.log.Debug("nats", "line", fmt.Sprintf(format, v...))
}
func (l lines) Warnf(format string, v ...any) { l.warn(fmt.Sprintf(format, v...)) }

func (l lines) Errorf(format string, v ...any) { l.warn(fmt.Sprintf(format, v...)) }

func (l lines) Fatalf(format string, v ...any) {
	l.log.Error("nats", "line", fmt.Sprintf(format, v...))
}
func (l lines) Debugf(string, ...any) {}
func (l lines) Tracef(string, ...any) {}

func (l lines) warn(line string) {
	if slices.ContainsFunc(fullDisk, func(e syscall.Errno) bool { return strings.Contains(line, e.Error()) }) {
		if l.full.Swap(true) {
			return // log it once: the server repeats it for every message
		}
	}
	if l.said.due(line, time.Now()) {
		l.log.Warn("nats", "line", line)
	}
}

// A server logs an unreachable peer several times a second. Repeated lines are suppressed for a minute, and then with
// exponential backoff.
const (
	firstSilence = time.Minute
	lastSilence  = time.Hour
	mostSaid     = 1000 // distinct lines remembered
)

// attempts matches the counter that varies between repeated lines.
var attempts = regexp.MustCompile(`\(attempt \d+\)`)

// silence is the end and the length of a line's suppression.
type silence struct {
	until time.Time
	time  time.Duration
}

type said struct {
	mu   sync.Mutex // guards the field below
	next map[string]silence
}

// due reports whether a line is to be logged now.
func (s *said) due(line string, now time.Time) bool {
	line = attempts.ReplaceAllString(line, "")
	s.mu.Lock()
	defer s.mu.Unlock()
	last, again := s.next[line]
	if again && now.Before(last.until) {
		return false
	}
	if len(s.next) >= mostSaid {
		clear(s.next)
	}
	pause := firstSilence
	if again && now.Sub(last.until) < lastSilence { // otherwise it is a new incident
		pause = min(2*last.time, lastSilence)
	}
	s.next[line] = silence{now.Add(pause), pause}
	return true
}
