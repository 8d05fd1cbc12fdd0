package concurrent_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// TestPoolNests checks on a virtual clock that nested loops use all threads and no more.
func TestPoolNests(t *testing.T) {
	for _, threads := range []int{1, 2, 5, 40} {
		for _, n := range []int{0, 1, 2, 3} {
			synctest.Test(t, func(t *testing.T) {
				p, began := concurrent.NewPool(threads), time.Now()
				var leaves atomic.Int64
				var tree func(depth int)
				tree = func(depth int) {
					if depth > 0 {
						p.For(n, func(int) { tree(depth - 1) })
						return
					}
					leaves.Add(1)
					time.Sleep(time.Second)
				}
				tree(3)
				synctest.Wait()
				want := time.Duration((n*n*n+threads-1)/threads) * time.Second
				if took := time.Since(began); took != want || int(leaves.Load()) != n*n*n || p.Idle() != threads-1 {
					t.Errorf("%d threads, loops of %d: %d leaves in %v, want %v; %d idle", threads, n, leaves.Load(), took, want, p.Idle())
				}
			})
		}
	}
}

// TestPoolKeepsBriefLoops checks that a loop is shared only while its tasks are long.
func TestPoolKeepsBriefLoops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const brief, long = concurrent.Grain / 10, concurrent.Grain
		p := concurrent.NewPool(4)
		for i, c := range []struct {
			n          int
			each, want time.Duration
		}{{40, brief, 10 * brief}, {4, brief, 4 * brief}, {4, long, 2 * long}, {4, long, long}} {
			began := time.Now()
			p.For(c.n, func(int) { time.Sleep(c.each) })
			if took := time.Since(began); took != c.want {
				t.Errorf("loop %d took %v, want %v", i, took, c.want)
			}
			synctest.Wait()
		}
	})
}

func TestPoolPassesOnPanics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		defer func() {
			if r := recover(); r != "planted" {
				t.Errorf("recovered %v", r)
			}
		}()
		concurrent.NewPool(2).For(2, func(i int) {
			if i == 1 {
				panic("planted")
			}
			time.Sleep(time.Second)
		})
	})
}
