package modelgraph

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/pkg/model"
)

// perRow is how many sites stand beside one another at most.
const perRow = 8

// unit is the width of a site in columns: two, so that one can stand below the middle of two others.
const unit = 2

// place is where a site or a plate stands: columns from x on, and rows from top to bottom, both included.
type place struct {
	x, width    int
	top, bottom int
}

// box is a plate with its place.
type box struct {
	place
	name  string
	depth int // of plates around it
	inner int // of plates within it, one in another
}

// group is what stands in a plate, or in none.
type group struct {
	name   string
	sites  []int
	plates []*group
	box    int // of the plate
}

// layout is a graph with a place for each site, which stands below those that it depends on.
type layout struct {
	graph  *model.Structure
	sites  []place
	boxes  []box
	parent [][]int // indices of each site's parents
	width  int     // columns
}

func layOut(g *model.Structure) *layout {
	l := &layout{graph: g, sites: make([]place, len(g.Sites)), parent: make([][]int, len(g.Sites))}
	index := map[string]int{}
	root := &group{}
	for i, s := range g.Sites {
		index[s.Name] = i
		for _, p := range s.Parents {
			l.parent[i] = append(l.parent[i], index[p])
		}
		root.at(s.Plates).add(i)
	}
	l.rows()
	l.width = l.pack(root, 0).width
	l.untangle(root)
	return l
}

// at returns the group of plates within a group.
func (g *group) at(plates []string) *group {
	if len(plates) == 0 {
		return g
	}
	i := slices.IndexFunc(g.plates, func(p *group) bool { return p.name == plates[0] })
	if i < 0 {
		i, g.plates = len(g.plates), append(g.plates, &group{name: plates[0]})
	}
	return g.plates[i].at(plates[1:])
}

func (g *group) add(site int) { g.sites = append(g.sites, site) }

// rows gives each site a row: below its parents, and no more than perRow in one.
func (l *layout) rows() {
	level := make([]int, len(l.sites))
	levels := 0
	for i, parents := range l.parent {
		for _, p := range parents {
			level[i] = max(level[i], level[p]+1)
		}
		levels = max(levels, level[i]+1)
	}
	row := 0
	for k := range levels {
		n := 0
		for i := range level {
			if level[i] == k {
				l.sites[i].top, l.sites[i].width = row+n/perRow, unit
				l.sites[i].bottom = l.sites[i].top
				n++
			}
		}
		row += (n + perRow - 1) / perRow
	}
}

// child is a site or a plate that pack finds a column for.
type child struct {
	place
	site  int // -1: plate
	group *group
	first int // the box of the plate; those within it follow
}

// pack gives what a group has columns from 0 on, and returns the place of all. What it moves later, it moves with all that is inside.
func (l *layout) pack(g *group, depth int) place {
	var children []child
	for _, i := range g.sites {
		children = append(children, child{place: l.sites[i], site: i})
	}
	for _, p := range g.plates {
		first := len(l.boxes)
		p.box = first
		l.boxes = append(l.boxes, box{name: p.name, depth: depth})
		at := l.pack(p, depth+1)
		l.boxes[first].place = at
		for _, b := range l.boxes[first+1:] {
			l.boxes[first].inner = max(l.boxes[first].inner, b.depth-depth)
		}
		children = append(children, child{place: at, site: -1, group: p, first: first})
	}
	slices.SortStableFunc(children, func(a, b child) int { return cmp.Or(cmp.Compare(a.top, b.top), cmp.Compare(b.width, a.width)) })
	all := place{top: len(l.sites), bottom: 0}
	var placed []place
	for _, c := range children {
		x := free(placed, c.place, l.wish(c))
		l.move(c, x)
		c.x = x
		placed = append(placed, c.place)
		all.width, all.top, all.bottom = max(all.width, x+c.width), min(all.top, c.top), max(all.bottom, c.bottom)
	}
	return all
}

// wish returns the column below the middle of the parents of what a child has.
func (l *layout) wish(c child) int {
	sum, n := 0, 0
	var add func(g *group)
	add = func(g *group) {
		for _, i := range g.sites {
			for _, p := range l.parent[i] {
				sum, n = sum+l.sites[p].x, n+1
			}
		}
		for _, p := range g.plates {
			add(p)
		}
	}
	if c.site >= 0 {
		add(&group{sites: []int{c.site}})
	} else {
		add(c.group)
	}
	if n == 0 {
		return 0
	}
	return max(0, (2*sum+n)/(2*n)-(c.width-unit)/2)
}

// free returns the column nearest to x where a place of such a size meets none of the others.
func free(others []place, p place, x int) int {
	fits := func(x int) bool {
		return x >= 0 && !slices.ContainsFunc(others, func(o place) bool {
			return place{x, p.width, p.top, p.bottom}.meets(o)
		})
	}
	for d := 0; ; d++ {
		if fits(x + d) {
			return x + d
		}
		if fits(x - d) {
			return x - d
		}
	}
}

// move moves a child, with all that is in it, x columns to the right.
func (l *layout) move(c child, x int) {
	if c.site >= 0 {
		l.sites[c.site].x += x
		return
	}
	var all func(g *group)
	all = func(g *group) {
		for _, i := range g.sites {
			l.sites[i].x += x
		}
		for _, p := range g.plates {
			all(p)
		}
	}
	all(c.group)
	for i := c.first; i < len(l.boxes) && (i == c.first || l.boxes[i].depth > l.boxes[c.first].depth); i++ {
		l.boxes[i].x += x
	}
}
