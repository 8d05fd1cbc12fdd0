package shell

import "time"

// Reasons tells which are worth a line in the log of who tries something again and again. A full disk, say, is the same reason several times a second.
type Reasons struct {
	last string
	said time.Time
}

// sameReason is how long a reason isn't said again.
const sameReason = time.Minute

// Due reports whether a reason is to be said now, and takes it as said then.
func (r *Reasons) Due(reason string) bool {
	if reason == r.last && time.Since(r.said) < sameReason {
		return false
	}
	r.last, r.said = reason, time.Now()
	return true
}
