package local

import "time"

// QuickEvents has events come so often that a short run has many, and returns what undoes it.
func QuickEvents() (undo func()) {
	old := eventInterval
	eventInterval = 5 * time.Millisecond
	return func() { eventInterval = old }
}

// SetFreeMemory replaces what the system says is free, and returns what undoes it.
func SetFreeMemory(n int64) (undo func()) {
	old := freeMemory
	freeMemory = func() int64 { return n }
	return func() { freeMemory = old }
}

// ManyRows, ManyRowsNote and Slow are what decides whether a run is told of a quicker kernel.
const ManyRows = manyRows

var (
	ManyRowsNote = manyRowsNote
	Slow         = slow
)

// Keep decides whether a run takes the flow that it has learnt.
var Keep = acceptFlow

// Programs returns how many the Fitter keeps.
func (f *Fitter) Programs() int { return len(f.compiled) }
