package taskgraph

import (
	"sync"
	"testing"

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// TestRecord has an audit beside a fit, each of four nested tasks, and then two rounds of eight chains.
func TestRecord(t *testing.T) {
	stage := func(end func(), gradients int) {
		defer end()
		p := concurrent.NewPool(1)
		p.For(2, func(int) { p.For(2, func(int) { concurrent.Gradients(gradients) }) })
	}
	run := func() {
		defer concurrent.Stage("planning")()
		stage(concurrent.StageAside("audit"), 1000)
		stage(concurrent.Stage("fit"), 1000)
		stage(concurrent.Stage("audit"), 100)
		var chains sync.WaitGroup
		for i := range 16 {
			chains.Go(func() {
				defer concurrent.Task("sampling", i%2)()
				concurrent.Gradients(1)
			})
		}
		chains.Wait()
	}
	for machine, want := range map[Machine]float64{{Workers: 1, Cores: 1}: 8416, {Workers: 1, Cores: 4}: 2104, {Workers: 2, Cores: 4}: 1102} {
		graph := Record(machine, func(measure func(func())) { measure(run) })
		if got := (Cost{Gradient: 1}).CriticalPath(graph).Length; got != want {
			t.Errorf("%+v: %v sequential gradients, want %v", machine, got, want)
		}
	}
}
