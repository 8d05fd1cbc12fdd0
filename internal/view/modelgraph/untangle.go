package modelgraph

import "math"

// mostCompared bounds how many pairs of arrows are compared to lay a graph out: some tens of milliseconds.
const mostCompared = 10_000_000

// A crossing costs more than any detour, and an arrow through a site as much.
const crossing = 1000.0

// arrow is a line from the middle of a site to that of another, in columns and rows.
type arrow struct {
	from, to int
}

// untangle moves sites and plates sideways, or exchanges two of them, each within the plate around it, as long as fewer arrows cross or
// they are shorter.
func (l *layout) untangle(root *group) {
	var arrows []arrow
	for i, parents := range l.parent {
		for _, p := range parents {
			arrows = append(arrows, arrow{p, i})
		}
	}
	u := untangling{layout: l, arrows: arrows, left: mostCompared / max(1, len(arrows)*(len(arrows)+len(l.sites)))}
	u.cost = u.tangle()
	for better := true; better && u.left > 0; {
		better = u.group(root, 0, l.width+unit) // room for an arrow beside the others
	}
	all := l.children(root)
	first := l.width
	for _, c := range all {
		first = min(first, c.x)
	}
	l.width = 0
	for _, c := range all {
		l.move(c, -first)
		l.width = max(l.width, c.x-first+c.width)
	}
}

type untangling struct {
	*layout
	arrows []arrow
	cost   float64
	left   int // how many layouts may still be tried
}

// group tries all that can be moved in a group, which has columns from x on, and says whether something was.
func (u *untangling) group(g *group, x, width int) (better bool) {
	all := u.children(g)
	for i := range all {
		for to := x; to+all[i].width <= x+width; to++ {
			better = u.try(all, i, i, to, 0) || better
		}
		for j := range i {
			better = u.try(all, i, j, all[j].x, all[i].x) || better
		}
	}
	for _, c := range u.children(g) {
		if c.group != nil {
			better = u.group(c.group, c.x, c.width) || better
		}
	}
	return better
}

// children returns what a group has, where it is now.
func (l *layout) children(g *group) (all []child) {
	for _, i := range g.sites {
		all = append(all, child{place: l.sites[i], site: i})
	}
	for _, p := range g.plates {
		all = append(all, child{place: l.boxes[p.box].place, site: -1, group: p, first: p.box})
	}
	return all
}

// try puts child i at column x, and j, if it is another, at y. They stay there if that is better.
func (u *untangling) try(all []child, i, j, x, y int) bool {
	before, other := all[i].x, all[j].x
	all[i].x = x
	if j != i {
		all[j].x = y
	}
	if u.left == 0 || x == before || meets(all, i) || meets(all, j) {
		all[i].x, all[j].x = before, other
		return false
	}
	u.left--
	u.move(all[i], x-before)
	if j != i {
		u.move(all[j], y-other)
	}
	cost := u.tangle()
	if cost < u.cost-1e-9 {
		u.cost = cost
		return true
	}
	u.move(all[i], before-x)
	if j != i {
		u.move(all[j], other-y)
	}
	all[i].x, all[j].x = before, other
	return false
}

// meets reports whether a child is upon another, or outside.
func meets(all []child, i int) bool {
	for j, c := range all {
		if j != i && all[i].meets(c.place) {
			return true
		}
	}
	return false
}

func (p place) meets(o place) bool {
	return p.x < o.x+o.width && o.x < p.x+p.width && p.top <= o.bottom && o.top <= p.bottom
}

// tangle returns what is bad about the arrows: how many cross, or lead through a site, and how far they go sideways.
func (u *untangling) tangle() float64 {
	sum := 0.0
	for i, a := range u.arrows {
		sum += math.Abs(float64(u.sites[a.to].x - u.sites[a.from].x))
		for _, b := range u.arrows[:i] {
			if u.cross(a, b) {
				sum += crossing
			}
		}
		for s, site := range u.sites {
			if s != a.from && s != a.to && site.top > u.sites[a.from].top && site.top < u.sites[a.to].top && math.Abs(u.at(a, float64(site.top))-float64(site.x)) < unit/2 {
				sum += crossing
			}
		}
	}
	return sum
}

// at returns the column of an arrow at a row.
func (u *untangling) at(a arrow, row float64) float64 {
	from, to := u.sites[a.from], u.sites[a.to]
	return float64(from.x) + float64(to.x-from.x)*(row-float64(from.top))/float64(to.top-from.top)
}

// cross reports whether two arrows do that begin and end at different sites.
func (u *untangling) cross(a, b arrow) bool {
	if a.from == b.from || a.to == b.to {
		return false
	}
	high := float64(max(u.sites[a.from].top, u.sites[b.from].top))
	low := float64(min(u.sites[a.to].top, u.sites[b.to].top))
	return low > high && (u.at(a, high)-u.at(b, high))*(u.at(a, low)-u.at(b, low)) < 0
}
