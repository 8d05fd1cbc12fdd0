package coordinator

import "slices"

// Bound is how many packs some runs may have leased at once, all together: those of a person, or of a group of people.
type Bound struct {
	Name string
	Most uint64
}

// rations are what runs have of their bounds.
type rations struct {
	leased map[*Bound]uint64
	spare  map[*Bound]int        // how many of them are idle
	busy   []boundLease          // of runs under a bound, with something to do
	of     map[RunID]uint64      // how many busy ones a run has, with those that are coming
	idle   []boundLease          // others of them, that have nothing to do until others of their run have come as far
	end    map[WorkerID][]Tenure // leases that make room for others
}

// boundLease is a lease of a run under a bound.
type boundLease struct {
	worker WorkerID
	Tenure
	Claim
}

// ration counts the leases of runs under a bound, those that are coming too.
func (m *Machine) ration(t *Terms) *rations {
	out := &rations{leased: map[*Bound]uint64{}, spare: map[*Bound]int{}, of: map[RunID]uint64{}, end: map[WorkerID][]Tenure{}}
	for _, r := range m.runs {
		claim := t.Claims[r.id]
		if len(claim.Bounds) == 0 || r.status != Running {
			continue
		}
		limit := r.limit()
		for i := range r.packs {
			for _, l := range r.packs[i].leases {
				out.add(claim.Bounds, 1)
				x := boundLease{l.worker, Tenure{r.id, uint32(i), l.epoch}, claim}
				if r.packs[i].head() >= limit {
					out.idle = append(out.idle, x)
					for _, b := range claim.Bounds {
						out.spare[b]++
					}
				} else {
					out.busy, out.of[r.id] = append(out.busy, x), out.of[r.id]+1
				}
			}
		}
	}
	for _, p := range t.Coming {
		out.add(t.Claims[p.Run].Bounds, 1)
		out.of[p.Run]++
	}
	return out
}

func (x *rations) add(bounds []*Bound, n int) {
	for _, b := range bounds {
		x.leased[b] += uint64(n)
	}
}

// room reports whether a run under some bounds may have another pack.
func (x *rations) room(bounds []*Bound) bool {
	return !slices.ContainsFunc(bounds, func(b *Bound) bool { return x.over(b) >= 0 })
}

// over returns how many busy leases there are under a bound more than it lets there be.
func (x *rations) over(b *Bound) int {
	return int(x.leased[b]) - x.spare[b] - int(b.Most)
}

// yields returns the lease that a run without room gets the place of; −1: none. It is one of a run under the same bounds that has more for its share, then too: so those
// of a person take turns, and nothing moves back.
func (x *rations) yields(c *contender) int {
	out := -1
	for i, l := range x.busy {
		shares := func(b *Bound) bool { return x.over(b) < 0 || x.over(b) == 0 && slices.Contains(l.Bounds, b) }
		most := out < 0 || x.of[l.Run]*x.busy[out].Share >= x.of[x.busy[out].Run]*l.Share
		if l.Run != c.id && most && (x.of[l.Run]-1)*c.Share >= (x.of[c.id]+1)*l.Share && !slices.ContainsFunc(c.Bounds, func(b *Bound) bool { return !shares(b) }) {
			out = i
		}
	}
	return out
}

// take notes another pack of a run, which has room or to which another yields: leases end for it, those that have nothing to do first.
func (x *rations) take(c *contender) {
	if !x.room(c.Bounds) {
		i := x.yields(c)
		l := x.busy[i]
		x.busy, x.of[l.Run] = slices.Delete(x.busy, i, i+1), x.of[l.Run]-1
		x.ends(l)
	}
	for _, b := range c.Bounds {
		for x.leased[b] >= b.Most {
			i := slices.IndexFunc(x.idle, func(l boundLease) bool { return slices.Contains(l.Bounds, b) })
			l := x.idle[i]
			x.idle = slices.Delete(x.idle, i, i+1)
			for _, b := range l.Bounds {
				x.spare[b]--
			}
			x.ends(l)
		}
	}
	x.add(c.Bounds, 1)
	x.of[c.id]++
}

// ends notes that a lease ends for others.
func (x *rations) ends(l boundLease) {
	x.end[l.worker] = append(x.end[l.worker], l.Tenure)
	x.add(l.Bounds, -1)
}
