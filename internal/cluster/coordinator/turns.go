package coordinator

import "slices"

// A run may have more packs than it can lease at once, because of a quota or of the workers' memory. Its packs then take
// turns, so that all chains advance together, as they do on a worker with fewer cores than packs. Otherwise a run that
// is stopped early would have chains without draws.
const (
	minTurnMillis = 500
	// turnsPerAge makes turns longer as a run goes on: a round of all packs takes this fraction of the time so far. The
	// chains differ by as much, and the number of lease changes grows only logarithmically.
	turnsPerAge = 16
	// freshMillis is how soon after a commit a pack may lose its turn. Later, too much of its next block would be lost.
	// It exceeds the interval at which workers ask for packs.
	freshMillis = 2500
)

// rotate replaces those of w's packs that have had their turn with waiting packs of the same run that are further
// behind.
func (m *Machine) rotate(w *worker, runs []*contender, rations *quotaUsage, t *SchedulerInput) (take []PackRef, end []Tenure) {
	if t.Age == nil {
		return nil, nil
	}
	for _, c := range runs {
		if rations.hasRoom(c.Quotas) && c.Fit == Fits || t.exchanging(c.id) {
			continue
		}
		turn := max(minTurnMillis, c.age(m.now)*c.leased/uint64(len(c.packs))/turnsPerAge)
		held := slices.DeleteFunc(slices.Clone(w.held), func(h Tenure) bool { return h.Run != c.id })
		slices.SortStableFunc(held, func(a, b Tenure) int { return int(c.packs[b.Pack].head()) - int(c.packs[a.Pack].head()) })
		for _, h := range held {
			p := &c.packs[h.Pack]
			if len(c.waiting) == 0 || p.head() <= c.packs[c.waiting[0]].head() {
				break
			}
			if p.head() >= c.limit() || m.now-p.lastProgress <= freshMillis && t.Age(PackRef{c.id, h.Pack}) >= turn {
				take, end, c.waiting = append(take, PackRef{c.id, c.waiting[0]}), append(end, h), c.waiting[1:]
			}
		}
	}
	return take, end
}
