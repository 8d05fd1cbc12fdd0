package mapreduce_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
)

// peer is a fake machine. fail, if set, can replace its nth response.
type peer struct {
	*mapreduce.Holder
	mapreduce.ParallelMap
	asked atomic.Int64
	fail  func(n int64, sums [][]mapreduce.Sum) ([][]mapreduce.Sum, error)
}

func (p *peer) Some(ctx context.Context, order mapreduce.Order, positions [][]float64, list []int) ([][]mapreduce.Sum, error) {
	sums, err := p.Holder.Some(ctx, order, positions, list)
	if n := p.asked.Add(1); err == nil && p.fail != nil {
		return p.fail(n, sums)
	}
	return sums, err
}

// TestDistributedPass checks that a distributed pass is bit-identical to a local one, even when a peer dies or sends malformed
// sums.
func TestDistributedPass(t *testing.T) {
	columns, _ := data(6*shards.Size+5, []float64{0, 0})
	holder := func() *mapreduce.Holder {
		t.Helper()
		h, err := mapreduce.Local(wasm.Engine{}, regression(t, shards.Size), table(t, columns), 0)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := h.Close(); err != nil {
				t.Error(err)
			}
		})
		return h
	}
	dead := errors.New("it was killed")
	peers := []*peer{{Holder: holder()}, {Holder: holder(), fail: func(n int64, sums [][]mapreduce.Sum) ([][]mapreduce.Sum, error) {
		if n == 3 {
			return nil, dead
		}
		return sums, nil
	}}, {Holder: holder(), fail: func(n int64, sums [][]mapreduce.Sum) ([][]mapreduce.Sum, error) { return sums[:len(sums)-1], nil }}}
	var lost []mapreduce.Peer
	shared := mapreduce.Share(holder(), func(p mapreduce.Peer, err error) { lost = append(lost, p) })
	held := mapreduce.Divide(shared.Own().Count(), []mapreduce.Holding{{"a", 1}, {"b", 1}, {"c", 1}, {"d", 1}})
	var parts []mapreduce.Part
	for i, p := range peers {
		parts = append(parts, mapreduce.Part{Peer: p, Shards: held[i+1]})
	}
	alone := holder()
	for n := range 5 {
		for order := mapreduce.Value; order <= mapreduce.Hessian; order++ {
			at := [][]float64{{0.1 * float64(n), -1}, {2, 0.3}}
			want, err := alone.Sums(t.Context(), order, at)
			if err != nil {
				t.Fatal(err)
			}
			got, err := shared.Sums(t.Context(), order, at)
			if err != nil {
				t.Fatal(err)
			}
			for i := range want {
				if got[i].Value != want[i].Value || !slices.Equal(got[i].Gradient, want[i].Gradient) || !slices.Equal(got[i].Hessian, want[i].Hessian) {
					t.Errorf("pass %d of order %d: %+v, want %+v", n, order, got[i], want[i])
				}
			}
		}
		if n == 0 {
			if err := shared.Use(parts); err != nil {
				t.Fatal(err)
			}
			if n := shared.Own().Held(); n != len(held[0]) {
				t.Errorf("%d shards are in memory beside those of others, want %d", n, len(held[0]))
			}
		}
	}
	if len(lost) != 2 || !slices.Contains(lost, mapreduce.Peer(peers[1])) || !slices.Contains(lost, mapreduce.Peer(peers[2])) || peers[0].asked.Load() != 12 {
		t.Errorf("%d peers were lost, want 2; the other was asked %d times, want 12", len(lost), peers[0].asked.Load())
	}
}

// TestAssignShards checks that each shard has one node, that shares follow the weights, and that few shards move when a node
// leaves.
func TestAssignShards(t *testing.T) {
	holders := []mapreduce.Holding{{"w1", 2}, {"w2", 2}, {"w3", 4}, {"w4", 1}, {"w5", 2}}
	for _, count := range []int{1, 7, 62, 1000, 3052} {
		of := func(holders []mapreduce.Holding) map[int]string {
			out, all := map[int]string{}, 0
			for _, h := range holders {
				all += h.Size
			}
			for i, list := range mapreduce.Divide(count, holders) {
				if most := count * holders[i].Size / all; len(list) < most || len(list) > most+1 {
					t.Errorf("%v has %d of %d shards", holders[i], len(list), count)
				}
				for _, shard := range list {
					if out[shard] != "" {
						t.Errorf("shard %d has two holders", shard)
					}
					out[shard] = holders[i].Name
				}
			}
			if len(out) != count {
				t.Errorf("%d of %d shards have a holder", len(out), count)
			}
			return out
		}
		before, after, moved := of(holders), of(holders[1:]), 0
		for shard, name := range before {
			if name != "w1" && after[shard] != name {
				moved++
			}
		}
		if moved > count/4 {
			t.Errorf("%d of %d shards move between others when one leaves", moved, count)
		}
	}
}

// silent is a peer that never answers.
type silent struct{ mapreduce.ParallelMap }

func (*silent) Some(ctx context.Context, _ mapreduce.Order, _ [][]float64, _ []int) ([][]mapreduce.Sum, error) {
	<-ctx.Done()
	return nil, context.Cause(ctx)
}

// TestPeerTimeout checks that the shards of a peer that times out are summed locally and that the peer is dropped.
func TestPeerTimeout(t *testing.T) {
	columns, _ := data(2*shards.Size, []float64{0, 0})
	synctest.Test(t, func(t *testing.T) {
		own, err := mapreduce.Local(wasm.Engine{}, regression(t, shards.Size), table(t, columns), 0)
		if err != nil {
			t.Fatal(err)
		}
		lost := 0
		shared := mapreduce.Share(own, func(mapreduce.Peer, error) { lost++ })
		at := [][]float64{{1, 2}}
		want, err := shared.Sums(t.Context(), mapreduce.Value, at)
		if err != nil {
			t.Fatal(err)
		}
		if err := shared.Use([]mapreduce.Part{{Peer: &silent{}, Shards: []int{1}}}); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if got, err := shared.Sums(t.Context(), mapreduce.Value, at); err != nil || got[0].Value != want[0].Value {
				t.Errorf("%v (%v), want %v", got, err, want)
			}
		}
		if lost != 1 {
			t.Errorf("%d machines were lost, want 1", lost)
		}
		if err := shared.Close(); err != nil {
			t.Error(err)
		}
	})
}
