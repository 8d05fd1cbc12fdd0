package density

// This file merges the requests of several goroutines into the calls of a program with lanes.

import (
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

const (
	// Callers that have just got their results usually ask again at once. The next call waits for them for up to 1/patience of the
	// time of the last. Otherwise they would split into two groups that take turns, with half of the lanes each.
	patience = 8
	// shortestWait is about the resolution of Go's timers.
	shortestWait = 500 * time.Microsecond
)

// A request is an evaluation that waits for its lane.
type request struct {
	Evaluation
	lane int
	done chan<- error
}

// A laneProgram evaluates at most one request for each lane in a call.
type laneProgram interface {
	call([]request) error
	Close() error
}

// A laneQueue has a goroutine that owns a program. The clock decides which requests share a call, which no result depends on.
type laneQueue struct {
	arrivals chan []request
	closed   chan error

	// These belong to that goroutine.
	waiting [][]request // for each lane, the oldest first
	count   int         // of all lanes
}

// startLaneQueue opens a program in the background. If that or a call fails, so do all later requests.
func startLaneQueue(lanes int, open func() (laneProgram, error)) *laneQueue {
	q := &laneQueue{arrivals: make(chan []request), closed: make(chan error), waiting: make([][]request, lanes)}
	go func() { q.closed <- q.serve(open) }()
	return q
}

// submit returns when all requests have their results.
func (q *laneQueue) submit(requests []request) (first error) {
	done := make(chan error, len(requests))
	for i := range requests {
		requests[i].done = done
	}
	q.arrivals <- requests
	for range requests {
		if err := <-done; first == nil {
			first = err
		}
	}
	return first
}

// close ends the goroutine. No request may be under way.
func (q *laneQueue) close() error {
	close(q.arrivals)
	return <-q.closed
}

func (q *laneQueue) serve(open func() (laneProgram, error)) error {
	var program laneProgram
	failure := concurrent.Guard(func() (err error) {
		program, err = open()
		return err
	})
	expected, wait := 0, time.Duration(0)
	for q.gather(expected, wait) {
		batch := q.takeOldest()
		began := time.Now()
		if failure == nil {
			failure = program.call(batch)
		}
		wait = time.Since(began) / patience
		q.drain()
		expected = q.count + len(batch)
		for _, r := range batch {
			r.done <- failure
		}
	}
	if program == nil {
		return nil
	}
	return program.Close()
}

// gather takes the requests that have arrived, and waits a while if fewer than expected are queued. It waits for the first as long
// as it takes, and reports false if the queue is closed instead.
func (q *laneQueue) gather(expected int, wait time.Duration) bool {
	for q.count == 0 {
		requests, open := <-q.arrivals
		if !open {
			return false
		}
		q.add(requests)
	}
	q.drain()
	if wait < shortestWait {
		return true
	}
	for timeout := time.After(wait); q.count < expected; {
		select {
		case requests := <-q.arrivals:
			q.add(requests)
		case <-timeout:
			return true
		}
	}
	return true
}

// drain takes the requests that have arrived. Some request must be under way, so that the queue can't be closed.
func (q *laneQueue) drain() {
	for {
		select {
		case requests := <-q.arrivals:
			q.add(requests)
		default:
			return
		}
	}
}

func (q *laneQueue) add(requests []request) {
	for _, r := range requests {
		q.waiting[r.lane] = append(q.waiting[r.lane], r)
	}
	q.count += len(requests)
}

// takeOldest removes the first request of each lane that has one.
func (q *laneQueue) takeOldest() (batch []request) {
	for lane, requests := range q.waiting {
		if len(requests) > 0 {
			batch = append(batch, requests[0])
			q.waiting[lane] = requests[1:]
		}
	}
	q.count -= len(batch)
	return batch
}
