package shell

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// leaseService grants, renews and releases leases. They expire in the state machine, on the ticks of leaderTerm.tick.
type leaseService struct {
	proposer   *proposer
	catalog    *catalog
	workers    *registry
	temp       *tempObjects
	sink       *sink.Sink // supplies the checkpoints that leases resume from
	bus        transport.Transport
	out        *outbox
	version    string                       // Config.Version
	faulty     func(transport.RunID, error) // Config.Faulty
	renewals   chan *renewal
	policy     *quotaPolicy
	placement  *placement
	groups     *workerGroups
	stalls     *stalls
	backups    *backupGroup
	unreadable *unreadable
	reserved   reservations
	announced  atomic.Int64 // Unix time in ns of the last announcement of a run
}

// register registers a worker.
func (d *leaseService) register(ctx context.Context, m *transport.Register) (transport.Message, error) {
	features := strings.FieldsFunc(m.Features, func(c rune) bool { return c == ',' })
	if err := feature.CheckFeatures(fmt.Sprintf("the worker %s on %s", m.Command.Party, m.Host), features); err != nil {
		// One that had registered with an earlier leader only logs the refusal, and would ask again at once.
		d.out.put(&transport.Drain{Worker: m.Command.Party, Reason: err.Error()})
		return nil, err
	}
	out, err := d.proposer.propose(ctx, &coordinator.Register{
		Worker: coordinator.WorkerID(m.Command.Party), Incarnation: m.Command.Incarnation, Class: m.Class, Width: m.Width,
	})
	if err == nil {
		if err = resultError(out, transport.NoRun); transport.KindOf(err) == transport.Invalid && err != nil {
			err = transport.Errorf(transport.Refused, "register", "%s", out.Reason)
		}
	}
	if err != nil {
		return nil, err
	}
	d.workers.update(m.Command.Party, func(i *workerInfo) {
		if out.Code == coordinator.OK { // a new process
			*i = workerInfo{}
		}
		i.host, i.node, i.slots, i.registered = m.Host, m.Node, m.Slots, true
		i.devices = m.Devices
		i.announce(features)
	})
	if out.Code == coordinator.OK {
		d.out.event(transport.NoRun, "worker registered", "worker", string(m.Command.Party), "class", m.Class, "host", m.Host)
	}
	return &transport.Done{}, nil
}

// lease grants packs to a worker and tells it where each resumes.
func (d *leaseService) lease(ctx context.Context, m *transport.Lease) (transport.Message, error) {
	worker := coordinator.WorkerID(m.Command.Party)
	d.workers.update(m.Command.Party, func(i *workerInfo) { i.capacity = m.Slots })
	info := d.workers.info(worker)
	if !info.registered {
		return nil, transport.Errorf(transport.NotFound, "lease", "this coordinator does not know the features of worker %s: register first", worker)
	}
	grants, err := d.assign(ctx, &coordinator.Acquire{Worker: worker, Incarnation: m.Command.Incarnation, Number: m.Command.Sequence, Want: m.Slots})
	if err != nil {
		return nil, err
	}
	reply := &transport.LeaseReply{RetryMillis: uint32(d.nextRequest().Milliseconds())}
	millis := uint32(coordinator.MaxLeaseMillis)
	room := replyBytes
	if grants, err = d.failHopeless(ctx, grants); err != nil {
		return nil, err
	}
	for _, g := range grants {
		if slices.ContainsFunc(m.Held, func(l transport.LeaseRef) bool { return leaseID(l) == g.Tenure }) {
			continue
		}
		grant, err := d.grant(ctx, g)
		if err != nil && (ctx.Err() != nil || transport.KindOf(err) == transport.Unavailable) {
			return nil, err
		}
		if err != nil && d.isGone(g.Tenure) { // the run and its files were removed in the meantime
			continue
		}
		if err != nil { // the pack cannot resume until the store is repaired
			if err := d.withdraw(ctx, worker, g.Tenure, err); err != nil {
				return nil, err
			}
			continue
		}
		if room -= grantBytes + len(grant.Manifest.Inline) + len(grant.State.Inline); room < 0 && len(reply.Grants) > 0 {
			reply.RetryMillis = 0 // ask again at once for the rest
			break
		}
		reply.Grants = append(reply.Grants, grant)
		millis = min(millis, g.Millis)
		if run := grant.Lease.Run; d.hasMoved(g.Run) && !slices.Contains(reply.Moved, run) {
			reply.Moved = append(reply.Moved, run)
		}
	}
	if reply.DurationMillis = millis; len(reply.Grants) > 0 {
		reply.Features = feature.Own()
	}
	return reply, nil
}

// withdraw releases a lease whose grant could not be built, and pauses the scheduling of its run.
func (d *leaseService) withdraw(ctx context.Context, worker coordinator.WorkerID, t coordinator.Tenure, why error) error {
	d.out.log.Error("failed to lease a pack", "run", string(t.Run), "pack", t.Pack, "reason", why.Error())
	d.stalls.failed(transport.RunID(t.Run), why)
	if d.faulty != nil {
		d.faulty(transport.RunID(t.Run), why)
	}
	d.reserved.backOff(t.Run)
	_, err := d.proposer.propose(ctx, &coordinator.Release{Worker: worker, Leases: []coordinator.Tenure{t}})
	return err
}

// isGone reports whether a lease's pack no longer exists.
func (d *leaseService) isGone(t coordinator.Tenure) (gone bool) {
	d.proposer.View(func(m *coordinator.Machine) {
		_, stands := m.Standing(t)
		gone = !stands
	})
	return gone
}

// hasMoved reports whether a run has migrated from another replay class.
func (d *leaseService) hasMoved(run coordinator.RunID) (moved bool) {
	d.proposer.View(func(m *coordinator.Machine) { moved = len(m.PastClasses(run)) > 0 })
	return moved
}

// The byte budget for the grants in one reply, including inline payloads, and the overhead per grant.
const (
	replyBytes = transport.MaxMessage - 64<<10
	grantBytes = 1 << 10
)

// grant builds the message that a worker needs to start on a lease.
func (d *leaseService) grant(ctx context.Context, g coordinator.Grant) (transport.Grant, error) {
	run, pack := transport.RunID(g.Run), transport.PackID(g.Pack)
	s, err := d.catalog.submission(ctx, run)
	if err != nil {
		return transport.Grant{}, err
	}
	var draws uint64
	d.proposer.View(func(m *coordinator.Machine) {
		if standing, ok := m.Standing(g.Tenure); ok {
			draws = standing.Draws
		}
	})
	first, chains := s.manifest.Pack(pack)
	out := transport.Grant{
		Lease: transport.LeaseRef{Run: run, Pack: pack, Epoch: transport.Epoch(g.Epoch)}, Manifest: s.submit.Manifest,
		Key: s.submit.Key, Signature: s.submit.Signature, Chain: first, Chains: chains, Next: uint64(g.K), Decision: uint64(g.Decisions), Target: draws,
	}
	if g.K == 0 {
		return out, nil
	}
	out.Head = transport.Digest(g.Prev)
	state, err := d.sink.State(ctx, d.catalog, run, pack, out.Head)
	if err != nil && transport.KindOf(err) == transport.Corrupt {
		state, err = d.rewind(ctx, &out)
	}
	if err != nil || out.Next == 0 {
		return out, err
	}
	outcome := d.bus.Objects(transport.Outcome)
	if len(out.Manifest.Inline)+len(state) <= transport.MaxInline {
		out.State, err = transport.Pack(ctx, outcome, state)
		return out, err
	}
	out.State = transport.Payload{Size: uint64(len(state)), Digest: transport.DigestOf(state)}
	_, err = outcome.Put(ctx, state)
	d.temp.pin(coordinator.Tenure{Run: g.Run, Pack: g.Pack}, out.State.Digest)
	return out, err
}

// rewind moves a grant back when the checkpoint after its last block is lost: by one block or, if that checkpoint is
// lost too, to the start of the chains. The worker recomputes the blocks in between, bit for bit.
func (d *leaseService) rewind(ctx context.Context, g *transport.Grant) (state []byte, err error) {
	lineage := d.catalog.Lineage(g.Lease.Run, g.Lease.Pack, 0)
	if uint64(len(lineage)) < g.Next {
		return nil, transport.Errorf(transport.NotFound, "lease", "run %s was removed", g.Lease.Run)
	}
	if g.Next--; g.Next > 0 {
		g.Head = lineage[g.Next-1]
		state, err = d.sink.State(ctx, d.catalog, g.Lease.Run, g.Lease.Pack, g.Head)
	}
	if g.Next == 0 || err != nil && transport.KindOf(err) == transport.Corrupt {
		g.Next, g.Head, state, err = 0, transport.Digest{}, nil, nil
	}
	if err == nil {
		d.out.event(g.Lease.Run, "recomputing blocks after a lost checkpoint", "pack", number(g.Lease.Pack), "from", number(g.Next), "until", strconv.Itoa(len(lineage)))
	}
	return state, err
}

// renewal is a worker's keep-alive waiting to be proposed.
type renewal struct {
	worker coordinator.WorkerID
	done   chan error // capacity 1
}

// batchRenewals proposes pending keep-alives in batches. After each proposal it pauses for as long as the proposal
// took, so batches grow with the load.
func (d *leaseService) batchRenewals(ctx context.Context) error {
	for {
		var batch []*renewal
		select {
		case x := <-d.renewals:
			batch = append(batch, x)
		case <-ctx.Done():
			return nil
		}
		for more := true; more && len(batch) < coordinator.MaxBatch; {
			select {
			case x := <-d.renewals:
				batch = append(batch, x)
			default:
				more = false
			}
		}
		cmd := &coordinator.Renew{}
		for _, x := range batch {
			cmd.Workers = append(cmd.Workers, x.worker)
		}
		begin := time.Now()
		_, err := d.proposer.propose(ctx, cmd)
		for _, x := range batch {
			x.done <- err
		}
		if concurrent.Sleep(ctx, min(time.Since(begin), maxBatchDelay)) != nil {
			return nil
		}
	}
}

// renew renews a worker's leases and returns their state.
func (d *leaseService) renew(ctx context.Context, m *transport.Renew) (transport.Message, error) {
	worker := coordinator.WorkerID(m.Command.Party)
	if err := d.checkIncarnation(m.Command); err != nil {
		return nil, err
	}
	x := &renewal{worker, make(chan error, 1)}
	select {
	case d.renewals <- x:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	select {
	case err := <-x.done:
		if err != nil {
			return nil, err
		}
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	reply := &transport.RenewReply{DurationMillis: coordinator.MaxLeaseMillis}
	var runs []transport.RunID
	d.proposer.View(func(machine *coordinator.Machine) {
		state, _ := machine.Worker(worker)
		reply.Drain = state.Drained
		for _, l := range m.Leases {
			reply.Leases = append(reply.Leases, leaseState(machine, worker, l))
			runs = append(runs, l.Run)
		}
	})
	slices.Sort(runs)
	for _, run := range slices.Compact(runs) {
		if s, err := d.catalog.submission(ctx, run); err == nil {
			reply.DurationMillis = min(reply.DurationMillis, s.manifest.Lease)
		}
	}
	return reply, nil
}

// checkIncarnation returns an error unless a command comes from the process currently registered under the worker's
// name.
func (d *leaseService) checkIncarnation(c transport.Command) error {
	var state coordinator.WorkerState
	var known bool
	d.proposer.View(func(m *coordinator.Machine) { state, known = m.Worker(coordinator.WorkerID(c.Party)) })
	switch {
	case !known || c.Incarnation > state.Incarnation:
		return transport.Errorf(transport.NotFound, "coordinator", "worker %s is not known: register first", c.Party)
	case c.Incarnation < state.Incarnation:
		return transport.Errorf(transport.StaleEpoch, "coordinator", "a later process has taken the name of worker %s", c.Party)
	}
	return nil
}

func leaseState(m *coordinator.Machine, worker coordinator.WorkerID, l transport.LeaseRef) transport.LeaseState {
	out := transport.LeaseState{Lease: l}
	s, ok := m.Standing(leaseID(l))
	if !ok {
		return out
	}
	out.Held, out.Committed, out.Decision, out.Target = s.Holder == worker, uint64(s.Blocks), uint64(s.Decisions), s.Draws
	if s.Blocks > 0 {
		out.Head = transport.Digest(s.Prev)
	}
	return out
}

func leaseID(l transport.LeaseRef) coordinator.Tenure {
	return coordinator.Tenure{Run: coordinator.RunID(l.Run), Pack: uint32(l.Pack), Epoch: coordinator.Epoch(l.Epoch)}
}

// release takes leases back, or fails the run if the worker reports that its packs cannot continue.
func (d *leaseService) release(ctx context.Context, m *transport.Release) (transport.Message, error) {
	if err := d.checkIncarnation(m.Command); err != nil {
		return nil, err
	}
	if len(m.Leases) == 0 {
		d.workers.update(m.Command.Party, func(i *workerInfo) { i.left = true })
		return &transport.Done{}, d.recordExit(ctx, m.Command.Party)
	}
	var leases []coordinator.Tenure
	for _, l := range m.Leases {
		leases = append(leases, leaseID(l))
	}
	if err := d.failAfterOutage(ctx, m); err != nil {
		return nil, err
	}
	if err := d.failAfterLostDevice(ctx, m); err != nil {
		return nil, err
	}
	if !m.Failed || d.fallsBack(m) || d.repairs(ctx, m) {
		d.recordRefusal(m)
		_, err := d.proposer.propose(ctx, &coordinator.Release{Worker: coordinator.WorkerID(m.Command.Party), Leases: leases})
		return &transport.Done{}, err
	}
	for _, t := range leases {
		var holder coordinator.WorkerID
		d.proposer.View(func(machine *coordinator.Machine) {
			if s, ok := machine.Standing(t); ok {
				holder = s.Holder
			}
		})
		if holder != coordinator.WorkerID(m.Command.Party) {
			continue // already revoked; the next holder will report the same failure
		}
		if _, err := d.proposer.propose(ctx, &coordinator.Fail{Tenure: t, Reason: d.locate(m.Reason, m.Command.Party)}); err != nil {
			return nil, err
		}
	}
	return &transport.Done{}, nil
}

// recordExit records a worker's clean exit for future leaders, which treat a silent worker as lost unless it was
// drained.
func (d *leaseService) recordExit(ctx context.Context, worker transport.PartyID) error {
	known := false
	d.proposer.View(func(m *coordinator.Machine) {
		w, ok := m.Worker(coordinator.WorkerID(worker))
		known = !ok || w.Drained
	})
	if known {
		return nil
	}
	_, err := d.proposer.propose(ctx, &coordinator.Drain{Worker: coordinator.WorkerID(worker)})
	return err
}

// watchHeartbeats records the workers' heartbeats.
func (d *leaseService) watchHeartbeats(ctx context.Context) error {
	sub, err := d.bus.Subscribe(ctx, transport.Filter{Channel: transport.Heartbeats})
	if err != nil {
		return err
	}
	defer sub.Close()
	for {
		q, err := sub.Next(ctx)
		if err != nil {
			return err
		}
		m, err := transport.Open(q.Envelope())
		if err != nil {
			d.out.log.Info("message refused", "subject", q.Envelope().Subject.String(), "reason", err.Error())
			continue
		}
		if use, ok := m.(*transport.MemoryUse); ok {
			d.placement.reported(use)
		}
		if costs, ok := m.(*transport.Costs); ok {
			d.addCosts(costs)
		}
		if t, ok := m.(*transport.Troubles); ok {
			d.workers.update(t.Worker, func(i *workerInfo) { i.troubles, i.troublesSeen = t.Sources, time.Now() })
		}
		if beat, ok := m.(*transport.Heartbeat); ok {
			d.recordCompileTimes(ctx, beat) // first, or its packs would look late between the two
			d.workers.update(beat.Worker, func(i *workerInfo) {
				i.rate, i.left, i.pressing = beat.LeapfrogRate, beat.Leaving, pressingRuns(beat, i.memory)
				i.packs, i.compiled, i.warmups = beat.Packs, beat.Compiled, beat.Warmups
				if beat.Slots > 0 { // older workers report this only when they register
					i.host, i.slots = beat.Host, beat.Slots
				}
			})
			if beat.Leaving { // older workers announce their exit only here
				if err := d.recordExit(ctx, beat.Worker); err != nil && ctx.Err() == nil {
					d.out.log.Debug("failed to record a worker's exit", "worker", string(beat.Worker), "reason", err.Error())
				}
			}
		}
	}
}

// addCosts passes a worker's report to the sink, unless its run has been removed.
func (d *leaseService) addCosts(costs *transport.Costs) {
	known := false
	d.proposer.View(func(m *coordinator.Machine) { _, known = m.Run(coordinator.RunID(costs.Run)) })
	if known {
		d.sink.AddCosts(costs)
	}
}

// recordCompileTimes proposes a worker's compile time for each run it holds packs of, if it is a new maximum.
func (d *leaseService) recordCompileTimes(ctx context.Context, beat *transport.Heartbeat) {
	for _, x := range beat.Compiled {
		cmd := &coordinator.Compiled{Run: coordinator.RunID(x.Run), Millis: x.Millis}
		news := false
		d.proposer.View(func(m *coordinator.Machine) {
			p, _ := m.Progress(cmd.Run)
			w, _ := m.Worker(coordinator.WorkerID(beat.Worker))
			news = p.Times.Compile < uint64(x.Millis) && slices.ContainsFunc(w.Held, func(t coordinator.Tenure) bool { return t.Run == cmd.Run })
		})
		if !news {
			continue
		}
		if _, err := d.proposer.propose(ctx, cmd); err != nil { // the next heartbeat repeats it
			return
		}
	}
}
