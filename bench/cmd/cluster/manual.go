package main

// This file has the tables of docs/benchmarks.md, which summarise the lines that the measurements print.

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
)

// commitTable summarises the coordinator's states, from the first to the last.
func commitTable(states []state, paced bool) string {
	name := "coordinator"
	if paced {
		name += "-paced"
	}
	draws, cores := states[len(states)-1].rates(&states[0])
	peak := 0.0
	for _, s := range states {
		peak = max(peak, float64(s.resident)/1e6)
	}
	return benchtable.Mark(name, benchtable.Header("draws per second", "coordinator's cores", "peak memory, MB")+
		fmt.Sprintf("| %.0f | %.1f | %.0f |\n", draws, cores, peak))
}

// scalingTable summarises the speed-ups of the rounds, of two workers and of two separate runs.
func scalingTable(workers, runs []float64) string {
	return benchtable.Mark("second-worker", benchtable.Header("draws per second of", "speed-up over one")+
		benchtable.Row("two workers", spread(workers))+benchtable.Row("two runs without a cluster", spread(runs)))
}

// passesTable summarises the speed-ups of the rounds, by wall time and by CPU time.
func passesTable(wall, cpu []float64) string {
	return benchtable.Mark("shared-rows", benchtable.Header("passes per second, by", "speed-up of two workers over one")+
		benchtable.Row("wall time", spread(wall))+benchtable.Row("CPU time of the busier worker", spread(cpu)))
}

// spread returns the median of values, and their range.
func spread(values []float64) string {
	slices.Sort(values)
	n := len(values)
	return fmt.Sprintf("%.2f [%.2f, %.2f]", (values[(n-1)/2]+values[n/2])/2, values[0], values[n-1])
}
