package autoscale

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Work is what a run has for workers.
type Work struct {
	Engine string // that they must have; "": any
	Packs  int    // that can use a worker
}

// group is a Deployment of workers.
type group struct {
	name     string
	engine   string
	slots    int // packs that a worker runs at once
	min, max int
	idle     time.Duration // how long workers stay that nobody needs any more
	now      int           // workers that it is told to have
	ready    int           // that are there
}

// suits reports whether the group's workers can do some work. An engine is that of a word or a family: xla is any of xla:cuda, xla:tpu, ….
func (g *group) suits(w Work) bool {
	family, _, _ := strings.Cut(g.engine, ":")
	return w.Engine == "" || w.Engine == g.engine || w.Engine == family
}

// needs returns how many workers of each group the work needs. What suits several groups goes to the first that has room.
func needs(groups []group, work []Work) []int {
	packs := make([]int, len(groups))
	for _, w := range work {
		left := w.Packs
		for i := range groups {
			if g := &groups[i]; g.suits(w) {
				n := min(left, max(0, g.max*g.slots-packs[i]))
				packs[i], left = packs[i]+n, left-n
			}
		}
	}
	out := make([]int, len(groups))
	for i := range groups {
		g := &groups[i]
		out[i] = min(g.max, max(g.min, (packs[i]+g.slots-1)/g.slots))
	}
	return out
}

// need is how many workers were needed at a time.
type need struct {
	at      time.Time
	workers int
}

// memory is what groups needed lately, by name: workers stay for as long as they may be needed again soon.
type memory map[string][]need

// recent notes what a group needs, and returns the most that it needed within its idle time.
func (m memory) recent(g *group, workers int, now time.Time) int {
	past := slices.DeleteFunc(m[g.name], func(n need) bool { return n.workers <= workers || now.Sub(n.at) >= g.idle })
	m[g.name] = append(past, need{now, workers})
	return slices.MaxFunc(m[g.name], func(a, b need) int { return cmp.Compare(a.workers, b.workers) }).workers
}
