package shell

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// The bus is disposable. Workers resend or recompute what is not committed, and the objects that the ledger refers to
// are also on the coordinators' disks: inputs, large reports and large metrics. A majority has a copy before the
// leader proposes the command that names the object (see backupGroup). The others take theirs soon after, and whichever
// has a copy puts it back when the bus lacks it.

// Backups is a coordinator's durable store of objects. It is a *backup.Store, which documents the methods.
type Backups interface {
	Over(bucket transport.Objects) transport.Objects
	Copy(ctx context.Context, bucket transport.Objects, x transport.Object) error
	Touch(name transport.Digest) bool
	Read(name transport.Digest) ([]byte, bool)
	Prune(before time.Time) error
}

// noBackups keeps nothing.
type noBackups struct{}

func (noBackups) Over(bucket transport.Objects) transport.Objects                 { return bucket }
func (noBackups) Copy(context.Context, transport.Objects, transport.Object) error { return nil }
func (noBackups) Touch(transport.Digest) bool                                     { return false }
func (noBackups) Read(transport.Digest) ([]byte, bool)                            { return nil, false }
func (noBackups) Prune(time.Time) error                                           { return nil }

const (
	// backupInterval is the time between reconciliations.
	backupInterval = 5 * time.Second
	// promptBackup is the size in bytes up to which a run's inputs are durable before its submission is answered, and up
	// to which the bus's copy of an object is compared with the backup. Both take about a second.
	promptBackup = 64 << 20
	// maxBackup bounds the backups of a run's inputs in bytes. Larger data would fill the disk twice.
	maxBackup = 1 << 30
)

// sizedObject is an object that the ledger refers to, with its size or a bound on it.
type sizedObject struct {
	bucket transport.Bucket
	transport.Object
}

// inputsWithin returns the inputs of a run that fit in a budget of bytes: manifest, program, data, and then files.
func inputsWithin(s *submission, budget uint64) (out []sizedObject) {
	var all []transport.Object
	if p := &s.submit.Manifest; p.IsObject() {
		all = append(all, transport.Object{Digest: p.Digest, Size: p.Size})
	}
	all = append(append(all, s.manifest.Program), s.manifest.Columns...)
	for _, f := range s.manifest.Files {
		all = append(all, f.Object)
	}
	for _, x := range all {
		if x.Digest != (transport.Digest{}) && x.Size <= budget {
			out, budget = append(out, sizedObject{transport.Inputs, x}), budget-x.Size
		}
	}
	return out
}

// backUpInputs makes the inputs of a submission durable.
func (s *Shell) backUpInputs(ctx context.Context, sub *submission) error {
	inputs := inputsWithin(sub, promptBackup)
	return concurrent.For(maxRoundTrips, len(inputs), func(_, i int) error {
		return s.backups.replicate(ctx, inputs[i])
	})
}

// objectsOf returns the objects of a run that are backed up, with its inputs within a budget of bytes. After an error it
// returns those that it has found.
func (b *catalog) objectsOf(ctx context.Context, run coordinator.RunID, budget uint64) ([]sizedObject, error) {
	s, err := b.submission(ctx, transport.RunID(run))
	if err != nil {
		return nil, err
	}
	out := inputsWithin(s, budget)
	add := func(bucket transport.Bucket, p *transport.Payload) {
		if p.IsObject() {
			out = append(out, sizedObject{bucket, transport.Object{Digest: p.Digest, Size: p.Size}})
		}
	}
	decisions, err := b.warmupDecisions(transport.RunID(run))
	for _, d := range decisions {
		add(transport.Outcome, &d.Metric)
	}
	var reports [][]byte
	b.view(func(m *coordinator.Machine) { reports = m.Reports(run) })
	for _, report := range reports {
		if report == nil {
			continue
		}
		if len(report) == digestBytes {
			add(transport.Outcome, &transport.Payload{Digest: transport.Digest(report), Size: transport.MaxMessage})
		}
		if m, unread := decodeReport(ctx, b.outcome, report); unread == nil {
			add(bucketOf(&m.Content), &m.Content)
		} else {
			err = unread
		}
	}
	return out, err
}

// BackedUp implements sink.Backups.
func (s *Shell) BackedUp(ctx context.Context, run transport.RunID) bool {
	var p coordinator.Progress
	var found bool
	s.view(func(m *coordinator.Machine) { p, found = m.Progress(coordinator.RunID(run)) })
	if s.cfg.Backups == nil || !found || p.Status != coordinator.Running {
		return true
	}
	objects, err := s.objectsOf(ctx, coordinator.RunID(run), promptBackup)
	lacks := func(x sizedObject) bool { return !s.cfg.Backups.Touch(x.Digest) }
	return err == nil && !slices.ContainsFunc(objects, lacks)
}

// unreadable holds the backed-up inputs that workers have failed to read, until the reconciler puts them back. Its keys
// are digests.
type unreadable struct{ sync.Map }

func (u *unreadable) add(name transport.Digest) { u.Store(name, nil) }

// take removes an input, and reports whether it was there.
func (u *unreadable) take(name transport.Digest) bool {
	_, was := u.LoadAndDelete(name)
	return was
}

// repairs reports whether a worker has failed on an input that has a backup, and has the reconciler put it back. The
// run then continues. Workers wait for an input only so long, and the coordinator may have been down for most of that
// time, or have seen no reason to look while other workers advanced the run. Workers of all versions name the digest.
func (d *leaseService) repairs(ctx context.Context, m *transport.Release) bool {
	run := m.Leases[0].Run
	s, err := d.catalog.submission(ctx, run)
	if err != nil { // the manifest has no backup either
		return false
	}
	replicated := inputsWithin(s, promptBackup)
	onPeer := func(x sizedObject) bool { // one that is away restores it when it is back
		return slices.Contains(replicated, x) && !isLost(d.backups.restoreFromPeers(ctx, x.bucket, x.Digest))
	}
	for _, x := range inputsWithin(s, maxBackup) {
		if strings.Contains(m.Reason, x.Digest.String()) && (d.backups.disk.Touch(x.Digest) || onPeer(x)) {
			d.unreadable.add(x.Digest)
			d.stalls.failed(run, errors.New(m.Reason))
			return true
		}
	}
	return false
}

// reconciler keeps a coordinator's backups and the bus in step with the ledger, on the leader and on followers.
type reconciler struct {
	catalog    *catalog
	unreadable *unreadable
	backups    *backupGroup
	log        *slog.Logger
	reasons    LogThrottle

	clock   uint64    // the state machine's, at the previous pass
	current time.Time // since when that clock has advanced, and every run was readable, in every pass
	idle    map[coordinator.RunID]idleRun
}

// idleRun counts the passes in which a run that has workers, or has begun, has kept a number of blocks.
type idleRun struct {
	blocks uint64
	passes uint
}

// reconcileBackups runs a reconciler until ctx ends.
func (s *Shell) reconcileBackups(ctx context.Context) {
	r := &reconciler{catalog: s.catalog, unreadable: &s.unreadable, backups: s.backups, log: s.cfg.Log, current: time.Now()}
	for s.cfg.Backups != nil && concurrent.Sleep(ctx, backupInterval) == nil {
		if err := r.pass(ctx); err != nil && ctx.Err() == nil && r.reasons.Allow(err.Error()) {
			r.log.Warn("failed to back up or restore objects; will retry", "reason", err.Error())
		}
	}
}

// pass reconciles the objects of all runs, and deletes the backups that none has referred to for a while. It returns
// the last error.
func (r *reconciler) pass(ctx context.Context) (last error) {
	began, clock, progress := time.Now(), r.clock, map[coordinator.RunID]coordinator.Progress{}
	r.catalog.view(func(m *coordinator.Machine) {
		r.clock = m.Now()
		for _, id := range m.Runs() {
			progress[id], _ = m.Progress(id)
		}
	})
	if r.clock == clock { // without a leader the log may not have been replayed, and then no object seems needed
		r.current = began
	}
	r.countIdle(progress)
	checked := map[transport.Digest]bool{}
	for run, p := range progress {
		objects, err := r.catalog.objectsOf(ctx, run, maxBackup)
		if err != nil && transport.KindOf(err) != transport.NotFound {
			r.current, last = began, err
		}
		for _, x := range objects {
			switch passes := r.idle[run].passes; {
			case !r.backups.disk.Touch(x.Digest) && p.Status == coordinator.Running:
				err = r.copy(ctx, x)
			case r.unreadable.take(x.Digest):
				err = r.put(ctx, run, x, true)
			case passes > 0 && !checked[x.Digest]:
				checked[x.Digest] = true
				err = r.restore(ctx, run, x, passes)
			default:
				continue
			}
			if err != nil {
				last = err
			}
		}
	}
	if before := began.Add(-releasedTTL); r.current.Before(before) {
		if err := r.backups.disk.Prune(before); err != nil {
			return err
		}
	}
	return last
}

// countIdle updates the idle runs. Only these can be waiting for an object, so the others cost no request.
func (r *reconciler) countIdle(progress map[coordinator.RunID]coordinator.Progress) {
	before := r.idle
	r.idle = map[coordinator.RunID]idleRun{}
	for run, p := range progress {
		if p.Status != coordinator.Running || p.Leases == 0 && p.Blocks == 0 {
			continue
		}
		x := idleRun{blocks: p.Blocks}
		if was, ok := before[run]; ok && was.blocks == p.Blocks {
			x.passes = was.passes + 1
		}
		r.idle[run] = x
	}
}

// copy backs up an object, unless neither the bus nor another coordinator can supply it now.
func (r *reconciler) copy(ctx context.Context, x sizedObject) error {
	g := r.backups
	if transport.Lacks(ctx, g.bus.Objects(x.bucket), x.Object) && g.restoreFromPeers(ctx, x.bucket, x.Digest) != nil {
		return nil
	}
	return g.disk.Copy(ctx, g.objects(x.bucket), x.Object)
}

// restore puts an object of an idle run back if the bus lacks it. Damage shows only in the bytes, which Put compares, so
// it also puts small objects after 2, 4, 8, … idle passes.
func (r *reconciler) restore(ctx context.Context, run coordinator.RunID, x sizedObject, passes uint) error {
	lost := transport.Lacks(ctx, r.backups.bus.Objects(x.bucket), x.Object)
	if compare := passes > 1 && passes&(passes-1) == 0 && x.Size <= promptBackup; !lost && !compare {
		return nil
	}
	return r.put(ctx, run, x, lost)
}

// put puts the backup of an object on the bus, and logs that if the object is known to be lost.
func (r *reconciler) put(ctx context.Context, run coordinator.RunID, x sizedObject, lost bool) error {
	err := r.backups.restore(ctx, x.bucket, x.Digest)
	if isLost(err) { // another coordinator may have it
		return nil
	}
	if err == nil && lost {
		r.log.Info("object restored from its backup", "run", string(run), "object", x.Digest.String())
	}
	return err
}
