package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/metrics"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/provision/config"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/system/freemem"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

// RunWorker runs a worker until ctx ends or the cluster drains it. Neither is an error, and the worker releases its
// leases first. If a computation cannot be interrupted or the device fails, the process is replaced by a new instance of itself.
func RunWorker(ctx context.Context, cfg config.Worker) error {
	err := runWorker(ctx, cfg)
	lostDevice := errors.As(err, new(*engine.DeviceLostError))
	if errors.Is(err, worker.ErrStuck) || (lostDevice && !cfg.WithCoordinator) {
		if ctx.Err() != nil { // the new process would not know of the signal
			return nil
		}
		cfg.Log.Warn("restarting the worker", "reason", err.Error())
		return fmt.Errorf("%w, and the worker cannot restart: %w", err, restart())
	}
	return err
}

func runWorker(ctx context.Context, cfg config.Worker) (err error) {
	if err := cfg.Validate(); err != nil {
		return err
	}
	var open closers
	defer func() { err = errors.Join(err, open.close()) }()
	name, err := auth.NewParty(cfg.Credentials, "worker")
	if err != nil {
		return err
	}
	registry := metrics.NewMetrics("worker", cfg.Version)
	events := metrics.NewEvents(name, "program compiled")
	log := slog.New(events.Handler(registry.Handler(cfg.Log.Handler()))).With("worker", string(name))
	var connected atomic.Bool
	ready := func() error {
		if !connected.Load() {
			return errors.New("the worker is not connected to the cluster yet")
		}
		return nil
	}
	if err := serveMetrics(&cfg.Common, &open, registry, ready, log); err != nil {
		return err
	}
	engine, err := engines.Open(cfg.Engine, cfg.GPUMemory)
	if err != nil {
		return err
	}
	registry.WatchDevices(engine)
	if slow := engines.Slow(engine.Name()); slow != "" {
		log.Warn(slow)
	}
	lanes := engines.Named(cfg.Engine).Vectorises()
	slots := cfg.Slots
	if slots == 0 {
		if slots = runtime.GOMAXPROCS(0); lanes {
			slots = max(1, engines.Devices(engine))
		}
	}
	engine = engines.WithThreads(engine, slots)
	t, err := connectWorker(ctx, &cfg, name, log)
	if t == nil {
		return err
	}
	open.add(t.Close)
	open.add(publish(events, t))
	connected.Store(true)
	announce(ctx, &cfg.Common, ready, natsclient.Redacted(cfg.NATS))
	host, err := os.Hostname()
	if err != nil {
		host = "" // only used for display
	}
	w := worker.Config{
		Name: name, Host: host, Node: cfg.Node, Version: cfg.Version, Slots: slots, Width: cfg.Batch, Engine: engine, Lanes: lanes, Share: true, Memory: cfg.Memory, Idle: cfg.Idle, Verify: verify(&cfg.Common), Log: log,
	}
	if engines.Devices(engine) > 0 {
		w.Devices = deviceName(host, os.Getenv)
	}
	w.Compute = remote.Compute
	w.MemoryLimit, w.Restartable = config.MemoryForRuns(cmp.Or(cfg.MaxMemory, freemem.Total())), true
	w.Packs, w.GradientTime = slots+timeSlicedRuns, cfg.GradientTime
	if !lanes { // time-sliced chains advance together, and a worker that joins later takes some over
		w.Packs, w.Backlog = max(packsPerSlot*slots, timeSlicedPacks), pendingBlocks*slots
	}
	return worker.Run(ctx, registry.Transport(t), w)
}

// connectWorker waits for the cluster, for at most the worker's idle time if it has one. It returns nil and no error if
// ctx ends first.
func connectWorker(ctx context.Context, cfg *config.Worker, name transport.PartyID, log *slog.Logger) (transport.Transport, error) {
	at, waiting := natsclient.Redacted(cfg.NATS), ctx
	if cfg.Idle > 0 {
		var cancel context.CancelFunc
		waiting, cancel = context.WithTimeout(ctx, cfg.Idle)
		defer cancel()
	}
	var last error
	t, err := retryConnect(waiting, log.With("url", at), func(ctx context.Context) (t transport.Transport, _ error) {
		c := natsclient.Config{URL: cfg.NATS, Party: name}
		if cfg.Credentials != nil {
			c.TLS = cfg.Credentials.ClientTLS()
		}
		t, last = natsclient.Connect(ctx, c)
		return t, last
	})
	switch e := (*transport.Error)(nil); {
	case errors.As(err, &e) && e.Kind == transport.Refused:
		return nil, fmt.Errorf("the cluster at %s %w", at, cfg.Credentials.Refused(e.Err))
	case err != nil:
		return nil, fmt.Errorf("the cluster at %s: %w", at, err)
	case t == nil && ctx.Err() == nil:
		return nil, fmt.Errorf("worker exiting: no response from %s for %v (%w); "+
			"check that the coordinator runs, and that no firewall closes its port", at, cfg.Idle, last)
	}
	return t, nil
}

// A worker that runs chains one by one holds up to timeSlicedPacks packs or packsPerSlot for each slot, with
// pendingBlocks uncommitted blocks per slot. A vectorised worker holds one pack each of up to timeSlicedRuns extra
// runs.
const (
	timeSlicedPacks = 256
	packsPerSlot    = 4
	pendingBlocks   = 4
	timeSlicedRuns  = 7
)

// publish publishes events until end is called.
func publish(events *metrics.Events, t transport.Transport) (end func() error) {
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		events.Serve(ctx, t)
	}()
	return func() error {
		stop()
		<-ended
		return nil
	}
}
