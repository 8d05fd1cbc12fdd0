package worker

// This file hands work over when this worker's storage, disk or memory fails, and remembers that by the source of the rows,
// so that further jobs and runs don't meet it again. ADR 0111 has the design, and shell/troubles.go the coordinator's side.

import (
	"context"
	"encoding/json"
	"errors"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/pkg/transport"
)

const (
	// troubleMemory outlasts the jobs of most commands, yet lets a repaired worker return by itself.
	troubleMemory = 5 * time.Minute
	// declineTime is how long a run's leases are refused untried. It is less than the coordinator's pause before a retry.
	declineTime = 2 * time.Second
	// Resource bounds, within those of transport.Troubles.
	maxTroubles = 64 // sources, and runs of each
	maxCause    = 256
)

// troubles is what has lately failed on this worker. The zero value is empty.
type troubles struct {
	mu      sync.Mutex       // guards the field below, and its elements
	sources []*sourceTrouble // the latest last
}

// sourceTrouble is the trouble with one source of rows.
type sourceTrouble struct {
	source string
	err    *trouble.Error
	at     time.Time
	runs   []troubledRun
}

// troubledRun is a run that has met a trouble, or was refused because of it.
type troubledRun struct {
	id      transport.RunID
	offered time.Time // when this worker first had a lease of it during the trouble; zero if it has not
	probed  bool      // this worker has since read a shard of it as a peer, so it is not reported
}

// find returns the trouble with a source, or nil. It forgets old ones. The caller holds mu.
func (t *troubles) find(source string) *sourceTrouble {
	t.sources = slices.DeleteFunc(t.sources, func(s *sourceTrouble) bool { return time.Since(s.at) > troubleMemory })
	if i := slices.IndexFunc(t.sources, func(s *sourceTrouble) bool { return s.source == source }); i >= 0 {
		return t.sources[i]
	}
	return nil
}

// affect adds the run of a lease unless it is listed, and returns its entry. Epoch 0 stands for a peer's request.
func (s *sourceTrouble) affect(run transport.LeaseRef) troubledRun {
	i := slices.IndexFunc(s.runs, func(r troubledRun) bool { return r.id == run.Run })
	if i < 0 {
		s.runs = append(s.runs[max(0, len(s.runs)+1-maxTroubles):], troubledRun{id: run.Run})
		i = len(s.runs) - 1
	}
	s.runs[i].probed = false
	if run.Epoch > 0 && s.runs[i].offered.IsZero() {
		s.runs[i].offered = time.Now()
	}
	return s.runs[i]
}

// record remembers a trouble that a run has met.
func (t *troubles) record(source string, run transport.LeaseRef, err *trouble.Error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.find(source)
	if s == nil {
		s = &sourceTrouble{source: source}
		t.sources = append(t.sources[max(0, len(t.sources)+1-maxTroubles):], s)
	}
	s.err, s.at = err, time.Now()
	s.affect(run)
}

// recall returns the trouble with a source, if there is one and it should stop a lease, or make a peer prove itself. A run that
// the coordinator offers a second time has no other worker, so this one tries it.
func (t *troubles) recall(source string, run transport.LeaseRef) *trouble.Error {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.find(source)
	if s == nil {
		return nil
	}
	if r := s.affect(run); run.Epoch > 0 && time.Since(r.offered) > declineTime {
		return nil
	}
	return s.err
}

// probed records that a shard of a run could be read. That proves the storage, but not that the disk or the memory suffices.
func (t *troubles) probed(run transport.RunID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sources = slices.DeleteFunc(t.sources, func(s *sourceTrouble) bool {
		if !s.affects(run) {
			return false
		}
		for i, r := range s.runs {
			if r.id == run {
				s.runs[i].probed = r.offered.IsZero()
			}
		}
		return s.err.Kind == trouble.Storage
	})
}

// clear forgets the trouble of a run that works after all.
func (t *troubles) clear(run transport.RunID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sources = slices.DeleteFunc(t.sources, func(s *sourceTrouble) bool { return s.affects(run) })
}

func (s *sourceTrouble) affects(run transport.RunID) bool {
	return slices.ContainsFunc(s.runs, func(r troubledRun) bool { return r.id == run })
}

// list returns the troubles as they are reported.
func (t *troubles) list() (out []transport.Trouble) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range t.sources {
		if time.Since(s.at) > troubleMemory {
			continue
		}
		x := transport.Trouble{Cause: strings.ToValidUTF8(s.err.Cause[:min(len(s.err.Cause), maxCause)], "")}
		for _, r := range s.runs {
			if !r.probed {
				x.Runs = append(x.Runs, r.id)
			}
		}
		out = append(out, x)
	}
	return out
}

// troubleReport is the last transport.Troubles that a worker has sent.
type troubleReport struct {
	sources []transport.Trouble
	at      time.Time
}

// reportTroubles publishes the worker's troubles if they have changed, and repeats them now and then for a new leader.
func (w *worker) reportTroubles(ctx context.Context, last *troubleReport) {
	sources := w.troubles.list()
	isDue := len(sources) > 0 && time.Since(last.at) >= memoryReportInterval
	if reflect.DeepEqual(sources, last.sources) && !isDue {
		return
	}
	if transport.Send(ctx, w.transport, &transport.Troubles{Worker: w.cfg.Name, Sources: sources}) == nil {
		*last = troubleReport{sources: sources, at: time.Now()}
	}
}

// troubleOf returns the trouble that caused an error, or nil. A local run has none, since no other worker could take over.
func (w *worker) troubleOf(err error) *trouble.Error {
	switch t := trouble.Of(err); {
	case w.cfg.Own:
		return nil
	case t != nil:
		return &trouble.Error{Kind: t.Kind, Cause: t.Cause, Err: err}
	case errors.Is(err, job.ErrFolder):
		return &trouble.Error{Kind: trouble.Storage, Cause: "can't read the shared folder", Err: err}
	}
	return nil
}

// noteTrouble remembers an error of a grant's run if it is a trouble, and returns that or nil. A grant of epoch 0 is a peer's.
func (w *worker) noteTrouble(ctx context.Context, g *transport.Grant, err error) *trouble.Error {
	t := w.troubleOf(err)
	if t != nil {
		w.troubles.record(w.sourceOf(ctx, g), g.Lease, t)
		concurrent.Signal(w.signals.heartbeat)
	}
	return t
}

// recallTrouble is troubles.recall for a grant.
func (w *worker) recallTrouble(ctx context.Context, g *transport.Grant) *trouble.Error {
	if len(w.troubles.list()) == 0 {
		return nil
	}
	defer concurrent.Signal(w.signals.heartbeat)
	return w.troubles.recall(w.sourceOf(ctx, g), g.Lease)
}

// handOver gives up all work on an open run if an error of it is a trouble. It is called where the error arises, since
// samplers and jobs may turn an error into a result. After the loss of the device it gives up all work.
func (w *worker) handOver(ctx context.Context, r *run, g *transport.Grant, err error) {
	w.noteDeviceLoss(r.id, err)
	if w.troubleOf(err) == nil {
		return
	}
	t := w.noteTrouble(ctx, g, err)
	w.runs.discard(r) // the next attempt checks the source, and waits for its peers, again
	for _, l := range w.held() {
		if l.Run == r.id {
			w.endLease(l, unfit{t, shortageBackoff})
		}
	}
}

// sourceOf names the source of the rows of a grant's run: the folder of its first file, or else the run.
func (w *worker) sourceOf(ctx context.Context, g *transport.Grant) string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	source, err := w.readSource(ctx, g)
	if err != nil || source == nil || source.Objects == nil || len(source.Objects.Files) == 0 {
		return string(g.Lease.Run)
	}
	return path.Dir(source.Objects.Files[0].URL)
}

// readSource returns the source of a grant's run or job, or nil if it has none.
func (w *worker) readSource(ctx context.Context, g *transport.Grant) (source *shards.Source, err error) {
	m, err := w.manifestOf(ctx, g)
	if err != nil {
		return nil, err
	}
	inputs := w.transport.Objects(transport.Inputs)
	if task.KindOf(m) == "" {
		return job.SourceOf(ctx, inputs, m)
	}
	m.Columns = nil // its arrays
	args, err := task.Get(ctx, inputs, m)
	if err == nil && len(args.Rows) > 0 {
		err = json.Unmarshal(args.Rows, &source)
	}
	return source, err
}
