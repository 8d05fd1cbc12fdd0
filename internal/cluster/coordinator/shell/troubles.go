package shell

// This file keeps runs away from the workers whose storage, disk or memory fails, fails a run that has no other, and tells
// the user which workers are left out or slow (ADR 0111). Workers remember their troubles themselves, and report them.

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/pkg/transport"
)

const (
	// troubleRetryPause is how long a worker that has given a run back is not offered it, even if no other can take it.
	troubleRetryPause = 5 * time.Second
	// outageLimit is how long a run is retried while all workers have trouble, as the manual promises.
	outageLimit = 2 * time.Minute
	// maxAttemptTime is the most that one attempt counts towards that. A lease that lasts longer has worked, which ends an outage.
	maxAttemptTime = 40 * time.Second
	// maxOutages is how many outages can end in that way between two blocks. A disk that fills up in every attempt still fails the run.
	maxOutages = 5
	// troubleTTL is how long a worker's report holds. Workers repeat it twice in that time.
	troubleTTL = 70 * time.Second
)

// outage is the trouble of a run since it last committed a block, or a worker otherwise worked on it.
type outage struct {
	began     time.Time
	number    int // since the last block, from 1
	causes    map[coordinator.WorkerID]refusal
	lastGrant time.Time     // of the latest lease that failed after all workers had trouble
	length    time.Duration // from the first such lease to that one
}

// packHolder is a worker that has had a lease of a pack.
type packHolder struct {
	pack   uint32
	worker coordinator.WorkerID
}

// refusal is a lease that a worker gave back because of a trouble.
type refusal struct {
	cause string
	at    time.Time
}

// currentTroubles returns the troubles of a worker's last report, unless that is old.
func (i workerInfo) currentTroubles() []transport.Trouble {
	if time.Since(i.troublesSeen) > troubleTTL {
		return nil
	}
	return i.troubles
}

// troubleWith returns the cause of a worker's trouble with a run, or "".
func (i workerInfo) troubleWith(run coordinator.RunID) string {
	for _, t := range i.currentTroubles() {
		if slices.Contains(t.Runs, transport.RunID(run)) {
			return t.Cause
		}
	}
	return ""
}

// able returns the live workers that could take a run, if they had no trouble.
func (p *placement) able(run coordinator.RunID) []coordinator.WorkerState {
	var all []coordinator.WorkerState
	var eligible []coordinator.WorkerID
	p.view(func(m *coordinator.Machine) { all, eligible = m.Workers(), m.EligibleWorkers(run) })
	t := p.trouble(run, "")
	return slices.DeleteFunc(p.workers.alive(all, p.began), func(w coordinator.WorkerState) bool {
		return !slices.Contains(eligible, w.Worker) || slices.Contains(t.excluded, w.Worker) || t.tooLargeFor(p.workers.info(w.Worker).memory) ||
			p.leavesOutDevice(run, w.Worker)
	})
}

// avoids reports whether a worker should get no pack of a run because of its trouble or its speed.
func (p *placement) avoids(run coordinator.RunID, worker coordinator.WorkerID, isJob bool) bool {
	var refused time.Time
	p.mu.Lock()
	if h := p.runs[run]; h != nil {
		refused = h.outage.causes[worker].at
	}
	p.mu.Unlock()
	info := p.workers.info(worker)
	switch {
	case time.Since(refused) < troubleRetryPause:
		return true
	case info.troubleWith(run) != "":
		return slices.ContainsFunc(p.able(run), func(w coordinator.WorkerState) bool { return p.workers.info(w.Worker).troubleWith(run) == "" })
	}
	return p.isOutpaced(run, worker) && (isJob || p.workers.sharesRows(transport.RunID(run)))
}

// recordTrouble records a lease that its worker gives back, and returns why the run must fail, or "".
func (p *placement) recordTrouble(t coordinator.Tenure, worker coordinator.WorkerID, cause string) (verdict string) {
	able := p.able(t.Run)
	infos := make([]workerInfo, len(able))
	for i, w := range able {
		infos[i] = p.workers.info(w.Worker)
	}
	p.change(t.Run, func(h *history) {
		o := &h.outage
		if o.number == 0 || (o.number <= maxOutages && h.hasWorked(t.Run, able)) {
			*o = outage{began: time.Now(), number: o.number + 1, causes: map[coordinator.WorkerID]refusal{}}
		}
		o.causes[worker] = refusal{cause: cause, at: time.Now()}
		var lines []string
		for i, w := range able {
			cause := cmp.Or(o.causes[w.Worker].cause, infos[i].troubleWith(t.Run))
			if cause == "" {
				o.lastGrant = time.Time{}
				return
			}
			line := infos[i].describe(transport.PartyID(w.Worker)) + ": " + cause
			lines = append(lines, shortened(line, (coordinator.MaxReason-maxNote)/len(able)-len("; ")))
		}
		granted := cmp.Or(h.granted[t.Pack], time.Now())
		if granted.Before(o.began) { // until then the lease has worked
			granted = o.began
		}
		if granted.After(o.lastGrant) {
			o.length += min(granted.Sub(cmp.Or(o.lastGrant, granted)), maxAttemptTime)
			o.lastGrant = granted
		}
		if o.length >= outageLimit {
			verdict = fmt.Sprintf("%s, after two minutes of retries: %s. Repair or add a worker", feature.NoWorkerPrefix, strings.Join(lines, "; "))
		}
	})
	return verdict
}

// hasWorked reports whether one of some workers has kept a lease of the run for maxAttemptTime since its outage began.
func (h *history) hasWorked(run coordinator.RunID, workers []coordinator.WorkerState) bool {
	hasOld := func(w coordinator.WorkerState) bool {
		return slices.ContainsFunc(w.Held, func(t coordinator.Tenure) bool {
			return t.Run == run && time.Since(h.taken[packHolder{t.Pack, w.Worker}]) > maxAttemptTime
		})
	}
	return time.Since(h.outage.began) > maxAttemptTime && slices.ContainsFunc(workers, hasOld)
}

// failAfterOutage records the trouble in a Release, if it has one, and fails the run if no worker has been able to do it for
// outageLimit.
func (d *leaseService) failAfterOutage(ctx context.Context, m *transport.Release) error {
	cause, ok := strings.CutPrefix(m.Reason, transport.Unfit+feature.TroublePrefix)
	if !ok {
		return nil
	}
	m.Reason = transport.Unfit + cause
	worker := coordinator.WorkerID(m.Command.Party)
	for _, l := range m.Leases {
		var standing coordinator.Standing
		d.proposer.View(func(machine *coordinator.Machine) { standing, _ = machine.Standing(leaseID(l)) })
		if standing.Holder != worker {
			continue
		}
		if verdict := d.placement.recordTrouble(leaseID(l), worker, cause); verdict != "" {
			_, err := d.proposer.propose(ctx, &coordinator.Fail{Tenure: leaseID(l), Reason: verdict})
			return err
		}
		d.announce(l.Run)
	}
	return nil
}

// Limits on the notes about workers, in bytes.
const (
	maxNote      = 300
	notesBytes   = 64 << 10 // in a list of workers
	notedWorkers = 5        // in a run's notice
)

// shortened returns at most the first n bytes of a worker's text, which may name a file, in a form that is safe for a terminal.
func shortened(text string, n int) string {
	text = screen.Printable(text)
	return strings.ToValidUTF8(text[:max(0, min(len(text), n))], "")
}

// addNotes says which of the listed workers have trouble or are slow.
func (r *registry) addNotes(workers []transport.WorkerSummary) {
	room := notesBytes
	for k := range workers {
		w := &workers[k]
		i := r.info(coordinator.WorkerID(w.Worker))
		note := i.speed.note()
		if troubles := i.currentTroubles(); len(troubles) > 0 {
			note, w.Troubled = shortened("left out: "+troubles[len(troubles)-1].Cause, maxNote), true
		}
		if room -= len(note); room >= 0 {
			w.Note = note
		}
	}
}

// allHaveTrouble reports whether a run has workers that suit it, and all of them have trouble with it.
func (p *placement) allHaveTrouble(run coordinator.RunID) bool {
	able := p.able(run)
	isHealthy := func(w coordinator.WorkerState) bool { return p.workers.info(w.Worker).troubleWith(run) == "" }
	return len(able) > 0 && !slices.ContainsFunc(able, isHealthy)
}

// workerNotes says which workers are left out of a run or slow it down, and why. It returns "" if none is.
func (p *placement) workerNotes(run transport.RunID) string {
	if !p.workers.hasNotes() {
		return ""
	}
	sharesRows := p.workers.sharesRows(run)
	var lines []string
	for _, w := range p.able(coordinator.RunID(run)) {
		i := p.workers.info(w.Worker)
		note := ""
		if cause := i.troubleWith(coordinator.RunID(run)); cause != "" {
			note = "left out: " + cause
		} else if sharesRows || i.speed.lateIn == run {
			note = i.speed.note()
		}
		if note != "" {
			lines = append(lines, shortened(i.describe(transport.PartyID(w.Worker))+" is "+note, maxNote))
		}
	}
	if more := len(lines) - notedWorkers; more > 0 {
		lines = append(lines[:notedWorkers], fmt.Sprintf("drey workers lists %d more", more))
	}
	return strings.Join(lines, "; ")
}

// hasNotes reports whether any worker has trouble or is slow.
func (r *registry) hasNotes() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, i := range r.workers {
		if len(i.currentTroubles()) > 0 || i.speed.note() != "" {
			return true
		}
	}
	return false
}
