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
	letters     = 13.0
	captionSize = 11.0 // font size of captions
	narrowest   = 90.0
	widest      = 190.0
	aside       = 26.0 // gap between neighbouring sites
	border      = 11.0 // padding of a plate, for each nesting level
	label       = 15.0 // line height of a plate's label
	arrowhead   = 7.0
	besideLabel = 24.0 // how much wider a site is than a plate's label
)

// page is a layout with sizes in pixels.
type page struct {
	*layout
	canvas *canvas.Canvas
	node   float64 // width of a site
	height float64 // of a site
	margin float64
	spread float64 // distance between columns
	step   float64 // distance between rows
}

// Draw draws the graph: plates are boxes, observed sites are filled, and deterministic sites are dashed.
func Draw(g *model.Structure) canvas.Figure {
	l := layOut(g)
	return canvas.Figure{Title: "Model graph", Draw: func(c *canvas.Canvas) {
		p := newPage(l, c)
		for _, x := range p.boxes {
			p.plate(x)
		}
		for _, line := range p.routes() {
			p.edge(line)
		}
		for i, s := range g.Sites {
			p.site(i, s)
		}
	}}
}

// newPage sizes a layout for its texts, and the canvas for the layout.
func newPage(l *layout, c *canvas.Canvas) *page {
	p := &page{layout: l, canvas: c, node: narrowest, height: 40, margin: 24}
	nested := 0.0 // deepest nesting of plates
	for _, s := range l.graph.Sites {
		p.node = max(p.node, c.Measure(screen.Printable(s.Name), letters)+26, c.Measure(caption(s), captionSize)+26)
		nested = max(nested, float64(len(s.Plates)))
	}
	for _, x := range l.boxes {
		p.node = max(p.node, c.Measure(screen.Printable(p.plateText(x)), captionSize)+besideLabel)
	}
	p.node = min(widest, p.node)
	p.spread = p.node + aside + 2*border*nested
	p.step = p.height + 56 + (border+label)*nested
	if c.Terminal { // text must fall on character rows
		p.height, p.margin = 4*canvas.LineHeight, 0
		p.step = p.height + 2*canvas.LineHeight*(1+nested)
	}
	c.Width = 2*p.margin + p.spread*float64(max(unit, p.width))/unit
	c.Extend(2*p.margin + p.step*float64(p.lastRow()+1))
	return p
}

func (p *page) lastRow() (last int) {
	for _, s := range p.sites {
		last = max(last, s.bottom)
	}
	return last
}

// centre returns the centre of a site that starts at column x.
func (p *page) centre(x, row int) (cx, cy float64) {
	return p.margin + p.spread*(float64(x)/unit+0.5), p.margin + p.step*(float64(row)+0.5)
}

// rectangle is an area in pixels.
type rectangle struct{ left, top, right, bottom float64 }

func (p *page) siteArea(i int) rectangle {
	x, y := p.centre(p.sites[i].x, p.sites[i].top)
	return rectangle{x - p.node/2, y - p.height/2, x + p.node/2, y + p.height/2}
}

func (p *page) plateArea(x box) rectangle {
	around := border * float64(x.inner+1)
	left, top := p.centre(x.x, x.top)
	right, bottom := p.centre(x.x+x.width-unit, x.bottom)
	return rectangle{
		left - p.node/2 - around, top - p.height/2 - around,
		right + p.node/2 + around, bottom + p.height/2 + around + label*float64(x.inner+1),
	}
}

// labelArea is in a plate's bottom right corner, and narrower than a site, so that an edge can leave that beside it.
func (p *page) labelArea(x box) rectangle {
	r := p.plateArea(x)
	width := min(p.canvas.Measure(screen.Printable(p.plateText(x)), captionSize), p.node-besideLabel)
	return rectangle{r.right - 7 - width, r.bottom - label, r.right - 7, r.bottom}
}

func (p *page) plateText(x box) string {
	for _, info := range p.graph.Plates {
		if info.Name == x.name {
			return fmt.Sprintf("%s: %d", x.name, info.Size)
		}
	}
	return x.name
}

func (p *page) plate(x box) {
	r, at := p.plateArea(x), p.labelArea(x)
	p.canvas.Path(canvas.Style{Ink: canvas.Muted, Width: 1}, rounded(r.left, r.top, r.right, r.bottom, 6))
	p.text(at.right, at.bottom-5, p.plateText(x), at.right-at.left+0.5, canvas.Font{Ink: canvas.Muted, Size: captionSize, Anchor: canvas.End})
}

// rounded returns a rectangle with rounded corners.
func rounded(left, top, right, bottom, radius float64) (out []canvas.Point) {
	const steps = 8 // per corner
	for corner, at := range []canvas.Point{{X: right - radius, Y: bottom - radius}, {X: left + radius, Y: bottom - radius}, {X: left + radius, Y: top + radius}, {X: right - radius, Y: top + radius}} {
		for i := range steps + 1 {
			sin, cos := math.Sincos(math.Pi / 2 * (float64(corner) + float64(i)/steps))
			out = append(out, canvas.Point{X: at.X + radius*cos, Y: at.Y + radius*sin})
		}
	}
	return append(out, out[0])
}

// edge draws a route, with an arrowhead at its end.
func (p *page) edge(line []canvas.Point) {
	x2, y2 := line[len(line)-1].X, line[len(line)-1].Y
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
		inset, radius = canvas.LineHeight-4, 4 // relative to the character rows
	}
	if s.Kind == model.FactorSite {
		radius = 0
	}
	outline := rounded(x-p.node/2, y-p.height/2+inset, x+p.node/2, y+p.height/2-inset, radius)
	fill := canvas.Background
	if s.Kind == model.Observed {
		fill = canvas.Faint
	}
	p.canvas.Path(canvas.Style{Ink: fill}, outline)
	p.canvas.Path(canvas.Style{Ink: canvas.Text, Width: 1, Dashed: s.Kind == model.Deterministic}, outline)
	between := 14.0
	if p.canvas.Terminal {
		between = canvas.LineHeight
	}
	p.text(x, y-1, s.Name, p.node-14, canvas.Font{Size: letters, Anchor: canvas.Middle, Bold: s.Kind == model.Observed})
	p.text(x, y-1+between, caption(s), p.node-14, canvas.Font{Ink: canvas.Muted, Size: captionSize, Anchor: canvas.Middle})
}

// caption returns the text below a site's name.
func caption(s model.StructureSite) string {
	if s.Distribution != "" {
		return s.Distribution
	}
	return string(s.Kind)
}

// text draws a text truncated to a width, with the full text as a tooltip.
func (p *page) text(x, y float64, text string, width float64, f canvas.Font) {
	f.Tooltip = text
	p.canvas.Text(x, y, p.canvas.Truncate(text, f.Size, width), f)
}
