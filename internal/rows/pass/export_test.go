package pass

// Waiting returns the number of passes that wait for the one under way.
func (l *Holder) Waiting() int { return len(l.waitingScans()) }
