package pass

// This file is the pass whose results are dense sums. They are added where they are computed (tree.go).

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// maxSumBytes is the size of a partial sum, unless one group of positions has more. Further groups take another pass. A
// resource bound.
const maxSumBytes = 4 << 20

var sumLabels = [...]string{Value: "summing the likelihood", Gradient: "summing gradients", Force: "summing gradients"}

// size returns the numbers that are summed for one position: the value, and then the gradient.
func (o Order) size(p *Program) int {
	return [...]int{Value: 1, Gradient: 1 + p.Width(), Force: p.Width()}[o]
}

// float returns the precision of positions.
func (o Order) float(p *Program) tensor.DType {
	if o == Force {
		return tensor.F32
	}
	return p.Density.Float
}

// sumFloat returns the precision of partial sums.
func (o Order) sumFloat() tensor.DType {
	if o == Force {
		return tensor.F32
	}
	return tensor.F64
}

// lanes returns the number of positions in a group.
func (o Order) lanes(p *Program, group []byte) int {
	return len(group) / (p.Width() * o.float(p).Size())
}

// sumBytes returns the size of a partial sum at some groups. It has one group after another, each as [number][lane].
func (o Order) sumBytes(p *Program, groups ...[]byte) (n int) {
	for _, group := range groups {
		n += o.lanes(p, group) * o.size(p) * o.sumFloat().Size()
	}
	return n
}

// split decodes a partial sum at some groups, of whose lanes only the first count are wanted.
func (o Order) split(p *Program, sums []byte, groups [][]byte, count int) (out []Sum) {
	var vectors [][]float64
	for _, group := range groups {
		lanes, length := o.lanes(p, group), o.sumBytes(p, group)
		first := len(vectors)
		for range min(lanes, count-first) {
			vectors = append(vectors, make([]float64, o.size(p)))
		}
		if o.sumFloat() == tensor.F32 {
			deinterleave(vectors[first:], asFloats[float32](sums[:length]), lanes)
		} else {
			deinterleave(vectors[first:], asFloats[float64](sums[:length]), lanes)
		}
		sums = sums[length:]
	}
	for _, v := range vectors {
		switch o {
		case Value:
			out = append(out, Sum{Value: v[0]})
		case Gradient:
			out = append(out, Sum{Value: v[0], Gradient: v[1:]})
		case Force:
			out = append(out, Sum{Gradient: v})
		}
	}
	return out
}

// Sums implements Pass.
func (l *Holder) Sums(ctx context.Context, order Order, positions [][]float64) (out []Sum, err error) {
	lanes, err := l.lanesFor(order, positions, l.blocks != nil)
	if err != nil {
		return nil, err
	}
	groupBytes := lanes.most * order.size(l.program) * order.sumFloat().Size()
	for some := range slices.Chunk(positions, lanes.most*max(1, maxSumBytes/groupBytes)) {
		q := Query{Order: order, List: Range{Until: l.count}.List()}
		q.Positions = groupsOf(some, lanes, order.float(l.program))
		tree := newSumTree(l.count, order.sumBytes(l.program, q.Positions...), order.sumFloat())
		if err := l.pass(ctx, q, tree); err != nil {
			return nil, err
		}
		if tree.total() == nil {
			return nil, errors.New("internal error: a pass has missed some shards; please report it")
		}
		out = append(out, order.split(l.program, tree.total(), q.Positions, len(some))...)
	}
	return out, nil
}

// Some returns the contribution of each listed shard at each position. It uses no device.
func (l *Holder) Some(ctx context.Context, order Order, positions [][]float64, list []int) ([][]Sum, error) {
	lanes, err := l.lanesFor(order, positions, false)
	if err != nil {
		return nil, err
	}
	q := Query{Each: true, Order: order, List: slices.Compact(slices.Sorted(slices.Values(list)))}
	q.Positions = groupsOf(positions, lanes, order.float(l.program))
	each := newShardSums(order.sumBytes(l.program, q.Positions...))
	if err := l.pass(ctx, q, each); err != nil {
		return nil, err
	}
	out := make([][]Sum, len(list))
	for i, shard := range list {
		out[i] = order.split(l.program, each.sums[Node{Index: shard}], q.Positions, len(positions))
	}
	return out, nil
}

// lanesFor checks the positions of a pass, and returns the sizes of its groups.
func (l *Holder) lanesFor(order Order, positions [][]float64, onDevice bool) (laneRange, error) {
	for _, at := range positions {
		if len(at) != l.program.Width() {
			return laneRange{}, fmt.Errorf("a position of %d numbers for a program of %d", len(at), l.program.Width())
		}
	}
	if onDevice {
		_, err := l.blocks.programs.trace(order, l.blocks.rowsOf(0)) // so that ErrNoForce comes from here, and not from a peer
		return laneRange{least: deviceLanes, most: deviceLanes}, err
	}
	most, err := l.compiler.mostLanes(order)
	return laneRange{least: 1, most: most}, err
}

// collector receives partial sums concurrently. It is a *sumTree or *shardSums.
type collector interface {
	vector() []byte
	add(Node, []byte)
}

// shardSums keeps the sums of shards apart.
type shardSums struct {
	length int

	mu   sync.Mutex // guards the field below
	sums map[Node][]byte
}

func newShardSums(length int) *shardSums { return &shardSums{length: length, sums: map[Node][]byte{}} }

func (c *shardSums) vector() []byte { return make([]byte, c.length) }

func (c *shardSums) add(n Node, sum []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sums[n] = sum
}

// pass has this machine or the distributor answer a query.
func (l *Holder) pass(ctx context.Context, q Query, into collector) error {
	if err := checkList(q.List, l.count); err != nil {
		return err
	}
	progress, end := beginPass(ctx, sumLabels[q.Order], len(q.List))
	defer end()
	if l.distributor == nil {
		return l.sumShards(ctx, &q, into, progress)
	}
	here := func(ctx context.Context, list []int) error {
		part := q
		part.List = list
		return l.sumShards(ctx, &part, into, progress)
	}
	bytes := q.Order.sumBytes(l.program, q.Positions...)
	add := func(list []int, nodes []Node, sums [][]byte) error {
		if !slices.EqualFunc(nodes, sums, func(_ Node, sum []byte) bool { return len(sum) == bytes }) {
			return task.ErrMalformed
		}
		for i, n := range nodes {
			into.add(n, sums[i])
		}
		progress.done.Add(int64(len(list)))
		return nil
	}
	return l.distributor.Sum(ctx, q, Summation{Program: l.portable, Here: here, Add: add})
}

// Partial answers another machine's query, with the fewest subtrees that cover its shards.
func (l *Holder) Partial(ctx context.Context, q *Query) (nodes []Node, results [][]byte, _ error) {
	if q.Order < Value || q.Order > Force {
		return nil, nil, errors.New("a pass sums only values and gradients")
	}
	for _, group := range q.Positions {
		if !slices.Contains(laneCounts, q.Order.lanes(l.program, group)) {
			return nil, nil, fmt.Errorf("a group of positions of %d bytes for a program of %d numbers", len(group), l.program.Width())
		}
	}
	length := q.Order.sumBytes(l.program, q.Positions...)
	tree := newSumTree(l.count, length, q.Order.sumFloat())
	into, sums := collector(tree), tree.pending
	if q.Each {
		each := newShardSums(length)
		into, sums = each, each.sums
	}
	if err := l.sumShards(ctx, q, into, &meter{}); err != nil {
		return nil, nil, err
	}
	for n, sum := range sums {
		nodes = append(nodes, n)
		results = append(results, sum)
	}
	return nodes, results, nil
}
