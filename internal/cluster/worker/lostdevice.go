package worker

// This file ends a worker whose device has failed for good (engine.DeviceLostError): it gives all its packs back, tells the
// coordinator which run was the cause, and leaves the restart to its caller. shell/lostdevices.go is the coordinator's side.

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/transport"
)

// lostReason is the reason for which a worker drains itself after the loss of its device.
const lostReason = "the worker's device failed"

// deviceLoss is what a worker knows of the loss of its device. The zero value is none.
type deviceLoss struct {
	mu    sync.Mutex // guards the fields below
	err   *engine.DeviceLostError
	run   transport.RunID // that met err
	ended []*lease        // by the loss, and not yet released
}

// cause returns the error of the device, or nil if it is not lost.
func (d *deviceLoss) cause() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.err == nil {
		return nil
	}
	return d.err
}

// keep leaves the release of a lease to reportDeviceLoss.
func (d *deviceLoss) keep(l *lease) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !slices.Contains(d.ended, l) {
		d.ended = append(d.ended, l)
	}
}

func isDeviceLoss(err error) bool { return errors.As(err, new(*engine.DeviceLostError)) }

// noteDeviceLoss drains the worker if an error of a run says that the device is lost.
//
// All runs on the worker then get such errors, which arrive here in any order. The run that made the first failed call is
// blamed. If a fallback has swallowed that call's error, it is the first run to arrive.
func (w *worker) noteDeviceLoss(run transport.RunID, err error) {
	lost, ok := errors.AsType[*engine.DeviceLostError](err)
	if !ok {
		return
	}
	d := &w.loss
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.err == nil || (d.err.Earlier && !lost.Earlier) {
		d.err, d.run = lost, run
	}
	w.drain(lostReason)
}

// reportDeviceLoss tells the coordinator of the loss, if there is one, and releases the leases that it has ended.
func (w *worker) reportDeviceLoss(ctx context.Context) {
	d := &w.loss
	d.mu.Lock()
	lost, run, ended := d.err, d.run, slices.Clone(d.ended)
	d.mu.Unlock()
	if lost == nil {
		return
	}
	w.cfg.Log.Error("device failed", "run", run, "error", lost.Err)
	m := &transport.Release{
		Leases: []transport.LeaseRef{{Run: run}}, // epoch 0, for a worker that only served a peer
		Reason: shorten(transport.Unfit + feature.DeviceLostPrefix + lost.Err.Error()),
	}
	if i := slices.IndexFunc(ended, func(l *lease) bool { return l.Run == run }); i >= 0 {
		m.Leases[0] = ended[i].LeaseRef
		if !ended[i].countsLostDevices { // nothing would stop the run from ruining one device after another
			m.Reason, m.Failed = shorten(lost.Error()), true
		}
	}
	limited, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	m.Command = w.command() // the same for each attempt, so that the loss counts once
	_, err := retry(limited, func(ctx context.Context) (*transport.Done, error) { return ask[*transport.Done](ctx, w, m) })
	w.logError(nil, err)
	w.release(ctx, ended, lostReason)
}
