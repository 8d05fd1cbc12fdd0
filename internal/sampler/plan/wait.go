package plan

import (
	"math"

	"github.com/drey-sampler/drey/internal/settings"
)

// This file chooses the number of chains that minimises the wait for a run with a stop rule. Chains divide the gradients
// among the cores, but one process stores and diagnoses the draws of all.

// Estimates from make bench-scaling, on a 2 GHz Xeon.
const (
	// That process spends chainSeconds on each chain, and valueSeconds on each parameter of each draw.
	chainSeconds, valueSeconds = 3e-3, 0.4e-6
	// A cluster also hashes, sends and downloads the draws, which takes clusterStorage times as long.
	clusterStorage = 3
	// A run of many chains makes about leastDraws in each of MaxAutoChains.
	leastDraws = 16
)

// A kernelWork describes the parts of a kernel's work that depend on the number of chains.
type kernelWork struct {
	steps           float64 // the gradients of a draw
	warmupGradients float64 // that the chains divide
	warmupSeconds   float64 // of serial arithmetic, for each parameter of each chain
}

var (
	underMap      = kernelWork{steps: 5}
	afterLockstep = kernelWork{steps: 10, warmupGradients: 16_000, warmupSeconds: 20e-6}
)

// quickestChains returns the number of chains from least on, with a core each, whose run ends soonest. If the draws of a chain
// are limited, it also takes enough chains to converge.
func (p *Plan) quickestChains(w kernelWork, least, cores int) int {
	enough := math.Ceil(p.expectedDraws() / float64(max(1, p.given.Draws)))
	best := max(least, int(min(enough, float64(cores))))
	for n := best + 1; n <= cores; n++ {
		if p.wait(w, n) < p.wait(w, best) {
			best = n
		}
	}
	return best
}

// expectedDraws returns those of many chains together when they meet the stop rule.
func (p *Plan) expectedDraws() float64 {
	return max(drawsPerESS*p.given.StopESS, leastDraws*MaxAutoChains)
}

// wait estimates the seconds of a kernel. It takes the upper bound on a gradient's time, because too few chains lose
// without limit if the posterior is hard.
func (p *Plan) wait(w kernelWork, chains int) float64 {
	n, dimension := float64(chains), float64(p.Facts.Dimension)
	draws := p.expectedDraws()
	if chains < settings.ManyChains { // their stop rule demands no least work
		draws -= ruleDraws
	}
	gradients := (w.warmupGradients + float64(w.steps*draws)) / n
	storage := float64(chainSeconds*n) + float64(valueSeconds*draws*dimension)
	if p.given.Cluster != nil {
		storage = float64(clusterStorage * storage)
	}
	return float64(gradients*p.stepSeconds(p.Facts.GradientSeconds)) + storage + float64(w.warmupSeconds*n*dimension)
}
