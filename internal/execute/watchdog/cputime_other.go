//go:build !unix

package watchdog

import "time"

// cpuTime is nil, so only elapsed time counts.
var cpuTime func() time.Duration
