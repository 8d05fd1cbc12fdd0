package chain

import (
	"fmt"
	"runtime"
	"sync"
)

// Guard calls f and converts a panic into an error. Goroutines use it, since no caller could recover their panics, so
// that a run fails with a message and keeps its draws.
func Guard(f func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("internal error: %v; please report it", r)
		}
	}()
	return f()
}

// Parallel calls f for i in [0, n) on all cores, passing the worker's index, and returns the error with the lowest i.
func Parallel(n int, f func(worker, i int) error) error {
	return ParallelOn(runtime.GOMAXPROCS(0), n, f)
}

// ParallelOn is Parallel with the given number of workers.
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
