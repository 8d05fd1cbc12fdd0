package pass

// This file is the pass on GPUs and TPUs. Each device keeps some blocks of the table, and returns only their sums, which are
// added along the same tree as those of shards. Blocks for which there is no room are copied again in each pass.

import (
	"context"
	"errors"
	"sync"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// blocks is one holder's access to a table on devices. It is safe for concurrent use.
type blocks struct {
	*deviceTable
	loader    *loader
	threads   int        // that read shards
	residence *Residence // nil unless that owns deviceTable
}

// deviceTable is a table on the devices of an engine, with the programs that sum it.
type deviceTable struct {
	blockLayout
	rows     int
	devices  int
	programs *blockPrograms

	turn     sync.Mutex // serializes passes, and guards the next field
	inFlight int        // the blocks that each device sums at a time

	mu    sync.Mutex // guards the fields below, and those of each loan
	room  int        // the blocks that may stay on each device; at first blockLayout.resident
	stays map[place]*loan
}

// loan counts the users of a block, which is freed once it has none and doesn't stay.
type loan struct {
	place
	once  sync.Once // sets the next two fields
	block *block
	err   error
	users int
}

// newBlocks shares the table of a residence if it can. That may be nil.
func newBlocks(eng engine.Engine, p *Program, l *loader, threads int, residence *Residence) (_ *blocks, err error) {
	b := &blocks{loader: l, threads: threads}
	open := func() (*deviceTable, error) { return newDeviceTable(eng, p, l) }
	if b.deviceTable, err = residence.enter(p, shards.Rows(l.table), open); b.deviceTable != nil || err != nil {
		b.residence = residence
		return b, err
	}
	b.deviceTable, err = open()
	return b, err
}

func newDeviceTable(eng engine.Engine, p *Program, l *loader) (*deviceTable, error) {
	var derived int64
	if l.deriver != nil {
		derived = l.deriver.bytes() / int64(p.Height())
	}
	row, err := rowBytesOf(p, derived)
	if err != nil {
		return nil, err
	}
	devices, rows := engine.DevicesOf(eng), shards.Rows(l.table)
	layout := layoutFor(rows, row, devices.Memory)
	return &deviceTable{
		blockLayout: layout, rows: rows, devices: max(1, devices.Count),
		programs: newBlockPrograms(eng, p), inFlight: blocksInFlight, room: layout.resident, stays: map[place]*loan{},
	}, nil
}

// height returns the rows of a full block.
func (b *deviceTable) height() int { return shards.Size << b.level }

func (b *deviceTable) rowsOf(index int) int { return min(b.height(), b.rows-index*b.height()) }

// borrow returns a block on a device, which the caller must give back. Passes are cyclic, so the first to be read stay.
func (b *blocks) borrow(ctx context.Context, at place) (*loan, error) {
	b.mu.Lock()
	x := b.stays[at]
	if x == nil {
		x = &loan{place: at}
		if b.countOn(at.device) < b.room {
			b.stays[at] = x
		}
	}
	x.users++
	b.mu.Unlock()

	x.once.Do(func() { x.block, x.err = b.upload(ctx, at) })
	if x.err != nil {
		return nil, errors.Join(x.err, b.giveBack(x))
	}
	return x, nil
}

// countOn returns the number of blocks that stay on a device. The caller holds mu.
func (b *deviceTable) countOn(device int) (n int) {
	for at := range b.stays {
		if at.device == device {
			n++
		}
	}
	return n
}

func (b *deviceTable) giveBack(x *loan) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	x.users--
	if x.err != nil && b.stays[x.place] == x {
		delete(b.stays, x.place)
	}
	if x.users > 0 || x.err != nil || b.stays[x.place] == x {
		return nil
	}
	return x.block.close()
}

// evict lets some blocks go, each as soon as it has no user. The caller holds mu.
func (b *deviceTable) evict(goes func(place) bool) (err error) {
	for at, x := range b.stays {
		if !goes(at) {
			continue
		}
		delete(b.stays, at)
		if x.users == 0 {
			err = errors.Join(err, x.block.close())
		}
	}
	return err
}

// keep evicts the blocks whose first shard is not marked, unless they are a residence's. b may be nil.
func (b *blocks) keep(marked []bool) error {
	if b == nil || b.residence != nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.evict(func(at place) bool { return !marked[at.index<<b.level] })
}

// shrink evicts all blocks, and halves the room, or else the blocks in flight. It reports false if both were at their least.
// The caller holds turn.
func (b *deviceTable) shrink() (bool, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	hasShrunk := b.room > 0 || b.inFlight > 1
	if b.room == 0 {
		b.inFlight = 1
	}
	b.room /= 2
	return hasShrunk, b.evict(func(place) bool { return true })
}

// close ends a holder's access. b may be nil.
func (b *blocks) close() error {
	switch {
	case b == nil:
		return nil
	case b.residence != nil:
		b.residence.leave()
		return nil
	}
	return b.free()
}

// free frees the blocks and the programs, which are made again if they are needed. No pass may be under way.
func (b *deviceTable) free() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	programs := b.programs
	b.programs = newBlockPrograms(programs.engine, programs.program)
	return errors.Join(b.evict(func(place) bool { return true }), programs.close())
}

// sum collects the sums of the listed blocks. If a device runs out of memory, because the estimate was too low or something
// else has taken the room, fewer blocks stay on it.
func (b *blocks) sum(ctx context.Context, q *Query, list []int, into collector, progress *meter) error {
	b.turn.Lock()
	defer b.turn.Unlock()
	summed := make([]bool, len(list))
	for {
		err := b.onDevices(list, func(i int, at place) error {
			if ctx.Err() != nil || summed[i] {
				return context.Cause(ctx)
			}
			sums := into.vector()
			if err := b.sumBlock(ctx, q, at, sums); err != nil {
				return err
			}
			into.add(Node{Level: b.level, Index: at.index}, sums)
			summed[i] = true
			progress.done.Add(int64((b.rowsOf(at.index) + shards.Size - 1) / shards.Size))
			return nil
		})
		if !errors.Is(err, engine.ErrOutOfMemory) {
			return err
		}
		if hasShrunk, failure := b.shrink(); !hasShrunk || failure != nil {
			return errors.Join(err, failure)
		}
	}
}

// onDevices calls do for each listed block, with its index into the list. The blocks are dealt to the devices in turn.
func (b *blocks) onDevices(list []int, do func(i int, at place) error) error {
	return concurrent.For(b.devices, b.devices, func(_, device int) error {
		var own []int
		for i, index := range list {
			if index%b.devices == device {
				own = append(own, i)
			}
		}
		return concurrent.For(b.inFlight, len(own), func(_, k int) error {
			return do(own[k], place{index: list[own[k]], device: device})
		})
	})
}

// sumBlock fills sums with a block's sums at all positions of a query.
func (b *blocks) sumBlock(ctx context.Context, q *Query, at place, sums []byte) (err error) {
	x, err := b.borrow(ctx, at)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.giveBack(x)) }()
	p := b.programs.program
	for _, group := range q.Positions {
		f, err := b.programs.summing(blockVariant{order: q.Order, rows: b.rowsOf(at.index), lanes: q.Order.lanes(p, group)})
		if err != nil {
			return err
		}
		if err := x.block.sum(f, group, sums, q.Order.sumFloat()); err != nil {
			return err
		}
		sums = sums[q.Order.sumBytes(p, group):]
	}
	return nil
}
