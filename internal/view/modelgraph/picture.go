package modelgraph

import (
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/pkg/model"
)

// Sizes in pixels.
const (
	letters   = 13.0
	under     = 11.0 // size of what stands below a name
	narrowest = 90.0
	widest    = 190.0
	aside     = 26.0 // between sites beside one another
	border    = 11.0 // from a plate's frame to what it has, for each plate within it
	label     = 15.0 // a line of a plate's name
	arrowhead = 7.0
)

// page is a layout with sizes.
type page struct {
	*layout
	canvas *canvas.Canvas
	node   float64 // width of a site
	height float64 // of a site
	margin float64
	spread float64 // from a column to the next
	step   float64 // from a row to the next
}

// Picture draws the graph: plates are boxes, observed sites are filled, deterministic ones dashed.
func Picture(g *model.Structure) canvas.Picture {
	l := layOut(g)
	return canvas.Picture{Name: "What depends on what", Draw: func(c *canvas.Canvas) {
		p := page{layout: l, canvas: c, node: narrowest, height: 40, margin: 24}
		nested := 0.0 // plates around a site at most
		for _, s := range g.Sites {
			p.node = min(widest, max(p.node, max(c.Measure(screen.Printable(s.Name), letters), c.Measure(caption(s), under))+26))
			nested = max(nested, float64(len(s.Plates)))
		}
		p.spread = p.node + aside + 2*border*nested
		p.step = p.height + 56 + (border+label)*nested
		if c.Terminal { // whose letters stand on lines
			p.height, p.margin = 4*canvas.Line, 0
			p.step = p.height + 2*canvas.Line*(1+nested)
		}
		c.Width = 2*p.margin + p.spread*float64(max(unit, p.width))/unit
		c.Reach(2*p.margin + p.step*float64(p.lastRow()+1))
		for _, x := range p.boxes {
			p.plate(x)
		}
		for i, parents := range p.parent {
			for _, from := range parents {
				p.edge(from, i)
			}
		}
		for i, s := range g.Sites {
			p.site(i, s)
		}
	}}
}

func (p *page) lastRow() (last int) {
	for _, s := range p.sites {
		last = max(last, s.bottom)
	}
	return last
}

// centre returns the middle of a site that begins at column x.
func (p *page) centre(x, row int) (cx, cy float64) {
	return p.margin + p.spread*(float64(x)/unit+0.5), p.margin + p.step*(float64(row)+0.5)
}

func (p *page) plate(x box) {
	around := border * float64(x.inner+1)
	left, top := p.centre(x.x, x.top)
	right, bottom := p.centre(x.x+x.width-unit, x.bottom)
	left, right = left-p.node/2-around, right+p.node/2+around
	top, bottom = top-p.height/2-around, bottom+p.height/2+around+label*float64(x.inner+1)
	p.canvas.Path(canvas.Style{Ink: canvas.Muted, Width: 1}, rounded(left, top, right, bottom, 6))
	text := x.name
	for _, info := range p.graph.Plates {
		if info.Name == x.name {
			text = fmt.Sprintf("%s: %d", x.name, info.Size)
		}
	}
	p.text(right-7, bottom-5, text, right-left-14, canvas.Font{Ink: canvas.Muted, Size: under, Anchor: canvas.End})
}

// rounded returns a rectangle with round corners.
func rounded(left, top, right, bottom, radius float64) (out []canvas.Point) {
	const steps = 8 // of a corner
	for corner, at := range []canvas.Point{{X: right - radius, Y: bottom - radius}, {X: left + radius, Y: bottom - radius}, {X: left + radius, Y: top + radius}, {X: right - radius, Y: top + radius}} {
		for i := range steps + 1 {
			sin, cos := math.Sincos(math.Pi / 2 * (float64(corner) + float64(i)/steps))
			out = append(out, canvas.Point{X: at.X + radius*cos, Y: at.Y + radius*sin})
		}
	}
	return append(out, out[0])
}

// edge draws an arrow from the lower edge of a site to the upper one of another.
func (p *page) edge(from, to int) {
	x1, y1 := p.centre(p.sites[from].x, p.sites[from].top)
	x2, y2 := p.centre(p.sites[to].x, p.sites[to].top)
	y1, y2 = y1+p.height/2, y2-p.height/2-1
	bend := min((y2-y1)/2, 0.6*p.step)
	line := make([]canvas.Point, 41)
	for i := range line { // a Bézier curve that begins and ends straight down
		t := float64(i) / float64(len(line)-1)
		u := 1 - t
		line[i] = canvas.Point{X: u*u*(u+3*t)*x1 + t*t*(t+3*u)*x2, Y: u*u*u*y1 + 3*u*u*t*(y1+bend) + 3*u*t*t*(y2-bend) + t*t*t*y2}
	}
	style := canvas.Style{Ink: canvas.Muted, Width: 1.1}
	if p.canvas.Terminal {
		p.canvas.Path(style, line)
		p.canvas.Text(x2, y2, "▼", canvas.Font{Ink: canvas.Muted, Anchor: canvas.Middle})
		return
	}
	p.canvas.Path(style, line)
	p.canvas.Path(canvas.Style{Ink: canvas.Muted}, []canvas.Point{{X: x2, Y: y2 + 1}, {X: x2 - arrowhead/2, Y: y2 - arrowhead}, {X: x2 + arrowhead/2, Y: y2 - arrowhead}})
}

func (p *page) site(i int, s model.StructureSite) {
	x, y := p.centre(p.sites[i].x, p.sites[i].top)
	inset, radius := 0.0, p.height/2
	if p.canvas.Terminal {
		inset, radius = canvas.Line-4, 4 // from the lines of its letters
	}
	if s.Kind == model.FactorSite {
		radius = 0
	}
	outline := rounded(x-p.node/2, y-p.height/2+inset, x+p.node/2, y+p.height/2-inset, radius)
	fill := canvas.Paper
	if s.Kind == model.Observed {
		fill = canvas.Faint
	}
	p.canvas.Path(canvas.Style{Ink: fill}, outline)
	p.canvas.Path(canvas.Style{Ink: canvas.Text, Width: 1, Dashed: s.Kind == model.Deterministic}, outline)
	between := 14.0
	if p.canvas.Terminal {
		between = canvas.Line
	}
	p.text(x, y-1, s.Name, p.node-14, canvas.Font{Size: letters, Anchor: canvas.Middle, Bold: s.Kind == model.Observed})
	p.text(x, y-1+between, caption(s), p.node-14, canvas.Font{Ink: canvas.Muted, Size: under, Anchor: canvas.Middle})
}

// caption says what a site is, below its name.
func caption(s model.StructureSite) string {
	if s.Distribution != "" {
		return s.Distribution
	}
	return string(s.Kind)
}

// text writes a text as far as it has room. Whoever points at it reads the rest.
func (p *page) text(x, y float64, text string, width float64, f canvas.Font) {
	f.Whole = text
	p.canvas.Text(x, y, p.canvas.Cut(text, f.Size, width), f)
}
