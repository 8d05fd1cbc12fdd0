package shell

import (
	"context"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/requests"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/pkg/transport"
)

// removeTimeout is how long a Remove request waits for the run's data to be deleted here and in NATS. The rest is
// deleted in the background.
const removeTimeout = 3 * time.Second

// storageService manages the objects of runs and data sets, and deletes them when they are no longer referenced.
type storageService struct {
	proposer   *proposer
	catalog    *catalog
	temp       *tempObjects
	sink       *sink.Sink // owns the run directories
	bus        transport.Transport
	out        *outbox
	sharedRows func(context.Context, transport.Objects, *transport.Manifest) ([]string, error) // Config.SharedRows
	retention  time.Duration                                                                   // Config.Keep
	archived   func(transport.RunID) bool                                                      // Config.Archived
	restricted func(transport.PartyID) bool                                                    // Config.Restricted

	gcLock sync.RWMutex // read-locked from checking that objects exist until a run or data set refers to them

	mu       sync.Mutex                          // guards the fields below
	cleanups map[coordinator.RunID]chan struct{} // cleanups in progress, each closed when done
}

// remove removes a run. A later submission of the same model finds each shared object either deleted or safe from
// deletion.
func (d *storageService) remove(ctx context.Context, m *transport.Remove) (transport.Message, error) {
	id := coordinator.RunID(m.Run)
	out, err := d.proposer.propose(ctx, &coordinator.Remove{Run: id, Force: m.Force})
	if err == nil {
		err = resultError(out, m.Run)
	}
	if err != nil {
		return nil, err
	}
	if out.Code == coordinator.OK {
		d.out.event(transport.NoRun, "run removed", "removed", string(m.Run), "by", string(m.Command.Party))
	}
	d.awaitCleanups(ctx, id)
	return &transport.Done{}, nil
}

// awaitCleanups waits until the data of removed runs are deleted, for at most removeTimeout.
func (d *storageService) awaitCleanups(ctx context.Context, runs ...coordinator.RunID) {
	ctx, cancel := context.WithTimeout(ctx, removeTimeout)
	defer cancel()
	for _, id := range runs {
		d.mu.Lock()
		done := d.cleanups[id]
		d.mu.Unlock()
		if done == nil {
			continue
		}
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
}

// startCleanup deletes a removed run's data in the background, unless that is in progress. A failed cleanup becomes due
// again later.
func (d *storageService) startCleanup(ctx context.Context, run coordinator.RunID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.cleanups[run] != nil || ctx.Err() != nil {
		return
	}
	done := make(chan struct{})
	d.cleanups[run] = done
	d.out.put(&transport.RunEnd{Run: transport.RunID(run), State: transport.Stopped, Reason: "removed"})
	d.proposer.work.Go(func() {
		err := d.cleanUp(ctx, run)
		if err == nil {
			_, err = d.proposer.propose(ctx, &coordinator.Cleared{Run: run})
		}
		if err != nil && ctx.Err() == nil {
			d.out.log.Warn("failed to clean up a removed run", "run", string(run), "reason", err.Error())
		}
		d.mu.Lock()
		delete(d.cleanups, run)
		d.mu.Unlock()
		close(done)
	})
}

// cleanUp deletes a run's local directory, its messages and the objects that no other run needs. The other coordinators
// delete their own directories.
func (d *storageService) cleanUp(ctx context.Context, id coordinator.RunID) error {
	run := transport.RunID(id)
	fetched := d.catalog.forget(run)
	if err := d.sink.Discard(ctx, run); err != nil {
		return err
	}
	if err := transport.Purge(ctx, d.bus, run); err != nil {
		return err
	}
	if request := task.RunOf(run); task.AttemptOf(run) > 0 && !requests.In(d.proposer.View, request).Exists() { // it has the plan's log
		if err := transport.Purge(ctx, d.bus, request); err != nil {
			return err
		}
	}
	return d.deleteObjects(ctx, id, fetched)
}

// object identifies an object in a bucket.
type object struct {
	bucket transport.Bucket
	digest transport.Digest
}

// deleteObjects deletes a removed run's objects, except those that are still referenced.
func (d *storageService) deleteObjects(ctx context.Context, id coordinator.RunID, fetched []transport.Digest) error {
	d.gcLock.Lock() // exclude submissions, which check that their objects exist
	defer d.gcLock.Unlock()
	var left [][]byte
	d.proposer.View(func(m *coordinator.Machine) { left = m.Leftovers(id) })
	gone, err := d.loadRemoved(ctx, left)
	if err != nil {
		return err
	}
	var had []object
	if gone != nil {
		had = objectsOf(gone.submission, gone.decisions)
		if err := d.deleteSharedRows(ctx, gone.manifest); err != nil {
			return err
		}
	}
	for _, digest := range fetched {
		had = append(had, object{transport.Outcome, digest})
	}
	needed, err := d.referenced(ctx, "")
	if err != nil {
		return err
	}
	for i := len(had) - 1; i >= 0; i-- { // delete the manifest, which names the others, last
		if x := had[i]; !needed[x] {
			if err := d.bus.Objects(x.bucket).Delete(ctx, x.digest); err != nil {
				return err
			}
		}
	}
	return nil
}

// referenced returns the objects of all runs and of all data sets except the named one.
func (d *storageService) referenced(ctx context.Context, but transport.RunID) (map[object]bool, error) {
	needed := map[object]bool{}
	runs, err := d.catalog.submissions(ctx)
	if err != nil {
		return nil, err
	}
	for run, s := range runs {
		decisions, err := d.catalog.warmupDecisions(run)
		if err != nil {
			return nil, err
		}
		for _, x := range objectsOf(s, decisions) {
			needed[x] = true
		}
	}
	sets, err := d.catalog.dataSets()
	for _, s := range sets {
		for _, x := range objectsOfData(s) {
			needed[x] = needed[x] || s.Name != but
		}
	}
	return needed, err
}

// removedRun is the submission and the decisions of a removed run.
type removedRun struct {
	*submission
	decisions []*transport.Decision
}

// loadRemoved decodes a removed run from its tombstone. It returns nil if the manifest is gone, which implies that the
// other objects are too.
func (d *storageService) loadRemoved(ctx context.Context, left [][]byte) (*removedRun, error) {
	if len(left) == 0 {
		return nil, nil
	}
	submit, err := decodeAs[*transport.Submit](left[0])
	if err != nil {
		return nil, err
	}
	text, err := submit.Manifest.Unpack(ctx, d.bus.Objects(transport.Inputs), requests.MaxManifest)
	if transport.KindOf(err) == transport.NotFound && err != nil {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	manifest, err := decodeAs[*transport.Manifest](text)
	if err != nil {
		return nil, err
	}
	var decisions []*transport.Decision
	for _, payload := range left[1:] {
		d, err := decodeAs[*transport.Decision](payload)
		if err != nil {
			return nil, err
		}
		decisions = append(decisions, d)
	}
	return &removedRun{newSubmission(submit, manifest), decisions}, nil
}

// objectsOf returns the objects that a run needs, starting with its manifest.
func objectsOf(s *submission, decisions []*transport.Decision) []object {
	m := s.manifest
	out := []object{{transport.Inputs, s.submit.Manifest.Digest}, {transport.Inputs, m.Program.Digest}}
	for _, c := range m.Columns {
		out = append(out, object{transport.Inputs, c.Digest})
	}
	for _, f := range m.Files {
		out = append(out, object{transport.Inputs, f.Object.Digest})
	}
	for _, d := range decisions {
		if d.Metric.Size > 0 {
			out = append(out, object{transport.Outcome, d.Metric.Digest})
		}
	}
	return out
}
