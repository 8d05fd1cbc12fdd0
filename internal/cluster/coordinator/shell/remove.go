package shell

import (
	"context"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/pkg/transport"
)

// removeTime is how long who removes a run may have to wait until nothing of it is left here and at NATS: what then is left goes later.
const removeTime = 3 * time.Second

// fileDesk removes what runs and data sets needed once nobody needs it any more.
type fileDesk struct {
	term       *term
	book       *book
	passing    *passing
	sink       *sink.Sink // for the directories of runs
	bus        transport.Transport
	out        *outbox
	sharedRows func(context.Context, transport.Objects, *transport.Manifest) ([]string, error) // Config.SharedRows
	keep       time.Duration                                                                   // Config.Keep
	reads      func() bool                                                                     // whether all coordinators read the latest form of decisions

	naming sync.RWMutex // held to read from when objects are looked for until there is a run or a data set that names them

	mu       sync.Mutex                          // guards the fields below
	clearing map[coordinator.RunID]chan struct{} // removals under way, closed when they have ended
}

// remove takes a run out. Who submits the same model next finds all that it shared gone, or there to stay.
func (d *fileDesk) remove(ctx context.Context, m *transport.Remove) (transport.Message, error) {
	id := coordinator.RunID(m.Run)
	out, err := d.term.propose(ctx, &coordinator.Remove{Run: id, Force: m.Force})
	if err == nil {
		err = refusal(out, m.Run)
	}
	if err != nil {
		return nil, err
	}
	if out.Code == coordinator.OK {
		d.out.event(transport.NoRun, "run removed", "removed", string(m.Run), "by", string(m.Command.Party))
	}
	d.mu.Lock()
	done := d.clearing[id]
	d.mu.Unlock()
	if done != nil {
		select {
		case <-done:
		case <-time.After(removeTime):
		case <-ctx.Done():
		}
	}
	return &transport.Done{}, nil
}

// removed removes what a run had, unless that is under way. What can't be removed now is due again later.
func (d *fileDesk) removed(ctx context.Context, run coordinator.RunID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.clearing[run] != nil || ctx.Err() != nil {
		return
	}
	done := make(chan struct{})
	d.clearing[run] = done
	d.out.put(&transport.RunEnd{Run: transport.RunID(run), State: transport.Stopped, Reason: "removed"})
	d.term.work.Go(func() {
		err := d.clear(ctx, run)
		if err == nil {
			_, err = d.term.propose(ctx, &coordinator.Cleared{Run: run})
		}
		if err != nil && ctx.Err() == nil {
			d.out.log.Warn("something is left of a run that was removed", "run", string(run), "reason", err.Error())
		}
		d.mu.Lock()
		delete(d.clearing, run)
		d.mu.Unlock()
		close(done)
	})
}

// clear removes a run's directory here, its messages, and the objects that no other run needs. The other coordinators remove their directories
// themselves.
func (d *fileDesk) clear(ctx context.Context, id coordinator.RunID) error {
	run := transport.RunID(id)
	fetched := d.book.forget(run)
	if err := d.sink.Discard(ctx, run); err != nil {
		return err
	}
	if err := transport.Purge(ctx, d.bus, run); err != nil {
		return err
	}
	return d.dispose(ctx, id, fetched)
}

// object is one of a bucket.
type object struct {
	bucket transport.Bucket
	digest transport.Digest
}

// dispose removes the objects of a run that was removed, but for those that others need.
func (d *fileDesk) dispose(ctx context.Context, id coordinator.RunID, fetched []transport.Digest) error {
	d.naming.Lock() // who submits a run sees to it that its objects are there
	defer d.naming.Unlock()
	var left [][]byte
	d.term.View(func(m *coordinator.Machine) { left = m.Left(id) })
	gone, err := d.had(ctx, left)
	if err != nil {
		return err
	}
	var had []object
	if gone != nil {
		had = objectsOf(gone.submission, gone.decisions)
		if err := d.disposeRows(ctx, gone.manifest); err != nil {
			return err
		}
	}
	for _, digest := range fetched {
		had = append(had, object{transport.Outcome, digest})
	}
	needed, err := d.needed(ctx, "")
	if err != nil {
		return err
	}
	for i := len(had) - 1; i >= 0; i-- { // the manifest, which names others, is the first
		if x := had[i]; !needed[x] {
			if err := d.bus.Objects(x.bucket).Delete(ctx, x.digest); err != nil {
				return err
			}
		}
	}
	return nil
}

// needed returns the objects of all runs, and of all data sets but one.
func (d *fileDesk) needed(ctx context.Context, but transport.RunID) (map[object]bool, error) {
	needed := map[object]bool{}
	runs, err := d.book.submissions(ctx)
	if err != nil {
		return nil, err
	}
	for run, s := range runs {
		decisions, err := d.book.taken(run)
		if err != nil {
			return nil, err
		}
		for _, x := range objectsOf(s, decisions) {
			needed[x] = true
		}
	}
	sets, err := d.book.dataSets()
	for _, s := range sets {
		for _, x := range objectsOfData(s) {
			needed[x] = needed[x] || s.Name != but
		}
	}
	return needed, err
}

// bequest is what a removed run was.
type bequest struct {
	*submission
	decisions []*transport.Decision
}

// had returns what a removed run was, by what the machine has kept of it; nil where its manifest is gone: all other objects are, too.
func (d *fileDesk) had(ctx context.Context, left [][]byte) (*bequest, error) {
	if len(left) == 0 {
		return nil, nil
	}
	submit, err := read[*transport.Submit](left[0])
	if err != nil {
		return nil, err
	}
	text, err := submit.Manifest.Unpack(ctx, d.bus.Objects(transport.Inputs), maxManifest)
	if transport.KindOf(err) == transport.NotFound && err != nil {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	manifest, err := read[*transport.Manifest](text)
	if err != nil {
		return nil, err
	}
	var decisions []*transport.Decision
	for _, payload := range left[1:] {
		d, err := read[*transport.Decision](payload)
		if err != nil {
			return nil, err
		}
		decisions = append(decisions, d)
	}
	return &bequest{newSubmission(submit, manifest), decisions}, nil
}

// objectsOf returns the objects that a run needs, its manifest the first.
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
