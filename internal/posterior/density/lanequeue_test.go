package density

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// slowProgram takes a while for each call, and records its sizes.
type slowProgram struct {
	sizes   []int
	failure error
	closed  bool
}

func (p *slowProgram) call(requests []request) error {
	time.Sleep(80 * time.Millisecond)
	p.sizes = append(p.sizes, len(requests))
	return p.failure
}

func (p *slowProgram) Close() error {
	p.closed = true
	return nil
}

// TestCallersShareCalls checks that callers who begin apart, and take a moment between their requests, end up in the same calls.
func TestCallersShareCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &slowProgram{}
		q := startLaneQueue(4, func() (laneProgram, error) { return p, nil })
		var callers sync.WaitGroup
		for lane := range 4 {
			callers.Go(func() {
				for range 3 {
					time.Sleep(time.Duration(1+lane) * time.Millisecond)
					if err := q.submit([]request{{lane: lane}}); err != nil {
						t.Error(err)
					}
				}
			})
		}
		callers.Wait()
		if err := q.submit([]request{{lane: 2}, {lane: 0}, {lane: 2}}); err != nil {
			t.Error(err)
		}
		if err := q.close(); err != nil || !p.closed {
			t.Errorf("closed: %v, %v", p.closed, err)
		}
		if want := []int{1, 4, 4, 3, 2, 1}; !slices.Equal(p.sizes, want) {
			t.Errorf("calls of %v requests, want %v", p.sizes, want)
		}
	})
}

// TestFailuresReachAllCallers checks a failure of the compiler, and one of a call, after which the session is of no use.
func TestFailuresReachAllCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broken := &slowProgram{failure: errors.New("illegal address")}
		for name, open := range map[string]func() (laneProgram, error){
			"compiling": func() (laneProgram, error) { return nil, errors.New("too large") },
			"a panic":   func() (laneProgram, error) { panic("no such axis") },
			"a call":    func() (laneProgram, error) { return broken, nil },
		} {
			q := startLaneQueue(2, open)
			for range 2 {
				if q.submit([]request{{}, {}}) == nil {
					t.Errorf("%s: no error", name)
				}
			}
			if err := q.close(); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		if len(broken.sizes) != 1 {
			t.Errorf("%d calls of a session that has failed in its first", len(broken.sizes))
		}
	})
}
