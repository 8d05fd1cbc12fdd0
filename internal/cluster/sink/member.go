package sink

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Intervals and limits for a member of a group.
const (
	syncInterval  = time.Second            // between checks for missing blocks
	auditInterval = time.Minute            // between checks of finished runs, which may have been resumed
	maxFetches    = 4                      // concurrent fetch requests
	maxCopies     = 2 * sendersPerPeer * 8 // concurrent copy requests
)

// Backups is a coordinator's part in replicating the objects that the ledger refers to, such as programs and data.
type Backups interface {
	// ServeBackup performs another coordinator's transport.BackUp or transport.Restore.
	ServeBackup(ctx context.Context, request transport.Sealed) error
	// BackedUp reports whether this coordinator has the replicated objects that a run still needs.
	BackedUp(ctx context.Context, run transport.RunID) bool
}

// Replicate keeps this coordinator's copy of the group's blocks up to date, as leader or follower, until ctx or the
// transport ends. It stores the blocks that the leader sends, fetches those it is missing, and serves those that others
// are missing.
func (s *Sink) Replicate(ctx context.Context, l View, backups Backups) error {
	sub, err := s.cfg.Group.Transport.Subscribe(ctx, transport.Filter{Channel: transport.Copies, Party: s.cfg.Group.Name})
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	k := &member{sink: s, view: l, backups: backups, requests: make(chan *request), seen: map[transport.RunID][]store.Head{}}
	var parts sync.WaitGroup
	parts.Go(func() { k.store(ctx) })
	parts.Go(func() { k.syncLoop(ctx) })
	err = k.serve(ctx, sub)
	stop()
	parts.Wait()
	return errors.Join(err, sub.Close(), k.cache.close())
}

// member is a sink's role in a group.
type member struct {
	sink     *Sink
	view     View
	backups  Backups
	requests chan *request
	cache    cachedReader
	seen     map[transport.RunID][]store.Head // ledger heads at the previous check; used only by syncLoop
}

// request is a Copy waiting to be written.
type request struct {
	*transport.Copy
	durable []bool
	done    chan struct{}
}

// serve answers requests until the subscription ends.
func (k *member) serve(ctx context.Context, sub transport.Subscription) error {
	var busy sync.WaitGroup
	defer busy.Wait()
	copying, fetching := make(chan struct{}, maxCopies), make(chan struct{}, maxFetches)
	for {
		q, err := sub.Next(ctx)
		if err != nil {
			if ctx.Err() != nil {
				return nil
			}
			return err
		}
		m, err := transport.Open(q.Envelope())
		room := copying
		if _, ok := m.(*transport.Fetch); ok {
			room = fetching
		}
		select {
		case room <- struct{}{}:
		case <-ctx.Done():
			return nil
		}
		busy.Go(func() {
			defer func() { <-room }()
			k.reply(ctx, q, m, err)
		})
	}
}

// reply answers a request.
func (k *member) reply(ctx context.Context, q transport.Received, m transport.Sealed, err error) {
	var reply transport.Message
	switch m := m.(type) {
	case *transport.Copy:
		reply, err = k.copy(ctx, m)
	case *transport.Fetch:
		reply, err = k.serveFetch(ctx, m)
	case *transport.BackUp, *transport.Restore:
		reply, err = &transport.Done{}, k.backups.ServeBackup(ctx, m)
	case *transport.Reads:
		if reply = (&transport.Done{}); m.Form > feature.RequestForm {
			err = transport.Errorf(transport.Invalid, "reads", "this coordinator reads decisions up to form %d", feature.RequestForm)
		}
	default:
		if err == nil {
			err = transport.Errorf(transport.Invalid, "sink", "%s is not a block request", transport.NameOf(m))
		}
	}
	if kind := transport.KindOf(err); err != nil && ctx.Err() == nil && kind != transport.Unavailable && kind != transport.NotFound {
		k.sink.cfg.Log.Warn("request refused", "subject", q.Envelope().Subject.String(), "reason", err.Error())
	}
	if err := transport.Answer(ctx, q, reply, err); err != nil && ctx.Err() == nil {
		k.sink.cfg.Log.Warn("failed to send a reply", "subject", q.Envelope().Subject.String(), "reason", err.Error())
	}
}

// copy makes a request's blocks durable.
func (k *member) copy(ctx context.Context, m *transport.Copy) (transport.Message, error) {
	r := &request{m, make([]bool, len(m.Blocks)), make(chan struct{})}
	select {
	case k.requests <- r:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	select {
	case <-r.done:
		return &transport.Copied{Durable: r.durable}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// store writes the blocks of pending requests in batches.
func (k *member) store(ctx context.Context) {
	for {
		var batch []*request
		select {
		case r := <-k.requests:
			batch = append(batch, r)
		case <-ctx.Done():
			return
		}
		for more := true; more && len(batch) < maxCopies; {
			select {
			case r := <-k.requests:
				batch = append(batch, r)
			default:
				more = false
			}
		}
		k.write(ctx, batch)
		for _, r := range batch {
			close(r.done)
		}
	}
}

// write makes blocks durable, in one segment per run, and marks those that succeeded. The others are sent again, or
// fetched once they are committed.
func (k *member) write(ctx context.Context, batch []*request) {
	type part struct {
		directory *directory
		blocks    []store.Block
		durable   []*bool
	}
	parts := map[transport.RunID]*part{}
	for _, r := range batch {
		for i := range r.Blocks {
			b := &r.Blocks[i]
			p := parts[b.Lease.Run]
			if p == nil {
				p = &part{}
				parts[b.Lease.Run] = p
				var err error
				if p.directory, err = k.sink.open(ctx, k.view, b.Lease.Run); err != nil {
					k.logStoreError(ctx, b.Lease.Run, err)
				}
			}
			if p.directory == nil {
				continue
			}
			block, err := k.sink.received(ctx, p.directory, b, transport.Results)
			if err != nil {
				k.logStoreError(ctx, b.Lease.Run, err)
				continue
			}
			if !p.directory.blocks.Needs(block.Pack, block.Index, block.Digest) {
				r.durable[i] = true
				continue
			}
			p.blocks, p.durable = append(p.blocks, block), append(p.durable, &r.durable[i])
		}
	}
	for run, p := range parts {
		if p.directory == nil {
			continue
		}
		if err := p.directory.blocks.Write(p.blocks); err != nil {
			k.logStoreError(ctx, run, err)
			continue
		}
		for _, d := range p.durable {
			*d = true
		}
	}
}

// received converts a block from another coordinator to the store's format.
func (s *Sink) received(ctx context.Context, d *directory, b *transport.Block, from transport.Bucket) (store.Block, error) {
	c, err := contentOf(ctx, s.cfg.Group.Transport.Objects(from), b)
	if err != nil {
		return store.Block{}, err
	}
	return d.block(b, c)
}

// logStoreError logs why a run's blocks were not stored. An unknown run is not logged, since it will be known soon.
func (k *member) logStoreError(ctx context.Context, run transport.RunID, reason error) {
	if ctx.Err() == nil && transport.KindOf(reason) != transport.NotFound {
		k.sink.cfg.Log.Warn("failed to store replicated blocks", "run", string(run), "reason", reason.Error())
	}
}

// syncLoop periodically fetches missing blocks and writes the ledger files (anti-entropy). It logs when nothing is
// missing any more, because from then on the group can afford to lose another coordinator's disk.
func (k *member) syncLoop(ctx context.Context) {
	ticker := time.NewTicker(syncInterval)
	defer ticker.Stop()
	var audited time.Time
	said := false
	// A non-voter's ledger may be far behind, and a pass fetches the blocks that the previous one saw.
	const passesNeeded = 2
	passesAsVoter := 0
	// The runs found complete after those passes. One that an outdated ledger had settled may have been extended.
	confirmed := map[transport.RunID]bool{}
	for {
		audit := time.Since(audited) >= auditInterval
		if audit {
			audited = time.Now()
		}
		if !said && k.sink.cfg.Group.votes() {
			passesAsVoter++
		}
		runs, confirming := k.view.Runs(), !said && passesAsVoter > 0
		for _, run := range runs {
			if ctx.Err() != nil {
				return
			}
			if audit || !k.sink.isSettled(run) || confirming && !confirmed[run] {
				complete := k.syncRun(ctx, run)
				if confirming {
					confirmed[run] = complete && passesAsVoter >= passesNeeded
				}
			}
		}
		lacksDraws := func(run transport.RunID) bool { return !confirmed[run] }
		lacksObjects := func(run transport.RunID) bool { return !k.backups.BackedUp(ctx, run) }
		if confirming && !slices.ContainsFunc(runs, lacksDraws) && !slices.ContainsFunc(runs, lacksObjects) {
			said = true
			k.sink.cfg.Log.Info("all draws replicated", "runs", len(runs))
		}
		k.cache.closeIfIdle()
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// isSettled reports whether a run has ended, is complete here, and has not been reopened since.
func (s *Sink) isSettled(run transport.RunID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.settled[run] && s.runs[run] == nil
}

// syncRun brings the local copy of a run up to the ledger and reports whether it is complete. It skips blocks committed
// since the previous check, which may still be in transit.
func (k *member) syncRun(ctx context.Context, run transport.RunID) bool {
	ledger, ending, err := k.view.Ledger(run)
	if err == nil {
		old, known := k.seen[run]
		k.seen[run] = ledger.Heads
		if known && ending.State == "" {
			ledger.Heads = old
		}
		err = k.sink.fetchAll(ctx, k.view, run, ledger)
	}
	noted := k.sink.Note(ctx, k.view, run)
	if err == nil && transport.KindOf(noted) != transport.Unavailable {
		err = noted
	}
	if err == nil && k.sink.isSettled(run) {
		delete(k.seen, run)
	}
	if err != nil && ctx.Err() == nil {
		k.sink.warn("run not fully replicated yet", run, err)
	}
	return err == nil && noted == nil
}
