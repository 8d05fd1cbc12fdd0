package autoscale

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Work is a run's demand for workers.
type Work struct {
	Engine string // required engine, or "" for any
	Packs  int    // packs that could use a worker
}

// group is a Deployment of workers.
type group struct {
	name     string
	engine   string
	slots    int // packs per worker
	min, max int
	idle     time.Duration // scale-down delay
	replicas int           // replicas in the spec
	ready    int           // ready replicas
}

// canRun reports whether the group's workers can do some work. The engine may be named exactly or by family: xla
// matches xla:cuda, xla:tpu and so on.
func (g *group) canRun(w Work) bool {
	family, _, _ := strings.Cut(g.engine, ":")
	return w.Engine == "" || w.Engine == g.engine || w.Engine == family
}

// desiredReplicas returns how many workers each group needs. Work that several groups can do goes to the first with
// capacity.
func desiredReplicas(groups []group, work []Work) []int {
	packs := make([]int, len(groups))
	for _, w := range work {
		left := w.Packs
		for i := range groups {
			if g := &groups[i]; g.canRun(w) {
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

// recommendation is the number of workers needed at one time.
type recommendation struct {
	at      time.Time
	workers int
}

// history holds each group's recent recommendations, by name, so that workers stay while they may soon be needed again.
type history map[string][]recommendation

// stabilise records a recommendation and returns the highest one within the group's scale-down delay.
func (m history) stabilise(g *group, workers int, now time.Time) int {
	past := slices.DeleteFunc(m[g.name], func(n recommendation) bool { return n.workers <= workers || now.Sub(n.at) >= g.idle })
	m[g.name] = append(past, recommendation{now, workers})
	return slices.MaxFunc(m[g.name], func(a, b recommendation) int { return cmp.Compare(a.workers, b.workers) }).workers
}
