package chain

import (
	"fmt"
	"runtime"
	"sync"
)

// Guard calls f and returns what it returns, or an error where it panics: for goroutines, whose panics no caller could
// recover, so that a run fails with a message and keeps what was drawn.
func Guard(f func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("internal error: %v; please report it", r)
		}
	}()
	return f()
}

// Parallel calls f for 0 … n-1 on all cores, with the number of the one that does, and returns the first error in that order.
func Parallel(n int, f func(worker, i int) error) error {
	return ParallelOn(runtime.GOMAXPROCS(0), n, f)
}

// ParallelOn is Parallel with so many calls at a time.
func ParallelOn(workers, n int, f func(worker, i int) error) error {
	errs := make([]error, n)
	var next sync.Mutex
	at := 0
	var wg sync.WaitGroup
	for worker := range min(n, workers) {
		wg.Go(func() {
			for {
				next.Lock()
				i := at
				at++
				next.Unlock()
				if i >= n {
					return
				}
				errs[i] = Guard(func() error { return f(worker, i) })
			}
		})
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}
