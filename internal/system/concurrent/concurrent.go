// Package concurrent runs loops on several goroutines, and waits in a way that a context can interrupt.
package concurrent

import (
	"context"
	"fmt"
	"sync"
	"time"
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

// For calls f under Guard for i in [0, n) on at most workers goroutines, passing the goroutine's index. Calls start in
// the order of i, and none starts after one has failed. For waits for all, and returns the error with the lowest i.
func For(workers, n int, f func(worker, i int) error) (first error) {
	if recorder != nil {
		recorder.Loop(false, n, func(i int) {
			if first == nil {
				first = Guard(func() error { return f(0, i) })
			}
		})
		return first
	}
	var mu sync.Mutex // guards first, next and failed
	next, failed := 0, n
	finish := func(i int, err error) (following int, ok bool) {
		mu.Lock()
		defer mu.Unlock()
		if err != nil && i < failed {
			first, failed = err, i
		}
		next++
		return next - 1, first == nil && next <= n
	}
	var wg sync.WaitGroup
	for worker := range min(workers, n) {
		wg.Go(func() {
			for i, ok := finish(0, nil); ok; {
				i, ok = finish(i, Guard(func() error { return f(worker, i) }))
			}
		})
	}
	wg.Wait()
	return first
}

// Sleep waits for d, or returns ctx's cause if it ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	// A timer that has already expired can crash Go 1.26's race detector in a synctest bubble (go.dev/issue/78156).
	if d <= 0 {
		return context.Cause(ctx)
	}
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Signal sends on a channel unless it is full. With a capacity of 1, repeated signals coalesce.
func Signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Await waits for a signal for at most limit, and reports whether ctx is still live. signal may be nil.
func Await(ctx context.Context, signal <-chan struct{}, limit time.Duration) bool {
	t := time.NewTimer(limit)
	defer t.Stop()
	select {
	case <-signal:
	case <-t.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
