package pass

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
)

// silent is a peer that never answers.
type silent struct{}

func (silent) Run(ctx context.Context, _ [][]float64) ([][]float64, error) {
	<-ctx.Done()
	return nil, context.Cause(ctx)
}

// TestPeerTimeout checks that the tasks of a peer that times out run locally, and that the peer is dropped.
func TestPeerTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lost := 0
		d := &dispatcher{count: 2, lost: func(Peer, error) { lost++ }, parts: []Part{{Peer: silent{}, Shards: []int{1}}}}
		remote := func(ctx context.Context, p Part) (func(), error) {
			_, err := p.Peer.Run(ctx, nil)
			return nil, err
		}
		for range 2 {
			var ran []int
			err := d.dispatch(t.Context(), remote, func(list []int) error {
				ran = append(ran, list...)
				return nil
			})
			if err != nil || !slices.Equal(ran, []int{0, 1}) || lost != 1 {
				t.Errorf("ran %v and lost %d peers: %v", ran, lost, err)
			}
		}
	})
}
