package multinode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/provision/config"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/transport"
)

const (
	loopback = "127.0.0.1"
	logFile  = "leader.log" // of its coordinator and its worker

	// assemblyTime is how long a new run waits for another worker, while fewer have come than the job has tasks. Its
	// packs, and with --chains auto its chains, are fixed for the workers that it then has.
	assemblyTime = 10 * time.Second
	// drainTime is how long the coordinator waits for workers to hand over their packs: a follower's poll and a worker's
	// drain. Slurm kills a task 30 s after its SIGTERM by default (KillWait).
	drainTime = maxPoll + 5*time.Second
)

// share makes the run on a cluster of all tasks. p is its plan, or nil if it is yet to be submitted.
func (l *Leader) share(ctx context.Context, r *Run, p *prepared.Sampler) error {
	if l.Coordinator == nil {
		return fmt.Errorf("%s holds a run of several tasks, which this program can't continue: use drey run", l.Dir)
	}
	if err := l.adoptCluster(ctx); err != nil {
		return err
	}
	err := l.withCluster(ctx, func(ctx context.Context, conn *client.Client) (err error) {
		var id transport.RunID
		if p == nil {
			id, p, err = l.submit(ctx, conn, r)
		} else {
			id, err = l.attach(ctx, conn, r)
		}
		if err != nil {
			return err
		}
		if err := r.Follow(ctx, conn, id); err != nil {
			switch s, _ := conn.Status(ctx, id); {
			case s != nil && s.State == transport.Stopped:
				return fmt.Errorf("the run in %s was stopped without draws; the same command continues it", l.Dir)
			case s != nil && s.State == transport.Failed:
				return errors.Join(err, l.writeRecord(record{Format: recordFormat, Command: l.Command, Failed: true}))
			}
			return err
		}
		return conn.Pull(ctx, id, nil, filepath.Join(l.cluster, downloadDir))
	})
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w: the same command continues the run in %s", context.Cause(ctx), l.Dir)
	}
	if err == nil {
		err = l.Gracefully(l.conclude)
	}
	if err != nil {
		return err
	}
	if err := l.relocateRows(r.Model); err != nil {
		return err
	}
	return r.Report(ctx, p)
}

// conclude installs the downloaded run. A run that --max-time has stopped keeps its coordinator's directory.
func (l *Leader) conclude() error {
	if store.Exists(l.Dir) { // an earlier download of a stopped run
		if err := store.Remove(l.Dir, store.Options{}); err != nil {
			return err
		}
	}
	if err := l.install(filepath.Join(l.cluster, downloadDir), l.Dir); err != nil {
		return err
	}
	run, err := store.ReadRun(l.Dir)
	if err != nil || run.State != store.Done {
		return err
	}
	return l.removeCluster()
}

func (l *Leader) submit(ctx context.Context, conn *client.Client, r *Run) (transport.RunID, *prepared.Sampler, error) {
	cfg, err := local.LearnTransport(ctx, r.Config, r.Model)
	if err != nil {
		return "", nil, err
	}
	workers, err := l.awaitWorkers(ctx, conn, r)
	if err != nil {
		return "", nil, err
	}
	l.Note(fmt.Sprintf("%s: one run on %s", r.Model.Name, describe(workers)))
	id, p, err := remote.Submit(ctx, conn, remote.Submission{Name: r.Model.Name, Config: cfg, Model: r.Model, Terms: dispatch.DefaultClusterOptions()})
	if err != nil {
		return "", nil, err
	}
	if err := store.Remove(l.Dir, store.Options{}); err != nil { // the run that this one replaces
		return "", nil, err
	}
	return id, p, l.recordPlan(p)
}

// attach returns the run that an earlier leader submitted, and resumes it if it has stopped or failed.
func (l *Leader) attach(ctx context.Context, conn *client.Client, r *Run) (transport.RunID, error) {
	run, err := conn.Latest(ctx)
	if err != nil {
		return "", fmt.Errorf("the coordinator in %s has lost the run: %w; drey rm %s lets it start again", l.cluster, err, l.Dir)
	}
	if run.State == transport.Stopped || run.State == transport.Failed {
		if err := conn.Resume(ctx, run.Run, plan.Millis(r.Config.MaxTime)); err != nil {
			return "", err
		}
	}
	s, err := conn.Status(ctx, run.Run)
	if err != nil {
		return "", err
	}
	l.Note(fmt.Sprintf("%s: continuing the run in %s, which has %d of %d draws", r.Model.Name, l.Dir, s.Committed, s.Target))
	_, err = l.awaitWorkers(ctx, conn, r) // or the first status would advise starting a worker
	return run.Run, err
}

// awaitWorkers returns the workers once every task has one, or no more seem to come.
func (l *Leader) awaitWorkers(ctx context.Context, conn *client.Client, r *Run) ([]transport.WorkerSummary, error) {
	for before, since := 0, time.Now(); ; {
		workers, err := conn.Workers(ctx)
		if err != nil {
			return nil, err
		}
		workers = slices.DeleteFunc(workers, func(w transport.WorkerSummary) bool { return w.Slots == 0 }) // of earlier terms
		if len(workers) != before {
			before, since = len(workers), time.Now()
		}
		if len(workers) >= max(l.Task.Size, 1+l.term.count(tasksDir)) || len(workers) > 0 && time.Since(since) > assemblyTime {
			l.noteAbsent(r)
			return workers, nil
		}
		if err := concurrent.Sleep(ctx, 5*minPoll); err != nil {
			return nil, context.Cause(ctx)
		}
	}
}

func describe(workers []transport.WorkerSummary) string {
	hosts, slots := map[string]bool{}, 0
	for _, w := range workers {
		hosts[w.Host], slots = true, slots+int(w.Slots)
	}
	return fmt.Sprintf("%s, with %s on %s", phrase.Count(len(workers), "task"), phrase.Count(slots, "slot"), phrase.Count(len(hosts), "node"))
}

// withCluster calls f while this task runs a coordinator, and every task a worker. f's context ends if either daemon
// of this task fails.
func (l *Leader) withCluster(ctx context.Context, f func(context.Context, *client.Client) error) (err error) {
	hosts := ownHosts(l.status.Host)
	if err := auth.WriteCertificates(l.term.path(certsDir), append(hosts, loopback), time.Now()); err != nil {
		return err
	}
	log, err := os.Create(l.term.path(logFile))
	if err != nil {
		return err
	}
	defer log.Close()
	running, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	watched := func(ctx context.Context, name string, run func(context.Context) error) *service {
		return l.startService(ctx, func(ctx context.Context) error {
			if err := run(ctx); ctx.Err() == nil {
				fail(fmt.Errorf("the %s of task %d has ended (%s has more): %w", name, l.Task.Rank, log.Name(), cmp.Or(err, errors.New("it was drained"))))
			}
			return nil
		})
	}
	ports := make(chan string, 1)
	coordinator := watched(context.WithoutCancel(ctx), "coordinator", func(ctx context.Context) error { return l.coordinate(ctx, log, ports) })
	defer coordinator.stop()
	select {
	case <-running.Done():
		return context.Cause(running)
	case port := <-ports:
		worker := watched(ctx, "worker", func(ctx context.Context) error { return l.workOrLead(ctx, port, log) })
		err = l.withFollowers(running, hosts, port, worker, f)
	}
	if err != nil && running.Err() != nil {
		return context.Cause(running)
	}
	return err
}

// workOrLead runs the leader's own worker. If its device fails, the task goes on as the coordinator of the others: a restart
// would forget that failure, and a run that ruins every device would never end.
func (l *Leader) workOrLead(ctx context.Context, port string, log *os.File) error {
	cfg := l.Workers
	cfg.WithCoordinator = true
	err := l.work(ctx, cfg, l.term, net.JoinHostPort(loopback, port), log)
	if !errors.As(err, new(*engine.DeviceLostError)) {
		return err
	}
	if l.term.count(workersDir) == 0 {
		return fmt.Errorf("%w; no other task has a worker, and the same command continues the run in %s", err, l.Dir)
	}
	l.Note(fmt.Sprintf("task %d leaves the sampling to the others: %v", l.Task.Rank, err))
	<-ctx.Done()
	return nil
}

// coordinate runs the coordinator, and sends its port once it is ready.
func (l *Leader) coordinate(ctx context.Context, log *os.File, ports chan<- string) (err error) {
	cfg := config.Coordinator{Dir: l.cluster, Listen: "0.0.0.0:0", ID: "coordinator"}
	cfg.PlainLog = true // bbolt maps its file, and on NFS would get SIGBUS once a successor has deleted that
	cfg.Version, cfg.Log = l.Workers.Version, slog.New(slog.NewTextHandler(log, nil))
	cfg.Ready = func(url string) { ports <- url[strings.LastIndexByte(url, ':')+1:] }
	if cfg.Credentials, err = auth.Load(l.term.path(certsDir, string(auth.Coordinator))); err != nil {
		return err
	}
	return l.Coordinator(ctx, cfg)
}

// withFollowers calls f while the followers are told where the coordinator is. It then stops all workers.
func (l *Leader) withFollowers(ctx context.Context, hosts []string, port string, own *service, f func(context.Context, *client.Client) error) error {
	defer own.stop()
	credentials, err := auth.Load(l.term.path(certsDir, string(auth.Client)))
	if err != nil {
		return err
	}
	conn, err := client.Dial(ctx, "tls://"+net.JoinHostPort(loopback, port), credentials)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := l.publish(func(s *status) {
		for _, host := range append(slices.Clone(hosts), loopback) {
			s.Addresses = append(s.Addresses, net.JoinHostPort(host, port))
		}
	}); err != nil {
		return err
	}
	err = f(ctx, conn)
	_ = l.publish(func(s *status) { s.Addresses = nil }) // if this fails, the followers stop with the term
	_ = own.stop()
	// The workers' last blocks should count, and the next leader should not have to wait for their leases to expire.
	for until := time.Now().Add(drainTime); l.term.count(workersDir) > 0 && time.Now().Before(until); {
		time.Sleep(minPoll)
	}
	return err
}

// ownHosts returns the name and the addresses by which other nodes may reach this one.
func ownHosts(name string) (out []string) {
	if name != "" {
		out = append(out, name)
	}
	addresses, _ := net.InterfaceAddrs() // the name may suffice
	for _, a := range addresses {
		if ip, ok := a.(*net.IPNet); ok && ip.IP.IsGlobalUnicast() {
			out = append(out, ip.IP.String())
		}
	}
	return slices.Clip(out)
}
