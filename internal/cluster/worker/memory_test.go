package worker

import (
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// TestMemoryTurns checks that slots whose sessions do not fit together take turns within the limit, and that a
// reservation that would leave no room for them is refused.
func TestMemoryTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &memory{limit: 1000, evict: func(bool) {}, accounts: map[*run]*account{}}
		var mu sync.Mutex
		used := int64(300)
		var slots sync.WaitGroup
		for i, size := range []int64{700, 400, 20} {
			r, random := &run{}, rand.New(rand.NewPCG(1, uint64(i)))
			if err := errors.Join(m.expect(r, 100+size, size), m.reserve(t.Context(), r, 100)); err != nil {
				t.Fatal(err)
			}
			change := func(by int64) {
				mu.Lock()
				defer mu.Unlock()
				if used += by; used > m.limit {
					t.Errorf("%d bytes are in use", used)
				}
			}
			slots.Go(func() {
				for range 20 {
					if err := m.take(t.Context(), size); err != nil {
						t.Error(err)
					}
					change(size)
					time.Sleep(time.Duration(random.IntN(300)) * time.Millisecond)
					change(-size)
					m.give(size)
				}
			})
		}
		slots.Wait()
		late := &run{}
		err := errors.Join(m.expect(late, 1, 0), m.reserve(t.Context(), late, 1))
		if s, ok := errors.AsType[transport.Shortage](err); !ok || s != (transport.Shortage{Need: 1, Limit: 1000}) {
			t.Errorf("a reservation beyond the limit: %v", err)
		}
	})
}

// TestRoomForNewcomers checks that the packs of one run stop short of the limit, and that another run gets the rest.
func TestRoomForNewcomers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &memory{limit: 800, evict: func(bool) {}, accounts: map[*run]*account{}}
		long, short := &run{footprint: footprint{pack: 100}}, &run{footprint: footprint{pack: 100}}
		packs := 0
		for m.reservePack(t.Context(), long) == nil {
			packs++
		}
		if err := m.reservePack(t.Context(), short); packs != 7 || err != nil {
			t.Errorf("the long run has %d packs, want 7; the short one: %v", packs, err)
		}
	})
}
