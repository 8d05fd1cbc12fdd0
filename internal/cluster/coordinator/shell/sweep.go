package shell

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Objects that no run and no data set needs are left by submissions that were broken off, and by coordinators that put something for others before they
// died. They go once nobody has put them for some time.

// sweepEvery is how many times spentTime are between looks for them.
const sweepEvery = 10

// idleTime is how long an object may wait for who needs it.
func idleTime(b transport.Bucket) time.Duration {
	if b == transport.Outcome {
		return 6 * time.Hour // in which a client can fetch a run: 256 GiB, which is the most, at 100 Mbit/s
	}
	return 24 * time.Hour // data of a submission, which may be as large and whose client sends them more slowly
}

// sweepLot is how many objects are removed at a time: nobody can submit a run meanwhile.
const sweepLot = 100

// spentTime is how long an object is there that has served its purpose: a report of warmup, or the state that a lease began from. A run of many chains
// makes gigabytes of them.
const spentTime = time.Minute

// dropSpent removes what has served its purpose; what can't be removed now goes with what is idle. What was put again has been noted again.
func (d *fileDesk) dropSpent(ctx context.Context) error {
	before := time.Now().Add(-spentTime)
	due := d.passing.take(before)
	for _, b := range transport.Buckets() {
		if _, err := d.drop(ctx, b, due[b], before); err != nil {
			return err
		}
	}
	return nil
}

// sweep removes such objects now and then, until ctx ends.
func (d *fileDesk) sweep(ctx context.Context) error {
	for n := 1; pause(ctx, spentTime); n++ {
		err := errors.Join(d.expire(ctx), d.dropSpent(ctx))
		for _, b := range transport.Buckets() {
			if err == nil && n%sweepEvery == 0 {
				err = d.sweepBucket(ctx, b)
			}
		}
		if err != nil && ctx.Err() == nil {
			d.out.log.Info("what nobody needs any more is not removed yet", "reason", err.Error())
		}
	}
	return nil
}

func (d *fileDesk) sweepBucket(ctx context.Context, b transport.Bucket) error {
	before := time.Now().Add(-idleTime(b))
	idle, err := transport.Idle(ctx, d.bus, b, before)
	if err != nil {
		return err
	}
	n, err := d.drop(ctx, b, idle, before)
	if n > 0 {
		d.out.log.Info("removed what nobody needs", "objects", b.String(), "number", n)
	}
	return err
}

// drop removes those objects that nobody needs, some at a time, and returns how many they were.
func (d *fileDesk) drop(ctx context.Context, b transport.Bucket, objects []transport.Digest, before time.Time) (all int, err error) {
	for lot := range slices.Chunk(objects, sweepLot) {
		n, err := d.dropLot(ctx, b, lot, before)
		all += n
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

func (d *fileDesk) dropLot(ctx context.Context, b transport.Bucket, lot []transport.Digest, before time.Time) (n int, err error) {
	if b == transport.Inputs { // where who submits a run finds an object that was put long ago
		d.naming.Lock()
		defer d.naming.Unlock()
	}
	needed, err := d.needed(ctx, "")
	if err != nil {
		return 0, err
	}
	if err := d.addAwaited(ctx, needed); err != nil {
		return 0, err
	}
	for _, digest := range lot {
		if needed[object{b, digest}] {
			continue
		}
		if err := transport.Drop(ctx, d.bus, b, digest, before); err != nil {
			return n, err
		}
		n++
	}
	return n, nil
}

// addAwaited adds what leases begin from, and what decisions of warmup are to be computed from, of runs too that were stopped.
func (d *fileDesk) addAwaited(ctx context.Context, needed map[object]bool) error {
	var reports [][]byte
	d.term.View(func(m *coordinator.Machine) {
		for _, id := range m.Runs() {
			reports = append(reports, m.Reports(id)...)
		}
	})
	for _, digest := range d.passing.lent() { // of another run of the same seed, perhaps
		needed[object{transport.Outcome, digest}] = true
	}
	for _, report := range reports {
		if report == nil {
			continue
		}
		if len(report) == digestBytes {
			needed[object{transport.Outcome, transport.Digest(report)}] = true
		}
		moments, err := opened(ctx, d.bus.Objects(transport.Outcome), report)
		if transport.KindOf(err) == transport.NotFound && err != nil { // it is lost, and nothing of it is needed
			continue
		}
		if err != nil {
			return err
		}
		needed[object{transport.Outcome, moments.Content.Digest}] = true
		needed[object{transport.Results, moments.Content.Digest}] = true
	}
	return nil
}
