//go:build race

package simulation

import "runtime"

// In Go 1.26 the timers of a synctest bubble share one context of the race detector, which crashes if two threads fire
// expired timers at once (see go.dev/issue/78156). The simulated processes often do. The detector compares
// happens-before relations, so it also finds races on one thread.
func init() { runtime.GOMAXPROCS(1) }
