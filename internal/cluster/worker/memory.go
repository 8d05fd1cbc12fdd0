package worker

import (
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// memory keeps the runs of a worker within its limit. Nothing large is allocated before it is accounted for here.
//
// Runs reserve memory for their data, programs and packs. A reservation is granted only if all of them together leave
// room for the largest slot sessions of any run, so every pack can make progress. Slots share the rest: if it does not
// suffice for all of them, they take turns.
type memory struct {
	limit int64           // 0 means that nothing is accounted for
	evict func(runs bool) // frees the sessions of idle slots and, if runs is true, the unused runs

	mu       sync.Mutex // guards the fields below
	accounts map[*run]*account
	sessions int64    // bytes that slots hold
	queue    []*claim // waiting for slots to free memory, in order of arrival
}

// account is a run's use of memory, in bytes.
type account struct {
	reserved int64
	slot     int64 // of its sessions on one slot
	packs    int   // that have reserved memory
	need     int64 // with one pack on one slot, as far as it is known yet
}

// claim is a wait for memory.
type claim struct {
	bytes int64
	since time.Time
}

const (
	memoryPoll      = 20 * time.Millisecond  // between attempts to get memory
	reserveTimeout  = time.Second            // for packs that are ending to free theirs
	claimPatience   = 5 * time.Second        // after this even small sessions give way to a claim
	shortageBackoff = 500 * time.Millisecond // the coordinator offers the same pack again if no other worker can take it
)

// newcomerShare is the fraction of the limit that only a run's first pack may take. A long run with many packs thus leaves
// room for small ones.
const newcomerShare = 8

// expect records what a run needs at least, and what of that is for its sessions on a slot. It returns an error if that
// exceeds the limit.
func (m *memory) expect(r *run, need, slot int64) error {
	if m.limit == 0 {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	a := m.account(r)
	if a.need = need; need > m.limit {
		return m.shortage(a)
	}
	a.slot = slot
	return nil
}

// account returns a run's account. The caller holds mu.
func (m *memory) account(r *run) *account {
	if m.accounts[r] == nil {
		m.accounts[r] = &account{}
	}
	return m.accounts[r]
}

func (m *memory) shortage(a *account) error {
	return unfit{transport.Shortage{Need: uint64(a.need), Limit: uint64(m.limit)}, shortageBackoff}
}

// totals returns the bytes reserved, and the largest sessions of a slot. The caller holds mu.
func (m *memory) totals() (reserved, slot int64) {
	for _, a := range m.accounts {
		reserved, slot = reserved+a.reserved, max(slot, a.slot)
	}
	return reserved, slot
}

// unreserved returns the bytes that could still be reserved.
func (m *memory) unreserved() int64 {
	if m.limit == 0 {
		return math.MaxInt64
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	reserved, slot := m.totals()
	return max(0, m.limit-reserved-slot)
}

// reserve sets memory aside for a run, and waits until the slots have made room for it.
func (m *memory) reserve(ctx context.Context, r *run, bytes int64) error {
	return m.reserveFor(ctx, r, bytes, 0)
}

// grow is reserve for memory that adds to what the run needs at least, and shrink undoes it.
func (m *memory) grow(ctx context.Context, r *run, bytes int64) error {
	if m.limit == 0 {
		return nil
	}
	m.mu.Lock()
	a := m.account(r)
	a.need += bytes
	m.mu.Unlock()
	err := m.reserve(ctx, r, bytes)
	if err != nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		a.need -= bytes
	}
	return err
}

func (m *memory) shrink(r *run, bytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if a := m.accounts[r]; a != nil {
		a.need, a.reserved = a.need-bytes, a.reserved-bytes
	}
}

// reservePack is reserve for one of the run's packs, and releasePack undoes it.
func (m *memory) reservePack(ctx context.Context, r *run) error {
	return m.reserveFor(ctx, r, r.footprint.pack, 1)
}

func (m *memory) releasePack(r *run) { m.releaseFor(r, r.footprint.pack, 1) }

func (m *memory) reserveFor(ctx context.Context, r *run, bytes int64, packs int) error {
	if m.limit == 0 {
		return nil
	}
	for begin := time.Now(); ; {
		err := m.tryReserve(r, bytes, packs)
		if err == nil {
			break
		}
		if time.Since(begin) >= reserveTimeout {
			return err
		}
		m.evict(true)
		if err := concurrent.Sleep(ctx, memoryPoll); err != nil {
			return err
		}
	}
	err := m.take(ctx, 0)
	if err != nil {
		m.releaseFor(r, bytes, packs)
	}
	return err
}

func (m *memory) tryReserve(r *run, bytes int64, packs int) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	a, limit := m.account(r), m.limit
	if a.packs > 0 && packs > 0 {
		limit -= limit / newcomerShare
	}
	if reserved, slot := m.totals(); reserved+bytes+slot > limit {
		return m.shortage(a)
	}
	a.reserved, a.packs = a.reserved+bytes, a.packs+packs
	return nil
}

// release returns part of a run's reservation.
func (m *memory) release(r *run, bytes int64) { m.releaseFor(r, bytes, 0) }

func (m *memory) releaseFor(r *run, bytes int64, packs int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if a := m.accounts[r]; a != nil {
		a.reserved, a.packs = a.reserved-bytes, a.packs-packs
	}
}

// close returns all of a run's reservation.
func (m *memory) close(r *run) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.accounts, r)
}

// take waits until a slot's sessions fit, and accounts for them.
func (m *memory) take(ctx context.Context, bytes int64) error {
	if m.limit == 0 {
		return nil
	}
	c := &claim{bytes, time.Now()}
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.queue = slices.DeleteFunc(m.queue, func(x *claim) bool { return x == c })
	}()
	for !m.tryTake(c) {
		m.evict(false)
		if err := concurrent.Sleep(ctx, memoryPoll); err != nil {
			return err
		}
	}
	return nil
}

// tryTake grants a claim, or queues it.
func (m *memory) tryTake(c *claim) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	reserved, _ := m.totals()
	if reserved+m.sessions+c.bytes <= m.limit && (c.bytes == 0 || !m.givesWay(c.bytes) || m.queue[0] == c) {
		m.sessions += c.bytes
		return true
	}
	if !slices.Contains(m.queue, c) {
		m.queue = append(m.queue, c)
	}
	return false
}

// give returns the memory of a slot's sessions.
func (m *memory) give(bytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sessions -= bytes
}

// isWanted reports whether sessions of the given size should be freed for the first claim.
func (m *memory) isWanted(bytes int64) bool {
	if m.limit == 0 {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.givesWay(bytes)
}

// givesWay is isWanted for a caller that holds mu. Sessions much smaller than the claim rarely stand in its way, and are
// spared at first, so that small runs do not wait for large ones.
func (m *memory) givesWay(bytes int64) bool {
	return len(m.queue) > 0 && (4*bytes >= m.queue[0].bytes || time.Since(m.queue[0].since) > claimPatience)
}

// use returns the message that tells the coordinator of the limit and of the runs' needs.
func (m *memory) use(worker transport.PartyID) *transport.MemoryUse {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := &transport.MemoryUse{Worker: worker, Limit: uint64(m.limit)}
	for _, r := range slices.SortedFunc(maps.Keys(m.accounts), func(a, b *run) int { return strings.Compare(string(a.id), string(b.id)) }) {
		out.Runs = append(out.Runs, transport.RunMemory{Run: r.id, Bytes: uint64(m.accounts[r].need)})
	}
	return out
}
