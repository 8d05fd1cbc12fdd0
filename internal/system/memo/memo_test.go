package memo

import (
	"sync"
	"sync/atomic"
	"testing"
)

func TestFuncCallsOncePerKey(t *testing.T) {
	var calls atomic.Int32
	square := Func(func(x int) (int, error) {
		calls.Add(1)
		return x * x, nil
	})
	var wg sync.WaitGroup
	for i := range 30 {
		wg.Go(func() {
			x := i % 3
			if got, err := square(x); got != x*x || err != nil {
				t.Errorf("square(%d) = %d, %v", x, got, err)
			}
		})
	}
	wg.Wait()
	if calls.Load() != 3 {
		t.Errorf("%d calls for 3 keys", calls.Load())
	}
}
