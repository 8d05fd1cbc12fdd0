package shell

import "time"

// LogThrottle suppresses repeated log lines in a retry loop. A full disk, for example, gives the same error several
// times a second.
type LogThrottle struct {
	last     string
	loggedAt time.Time
}

// throttleInterval is how long a repeated reason is suppressed.
const throttleInterval = time.Minute

// Allow reports whether reason should be logged now, and if so records that it was.
func (r *LogThrottle) Allow(reason string) bool {
	if reason == r.last && time.Since(r.loggedAt) < throttleInterval {
		return false
	}
	r.last, r.loggedAt = reason, time.Now()
	return true
}
