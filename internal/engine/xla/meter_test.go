//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestBusyTime overlaps the calls of two engines on one device, in virtual time. They run from 0 to 3 s and from 1 to 7 s,
// and the first again from 15 s on.
func TestBusyTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		device := new(meter)
		a, b := &meter{parent: device}, &meter{parent: device}
		for _, step := range []struct {
			do   func()
			then time.Duration
		}{{a.begin, 1}, {b.begin, 2}, {a.end, 4}, {b.end, 8}, {a.begin, 16}} {
			step.do()
			time.Sleep(step.then * time.Second)
		}
		got := [3]float64{a.read().Busy.Seconds(), b.read().Busy.Seconds(), device.read().Busy.Seconds()}
		if want := [3]float64{3 + 16, 6, 7 + 16}; got != want {
			t.Errorf("busy for %v s, want %v", got, want)
		}
	})
}
