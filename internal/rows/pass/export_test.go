package pass

// Waiting returns the number of passes that wait for the one under way.
func (l *Holder) Waiting() int { return len(l.waitingScans()) }

// OwnLeafShards returns the length of the program's leaves.
func (l *Holder) OwnLeafShards() int { return 1 << l.leafLevel }

// MostLanes returns the size of an order's largest group of positions.
func (l *Holder) MostLanes(order Order) (int, error) { return l.compiler.mostLanes(order) }

// HasDerivedColumns reports whether shards get further columns when they are loaded.
func (l *Holder) HasDerivedColumns() bool { return l.loader.deriver != nil }
