package shell

import (
	"context"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/pkg/transport"
)

// leaseDesk gives packs to workers and takes them back.
type leaseDesk struct {
	term     *term
	book     *book
	workers  *roster
	passing  *passing
	sink     *sink.Sink // for the states that leases begin from
	bus      transport.Transport
	out      *outbox
	version  string                       // Config.Version
	faulty   func(transport.RunID, error) // Config.Faulty
	renewals chan *renewal
	people   *people
	choice   choice
	members  Membership  // of the group; nil for a coordinator that is alone
	assigns  atomic.Bool // all coordinators read what assign proposes
}

// register makes a worker known.
func (d *leaseDesk) register(ctx context.Context, m *transport.Register) (transport.Message, error) {
	out, err := d.term.propose(ctx, &coordinator.Register{
		Worker: coordinator.WorkerID(m.Command.Party), Incarnation: m.Command.Incarnation, Class: m.Class, Width: m.Width,
	})
	if err == nil {
		if err = refusal(out, transport.NoRun); transport.KindOf(err) == transport.Invalid && err != nil {
			err = transport.Errorf(transport.Refused, "register", "%s", out.Reason)
		}
	}
	if err != nil {
		return nil, err
	}
	d.workers.introduced(m.Command.Party, func(i *introduction) { *i = introduction{host: m.Host, slots: m.Slots} })
	if out.Code == coordinator.OK {
		d.out.event(transport.NoRun, "worker registered", "worker", string(m.Command.Party), "class", m.Class, "host", m.Host)
	}
	return &transport.Done{}, nil
}

// lease gives a worker packs and says where each goes on.
func (d *leaseDesk) lease(ctx context.Context, m *transport.Lease) (transport.Message, error) {
	worker := coordinator.WorkerID(m.Command.Party)
	d.workers.introduced(m.Command.Party, func(i *introduction) { i.room = m.Slots })
	grants, err := d.acquire(ctx, &coordinator.Acquire{Worker: worker, Incarnation: m.Command.Incarnation, Number: m.Command.Sequence, Want: m.Slots})
	if err != nil {
		return nil, err
	}
	reply := &transport.LeaseReply{RetryMillis: uint32(d.workers.retry().Milliseconds())}
	millis := uint32(coordinator.MaxLeaseMillis)
	room := replyBytes
	for _, g := range grants {
		if slices.ContainsFunc(m.Held, func(l transport.LeaseRef) bool { return tenure(l) == g.Tenure }) {
			continue
		}
		grant, err := d.grant(ctx, g)
		if err != nil && (ctx.Err() != nil || transport.KindOf(err) == transport.Unavailable) {
			return nil, err
		}
		if err != nil && d.isGone(g.Tenure) { // somebody has removed the run meanwhile, and its files with it
			continue
		}
		if err != nil { // nobody can go on from there until the store is whole again
			d.out.log.Error("a pack can't be leased", "run", string(g.Run), "pack", g.Pack, "reason", err.Error())
			if d.faulty != nil {
				d.faulty(transport.RunID(g.Run), err)
			}
			d.choice.rest(g.Run)
			if _, err := d.term.propose(ctx, &coordinator.Release{Worker: worker, Leases: []coordinator.Tenure{g.Tenure}}); err != nil {
				return nil, err
			}
			continue
		}
		if room -= grantBytes + len(grant.Manifest.Inline) + len(grant.State.Inline); room < 0 && len(reply.Grants) > 0 {
			reply.RetryMillis = 0 // for the rest
			break
		}
		reply.Grants = append(reply.Grants, grant)
		millis = min(millis, g.Millis)
		if run := grant.Lease.Run; d.hasMoved(g.Run) && !slices.Contains(reply.Moved, run) {
			reply.Moved = append(reply.Moved, run)
		}
	}
	reply.DurationMillis = millis
	return reply, nil
}

// isGone reports whether the pack of a lease is no more.
func (d *leaseDesk) isGone(t coordinator.Tenure) (gone bool) {
	d.term.View(func(m *coordinator.Machine) {
		_, stands := m.Standing(t)
		gone = !stands
	})
	return gone
}

// hasMoved reports whether a run has gone over from workers of another replay class.
func (d *leaseDesk) hasMoved(run coordinator.RunID) (moved bool) {
	d.term.View(func(m *coordinator.Machine) { moved = len(m.Former(run)) > 0 })
	return moved
}

// What the grants of a reply may take in bytes, with what is inline, and what each takes besides.
const (
	replyBytes = transport.MaxMessage - 64<<10
	grantBytes = 1 << 10
)

// acquire returns the leases that a worker holds, with new ones where there are packs for it.
func (d *leaseDesk) acquire(ctx context.Context, cmd *coordinator.Acquire) (grants []coordinator.Grant, err error) {
	if d.assigns.Load() {
		return d.assign(ctx, cmd)
	}
	idle := false
	slots := d.workers.slots(cmd.Worker)
	d.term.View(func(m *coordinator.Machine) {
		if !m.Alike() {
			cmd.Slots = slots
		}
		grants, idle = m.Idle(cmd)
	})
	if idle {
		return grants, nil
	}
	out, err := d.term.propose(ctx, cmd)
	if err == nil {
		err = refusal(out, transport.NoRun)
	}
	return out.Grants, err
}

// grant returns a lease as its worker needs it.
func (d *leaseDesk) grant(ctx context.Context, g coordinator.Grant) (transport.Grant, error) {
	run, pack := transport.RunID(g.Run), transport.PackID(g.Pack)
	s, err := d.book.submission(ctx, run)
	if err != nil {
		return transport.Grant{}, err
	}
	var draws uint64
	d.term.View(func(m *coordinator.Machine) {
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
	state, err := d.sink.State(ctx, d.book, run, pack, out.Head)
	if err != nil && transport.KindOf(err) == transport.Corrupt {
		state, err = d.earlier(ctx, &out)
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
	d.passing.lend(coordinator.Tenure{Run: g.Run, Pack: g.Pack}, out.State.Digest)
	return out, err
}

// earlier has a grant go on from before the last block, whose state is lost: from the block before that, or where its state is lost too from the chains'
// start. The worker makes the blocks since then again, with the same bits.
func (d *leaseDesk) earlier(ctx context.Context, g *transport.Grant) (state []byte, err error) {
	lineage := d.book.Lineage(g.Lease.Run, g.Lease.Pack, 0)
	if uint64(len(lineage)) < g.Next {
		return nil, transport.Errorf(transport.NotFound, "lease", "run %s was removed", g.Lease.Run)
	}
	if g.Next--; g.Next > 0 {
		g.Head = lineage[g.Next-1]
		state, err = d.sink.State(ctx, d.book, g.Lease.Run, g.Lease.Pack, g.Head)
	}
	if g.Next == 0 || err != nil && transport.KindOf(err) == transport.Corrupt {
		g.Next, g.Head, state, err = 0, transport.Digest{}, nil, nil
	}
	if err == nil {
		d.out.event(g.Lease.Run, "blocks are made again, for the state after them is lost", "pack", number(g.Lease.Pack), "from", number(g.Next), "until", strconv.Itoa(len(lineage)))
	}
	return state, err
}

// renewal is a worker's sign of life on its way to the machine.
type renewal struct {
	worker coordinator.WorkerID
	done   chan error // of one
}

// renew proposes the signs of life that have come, together. After each proposal it rests for as long as that took, so that few
// come singly and many in one.
func (d *leaseDesk) renew(ctx context.Context) error {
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
		_, err := d.term.propose(ctx, cmd)
		for _, x := range batch {
			x.done <- err
		}
		if !pause(ctx, min(time.Since(begin), mostRest)) {
			return nil
		}
	}
}

// prolong renews a worker's leases and says how they are.
func (d *leaseDesk) prolong(ctx context.Context, m *transport.Renew) (transport.Message, error) {
	worker := coordinator.WorkerID(m.Command.Party)
	if err := d.current(m.Command); err != nil {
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
	d.term.View(func(machine *coordinator.Machine) {
		state, _ := machine.Worker(worker)
		reply.Drain = state.Drained
		for _, l := range m.Leases {
			reply.Leases = append(reply.Leases, leaseState(machine, worker, l))
			runs = append(runs, l.Run)
		}
	})
	slices.Sort(runs)
	for _, run := range slices.Compact(runs) {
		if s, err := d.book.submission(ctx, run); err == nil {
			reply.DurationMillis = min(reply.DurationMillis, s.manifest.Lease)
		}
	}
	return reply, nil
}

// current returns an error unless a command is of the process that has its worker's name.
func (d *leaseDesk) current(c transport.Command) error {
	var state coordinator.WorkerState
	var known bool
	d.term.View(func(m *coordinator.Machine) { state, known = m.Worker(coordinator.WorkerID(c.Party)) })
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
	s, ok := m.Standing(tenure(l))
	if !ok {
		return out
	}
	out.Held, out.Committed, out.Decision, out.Target = s.Holder == worker, uint64(s.Blocks), uint64(s.Decisions), s.Draws
	if s.Blocks > 0 {
		out.Head = transport.Digest(s.Prev)
	}
	return out
}

func tenure(l transport.LeaseRef) coordinator.Tenure {
	return coordinator.Tenure{Run: coordinator.RunID(l.Run), Pack: uint32(l.Pack), Epoch: coordinator.Epoch(l.Epoch)}
}

// release takes leases back, or ends the run of packs that can't go on.
func (d *leaseDesk) release(ctx context.Context, m *transport.Release) (transport.Message, error) {
	if err := d.current(m.Command); err != nil {
		return nil, err
	}
	if len(m.Leases) == 0 {
		d.workers.introduced(m.Command.Party, func(i *introduction) { i.left = true })
		return &transport.Done{}, d.left(ctx, m.Command.Party)
	}
	var leases []coordinator.Tenure
	for _, l := range m.Leases {
		leases = append(leases, tenure(l))
	}
	if !m.Failed {
		d.workers.refused(m)
		_, err := d.term.propose(ctx, &coordinator.Release{Worker: coordinator.WorkerID(m.Command.Party), Leases: leases})
		return &transport.Done{}, err
	}
	for _, t := range leases {
		var holder coordinator.WorkerID
		d.term.View(func(machine *coordinator.Machine) {
			if s, ok := machine.Standing(t); ok {
				holder = s.Holder
			}
		})
		if holder != coordinator.WorkerID(m.Command.Party) {
			continue // it was taken back meanwhile: another's failure will say the same
		}
		if _, err := d.term.propose(ctx, &coordinator.Fail{Tenure: t, Reason: m.Reason}); err != nil {
			return nil, err
		}
	}
	return &transport.Done{}, nil
}

// left writes down that a worker has ended, for those who lead later: who is silent and was not drained is lost.
func (d *leaseDesk) left(ctx context.Context, worker transport.PartyID) error {
	known := false
	d.term.View(func(m *coordinator.Machine) {
		w, ok := m.Worker(coordinator.WorkerID(worker))
		known = !ok || w.Drained
	})
	if known {
		return nil
	}
	_, err := d.term.propose(ctx, &coordinator.Drain{Worker: coordinator.WorkerID(worker)})
	return err
}

// listen keeps what workers say about themselves.
func (d *leaseDesk) listen(ctx context.Context) error {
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
		if beat, ok := m.(*transport.Heartbeat); ok {
			d.workers.introduced(beat.Worker, func(i *introduction) {
				i.rate, i.left = beat.LeapfrogRate, beat.Leaving
				if beat.Slots > 0 { // one of an earlier version says it when it registers only
					i.host, i.slots = beat.Host, beat.Slots
				}
			})
			d.compiled(ctx, beat)
			if beat.Leaving { // one of an earlier version says it in no other way
				if err := d.left(ctx, beat.Worker); err != nil && ctx.Err() == nil {
					d.out.log.Debug("that a worker has ended is not written down", "worker", string(beat.Worker), "reason", err.Error())
				}
			}
		}
	}
}

// compiled notes how long a worker took to compile the programs of the runs that it has packs of, where nobody took longer.
func (d *leaseDesk) compiled(ctx context.Context, beat *transport.Heartbeat) {
	for _, x := range beat.Compiled {
		cmd := &coordinator.Compiled{Run: coordinator.RunID(x.Run), Millis: x.Millis}
		news := false
		d.term.View(func(m *coordinator.Machine) {
			p, _ := m.Progress(cmd.Run)
			w, _ := m.Worker(coordinator.WorkerID(beat.Worker))
			news = p.Times.Compile < uint64(x.Millis) && slices.ContainsFunc(w.Held, func(t coordinator.Tenure) bool { return t.Run == cmd.Run })
		})
		if !news {
			continue
		}
		if _, err := d.term.propose(ctx, cmd); err != nil { // the next heartbeat says it again
			return
		}
	}
}
