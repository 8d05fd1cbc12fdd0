package shell

// This file tells a broken device from a run that breaks devices. A worker that loses its device names the run that it was
// computing, and restarts (worker/lostdevice.go). One such error could be the fault of either.

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/pkg/transport"
)

const (
	// maxLostDevices is the number of different devices at whose loss a run fails.
	maxLostDevices = 2
	// maxDeviceLosses is how often one device may fail in a run before it is left out of it. Each time costs a restart of its
	// worker, and with it the blocks in progress of other runs.
	maxDeviceLosses = 3
	// maxDeviceCause bounds the quotation of a device's error in bytes, so that several fit in a run's error or notice.
	maxDeviceCause = 600
)

// lostDevice is a device that has failed in a run. All devices of one worker count as one.
type lostDevice struct {
	name    string              // from workerInfo.deviceName
	reports []transport.Command // one for each loss
	text    string              // the latest worker and its error
}

func (d lostDevice) isLeftOut() bool { return len(d.reports) >= maxDeviceLosses }

// deviceName identifies a worker's devices. The worker's own name is the last resort, since a restart changes it.
func (i workerInfo) deviceName(worker coordinator.WorkerID) string {
	return cmp.Or(i.devices, i.host, string(worker))
}

// lostDevices returns the devices that have failed in a run.
func (p *placement) lostDevices(run coordinator.RunID) []lostDevice {
	p.mu.Lock()
	defer p.mu.Unlock()
	if h := p.runs[run]; h != nil {
		return slices.Clone(h.lostDevices)
	}
	return nil
}

// recordLostDevice counts a worker's report, unless it is a repetition.
func (p *placement) recordLostDevice(run coordinator.RunID, report transport.Command, cause string) {
	worker := coordinator.WorkerID(report.Party)
	info := p.workers.info(worker)
	name := info.deviceName(worker)
	p.change(run, func(h *history) {
		i := slices.IndexFunc(h.lostDevices, func(d lostDevice) bool { return d.name == name })
		if i < 0 {
			i, h.lostDevices = len(h.lostDevices), append(h.lostDevices, lostDevice{name: name})
		}
		if d := &h.lostDevices[i]; !slices.Contains(d.reports, report) {
			d.reports = append(d.reports, report)
			d.text = info.describe(report.Party) + ": " + cause
		}
	})
}

// leavesOutDevice reports whether a worker's device has failed too often in a run.
func (p *placement) leavesOutDevice(run coordinator.RunID, worker coordinator.WorkerID) bool {
	lost := p.lostDevices(run)
	if len(lost) != 1 { // with more the run is granted once more, since only a lease can fail it
		return false
	}
	return lost[0].isLeftOut() && lost[0].name == p.workers.info(worker).deviceName(worker)
}

// deviceVerdict returns why a run must fail because of the devices that it has lost, or "".
func (p *placement) deviceVerdict(run coordinator.RunID) string {
	lost := p.lostDevices(run)
	if len(lost) < maxLostDevices {
		return ""
	}
	var causes []string
	for _, d := range lost[:maxLostDevices] {
		causes = append(causes, elided(d.text, maxDeviceCause))
	}
	return fmt.Sprintf("%d devices failed while they ran it, so its program is the likely cause (%s): "+
		"submit it with --engine wasm, or try again with drey resume", maxLostDevices, strings.Join(causes, "; "))
}

// deviceNote says that a device is left out of a run, or returns "".
func (p *placement) deviceNote(run coordinator.RunID) string {
	lost := p.lostDevices(run)
	if len(lost) != 1 || !lost[0].isLeftOut() {
		return ""
	}
	return fmt.Sprintf("a device is left out after failing %d times (%s)", len(lost[0].reports), elided(lost[0].text, maxDeviceCause))
}

// withReplacements adds the workers that are left out of a run to its demand. An autoscaler counts them as serving it, and
// would start no other.
func (p *placement) withReplacements(run coordinator.RunID, d Demand, workers []coordinator.WorkerState) Demand {
	if d.Cores == 0 || len(p.lostDevices(run)) == 0 {
		return d
	}
	for _, w := range p.workers.alive(workers, p.began) {
		if p.leavesOutDevice(run, w.Worker) {
			d.Cores += int(p.workers.slots(w.Worker))
			d.Workers++
		}
	}
	return d
}

// elided is shortened, but cuts the middle out: XLA's messages end with the name of CUDA's error.
func elided(text string, n int) string {
	text = shortened(text, len(text))
	if len(text) <= n {
		return text
	}
	const gap = " … "
	half := (n - len(gap)) / 2
	return strings.ToValidUTF8(text[:half]+gap+text[len(text)-half:], "")
}

// failAfterLostDevice records the loss of a device in a Release, if it has one, and fails the run if that is one too many.
func (d *leaseService) failAfterLostDevice(ctx context.Context, m *transport.Release) error {
	cause, ok := strings.CutPrefix(m.Reason, transport.Unfit+feature.DeviceLostPrefix)
	if !ok {
		return nil
	}
	run := coordinator.RunID(m.Leases[0].Run)
	var state coordinator.RunState
	var known bool
	d.proposer.View(func(machine *coordinator.Machine) { state, known = machine.Run(run) })
	if !known || state.Status != coordinator.Running {
		return nil
	}
	d.placement.recordLostDevice(run, m.Command, cause)
	verdict := d.placement.deviceVerdict(run)
	if verdict == "" {
		return nil
	}
	// Any lease will do, as a peer has none. Without one, failHopeless fails the run at its next grant.
	for pack, p := range state.Packs {
		if len(p.Leases) > 0 {
			t := coordinator.Tenure{Run: run, Pack: uint32(pack), Epoch: p.Leases[0].Epoch}
			_, err := d.proposer.propose(ctx, &coordinator.Fail{Tenure: t, Reason: verdict})
			return err
		}
	}
	return nil
}
