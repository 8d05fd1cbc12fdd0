package autoscale

import (
	"cmp"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/feature"
)

// Load is what a cluster has to do.
type Load struct {
	Work []Work
	// Summing are the hosts of the workers that sum the rows of an active run. A pod's host name is its name.
	Summing []string
}

// Work is the demand of a run or a job for workers.
type Work struct {
	Engines []string // of the workers that may take it
	Cores   int      // that it can use
	Workers int      // the most that it can spread those over
}

// group is a Deployment of workers.
type group struct {
	name     string
	engine   string
	slots    int   // packs per worker
	memory   int64 // that a worker has for runs; 0 if it is unknown
	min, max int
	idle     time.Duration     // scale-down delay
	replicas int               // replicas in the spec
	ready    int               // ready replicas
	labels   map[string]string // of its pods
	failure  string            // why Kubernetes creates no more of its pods, or ""
}

// canRun reports whether the group's workers can do some work.
func (g *group) canRun(w Work) bool {
	return slices.ContainsFunc(w.Engines, feature.Group{Engine: g.engine}.Serves)
}

// desiredReplicas returns how many workers each group needs. Work that several groups can do goes to the first with
// capacity.
func desiredReplicas(groups []group, work []Work) []int {
	cores := make([]int, len(groups))
	for _, w := range work {
		for i := range groups {
			g := &groups[i]
			if !g.canRun(w) {
				continue
			}
			n := min(w.Cores, w.Workers*g.slots, g.max*g.slots-cores[i])
			cores[i] += n
			w.Cores -= n
			w.Workers -= g.workersFor(n)
		}
	}
	out := make([]int, len(groups))
	for i := range groups {
		g := &groups[i]
		out[i] = min(g.max, max(g.min, g.workersFor(cores[i])))
	}
	return out
}

func (g *group) workersFor(cores int) int { return (cores + g.slots - 1) / g.slots }

// recommendation is the number of workers needed at one time.
type recommendation struct {
	at      time.Time
	workers int
}

// history holds each group's recent recommendations, by name, so that workers stay while they may soon be needed again.
type history map[string][]recommendation

// minIdle is the shortest scale-down delay. It bridges the moments between a run's stages, and those in which a new leader
// has not heard which workers sum rows: they report every two seconds.
const minIdle = 5 * time.Second

// stabilise records a recommendation and returns the highest one within the group's scale-down delay.
func (m history) stabilise(g *group, workers int, now time.Time) int {
	delay := max(g.idle, minIdle)
	past := slices.DeleteFunc(m[g.name], func(n recommendation) bool { return n.workers <= workers || now.Sub(n.at) >= delay })
	m[g.name] = append(past, recommendation{now, workers})
	return slices.MaxFunc(m[g.name], func(a, b recommendation) int { return cmp.Compare(a.workers, b.workers) }).workers
}
