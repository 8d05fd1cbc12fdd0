package cli

// This file has the flag that limits a run's wait for workers.

import (
	"time"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/sampler/dispatch"
)

const maxWaitFlag = "max-wait"

func addMaxWait(f *pflag.FlagSet, t *dispatch.ClusterOptions) {
	f.DurationVar(&t.MaxWait, maxWaitFlag, 0, "stop a cluster run that has waited this `time` for a worker, and fail with the reason; it can be resumed (default: no limit)")
}

// maxWaitRange validates --max-wait. The coordinator's clock is too coarse for less than a second.
func maxWaitRange(r *runFlags, t dispatch.ClusterOptions) error {
	if r.flags.Changed(maxWaitFlag) && t.MaxWait < time.Second {
		return usage("%s: --%s %v: want at least 1s", r.command, maxWaitFlag, t.MaxWait)
	}
	return nil
}
