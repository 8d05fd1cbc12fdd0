// Package taskgraph records the fork-join task graph of a run on one core, and computes its critical path on many by list
// scheduling. docs/benchmarks.md says what that leaves out.
package taskgraph

import (
	"cmp"
	"slices"
)

// A Task is a sequence of steps.
type Task []*Step

// A Step is serial work or, if it has tasks, a parallel loop.
type Step struct {
	Stage       string
	Stack       []uintptr // the calls that lasted throughout it, the outermost first
	Gradients   int
	Seconds     float64 // of CPU time
	OnSubmitter bool    // these gradients, or this loop, were not given to a cluster's worker

	Tasks []Task
	Cores int  // that an outermost loop may use. Inner loops share them
	Apart bool // each task has a worker of its own
	Round int  // of a loop from concurrent.Task
}

// A Cost gives the length of steps, in any unit.
type Cost struct {
	Gradient, Second float64
	// Wake is the delay until an idle core starts. None is woken for less work than Grain.
	Wake, Grain float64
	// Submitter is the cores of a loop that is OnSubmitter; 0 moves it to a worker, as for a slow model.
	Submitter int
}

// Work returns the length of a task on one core.
func (c Cost) Work(t Task) (sum float64) {
	for _, s := range t {
		sum += c.Gradient*float64(s.Gradients) + c.Second*s.Seconds
		for _, inner := range s.Tasks {
			sum += c.Work(inner)
		}
	}
	return sum
}

// A Path is a chain of steps, each of which waited for the one before it or for its core.
type Path struct {
	Step   *Step // the last; nil for the empty path
	Before *Path
	Length float64
}

func (p *Path) then(s *Step, length float64) *Path {
	return &Path{Step: s, Before: p, Length: p.Length + length}
}

// CriticalPath schedules a task as concurrent.Pool would.
func (c Cost) CriticalPath(t Task) *Path { return c.extend(&Path{}, t) }

func (c Cost) extend(p *Path, t Task) *Path {
	for _, step := range t {
		cores, apart := step.Cores, step.Apart
		if step.OnSubmitter && c.Submitter > 0 {
			cores, apart = c.Submitter, false
		}
		if !apart {
			s := schedule{Cost: c, idle: cores - 1}
			p = s.run(&core{path: p, frame: &frame{rest: Task{step}}})
			continue
		}
		fork := p
		for _, branch := range step.Tasks {
			if end := c.extend(fork, branch); end.Length > p.Length {
				p = end
			}
		}
	}
	return p
}

// schedule is a discrete-event simulation of a pool.
type schedule struct {
	Cost
	idle int
	busy []*core
	open []*loop // the oldest first
}

type core struct {
	path  *Path
	frame *frame // nil if it is looking for work
}

// frame is a task in progress.
type frame struct {
	rest   Task
	loop   *loop // nil for the outermost
	byFork bool  // it runs on the core that forked its loop
}

type loop struct {
	waiting []Task
	running int
	parent  *frame
}

func (s *schedule) run(first *core) *Path {
	s.busy = []*core{first}
	for {
		c := slices.MinFunc(s.busy, func(a, b *core) int { return cmp.Compare(a.path.Length, b.path.Length) })
		switch f := c.frame; {
		case f == nil && len(s.open) > 0:
			c.frame = s.start(s.open[0], false)
		case f == nil:
			s.idle++
			s.busy = slices.DeleteFunc(s.busy, func(other *core) bool { return other == c })
		case len(f.rest) > 0:
			s.step(c)
		case f.loop == nil:
			return c.path
		default:
			c.frame = s.finish(f)
		}
	}
}

// step takes the next step of a core's task.
func (s *schedule) step(c *core) {
	step := c.frame.rest[0]
	c.frame.rest = c.frame.rest[1:]
	work := s.Work(Task{step})
	if len(step.Tasks) == 0 {
		c.path = c.path.then(step, work)
		return
	}
	l := &loop{waiting: step.Tasks, parent: c.frame}
	if work-s.Work(step.Tasks[0]) >= s.Grain {
		s.open = append(s.open, l)
		for range min(s.idle, len(step.Tasks)-1) {
			s.idle--
			s.busy = append(s.busy, &core{path: c.path.then(step, s.Wake)})
		}
	}
	c.frame = s.start(l, true)
}

// start returns the next task of a loop.
func (s *schedule) start(l *loop, byFork bool) *frame {
	f := &frame{rest: l.waiting[0], loop: l, byFork: byFork}
	l.waiting = l.waiting[1:]
	l.running++
	if len(l.waiting) == 0 {
		s.open = slices.DeleteFunc(s.open, func(other *loop) bool { return other == l })
	}
	return f
}

// finish ends a task, and returns what its core does next.
func (s *schedule) finish(f *frame) *frame {
	l := f.loop
	l.running--
	switch {
	case f.byFork && len(l.waiting) > 0:
		return s.start(l, true)
	case l.running == 0 && len(l.waiting) == 0:
		return l.parent
	}
	return nil
}
