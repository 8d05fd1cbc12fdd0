package worker_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// crowded is wasm on two devices, where a program of more than widest chains runs out of memory once the sampler has
// made some calls. Unlike XLA's, its draws do not depend on the number of chains per call.
type crowded struct {
	engine.Engine
	widest int

	mu    sync.Mutex // guards the fields below
	calls int        // that succeed before memory runs short
	used  [2]bool
}

func (e *crowded) Devices() engine.Devices { return engine.Devices{Count: len(e.used)} }

func (e *crowded) Compile(f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	x, err := e.Engine.Compile(f, opt)
	if err != nil || !strings.Contains(f.Name, "run") {
		return x, err
	}
	shape := f.Out[0].Shape
	return crowdedProgram{x, e, shape[len(shape)-1]}, nil
}

type crowdedProgram struct {
	engine.Executable
	e     *crowded
	width int
}

func (x crowdedProgram) NewSessionOn(device int) (engine.Session, error) {
	x.e.mu.Lock()
	x.e.used[device] = true
	x.e.mu.Unlock()
	s, err := x.NewSession()
	return crowdedSession{s, x}, err
}

type crowdedSession struct {
	engine.Session
	x crowdedProgram
}

func (s crowdedSession) Run() error {
	e := s.x.e
	e.mu.Lock()
	e.calls--
	short := e.calls < 0 && s.x.width > e.widest
	e.mu.Unlock()
	if short {
		return fmt.Errorf("allocating: %w", engine.ErrOutOfMemory)
	}
	return s.Session.Run()
}

// refusing is a GPU whose compiler accepts nothing.
type refusing struct{ engine.Engine }

func (refusing) Name() string { return "xla:cuda" }

func (refusing) Compile(*tensor.Func, engine.Options) (engine.Executable, error) {
	return nil, errors.New("ptxas refuses")
}

// TestNotCompiled checks that a failed compilation invites a fallback, unless the run has named its engine.
func TestNotCompiled(t *testing.T) {
	for _, named := range []string{"", "xla"} {
		simulate(t, newSample(t, func(_ *job.Job, m *transport.Manifest) { m.Engine = named }), func(ctx context.Context, c *cluster) {
			life, end := context.WithCancel(ctx)
			wait := c.worker(life, c.bus.Connect(), "w", func(cfg *worker.Config) { cfg.Engine, cfg.Lanes = refusing{shared}, true })
			c.finish(coordinator.Failed)
			end()
			if err := wait(); err != nil {
				t.Error(err)
			}
			if why := c.failed[0]; strings.HasPrefix(why, transport.NotCompiled) != (named == "") || !strings.Contains(why, "ptxas refuses") {
				t.Errorf("with the engine %q the run failed with %q", named, why)
			}
		})
	}
}

// TestOutOfDeviceMemory checks that a worker whose devices run out of memory within a run halves its packs until they
// fit, and makes the draws of an undisturbed run; and that a local run fails if not even one chain fits.
func TestOutOfDeviceMemory(t *testing.T) {
	x := newSample(t, func(_ *job.Job, m *transport.Manifest) { m.Chains, m.Width, m.Draws = 6, 3, 50 })
	want := x.alone(t)
	for widest, status := range []coordinator.Status{coordinator.Failed, coordinator.Done} {
		simulate(t, x, func(ctx context.Context, c *cluster) {
			e := &crowded{Engine: shared, widest: widest, calls: 5}
			var notices []string
			life, end := context.WithCancel(ctx)
			wait := c.worker(life, c.bus.Connect(), "w", func(cfg *worker.Config) {
				cfg.Engine, cfg.Lanes, cfg.Own = e, true, status == coordinator.Failed
				cfg.Notice = func(line string) {
					e.mu.Lock()
					defer e.mu.Unlock()
					notices = append(notices, line[strings.Index(line, "continuing"):])
				}
			})
			c.finish(status)
			end()
			if err := wait(); err != nil {
				t.Error(err)
			}
			if len(notices) < 2 || !slices.Equal(notices[:2], []string{"continuing with 2 chains at a time", "continuing with 1 chain at a time"}) {
				t.Errorf("notices: %q", notices)
			}
			if status == coordinator.Failed {
				if !strings.Contains(c.failed[0], "ran out of memory even with 1 chain at a time") {
					t.Errorf("the run failed with %q", c.failed)
				}
				return
			}
			if c.check(want); e.used != [2]bool{true, true} {
				t.Errorf("devices used: %v", e.used)
			}
		})
	}
}

// TestFullDeviceHandsOver checks that a worker whose device can't hold even one chain leaves the run to another.
func TestFullDeviceHandsOver(t *testing.T) {
	x := newSample(t, func(_ *job.Job, m *transport.Manifest) { m.Chains, m.Width, m.Draws = 2, 2, 50 })
	want := x.alone(t)
	simulate(t, x, func(ctx context.Context, c *cluster) {
		start := func(name string, e *crowded) (stop func()) {
			life, end := context.WithCancel(ctx)
			wait := c.worker(life, c.bus.Connect(), name, func(cfg *worker.Config) { cfg.Engine, cfg.Lanes = e, true })
			return func() {
				end()
				if err := wait(); err != nil {
					t.Error(err)
				}
			}
		}
		stop := start("full", &crowded{Engine: shared, calls: 5})
		time.Sleep(time.Minute)
		stop()
		stop = start("roomy", &crowded{Engine: shared, widest: 2})
		c.finish(coordinator.Done)
		stop()
		c.check(want)
		isTrouble := func(reason string) bool {
			return strings.Contains(reason, feature.TroublePrefix) && strings.Contains(reason, "ran out of memory even with 1 chain")
		}
		if !slices.ContainsFunc(c.released, isTrouble) {
			t.Errorf("the leases were given back with %q", c.released)
		}
	})
}
