package worker_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

// live is a real coordinator with workers, which all end with the test.
type live struct {
	*real
	ctx   context.Context
	parts sync.WaitGroup
}

func newLive(t *testing.T) *live {
	bus, err := memory.New(transport.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	ctx, end := context.WithCancel(context.Background())
	l := &live{real: &real{t: t, bus: bus, dir: t.TempDir(), client: bus.Connect()}, ctx: ctx}
	t.Cleanup(func() {
		end()
		l.parts.Wait()
	})
	l.parts.Go(func() { _ = l.coordinate(ctx) }) // if it fails, so does every request
	for {
		if _, err := transport.Ask[*transport.RunList](ctx, l.client, &transport.Runs{Command: transport.Command{Party: "client"}}); err == nil {
			return l
		}
		time.Sleep(time.Millisecond)
	}
}

// work starts a worker of two slots, and returns a channel for its result.
func (l *live) work(name string, e engine.Engine, limit int64) <-chan error {
	result := make(chan error, 1)
	l.parts.Go(func() {
		result <- worker.Run(l.ctx, l.bus.Connect(), worker.Config{
			Name: transport.PartyID(name), Host: name + "-host", Version: "test", Slots: 2, Packs: 16, Engine: e, MemoryLimit: limit,
			Restartable: true, Log: slog.New(slog.DiscardHandler),
		})
	})
	return result
}

// failure waits until a run has ended, and returns why it failed.
func (l *live) failure(run transport.RunID) string {
	for range 6000 {
		s, err := transport.Ask[*transport.RunStatus](l.ctx, l.client, &transport.Status{Command: transport.Command{Party: "client"}, Run: run})
		if err != nil {
			l.t.Fatal(err)
		}
		if s.State.Ended() {
			return s.Error
		}
		time.Sleep(10 * time.Millisecond)
	}
	return "it has not ended in a minute"
}

func shortRun(t *testing.T, fn func(*model.Context, schools)) (plan.Config, modeldata.Model) {
	m, err := model.New("schools", tensor.F64, fn, data)
	if err != nil {
		t.Fatal(err)
	}
	seed, cfg := uint64(9), plan.DefaultConfig()
	cfg.Chains, cfg.Warmup, cfg.Draws, cfg.Seed, cfg.Engine = 3, 40, 30, &seed, engines.Wasm
	return cfg, modeldata.Model{Model: m}
}

// TestMemoryLimit checks that a run avoids a worker that is too small, runs with unchanged draws on one that has room
// for only one pack and one slot, and fails with both numbers if the largest has a byte less.
func TestMemoryLimit(t *testing.T) {
	cfg, m := shortRun(t, eightSchools)
	alone, err := local.Run(t.Context(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	want, need := elements(t, alone.Draws), int64(0)
	synctest.Test(t, func(t *testing.T) {
		l := newLive(t)
		beats, err := l.client.Subscribe(l.ctx, transport.Filter{Channel: transport.Heartbeats})
		if err != nil {
			t.Fatal(err)
		}
		l.work("small", shared, 1000)
		run := l.submit(cfg, m)
		time.Sleep(time.Second)
		l.work("large", shared, 1<<30)
		for need == 0 {
			q, err := beats.Next(l.ctx)
			if err != nil {
				t.Fatal(err)
			}
			beat, _ := transport.Open(q.Envelope())
			if use, ok := beat.(*transport.MemoryUse); ok && use.Worker == "large" && len(use.Runs) > 0 {
				need = int64(use.Runs[0].Bytes)
			}
		}
		l.ended(run)
		l.has(run, want)
	})
	synctest.Test(t, func(t *testing.T) {
		l := newLive(t)
		l.work("tight", shared, need)
		run := l.submit(cfg, m)
		l.ended(run)
		l.has(run, want)
	})
	synctest.Test(t, func(t *testing.T) {
		l := newLive(t)
		l.work("small", shared, 1000)
		l.work("short", shared, need-1)
		want := fmt.Sprintf("needs at least %s of memory, and the largest worker has %s for runs (worker short on short-host)",
			phrase.Bytes(need), phrase.Bytes(need-1))
		if got := l.failure(l.submit(cfg, m)); !strings.Contains(got, want) {
			t.Errorf("the run failed with %q, want %q", got, want)
		}
	})
}

// endless is a model with a loop that never ends.
func endless(c *model.Context, _ schools) {
	x := c.Sample("x", dist.Normal(0, 1))
	sum := tensor.While(x.StopGradient().Abs(), func(s tensor.Value) tensor.Value { return s.Ge(0) },
		func(s tensor.Value) tensor.Value { return s.Add(1) })
	c.Factor("sum", sum.StopGradient())
}

// withoutAudit lets an endless loop reach the worker. The submitter's search for modes meets it first, and leaves it only
// at the timeout, which never comes if it is disabled or time is virtual.
func withoutAudit(cfg plan.Config) plan.Config {
	cfg.DryRun = true
	return cfg
}

// TestEndlessLoop checks that a loop that exceeds the timeout fails its run, and that one whose run is stopped frees its
// slot without any timeout. The worker survives both.
func TestEndlessLoop(t *testing.T) {
	cfg, m := shortRun(t, endless)
	t.Run("timeout", func(t *testing.T) {
		t.Setenv(watchdog.TimeoutVariable, "30ms")
		l := newLive(t)
		l.work("w", wasm.Engine{}, 0)
		got := l.failure(l.submit(cfg, m))
		if !strings.HasPrefix(got, "a while loop has not ended after") || !strings.HasSuffix(got, "(worker w on w-host)") {
			t.Errorf("the run failed with %q", got)
		}
	})
	t.Run("stop", func(t *testing.T) {
		t.Setenv(watchdog.TimeoutVariable, "0")
		l := newLive(t)
		e := &observed{Engine: wasm.Engine{}, began: make(chan struct{}, 64), ended: make(chan error, 64)}
		l.work("w", e, 0)
		run := l.submit(withoutAudit(cfg), m)
		<-e.began
		if _, err := transport.Ask[*transport.Done](l.ctx, l.client, &transport.Stop{Command: transport.Command{Party: "client", Sequence: 7}, Run: run}); err != nil {
			t.Fatal(err)
		}
		if err := <-e.ended; watchdog.ErrorIn(err) == nil {
			t.Errorf("the call ended with %v", err)
		}
	})
}

// TestStuck checks that a worker whose engine cannot be interrupted fails the run, and then asks to be restarted.
func TestStuck(t *testing.T) {
	cfg, m := shortRun(t, endless)
	cfg.Chains = 1 // a second would wait for a mutex, during which virtual time stands still
	synctest.Test(t, func(t *testing.T) {
		l := newLive(t)
		e := &observed{Engine: shared, hang: make(chan struct{})}
		defer close(e.hang)
		result := l.work("w", e, 0)
		if got := l.failure(l.submit(withoutAudit(cfg), m)); !strings.HasPrefix(got, "a while loop has not ended after 20s") {
			t.Errorf("the run failed with %q", got)
		}
		if err := <-result; !errors.Is(err, worker.ErrStuck) {
			t.Errorf("the worker ended with %v", err)
		}
	})
}

// observed is an engine that reports its calls or, if hang is not nil, blocks in them like XLA in an endless loop.
type observed struct {
	engine.Engine
	began chan struct{}
	ended chan error
	hang  chan struct{}
}

type observedProgram struct {
	engine.Executable
	e *observed
}

type observedSession struct {
	engine.Poller
	e *observed
}

type hangingSession struct {
	engine.Session
	hang chan struct{}
}

func (e *observed) Compile(f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	x, err := e.Engine.Compile(f, opt)
	return observedProgram{x, e}, err
}

func (x observedProgram) NewSession() (engine.Session, error) {
	s, err := x.Executable.NewSession()
	if err != nil || x.e.hang != nil {
		return hangingSession{s, x.e.hang}, err
	}
	return observedSession{s.(engine.Poller), x.e}, nil
}

func (s observedSession) Run() error {
	s.e.began <- struct{}{}
	err := s.Poller.Run()
	s.e.ended <- err
	return err
}

func (s hangingSession) Run() error {
	<-s.hang
	return nil
}

func (hangingSession) Keep([]int) error       { return errors.ErrUnsupported }
func (hangingSession) Kept(int, []byte) error { return errors.ErrUnsupported }
func (hangingSession) Lend(int) any           { return nil }
func (hangingSession) Borrow(int, any) error  { return nil }

var _ engine.Keeper = hangingSession{} // which the watchdog detaches
