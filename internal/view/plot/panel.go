package plot

import (
	"github.com/drey-sampler/drey/internal/view/canvas"
)

// Grid lines and frames.
var (
	behind = canvas.Style{Ink: canvas.Faint, Width: 1}
	base   = canvas.Style{Ink: canvas.Muted, Width: 1}
	label  = canvas.Font{Ink: canvas.Muted, Size: small}
)

// panel is a rectangle of a figure, spanned by two axes.
type panel struct {
	x, y axis
}

func (p panel) left() float64   { return p.x.from }
func (p panel) right() float64  { return p.x.to }
func (p panel) top() float64    { return p.y.to }
func (p panel) bottom() float64 { return p.y.from }

// point converts data coordinates to pixels.
func (p panel) point(x, y float64) canvas.Point { return canvas.Point{X: p.x.at(x), Y: p.y.at(y)} }

// drawXAxis draws the x axis with its grid lines.
func (p panel) drawXAxis(c *canvas.Canvas) {
	for _, t := range p.x.xTicks(c) {
		x := p.x.at(t.at)
		c.Path(behind, []canvas.Point{{X: x, Y: p.top()}, {X: x, Y: p.bottom()}})
		width, font := c.Measure(t.text, small), label
		font.Anchor = canvas.Middle
		const beyond = 6 // pixels that a label may overhang the panel, which may have neighbours
		c.Text(max(width/2, p.left()+width/2-beyond, min(x, c.Width-width/2, p.right()-width/2+beyond)), p.bottom()+canvas.LineHeight-2, t.text, font)
	}
	p.baseline(c)
	c.Extend(p.bottom() + canvas.LineHeight + gap(c, 2))
}

// baseline draws the line below a panel. A terminal has no room for it.
func (p panel) baseline(c *canvas.Canvas) {
	if !c.Terminal {
		c.Path(base, []canvas.Point{{X: p.left(), Y: p.bottom()}, {X: p.right(), Y: p.bottom()}})
	}
}

// drawYAxis draws the y axis.
func (p panel) drawYAxis(c *canvas.Canvas) {
	for _, t := range p.y.yTicks(c) {
		y, font := p.y.at(t.at), label
		font.Anchor = canvas.End
		c.Path(behind, []canvas.Point{{X: p.left(), Y: y}, {X: p.right(), Y: y}})
		c.Text(p.left()-6, y+4, t.text, font)
	}
}

// yLabelWidth returns the width of the labels of a y axis.
func yLabelWidth(c *canvas.Canvas, y axis) (width float64) {
	for _, t := range y.yTicks(c) {
		width = max(width, c.Measure(t.text, small))
	}
	return width + 8
}

// unitAxis returns a vertical axis from 0 to 1. On a terminal it starts one row above the bottom.
func unitAxis(c *canvas.Canvas, top, bottom float64) axis {
	if c.Terminal {
		bottom--
	}
	return axis{low: 0, high: 1, from: bottom, to: top}
}

// gap returns a spacing, which is 0 on a terminal, where everything is aligned to rows.
func gap(c *canvas.Canvas, height float64) float64 {
	if c.Terminal {
		return 0
	}
	return height
}

// panelHeight returns a panel's height. On a terminal it is smaller, and a whole number of rows.
func panelHeight(c *canvas.Canvas, height float64) float64 {
	if !c.Terminal {
		return height
	}
	return canvas.LineHeight * float64(int(0.6*height/canvas.LineHeight+0.5))
}
