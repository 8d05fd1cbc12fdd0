package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// The interference graph has an edge between two Values that may not overlap in memory: hard, always; soft, unless the
// second lies at an exact distance from the first. In a gradient most Values are live together, so the graph has
// quadratically many edges. It is therefore never built: edges are derived on demand from live ranges.

// memID numbers the Values in memory. Those that must share one place (a loop's parameters and results) share a number.
type memID int

type pair [2]memID // the smaller number first

// span is a half-open range of ticks or of bytes.
type span struct{ from, to int }

func (s span) overlaps(t span) bool { return s.from < t.to && t.from < s.to }

func (s span) hull(t span) span { return span{min(s.from, t.from), max(s.to, t.to)} }

// spans is an ascending list of disjoint spans.
type spans []span

func (s spans) overlap(t span) bool {
	i, _ := slices.BinarySearchFunc(s, t.from+1, func(x span, end int) int { return x.to - end })
	return i < len(s) && s[i].from < t.to
}

func (s spans) hull() span { return span{s[0].from, s[len(s)-1].to} }

// extended returns s with t, which must not begin before the last span of s.
func (s spans) extended(t span) spans {
	if last := len(s) - 1; last >= 0 && s[last].to >= t.from {
		s[last].to = max(s[last].to, t.to)
		return s
	}
	return append(s, t)
}

// lifetime is the history of one memID. Ticks count the steps of the backward walk over the program.
type lifetime struct {
	size  int // bytes
	live  bool
	since int   // the tick at which it last became live
	spans spans // when it is live
	// At these ticks it has an edge to everything that is live: a hard one, or a soft one of distance 0.
	hard, level []int
	receives    []receipt
}

// receipt says that a memID receives a result, in a parallel copy that reads the given sources.
type receipt struct {
	result tensor.Value
	whole  bool // the result is not a view
	// sources has the results that lie in each memID. Two different ones are enough to decide every edge.
	sources map[memID][]tensor.Value
}

// interference is the set of live Values during the walk, and the graph afterwards. Two Values with an edge are live at
// a common tick.
type interference struct {
	of   []lifetime
	now  int
	log  []memID // those that became live or dead, for undoing
	hard map[pair]bool
	soft map[pair]int // second minus first, in bytes
}

// toggle makes a live Value dead, and a dead one live.
func (g *interference) toggle(id memID) {
	t := &g.of[id]
	if t.live && t.since < g.now {
		t.spans = t.spans.extended(span{t.since, g.now})
	}
	t.live, t.since = !t.live, g.now
}

func (g *interference) setLive(live bool, ids ...memID) {
	for _, id := range ids {
		if g.of[id].live != live {
			g.toggle(id)
			g.log = append(g.log, id)
		}
	}
}

// branch runs walk and restores the live set. It returns the Values that walk has made and left live.
func (g *interference) branch(walk func()) (added []memID) {
	start := len(g.log)
	walk()
	for _, id := range g.log[start:] {
		if g.of[id].live {
			added = append(added, id)
		}
	}
	for _, id := range g.log[start:] {
		g.toggle(id)
	}
	g.log = g.log[:start]
	return added
}

// tick makes the given Values live, and gives them hard edges to all that are.
func (g *interference) tick(ids ...memID) {
	g.setLive(true, ids...)
	for _, id := range ids {
		g.of[id].hard = append(g.of[id].hard, g.now)
	}
	g.now++
}

// forbid adds a hard edge.
func (g *interference) forbid(a, b memID) { g.hard[pair{min(a, b), max(a, b)}] = true }

// allow adds a soft edge: b may not overlap a unless it lies exactly delta bytes after it.
func (g *interference) allow(a, b memID, delta int) {
	if a > b {
		a, b, delta = b, a, -delta
	}
	if old, ok := g.soft[pair{a, b}]; ok && old != delta {
		g.forbid(a, b)
	}
	g.soft[pair{a, b}] = delta
}

// conflict reports whether b may not lie delta bytes after a, where the two overlap.
func (g *interference) conflict(a, b memID, delta int) bool {
	if a > b {
		a, b, delta = b, a, -delta
	}
	if allowed, soft := g.soft[pair{a, b}]; soft && allowed != delta || g.hard[pair{a, b}] {
		return true
	}
	return g.excludes(a, b, delta == 0) || g.excludes(b, a, delta == 0)
}

// excludes reports whether an edge that a has recorded keeps b from overlapping it. level says that both begin at the
// same address.
func (g *interference) excludes(a, b memID, level bool) bool {
	x, y := &g.of[a], &g.of[b]
	liveAt := func(tick int) bool { return y.spans.overlap(span{tick, tick + 1}) }
	if slices.ContainsFunc(x.hard, liveAt) || !level && slices.ContainsFunc(x.level, liveAt) {
		return true
	}
	for _, r := range x.receives {
		for _, v := range r.sources[b] {
			// Copies exchange whole blocks, through scratch memory if need be.
			if v != r.result && (!level || x.size != y.size) || v == r.result && !level && r.whole {
				return true
			}
		}
	}
	return false
}
