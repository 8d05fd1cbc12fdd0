package concurrent

import "runtime"

// This file lets a benchmark record the task graph of a run, and so compute its critical path on more cores than the
// machine has. Without a Recorder, each function costs one comparison.

// A Recorder receives a task graph. Package bench/taskgraph has the only one.
type Recorder interface {
	// Cores returns those for which a local run is planned, and those of a Pool.
	Cores() (all, each int)
	// Loop runs the tasks of a Pool's loop, or of For, one after another.
	Loop(pooled bool, n int, task func(int))
	Stage(name string, aside bool) (end func())
	Task(stage string, round int) (end func())
	Gradients(n int)
}

var recorder Recorder

// Record sets the process's recorder, or removes it for nil. No other goroutine may be using this package.
func Record(r Recorder) { recorder = r }

// Recording reports whether there is a recorder, which needs the branches of the work one after another.
func Recording() bool { return recorder != nil }

// Cores returns the number of cores for which a local run is planned.
func Cores() int {
	if recorder == nil {
		return runtime.GOMAXPROCS(0)
	}
	all, _ := recorder.Cores()
	return all
}

// Stage names this goroutine's work until it calls end.
func Stage(name string) (end func()) {
	if recorder == nil {
		return func() {}
	}
	return recorder.Stage(name, false)
}

// StageAside is Stage for work that a cluster gives to another worker, beside the next stage.
func StageAside(name string) (end func()) {
	if recorder == nil {
		return func() {}
	}
	return recorder.Stage(name, true)
}

// Task marks this goroutine's work, until it calls end, as one of the tasks of a round, which any worker's slot may run.
func Task(stage string, round int) (end func()) {
	if recorder == nil {
		return func() {}
	}
	return recorder.Task(stage, round)
}

// Gradients notes that this goroutine has evaluated so many, one after another.
func Gradients(n int) {
	if recorder != nil {
		recorder.Gradients(n)
	}
}
