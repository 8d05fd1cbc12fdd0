package worker

import (
	"context"
	"fmt"
	"os"
	"runtime/metrics"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// A worker that is killed for its memory leaves no message, so it reports its resident memory while that grows. The
// coordinator can then tell its death from that of a worker that was preempted.
const (
	residentPoll  = 50 * time.Millisecond // a process touches about 100 MB of new memory in that time
	residentSteps = 16                    // a heartbeat is sent each time it grows by this fraction of the limit
)

// watchResident requests heartbeats while the process's memory grows beyond half of the limit.
func (w *worker) watchResident(ctx context.Context) error {
	limit, told := uint64(w.memory.limit), uint64(0)
	for limit > 0 && concurrent.Sleep(ctx, residentPoll) == nil {
		if len(w.held()) == 0 {
			told = 0
			concurrent.Await(ctx, w.signals.leased, maxPause)
			continue
		}
		now := memoryBytes()
		if told = min(told, now); now > limit/2 && now-told >= limit/residentSteps {
			told = now
			concurrent.Signal(w.signals.heartbeat)
		}
	}
	return nil
}

// memoryBytes returns the process's resident memory without mapped files. Except on Linux it returns what the Go runtime
// holds, which leaves out the engines' arrays.
func memoryBytes() uint64 {
	var size, resident, shared uint64
	if text, err := os.ReadFile("/proc/self/statm"); err == nil {
		if _, err := fmt.Sscan(string(text), &size, &resident, &shared); err == nil && resident >= shared {
			return (resident - shared) * uint64(os.Getpagesize())
		}
	}
	s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(s)
	return s[0].Value.Uint64() - s[1].Value.Uint64()
}
