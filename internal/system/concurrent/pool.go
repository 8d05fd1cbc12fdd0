package concurrent

import (
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// This file schedules nested fork-join loops on a fixed number of threads.

// Grain is the least work for which a Pool wakes other threads. Waking one takes about a tenth of it in CPU time.
const Grain = 200 * time.Microsecond

// A Pool runs loops whose tasks may run loops of their own. One goroutine starts the outermost loops, and counts as one of
// the threads. No goroutine outlasts the work, so a Pool needs no closing. A nil Pool has one thread.
type Pool struct {
	threads int
	sites   sync.Map // of *Site, by the address of the body

	mu   sync.Mutex // guards the fields below, and those of the loops
	idle int
	open []*loop // those with tasks to start, the oldest first
}

// A Site is a loop in the source code. The durations of its recent tasks predict the next.
type Site struct{ took atomic.Int64 }

// Site returns that of a loop's body, which is a function. It is nil if p is.
func (p *Pool) Site(body any) *Site {
	if p == nil {
		return nil
	}
	address := reflect.ValueOf(body).Pointer()
	site, known := p.sites.Load(address)
	if !known {
		first := &Site{}
		first.took.Store(int64(Grain))
		site, _ = p.sites.LoadOrStore(address, first)
	}
	return site.(*Site)
}

// WorthSharing reports whether n tasks should go to several threads.
func (s *Site) WorthSharing(n int) bool {
	return s != nil && n > 1 && (recorder != nil || s.took.Load()*int64(n-1) >= int64(Grain))
}

// epoch lets Time read only the monotonic clock.
var epoch = time.Now()

// Time runs one of the site's tasks.
func (s *Site) Time(task func()) {
	if s == nil {
		task()
		return
	}
	began := time.Since(epoch)
	task()
	// The estimate falls slowly: a task that was cancelled or had nothing to do must not make a long one run alone.
	before := s.took.Load()
	s.took.Store(max(int64(time.Since(epoch)-began), before-before/8))
}

type loop struct {
	site             *Site
	task             func(int)
	next, n, running int
	joined           chan struct{} // not nil once the owner waits for it
	panicked         any
}

// NewPool returns a pool of so many threads.
func NewPool(threads int) *Pool {
	if recorder != nil {
		_, threads = recorder.Cores()
	}
	if threads < 2 {
		return nil
	}
	return &Pool{threads: threads, idle: threads - 1}
}

// Idle returns the number of threads that have no work at the moment.
func (p *Pool) Idle() int {
	if p == nil {
		return 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.idle
}

// For calls task for each i in [0, n), and waits for all. Calls start in the order of i. If one panics, so does For.
func (p *Pool) For(n int, task func(i int)) { p.ForAt(p.Site(task), n, task) }

// Ranges is For for iterations that are too short to be tasks. It divides [0, n) into ranges, whose bounds must not
// affect the result.
func (p *Pool) Ranges(n int, task func(from, to int)) {
	const shortest = 4
	parts := 1
	if p != nil {
		parts = max(1, min(p.threads, n/shortest))
	}
	p.ForAt(p.Site(task), parts, func(i int) { task(i*n/parts, (i+1)*n/parts) })
}

// ForAt is For for a task that wraps the bodies of different loops.
func (p *Pool) ForAt(site *Site, n int, task func(i int)) {
	next := 0
	for ; next < n && !site.WorthSharing(n-next); next++ {
		site.Time(func() { task(next) })
	}
	switch {
	case next >= n:
	case recorder != nil:
		recorder.Loop(true, n, task)
	default:
		p.fork(&loop{site: site, task: task, next: next, n: n})
	}
}

// fork runs a loop's remaining tasks, with the help of other threads.
func (p *Pool) fork(l *loop) {
	p.mu.Lock()
	p.open = append(p.open, l)
	p.wake(l.n - l.next - 1)
	for l.next < l.n {
		p.runNext(l)
	}
	if l.running > 0 { // lend this thread until the last task hands over its own
		l.joined = make(chan struct{})
		p.idle++
		p.wake(min(1, len(p.open)))
	}
	p.mu.Unlock()
	if l.joined != nil {
		<-l.joined
	}
	if l.panicked != nil {
		panic(l.panicked)
	}
}

// wake starts up to n idle threads. p.mu is held.
func (p *Pool) wake(n int) {
	for range min(n, p.idle) {
		p.idle--
		go p.help()
	}
}

// help runs tasks of the oldest loops, which tend to be the longest.
func (p *Pool) help() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.open) > 0 {
		l := p.open[0]
		p.runNext(l)
		if l.running == 0 && l.joined != nil {
			close(l.joined)
			return
		}
	}
	p.idle++
}

// runNext runs a loop's next task. p.mu is held, except during the task.
func (p *Pool) runNext(l *loop) {
	i := l.next
	l.next++
	l.running++
	if l.next == l.n {
		p.open = slices.DeleteFunc(p.open, func(other *loop) bool { return other == l })
	}
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		l.running--
		if r := recover(); r != nil {
			l.panicked = r
		}
	}()
	l.site.Time(func() { l.task(i) })
}
