package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"path"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/bench/taskgraph"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// This file sums critical paths by stage and by function.

// wakeSeconds is the assumed time in which an idle core starts a task.
const wakeSeconds = 50e-6

// Each measure has its own schedule, and so its own path.
const (
	gradients = iota
	seconds
	slowSeconds // if each gradient took 5 ms more
	measures
)

var costs = [measures]taskgraph.Cost{
	gradients:   {Gradient: 1},
	seconds:     {Second: 1, Submitter: laptopCores, Wake: wakeSeconds, Grain: concurrent.Grain.Seconds()},
	slowSeconds: {Gradient: 5e-3, Second: 1, Wake: wakeSeconds, Grain: concurrent.Grain.Seconds()},
}

type lengths [measures]float64

func (l lengths) print(name string) {
	fmt.Printf("%9.0f %8.3f %8.2f  %s\n", l[gradients], l[seconds], l[slowSeconds], name)
}

// summary is a part of the output of drey run --json.
type summary struct {
	Kernel                     string
	Chains, Draws, Divergences int
	Warnings                   []json.RawMessage
	Parameters                 map[string]struct {
		SD   float64
		Bulk float64 `json:"ess_bulk"`
		Tail float64 `json:"ess_tail"`
	} `json:",omitempty"`
}

type report struct {
	summary
	ESS                float64 // the least, in the bulk or the tails
	Path, Work         lengths
	SubmitterGradients float64
	Stages             map[string]*lengths
}

func newReport(graph taskgraph.Task, s summary) report {
	r := report{summary: s, ESS: math.MaxFloat64, Stages: map[string]*lengths{}}
	r.Parameters = nil
	for _, p := range s.Parameters {
		if p.SD > 1e-10 { // the diagonal of a correlation matrix varies by rounding
			r.ESS = min(r.ESS, p.Bulk, p.Tail)
		}
	}
	for measure, cost := range costs {
		r.Work[measure] = cost.Work(graph)
	}
	for _, step := range graph {
		if step.OnSubmitter {
			r.SubmitterGradients += costs[gradients].Work(taskgraph.Task{step})
		}
	}
	walk(graph, func(step *taskgraph.Step, measure int, length float64) {
		r.Stages[step.Stage] = cmp.Or(r.Stages[step.Stage], &lengths{})
		r.Stages[step.Stage][measure] += length
		r.Path[measure] += length
	})
	return r
}

// walk visits the steps of each measure's critical path.
func walk(graph taskgraph.Task, visit func(step *taskgraph.Step, measure int, length float64)) {
	for measure, cost := range costs {
		for p := cost.CriticalPath(graph); p.Step != nil; p = p.Before {
			if length := p.Length - p.Before.Length; length > 0 {
				visit(p.Step, measure, length)
			}
		}
	}
}

func (r report) print() {
	fmt.Printf("%s, %d chains of %d draws, least ESS %.0f, %d divergences\n", r.Kernel, r.Chains, r.Draws, r.ESS, r.Divergences)
	for _, w := range r.Warnings {
		fmt.Printf("warning: %.160s\n", strings.Join(strings.Fields(string(w)), " "))
	}
	fmt.Println("gradients  seconds  at 5 ms")
	for _, stage := range slices.Sorted(maps.Keys(r.Stages)) {
		r.Stages[stage].print(stage)
	}
	r.Path.print("critical path")
	r.Work.print("all work")
	if *cluster {
		fmt.Printf("%9.0f on the submitter\n", r.SubmitterGradients)
	}
}

// call is a node of the call tree.
type call struct {
	lengths
	callees map[string]*call
}

// printCalls prints the calls that take at least a share of a path.
func printCalls(graph taskgraph.Task, share float64) {
	root := &call{callees: map[string]*call{}}
	names := map[uintptr]string{}
	walk(graph, func(step *taskgraph.Step, measure int, length float64) {
		at := root
		at.lengths[measure] += length
		for _, pc := range step.Stack {
			name, known := names[pc]
			if !known {
				name = functionAt(pc)
				names[pc] = name
			}
			if name == "" {
				continue
			}
			if at.callees[name] == nil {
				at.callees[name] = &call{callees: map[string]*call{}}
			}
			at = at.callees[name]
			at.lengths[measure] += length
		}
	})
	fmt.Println()
	root.printCallees("", func(c *call) float64 {
		return max(c.lengths[gradients]/max(1, root.lengths[gradients]), c.lengths[seconds]/root.lengths[seconds]) / share
	})
}

// printCallees prints the callees with a weight of at least 1, the heaviest first.
func (c *call) printCallees(indent string, weight func(*call) float64) {
	heavier := func(a, b string) int { return cmp.Compare(weight(c.callees[b]), weight(c.callees[a])) }
	for _, name := range slices.SortedFunc(maps.Keys(c.callees), heavier) {
		if callee := c.callees[name]; weight(callee) >= 1 {
			callee.print(indent + name)
			callee.printCallees(indent+" ", weight)
		}
	}
}

var (
	plumbing = regexp.MustCompile(`^(runtime|sync|cobra|cli|concurrent|taskgraph)\.|\.func\d|-range\d|wrap\d|\.Guard$`)
	receiver = regexp.MustCompile(`\(.*\)\.|\[.*\]`)
)

// functionAt returns the function that has a return address, or "" if it says nothing about the work.
func functionAt(pc uintptr) string {
	frame, _ := runtime.CallersFrames([]uintptr{pc}).Next()
	name := receiver.ReplaceAllString(path.Base(frame.Function), "")
	if plumbing.MatchString(name) || strings.HasSuffix(frame.File, "marginal/parallel.go") || strings.HasSuffix(frame.File, "marginal/density.go") {
		return ""
	}
	return name
}
