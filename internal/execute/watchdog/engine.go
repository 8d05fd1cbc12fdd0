package watchdog

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Engine returns e with all its sessions watched.
func (w *Watchdog) Engine(e engine.Engine) engine.Engine { return watchedEngine{e, w} }

// Untimed returns e without a time limit for loops.
func Untimed(e engine.Engine) engine.Engine {
	w := new(Watchdog)
	w.Hold()
	return w.Engine(e)
}

// Compile compiles f. Unless e is watched already, the timeout applies to those of its loops that have a place in a
// source file.
func Compile(e engine.Engine, f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	if _, watched := e.(watchedEngine); watched {
		return e.Compile(f, opt)
	}
	open := slices.DeleteFunc(openLoops(f.Body, nil), func(b cost.Bound) bool { return !inSource(b) })
	if len(open) == 0 {
		return e.Compile(f, opt)
	}
	timeout, err := Timeout()
	if err != nil {
		return nil, err
	}
	w := &Watchdog{cfg: Config{Timeout: timeout}, open: open}
	w.Hold()
	return w.Engine(e).Compile(f, opt)
}

type watchedEngine struct {
	engine.Engine
	w *Watchdog
}

// Devices implements engine.Accelerator.
func (e watchedEngine) Devices() engine.Devices { return engine.DevicesOf(e.Engine) }

func (e watchedEngine) Compile(f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	x, err := e.Engine.Compile(f, opt)
	if err != nil {
		return nil, err
	}
	traits := engines.Of(e)
	return &executable{Executable: x, w: e.w, interpreted: traits.Interprets, onCPU: traits.VectorisesOnCPU()}, nil
}

type executable struct {
	engine.Executable
	w           *Watchdog
	interpreted bool
	onCPU       bool           // XLA's calls use the process's CPU time
	abandoned   atomic.Bool    // some call was left running
	calls       sync.WaitGroup // counts those calls
}

// SessionBytes is that of engine.Sized, or 0 if the engine does not know it.
func (x *executable) SessionBytes() int64 {
	if s, ok := x.Executable.(engine.Sized); ok {
		return s.SessionBytes()
	}
	return 0
}

func (x *executable) NewSession() (engine.Session, error) { return x.NewSessionOn(engine.AnyDevice) }

// NewSessionOn implements engine.Placer.
func (x *executable) NewSessionOn(device int) (engine.Session, error) {
	s, err := engine.NewSessionOn(x.Executable, device)
	if err != nil {
		return nil, err
	}
	m := &monitor{Watchdog: x.w}
	if _, polls := s.(engine.Poller); polls || x.onCPU {
		m.cpuTime = cpuTime
	}
	switch s := s.(type) {
	case engine.Poller:
		s.SetPoll(m.poll)
	case engine.Keeper:
		return detachedKeeper{&detached{Session: s, x: x, monitor: m}, s}, nil
	default:
		if x.interpreted {
			return &detached{Session: s, x: x, monitor: m}, nil
		}
	}
	return s, nil
}

// Close frees the program once no abandoned call uses it.
func (x *executable) Close() error {
	if !x.abandoned.Load() {
		return x.Executable.Close()
	}
	go func() {
		x.calls.Wait()
		_ = x.Executable.Close() // nobody is left to tell
	}()
	return nil
}

// pollInterval is the time between two looks at a detached call.
const pollInterval = 50 * time.Millisecond

// detached is a session whose calls cannot be interrupted. Each runs on another goroutine, which can be abandoned.
type detached struct {
	engine.Session
	x       *executable
	monitor *monitor
	err     error // why a call was abandoned
}

func (s *detached) Run() error {
	if s.err != nil {
		return s.err
	}
	var result error
	done := make(chan struct{})
	go func() {
		defer close(done)
		result = s.Session.Run()
	}()
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for p := (engine.Progress{}); ; p.Elapsed += pollInterval { // ticks are dropped while the process is suspended
		select {
		case <-done:
			return result
		case <-tick.C:
		}
		if len(s.monitor.open) > 0 { // the call could be in any of them
			p.Loops = []engine.RunningLoop{{Iterations: math.MaxInt64, Elapsed: p.Elapsed}}
		}
		if s.err = s.monitor.poll(&p); s.err != nil {
			s.abandon(done)
			return s.err
		}
	}
}

// abandon leaves a call running, and closes the session if it returns.
func (s *detached) abandon(done <-chan struct{}) {
	s.x.abandoned.Store(true)
	s.x.calls.Go(func() {
		<-done
		_ = s.Session.Close() // nobody is left to tell
	})
	if report := s.monitor.cfg.Abandoned; report != nil {
		report(done, len(s.monitor.open) > 0)
	}
}

func (s *detached) Close() error {
	if s.err != nil {
		return nil
	}
	return s.Session.Close()
}

// detachedKeeper is detached for an engine.Keeper.
type detachedKeeper struct {
	*detached
	keeper engine.Keeper
}

func (s detachedKeeper) Keep(results []int) error          { return s.keeper.Keep(results) }
func (s detachedKeeper) Kept(result int, dst []byte) error { return s.keeper.Kept(result, dst) }
func (s detachedKeeper) Lend(result int) any               { return s.keeper.Lend(result) }
func (s detachedKeeper) Borrow(param int, lent any) error  { return s.keeper.Borrow(param, lent) }
