package mapreduce

import (
	"context"
	"fmt"
)

// Shared is a Pass that sends some of its shards to peers. Peers return one sum per shard, and the sums are added in
// shard order, so the assignment does not affect the result.
type Shared struct {
	dispatcher
	own *Holder
}

// Share returns a pass that runs locally until Use assigns shards to peers. lost is called for a peer that fails to
// answer; that peer gets no further shards.
func Share(own *Holder, lost func(Peer, error)) *Shared {
	return &Shared{dispatcher{count: own.Count(), lost: lost}, own}
}

// Own returns the pass that runs on this machine.
func (s *Shared) Own() *Holder { return s.own }

// Use assigns disjoint sets of shards to peers and evicts those shards from local memory.
func (s *Shared) Use(parts []Part) error {
	if err := s.dispatcher.Use(parts); err != nil || len(parts) == 0 {
		return err
	}
	return s.own.Keep(unassigned(s.count, parts))
}

// Sums implements Pass.
func (s *Shared) Sums(ctx context.Context, order Order, positions [][]float64) ([]Sum, error) {
	all := make([][]Sum, s.count)
	err := s.dispatch(ctx,
		func(ctx context.Context, p Part) (func(), error) {
			sums, err := p.Peer.Some(ctx, order, positions, p.Shards)
			if err != nil {
				return nil, err
			}
			return func() {
				for k, shard := range p.Shards {
					all[shard] = sums[k]
				}
			}, s.check(order, len(positions), len(p.Shards), sums)
		},
		func(list []int) error { return s.own.sumShards(ctx, order, positions, list, all) })
	if err != nil {
		return nil, err
	}
	return s.own.total(order, all, len(positions)), nil
}

// check returns an error unless a peer's sums have the expected dimensions.
func (s *Shared) check(order Order, positions, shards int, sums [][]Sum) error {
	p := s.own.program.Width()
	bad := len(sums) != shards
	for _, at := range sums {
		bad = bad || len(at) != positions
		for i := range at {
			bad = bad || order >= Gradient && len(at[i].Gradient) != p || order == Hessian && len(at[i].Hessian) != p*p
		}
	}
	if bad {
		return fmt.Errorf("the answer is not of %d shards at %d positions", shards, positions)
	}
	return nil
}

// Close implements Pass.
func (s *Shared) Close() error { return s.own.Close() }
