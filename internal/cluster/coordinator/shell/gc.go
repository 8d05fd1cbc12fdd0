package shell

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Garbage collection. Interrupted submissions, and coordinators that die after storing an object for someone else,
// leave objects that no run or data set refers to. These are deleted once they have not been written for a while.

// sweepEvery is the interval between full sweeps, in multiples of releasedTTL.
const sweepEvery = 10

// orphanTTL is how long an unreferenced object is kept.
func orphanTTL(b transport.Bucket) time.Duration {
	if b == transport.Outcome {
		return 6 * time.Hour // enough for a client to download the largest run, 256 GiB, at 100 Mbit/s
	}
	return 24 * time.Hour // a submission's data can be as large, and uploads are slower
}

// sweepBatch is the number of objects deleted at a time. Submissions are blocked during a batch.
const sweepBatch = 100

// releasedTTL is how long a warmup report or a lease's starting checkpoint is kept after use. A run with many chains
// produces gigabytes of them.
const releasedTTL = time.Minute

// dropReleased deletes released temporary objects. Any that cannot be deleted now are left to the full sweep. An object
// that was stored again has been tracked again.
func (d *storageService) dropReleased(ctx context.Context) error {
	before := time.Now().Add(-releasedTTL)
	due := d.temp.take(before)
	for _, b := range transport.Buckets() {
		if _, err := d.drop(ctx, b, due[b], before); err != nil {
			return err
		}
	}
	return nil
}

// collectGarbage periodically deletes expired runs and unreferenced objects, until ctx ends.
func (d *storageService) collectGarbage(ctx context.Context) error {
	for n := 1; concurrent.Sleep(ctx, releasedTTL) == nil; n++ {
		err := errors.Join(d.enforceRetention(ctx), d.removeAbandonedJobs(ctx), d.dropReleased(ctx))
		for _, b := range transport.Buckets() {
			if err == nil && n%sweepEvery == 0 {
				err = d.sweepBucket(ctx, b)
			}
		}
		if err != nil && ctx.Err() == nil {
			d.out.log.Info("garbage collection failed; will retry", "reason", err.Error())
		}
	}
	return nil
}

func (d *storageService) sweepBucket(ctx context.Context, b transport.Bucket) error {
	before := time.Now().Add(-orphanTTL(b))
	idle, err := transport.Idle(ctx, d.bus, b, before)
	if err != nil {
		return err
	}
	n, err := d.drop(ctx, b, idle, before)
	if n > 0 {
		d.out.log.Info("removed unreferenced objects", "objects", b.String(), "number", n)
	}
	return err
}

// drop deletes the unreferenced objects among those given, in batches, and returns how many it deleted.
func (d *storageService) drop(ctx context.Context, b transport.Bucket, objects []transport.Digest, before time.Time) (all int, err error) {
	for lot := range slices.Chunk(objects, sweepBatch) {
		n, err := d.dropBatch(ctx, b, lot, before)
		all += n
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

func (d *storageService) dropBatch(ctx context.Context, b transport.Bucket, lot []transport.Digest, before time.Time) (n int, err error) {
	if b == transport.Inputs { // a submission may reuse an input that was uploaded long ago
		d.gcLock.Lock()
		defer d.gcLock.Unlock()
	}
	needed, err := d.referenced(ctx, "")
	if err != nil {
		return 0, err
	}
	if err := d.addInUse(ctx, needed); err != nil {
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

// addInUse adds the checkpoints that leases start from and the inputs of pending warmup decisions, including those of
// stopped runs.
func (d *storageService) addInUse(ctx context.Context, needed map[object]bool) error {
	var reports [][]byte
	d.proposer.View(func(m *coordinator.Machine) {
		for _, id := range m.Runs() {
			reports = append(reports, m.Reports(id)...)
		}
	})
	for _, digest := range d.temp.pinned() { // possibly pinned by another run with the same seed
		needed[object{transport.Outcome, digest}] = true
	}
	for _, report := range reports {
		if report == nil {
			continue
		}
		if len(report) == digestBytes {
			needed[object{transport.Outcome, transport.Digest(report)}] = true
		}
		moments, err := decodeReport(ctx, d.bus.Objects(transport.Outcome), report)
		if transport.KindOf(err) == transport.NotFound && err != nil { // the report is lost, so its content is not needed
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
