package worker

import (
	"context"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/transport"
)

// peer is another worker that computes partial sums over a run's rows, or moves replicas of its chains.
type peer struct {
	s    *sharing
	name transport.PartyID
}

// maxNumbers is the maximum number of floats in a request or reply.
const maxNumbers = transport.MaxInline / 8

// Some implements mapreduce.Peer. Requests that exceed a message are split.
func (p *peer) Some(ctx context.Context, order mapreduce.Order, positions [][]float64, list []int) ([][]mapreduce.Sum, error) {
	width := len(positions[0])
	if n := len(positions) / 2; n > 0 && len(positions)*width > maxNumbers {
		first, err := p.Some(ctx, order, positions[:n], list)
		if err != nil {
			return nil, err
		}
		rest, err := p.Some(ctx, order, positions[n:], list)
		if err != nil {
			return nil, err
		}
		for i := range first {
			first[i] = append(first[i], rest[i]...)
		}
		return first, nil
	}
	if n := len(list) / 2; n > 0 && len(list)*len(positions)*sumSize(order, width) > maxNumbers {
		first, err := p.Some(ctx, order, positions, list[:n])
		if err != nil {
			return nil, err
		}
		rest, err := p.Some(ctx, order, positions, list[n:])
		return append(first, rest...), err
	}
	m := &transport.SumRows{To: p.name, Run: p.s.run.id, Manifest: p.s.run.digest, Order: uint8(order), Width: uint32(width), Shards: transport.Spans(list)}
	for _, at := range positions {
		m.Positions = append(m.Positions, at...)
	}
	reply, err := transport.Ask[*transport.RowSums](ctx, p.s.w.transport, m)
	if err != nil {
		return nil, err
	}
	return unflatten(reply.Sums, order, width, len(positions), len(list))
}

// Run implements mapreduce.Peer by moving replicas. Requests that exceed a message are split.
func (p *peer) Run(ctx context.Context, errands [][]float64) (ends [][]float64, err error) {
	width := len(errands[0])
	for some := range slices.Chunk(errands, max(1, maxNumbers/width)) {
		reply, err := transport.Ask[*transport.ReplicasMoved](ctx, p.s.w.transport, &transport.MoveReplicas{
			To: p.name, Run: p.s.run.id, Manifest: p.s.run.digest, Width: uint32(width), Errands: slices.Concat(some...),
		})
		if err != nil {
			return nil, err
		}
		ends = slices.AppendSeq(ends, slices.Chunk(reply.Ends, max(1, len(reply.Ends)/len(some))))
	}
	return ends, nil
}

// sumSize returns the number of floats in the sums at one position.
func sumSize(order mapreduce.Order, width int) int {
	return [...]int{1, 1 + width, 1 + width + width*width}[order]
}

// flatten lays out the shards' sums as in transport.RowSums.
func flatten(all [][]mapreduce.Sum) (out []float64) {
	for _, sums := range all {
		for _, x := range sums {
			out = append(append(append(out, x.Value), x.Gradient...), x.Hessian...)
		}
	}
	return out
}

// unflatten is the inverse of flatten.
func unflatten(all []float64, order mapreduce.Order, width, positions, shards int) ([][]mapreduce.Sum, error) {
	if want := shards * positions * sumSize(order, width); len(all) != want {
		return nil, fmt.Errorf("sums of %d numbers, want %d", len(all), want)
	}
	take := func(n int) []float64 {
		out := all[:n:n]
		all = all[n:]
		return out
	}
	out := make([][]mapreduce.Sum, shards)
	for i := range out {
		out[i] = make([]mapreduce.Sum, positions)
		for k := range out[i] {
			x := &out[i][k]
			x.Value = take(1)[0]
			if order >= mapreduce.Gradient {
				x.Gradient = take(width)
			}
			if order == mapreduce.Hessian {
				x.Hessian = take(width * width)
			}
		}
	}
	return out, nil
}
