package pass

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/trouble"
)

// Holder is a Pass that divides the shards of a table among this machine's cores, and among machines if it is a Distributor.
type Holder struct {
	program   *Program
	table     shards.Table
	threads   int
	count     int // of shards
	leafLevel int
	short     int // the first shard with fewer rows than the program's height, or count

	compiler *compiler
	loader   *loader
	sessions *sessions
	blocks   *blocks // nil unless devices sum the table. The fields above then serve single shards, on the host

	distributor Distributor               // nil if this machine sums all shards
	portable    func() (*Function, error) // the program, for peers

	mu      sync.Mutex // guards the next field
	waiting []*scan    // for passMu; replaced, never changed in place

	passMu sync.Mutex // serializes passes
}

// Local returns a pass of p over the table columns that p names. It uses the given number of threads; 0 means one per
// core.
func Local(eng engine.Engine, p *Program, table shards.Table, threads int) (*Holder, error) {
	return newHolder(eng, p, table, threads, nil)
}

// newHolder is Local with a residence, which may be nil.
func newHolder(eng engine.Engine, p *Program, table shards.Table, threads int, residence *Residence) (*Holder, error) {
	if threads < 1 {
		threads = runtime.GOMAXPROCS(0)
	}
	l := &Holder{program: p, table: table, threads: threads, count: shards.Count(table), sessions: &sessions{threads: threads}}
	if d, ok := table.(Distributor); ok {
		if !engines.Of(eng).Host {
			return nil, fmt.Errorf("peers can't repeat the sums of the engine %s", eng.Name())
		}
		l.distributor = d
		l.table = d.Own()
		l.portable = sync.OnceValues(func() (*Function, error) { return encodeFunction(p.plain()) })
	}
	l.leafLevel = leafLevel(l.count, p.Width())
	if p.Height() <= shards.Size {
		l.short = shards.Rows(table) / p.Height()
	}
	derive, rest, err := splitDerived(p)
	if err != nil {
		return nil, err
	}
	if l.loader, err = newLoader(p, l.table, derive); err != nil {
		return nil, err
	}
	if engines.OnDevice(eng) {
		if p.AnyRows != nil && l.count > 0 {
			if l.blocks, err = newBlocks(eng, p, l.loader, threads, residence); err != nil {
				return nil, errors.Join(err, l.loader.deriver.close())
			}
		}
		eng = engines.Host()
	}
	l.compiler = newCompiler(eng, p, rest, l.leafLevel > 0)
	return l, nil
}

// Distribute divides all later passes among machines that have such a holder too, so its program is never sent.
// with gets the holder's table and threads.
func (l *Holder) Distribute(with func(t shards.Table, threads int) Distributor) {
	l.distributor = with(l.table, l.threads)
	l.portable = func() (*Function, error) { return &Function{}, nil }
}

// Count returns the number of shards.
func (l *Holder) Count() int { return l.count }

// LeafShards is the function of that name for this holder, whose leaves are longer on a device.
func (l *Holder) LeafShards() int {
	if l.blocks == nil {
		return LeafShards(l.count)
	}
	return max(LeafShards(l.count), 1<<l.blocks.level)
}

// Prepare reads the listed shards ahead of the first pass.
func (l *Holder) Prepare(ctx context.Context, list []int) error {
	if err := checkList(list, l.count); err != nil {
		return err
	}
	l.passMu.Lock()
	defer l.passMu.Unlock()
	return concurrent.For(l.threads, len(list), func(_, i int) error {
		load := l.loader.load
		if l.blocks != nil { // a device derives its own columns
			load = l.loader.read
		}
		x, err := load(ctx, list[i])
		if err == nil {
			x.release()
		}
		return err
	})
}

// CompileAhead begins to compile the programs of some orders for a device, while the host does other work. A pass that
// needs one reports its error.
func (l *Holder) CompileAhead(orders ...Order) {
	if l.blocks == nil {
		return
	}
	for _, order := range orders {
		l.blocks.programs.compileAhead(blockVariant{order: order, rows: l.blocks.rowsOf(0), lanes: deviceLanes})
	}
}

// Blame marks an error of a pass as this machine's trouble if a device made the pass. A measurement that recorded it as a
// finding about the model would give the run another plan.
func (l *Holder) Blame(ctx context.Context, err error) error {
	if l.blocks == nil || ctx.Err() != nil || errors.Is(err, ErrNoForce) {
		return err
	}
	return trouble.Mark(trouble.Memory, "the device can't sum the rows", err)
}

// Keep evicts all shards that are not listed.
func (l *Holder) Keep(list []int) error {
	l.passMu.Lock()
	defer l.passMu.Unlock()
	marked := make([]bool, l.count)
	for _, i := range list {
		marked[i] = true
	}
	l.loader.keep(marked)
	return errors.Join(l.sessions.close(), l.blocks.keep(marked))
}

// Close implements Pass.
func (l *Holder) Close() error {
	return errors.Join(l.Keep(nil), l.compiler.close(), l.blocks.close(), l.loader.deriver.close())
}
