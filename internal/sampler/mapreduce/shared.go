package mapreduce

import (
	"context"
	"fmt"
)

// Shared is a Pass whose shards other machines sum too. Sums come by shard and are added in their order, so that who answers changes no bit.
type Shared struct {
	team
	own *Holder
}

// Share returns a pass of this machine alone, until Use. lost is told of peers that have not answered, and are asked no more.
func Share(own *Holder, lost func(Peer, error)) *Shared {
	return &Shared{team{count: own.Count(), lost: lost}, own}
}

// Own returns the pass of this machine.
func (s *Shared) Own() *Holder { return s.own }

// Use has peers sum parts of the shards, no two the same one, and frees the memory that those take here.
func (s *Shared) Use(parts []Part) error {
	if err := s.team.Use(parts); err != nil || len(parts) == 0 {
		return err
	}
	return s.own.Keep(others(s.count, parts))
}

// Sums implements Pass.
func (s *Shared) Sums(ctx context.Context, order Order, positions [][]float64) ([]Sum, error) {
	all := make([][]Sum, s.count)
	err := s.do(ctx,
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
		func(list []int) error { return s.own.some(ctx, order, positions, list, all) })
	if err != nil {
		return nil, err
	}
	return s.own.total(order, all, len(positions)), nil
}

// check returns an error unless a peer's sums are of so many shards and positions.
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
		return fmt.Errorf("pass: the answer is not of %d shards at %d positions", shards, positions)
	}
	return nil
}

// Close implements Pass.
func (s *Shared) Close() error { return s.own.Close() }
