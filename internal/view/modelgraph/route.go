package modelgraph

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// Edge routing. A row's sites and the labels of the plates that end there occupy a horizontal band. An edge crosses
// each band vertically, where nothing is in the way, and moves sideways only in the empty channels between bands.

// clearance is the least distance in pixels from an edge to a site, a label, or an edge to another site.
const clearance = 6.0

// band is the area of one row.
type band struct {
	top, bottom float64
	obstacles   []rectangle     // sites, labels and the sides of plates
	labels      []rectangle     // those among them
	lanes       map[int]float64 // where the edges to each site pass; they share one lane, since they end together
}

func (p *page) bands() []band {
	bands := make([]band, p.lastRow()+1)
	for i, s := range p.sites {
		r, b := p.siteArea(i), &bands[s.top]
		b.top, b.bottom, b.obstacles, b.lanes = r.top, r.bottom, append(b.obstacles, r), map[int]float64{}
	}
	for _, x := range p.boxes {
		r, text, last := p.plateArea(x), p.labelArea(x), &bands[x.bottom]
		last.bottom, last.obstacles, last.labels = max(last.bottom, r.bottom), append(last.obstacles, text), append(last.labels, text)
		for row := x.top; row <= x.bottom; row++ {
			bands[row].obstacles = append(bands[row].obstacles, rectangle{left: r.left, right: r.left}, rectangle{left: r.right, right: r.right})
		}
	}
	return bands
}

// routes returns a line for each edge, from the bottom of a site to the top of another.
func (p *page) routes() (lines [][]canvas.Point) {
	bands := p.bands()
	for to, parents := range p.parent {
		for _, from := range parents {
			lines = append(lines, p.route(bands, from, to))
		}
	}
	return lines
}

func (p *page) route(bands []band, from, to int) []canvas.Point {
	start, end := p.siteArea(from), p.siteArea(to)
	first, last := p.sites[from].top, p.sites[to].top
	x, target := (start.left+start.right)/2, (end.left+end.right)/2
	for _, text := range bands[first].labels {
		if text.left < start.right && x < text.right+clearance {
			x = min(x, text.left-clearance)
		}
	}
	line := []canvas.Point{{X: x, Y: start.bottom}}
	for row := first + 1; row < last; row++ {
		next := bands[row].lane(to, x+(target-x)/float64(last-row+1), p.canvas.Width)
		line, x = append(line, bend(x, bands[row-1].bottom, next, bands[row].top)...), next
	}
	line = append(line, bend(x, bands[last-1].bottom, target, end.top-arrowhead)...)
	return append(line, canvas.Point{X: target, Y: end.top - 1})
}

// lane returns the free position nearest to x at which edges to a site can cross the band. If there is none within the
// page's width, they share the lane of other edges.
func (b *band) lane(to int, x, width float64) float64 {
	if at, ok := b.lanes[to]; ok && math.Abs(at-x) < widest {
		return at
	}
	others := slices.Clone(b.obstacles)
	for site, at := range b.lanes {
		if site != to {
			others = append(others, rectangle{left: at, right: at})
		}
	}
	at := nearestClear(others, x, width)
	if math.IsInf(at, 0) {
		at = nearestClear(b.obstacles, x, math.Inf(1))
	}
	b.lanes[to] = at
	return at
}

// nearestClear returns the position from 0 to width that is nearest to x and clear of all obstacles, or +Inf. Of two
// that are equally near it returns the left one, whatever the obstacles' order.
func nearestClear(obstacles []rectangle, x, width float64) float64 {
	candidates := []float64{x}
	for _, r := range obstacles {
		candidates = append(candidates, r.left-2*clearance, r.left-clearance, r.right+clearance, r.right+2*clearance)
	}
	slices.Sort(candidates)
	best := math.Inf(1)
	for _, at := range candidates {
		touches := func(r rectangle) bool { return at > r.left-clearance+0.01 && at < r.right+clearance-0.01 }
		if at >= 0 && at <= width && math.Abs(at-x) < math.Abs(best-x) && !slices.ContainsFunc(obstacles, touches) {
			best = at
		}
	}
	return best
}

// bend returns a cubic Bézier curve between two points, with vertical tangents at both.
func bend(x1, y1, x2, y2 float64) []canvas.Point {
	line, middle := make([]canvas.Point, 25), (y1+y2)/2
	for i := range line {
		t := float64(i) / float64(len(line)-1)
		u := 1 - t
		line[i] = canvas.Point{X: u*u*(u+3*t)*x1 + t*t*(t+3*u)*x2, Y: u*u*u*y1 + 3*u*t*middle + t*t*t*y2}
	}
	return line
}
