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

// panel is a part of a picture with two axes: the pixels of its ends are those of the axes.
type panel struct {
	x, y axis
}

func (p panel) left() float64   { return p.x.from }
func (p panel) right() float64  { return p.x.to }
func (p panel) top() float64    { return p.y.to }
func (p panel) bottom() float64 { return p.y.from }

// point returns the place of two numbers.
func (p panel) point(x, y float64) canvas.Point { return canvas.Point{X: p.x.at(x), Y: p.y.at(y)} }

// below draws the axis from left to right, with lines through the panel.
func (p panel) below(c *canvas.Canvas) {
	for _, t := range p.x.across(c) {
		x := p.x.at(t.at)
		c.Path(behind, []canvas.Point{{X: x, Y: p.top()}, {X: x, Y: p.bottom()}})
		width, font := c.Measure(t.text, small), label
		font.Anchor = canvas.Middle
		const beyond = 6 // the panel's ends: others may stand there
		c.Text(max(width/2, p.left()+width/2-beyond, min(x, c.Width-width/2, p.right()-width/2+beyond)), p.bottom()+canvas.Line-2, t.text, font)
	}
	p.ground(c)
	c.Reach(p.bottom() + canvas.Line + gap(c, 2))
}

// ground draws the line that a panel stands on. A terminal has no room for it.
func (p panel) ground(c *canvas.Canvas) {
	if !c.Terminal {
		c.Path(base, []canvas.Point{{X: p.left(), Y: p.bottom()}, {X: p.right(), Y: p.bottom()}})
	}
}

// beside draws the axis to the left.
func (p panel) beside(c *canvas.Canvas) {
	for _, t := range p.y.up(c) {
		y, font := p.y.at(t.at), label
		font.Anchor = canvas.End
		c.Path(behind, []canvas.Point{{X: p.left(), Y: y}, {X: p.right(), Y: y}})
		c.Text(p.left()-6, y+4, t.text, font)
	}
}

// numbersRoom returns how much room the numbers beside a panel take.
func numbersRoom(c *canvas.Canvas, y axis) (width float64) {
	for _, t := range y.up(c) {
		width = max(width, c.Measure(t.text, small))
	}
	return width + 8
}

// share returns an axis from 0 to 1 that goes up. In a terminal its lower end is in the line above the bottom.
func share(c *canvas.Canvas, top, bottom float64) axis {
	if c.Terminal {
		bottom--
	}
	return axis{low: 0, high: 1, from: bottom, to: top}
}

// gap returns room between things; none in a terminal, where all stands on lines.
func gap(c *canvas.Canvas, height float64) float64 {
	if c.Terminal {
		return 0
	}
	return height
}

// lower returns the height of a panel, which is lower in a terminal, a whole number of lines.
func lower(c *canvas.Canvas, height float64) float64 {
	if !c.Terminal {
		return height
	}
	return canvas.Line * float64(int(0.6*height/canvas.Line+0.5))
}
