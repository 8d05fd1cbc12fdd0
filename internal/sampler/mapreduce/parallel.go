package mapreduce

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
)

// parallelFor calls body for each i in [0, n) on at most threads goroutines, numbered from 0, each of which takes the
// next unclaimed index. A goroutine stops at its first error or when ctx is done. parallelFor waits for all of them and
// returns the error of the lowest-numbered one that failed.
func parallelFor(ctx context.Context, threads, n int, body func(thread, i int) error) error {
	errs := make([]error, min(threads, n))
	var next atomic.Int64
	var wg sync.WaitGroup
	for thread := range errs {
		wg.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				err := context.Cause(ctx)
				if err == nil {
					err = body(thread, i)
				}
				if err != nil {
					errs[thread] = err
					return
				}
			}
		})
	}
	wg.Wait()
	return cmp.Or(errs...)
}
