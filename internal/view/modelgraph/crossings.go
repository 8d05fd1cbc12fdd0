package modelgraph

import "math"

// maxComparisons limits the pairs of edges that a layout compares, to some tens of milliseconds of work.
const maxComparisons = 10_000_000

// crossing is the cost of an edge crossing, or of an edge through a site. It exceeds that of any detour.
const crossing = 1000.0

// arrow is an edge between the centres of two sites, in columns and rows.
type arrow struct {
	from, to int
}

// reduceCrossings shifts or swaps sites and plates, each within its enclosing plate, for as long as that lowers the
// cost.
func (l *layout) reduceCrossings(root *group) {
	var arrows []arrow
	for i, parents := range l.parent {
		for _, p := range parents {
			arrows = append(arrows, arrow{p, i})
		}
	}
	u := localSearch{layout: l, arrows: arrows, left: maxComparisons / max(1, len(arrows)*(len(arrows)+len(l.sites)))}
	u.cost = u.evaluate()
	for better := true; better && u.left > 0; {
		better = u.group(root, 0, l.width+unit) // leaves room for an edge beside the others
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

type localSearch struct {
	*layout
	arrows []arrow
	cost   float64
	left   int // remaining layouts to try
}

// group tries every move within a group that starts at column x, and reports whether one was kept.
func (u *localSearch) group(g *group, x, width int) (better bool) {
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

// children returns a group's children with their current extents.
func (l *layout) children(g *group) (all []child) {
	for _, i := range g.sites {
		all = append(all, child{extent: l.sites[i], site: i})
	}
	for _, p := range g.plates {
		all = append(all, child{extent: l.boxes[p.box].extent, site: -1, group: p, first: p.box})
	}
	return all
}

// try moves child i to column x, and child j, if it is another, to y. It keeps the move if the cost falls.
func (u *localSearch) try(all []child, i, j, x, y int) bool {
	before, other := all[i].x, all[j].x
	all[i].x = x
	if j != i {
		all[j].x = y
	}
	if u.left == 0 || x == before || overlaps(all, i) || overlaps(all, j) {
		all[i].x, all[j].x = before, other
		return false
	}
	u.left--
	u.move(all[i], x-before)
	if j != i {
		u.move(all[j], y-other)
	}
	cost := u.evaluate()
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

// overlaps reports whether child i overlaps another.
func overlaps(all []child, i int) bool {
	for j, c := range all {
		if j != i && all[i].meets(c.extent) {
			return true
		}
	}
	return false
}

func (p extent) meets(o extent) bool {
	return p.x < o.x+o.width && o.x < p.x+p.width && p.top <= o.bottom && o.top <= p.bottom
}

// evaluate adds up edge crossings, edges through sites, and the horizontal lengths of edges.
func (u *localSearch) evaluate() float64 {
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

// at returns the column where an edge passes a row.
func (u *localSearch) at(a arrow, row float64) float64 {
	from, to := u.sites[a.from], u.sites[a.to]
	return float64(from.x) + float64(to.x-from.x)*(row-float64(from.top))/float64(to.top-from.top)
}

// cross reports whether two edges without a common end intersect.
func (u *localSearch) cross(a, b arrow) bool {
	if a.from == b.from || a.to == b.to {
		return false
	}
	high := float64(max(u.sites[a.from].top, u.sites[b.from].top))
	low := float64(min(u.sites[a.to].top, u.sites[b.to].top))
	return low > high && (u.at(a, high)-u.at(b, high))*(u.at(a, low)-u.at(b, low)) < 0
}
