package modelgraph

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/pkg/model"
)

// perRow is the largest number of sites in a row. More would be too small to read on a printed page.
const perRow = 5

// unit is the width of a site in columns. It is two, so that a site can be centred below two others.
const unit = 2

// extent is the area of a site or plate: its columns from x on, and its rows from top to bottom inclusive.
type extent struct {
	x, width    int
	top, bottom int
}

// box is a plate with its extent.
type box struct {
	extent
	name  string
	depth int // number of enclosing plates
	inner int // nesting depth of the plates inside it
}

// group is the content of a plate, or of the top level.
type group struct {
	name   string
	sites  []int
	plates []*group
	box    int // index of the plate's box
}

// layout gives each site of a graph a position below its parents.
type layout struct {
	graph  *model.Structure
	sites  []extent
	boxes  []box
	parent [][]int // indices of each site's parents
	width  int     // in columns
}

func layOut(g *model.Structure) *layout {
	l := &layout{graph: g, sites: make([]extent, len(g.Sites)), parent: make([][]int, len(g.Sites))}
	index := map[string]int{}
	root := &group{}
	for i, s := range g.Sites {
		index[s.Name] = i
		for _, p := range s.Parents {
			l.parent[i] = append(l.parent[i], index[p])
		}
		root.at(s.Plates).add(i)
	}
	l.assignRows()
	l.width = l.pack(root, 0).width
	l.reduceCrossings(root)
	return l
}

// at returns the nested group for a path of plates.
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

// assignRows gives each site a row below its parents, with at most perRow sites in a row.
func (l *layout) assignRows() {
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

// child is a site or a plate that pack positions.
type child struct {
	extent
	site  int // -1 for a plate
	group *group
	first int // index of the plate's box; those nested in it follow
}

// pack gives a group's children columns from 0 on, and returns their joint extent. Children move with their content.
func (l *layout) pack(g *group, depth int) extent {
	var children []child
	for _, i := range g.sites {
		children = append(children, child{extent: l.sites[i], site: i})
	}
	for _, p := range g.plates {
		first := len(l.boxes)
		p.box = first
		l.boxes = append(l.boxes, box{name: p.name, depth: depth})
		at := l.pack(p, depth+1)
		l.boxes[first].extent = at
		for _, b := range l.boxes[first+1:] {
			l.boxes[first].inner = max(l.boxes[first].inner, b.depth-depth)
		}
		children = append(children, child{extent: at, site: -1, group: p, first: first})
	}
	slices.SortStableFunc(children, func(a, b child) int { return cmp.Or(cmp.Compare(a.top, b.top), cmp.Compare(b.width, a.width)) })
	all := extent{top: len(l.sites), bottom: 0}
	var placed []extent
	for _, c := range children {
		x := nearestFree(placed, c.extent, l.preferredColumn(c))
		l.move(c, x)
		c.x = x
		placed = append(placed, c.extent)
		all.width, all.top, all.bottom = max(all.width, x+c.width), min(all.top, c.top), max(all.bottom, c.bottom)
	}
	return all
}

// preferredColumn returns the mean column of the parents of a child's sites.
func (l *layout) preferredColumn(c child) int {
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

// nearestFree returns the column nearest to x where p overlaps none of the others.
func nearestFree(others []extent, p extent, x int) int {
	fits := func(x int) bool {
		return x >= 0 && !slices.ContainsFunc(others, func(o extent) bool {
			return extent{x, p.width, p.top, p.bottom}.meets(o)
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

// move shifts a child and its content x columns to the right.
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
