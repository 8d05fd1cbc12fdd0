// Package watchdog interrupts a model's programs when their results are no longer wanted, or when a loop in them seems
// to be endless.
//
// Whether a loop ends is undecidable, so the rule is a time limit. It applies to one execution of one open loop, whose
// number of iterations the program does not fix (cost.Bound). A gradient that is slow for any other reason may take
// as long as it needs. XLA does not say which loop it is in: there the limit applies to a whole call of the engine, if
// the model has an open loop. Unless the call runs on an accelerator, the process must also have used that much CPU time
// during it, so that a busy machine does not make a loop seem endless.
package watchdog

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TimeoutVariable is the environment variable that replaces defaultTimeout. 0 means no limit.
const TimeoutVariable = "DREY_LOOP_TIMEOUT"

const (
	// defaultTimeout is far beyond any gradient that could be sampled: a short run takes 10⁴ of them, or two days.
	defaultTimeout = 20 * time.Second
	// grace is how long an unwanted call may go on, in case it is about to return.
	grace = 300 * time.Millisecond
	// minIterations separates the model's loops that have no place in a source file from those of the sampler, which
	// may enclose many slow gradients but iterate less often.
	minIterations = 10_000
)

// Timeout returns the time after which an open loop counts as endless, or 0 if none does.
func Timeout() (time.Duration, error) {
	text := os.Getenv(TimeoutVariable)
	if text == "" {
		return defaultTimeout, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, fmt.Errorf("%s=%s: want a duration such as 90s or 10m, or 0 for no limit", TimeoutVariable, text)
	}
	return d, nil
}

// Config describes a model to a watchdog, and says what its caller needs.
type Config struct {
	LogDensity, Constrain *tensor.Func
	Files                 []string      // the model's source files, indexed as in cost.SourceLimit
	Timeout               time.Duration // for one execution of an open loop; 0 means none
	// Halted, if not nil, reports whether all calls are unwanted.
	Halted func() bool
	// Patient lets an unwanted call finish unless it takes twice as long as any before it. A slow model then reaches a
	// checkpoint, instead of losing its block.
	Patient bool
	// Abandoned, if not nil, is called when a call that cannot be interrupted is left running. done is closed if it
	// returns. endless says whether the model has a loop that may prevent that.
	Abandoned func(done <-chan struct{}, endless bool)
}

// Watchdog watches the programs of one model. It is safe for concurrent use.
type Watchdog struct {
	cfg     Config
	open    []cost.Bound // the loops to suspect if the engine names none
	unnamed bool         // the model has open loops without a place
	holders atomic.Int32
}

// New returns a watchdog. Calls are wanted only between Hold and its release.
func New(cfg Config) *Watchdog {
	w := &Watchdog{cfg: cfg, open: openLoops(cfg.LogDensity.Body, nil)}
	all := openLoops(cfg.Constrain.Body, slices.Clone(w.open))
	w.unnamed = len(all) > 0
	for _, b := range all[len(w.open):] { // most of the others are the rejection samplers of random number generators
		if inSource(b) {
			w.open = append(w.open, b)
		}
	}
	return w
}

// Hold declares that calls are wanted, until release is called.
func (w *Watchdog) Hold() (release func()) {
	w.holders.Add(1)
	return func() { w.holders.Add(-1) }
}

func (w *Watchdog) unwanted() bool {
	return w.holders.Load() == 0 || w.cfg.Halted != nil && w.cfg.Halted()
}

// openLoops adds the distinct open loops of a region to a list.
func openLoops(r *tensor.Region, list []cost.Bound) []cost.Bound {
	for _, n := range r.Nodes {
		if n.Op == tensor.OpWhile {
			if b := cost.BoundOf(n); b.Open() && !slices.Contains(list, b) {
				list = append(list, b)
			}
		}
		for _, inner := range n.Regions {
			list = openLoops(inner, list)
		}
	}
	return list
}

func inSource(b cost.Bound) bool {
	_, _, ok := b.Source()
	return ok
}

// Error ends a call. Its session can then only be closed.
type Error struct {
	Endless bool          // a loop exceeded the timeout; otherwise the call was unwanted
	Loop    string        // names the open loop that was running; "" if none was
	Elapsed time.Duration // in that loop
}

func (e *Error) Error() string {
	took := e.Elapsed.Round(100 * time.Millisecond)
	switch {
	case e.Endless:
		return fmt.Sprintf("%s has not ended after %v in one evaluation of the model: check its condition, "+
			"or allow it more time with %s where the chains run", e.Loop, took, TimeoutVariable)
	case e.Loop != "":
		return fmt.Sprintf("%s had not ended after %v in one evaluation of the model: check its condition", e.Loop, took)
	}
	return "an evaluation of the model was interrupted"
}

// ErrorIn returns the Error that err wraps, or nil.
func ErrorIn(err error) *Error {
	e, _ := errors.AsType[*Error](err)
	return e
}

// name describes the loop, which is one of the given ones.
func (w *Watchdog) name(loops ...cost.Bound) string {
	var places []string
	for _, b := range loops {
		if file, line, ok := b.Source(); ok && file < len(w.cfg.Files) && w.cfg.Files[file] != "" {
			places = append(places, fmt.Sprintf("%s, line %d", w.cfg.Files[file], line))
		} else if ok {
			places = append(places, fmt.Sprintf("line %d", line))
		}
	}
	if len(places) == 0 {
		return "a while loop"
	}
	return "the loop at " + strings.Join(places, " or at ")
}

// monitor applies the watchdog's rules to the calls of one session.
type monitor struct {
	*Watchdog
	elapsed, longest time.Duration // of the current call, and of those before it
	unwantedSince    time.Time
	// cpuTime returns the process's CPU time. It is nil if that says nothing about the progress of a call.
	cpuTime  func() time.Duration
	cpuBegan time.Duration // at the first poll of the current call
}

// starved reports whether the process has had less CPU time than the timeout during the current call.
func (m *monitor) starved() bool { return m.cpuTime != nil && m.cpuTime()-m.cpuBegan < m.cfg.Timeout }

// poll is the function for engine.Poller.
func (m *monitor) poll(p *engine.Progress) error {
	if p.Elapsed == 0 {
		if m.longest = max(m.longest, m.elapsed); m.cpuTime != nil {
			m.cpuBegan = m.cpuTime()
		}
	}
	m.elapsed = p.Elapsed
	if e := m.suspect(p.Loops, m.cfg.Timeout); e != nil && m.cfg.Timeout > 0 && !m.starved() {
		e.Endless = true
		return e
	}
	if !m.unwanted() {
		m.unwantedSince = time.Time{}
		return nil
	}
	if m.unwantedSince.IsZero() {
		m.unwantedSince = time.Now()
	}
	if time.Since(m.unwantedSince) < grace || m.cfg.Patient && p.Elapsed <= 2*m.longest {
		return nil
	}
	if e := m.suspect(p.Loops, grace/2); e != nil {
		return e
	}
	return &Error{}
}

// suspect returns an error that names a loop of the model that has run for at least the given time, or nil.
func (m *monitor) suspect(loops []engine.RunningLoop, least time.Duration) *Error {
	ofModel := func(l engine.RunningLoop) bool {
		return inSource(l.Bound) || m.unnamed && l.Iterations >= minIterations
	}
	i := slices.IndexFunc(loops, func(l engine.RunningLoop) bool { return l.Elapsed >= least && ofModel(l) })
	if i < 0 {
		return nil
	}
	culprit := loops[i]
	for _, inner := range loops[i+1:] { // an endless loop keeps those around it from ending too
		if ofModel(inner) && 2*inner.Elapsed > loops[i].Elapsed {
			culprit = inner
		}
	}
	if inSource(culprit.Bound) {
		return &Error{Loop: m.name(culprit.Bound), Elapsed: culprit.Elapsed}
	}
	return &Error{Loop: m.name(m.open...), Elapsed: culprit.Elapsed} // vectorising a loop over chains hides its place
}

// CPUTime returns the user and system time of the process, or 0 where that is unknown.
func CPUTime() time.Duration {
	if cpuTime == nil {
		return 0
	}
	return cpuTime()
}
