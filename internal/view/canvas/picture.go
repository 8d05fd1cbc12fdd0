// Package canvas draws lines, areas and text, and writes them as SVG, as PNG, or with the letters of a terminal.
package canvas

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/screen"
)

// Picture is drawn anew for each form that it is written in, since letters are not as wide in all of them.
type Picture struct {
	Name string // what it shows, for those who can't see it
	Draw func(c *Canvas)
}

// Sizes in pixels.
const (
	Width  = 680.0 // of a picture that says nothing else
	Line   = 16.0  // from a line of text to the next
	Letter = 12.0  // size of letters that say nothing else
)

// Point is a place in pixels, from the upper left.
type Point struct{ X, Y float64 }

// Canvas is what a picture draws on. Its height is that of the lowest thing on it, or what Reach says.
type Canvas struct {
	Width    float64
	Height   float64
	Terminal bool // has lines of 16 pixels and letters of 8 by 16: pictures are lower there

	shapes []shape
}

// Ink is a colour by what it is for: a Look says which one that is.
type Ink int

// The inks. Those of series begin with First, and begin anew after the last one.
const (
	Paper Ink = iota
	Text
	Muted // what stands around the data: numbers of axes
	Faint // lines behind the data
	Warn  // what is wrong: divergences
	First
)

// Style is how something is drawn.
type Style struct {
	Ink    Ink
	Alpha  float64 // 0: 1
	Width  float64 // of a line; 0: an area is filled
	Dashed bool
}

// Font is how a text is drawn.
type Font struct {
	Ink    Ink     // Paper: Text
	Size   float64 // 0: Letter
	Anchor Anchor
	Bold   bool
	Whole  string // what a text is short for: an SVG tells it to who points at it
}

// Anchor is which part of a text stands at its place.
type Anchor int

// The anchors.
const (
	Begin Anchor = iota
	Middle
	End
)

// shape is a thing on a canvas: parts of a line or an area, dots, or a text.
type shape struct {
	Style
	parts [][]Point
	dots  float64 // radius; 0: no dots
	ring  bool    // dots are empty
	text  string
	font  Font
}

// Reach makes the canvas at least so high.
func (c *Canvas) Reach(y float64) { c.Height = max(c.Height, y) }

// Path draws lines, or fills areas where the style has no width.
func (c *Canvas) Path(s Style, parts ...[]Point) {
	c.add(shape{Style: s, parts: parts})
}

// Dots draws dots of a radius.
func (c *Canvas) Dots(s Style, radius float64, at ...Point) {
	c.add(shape{Style: s, parts: [][]Point{at}, dots: radius})
}

// Rings draws empty dots of a radius.
func (c *Canvas) Rings(s Style, radius float64, at ...Point) {
	c.add(shape{Style: s, parts: [][]Point{at}, dots: radius, ring: true})
}

// Rect fills a rectangle, or draws its frame where the style has a width.
func (c *Canvas) Rect(s Style, left, top, right, bottom float64) {
	corners := []Point{{left, top}, {right, top}, {right, bottom}, {left, bottom}}
	if s.Width > 0 {
		corners = append(corners, corners[0])
	}
	c.Path(s, corners)
}

// Text writes a line of text whose letters stand on y. Those that don't print are written out.
func (c *Canvas) Text(x, y float64, text string, f Font) {
	if f.Ink == Paper {
		f.Ink = Text
	}
	if f.Size == 0 {
		f.Size = Letter
	}
	c.add(shape{Style: Style{Ink: f.Ink}, parts: [][]Point{{{x, y}}}, text: screen.Printable(text), font: f})
}

// add leaves out places that are no finite numbers.
func (c *Canvas) add(s shape) {
	for i, part := range s.parts {
		s.parts[i] = slices.DeleteFunc(part, func(p Point) bool { return math.IsNaN(p.X+p.Y) || math.IsInf(p.X+p.Y, 0) })
		for _, p := range s.parts[i] {
			c.Reach(p.Y)
		}
	}
	s.parts = slices.DeleteFunc(s.parts, func(part []Point) bool { return len(part) == 0 })
	if len(s.parts) == 0 {
		return
	}
	if s.Alpha == 0 {
		s.Alpha = 1
	}
	c.shapes = append(c.shapes, s)
}

// Measure returns about how wide a text is.
func (c *Canvas) Measure(text string, size float64) (width float64) {
	if c.Terminal {
		return cellWidth * float64(screen.Width(text))
	}
	for _, r := range text {
		width += size * wideness(r)
	}
	return width
}

// wideness returns about how wide a letter is in fonts without serifs, as a part of their size: those of DejaVu Sans, which is wide.
func wideness(r rune) float64 {
	switch {
	case r >= 0x300:
		return 0.64 * float64(screen.Width(string(r)))
	case strings.ContainsRune("ijl|.,:;'!", r):
		return 0.29
	case strings.ContainsRune("Ifrt()[]{}-/\\ ", r):
		return 0.37
	case strings.ContainsRune("mwMWO@%QG", r):
		return 0.9
	case r >= 'A' && r <= 'Z':
		return 0.72
	}
	return 0.61
}

// Cut shortens a text to a width in pixels.
func (c *Canvas) Cut(text string, size, width float64) string {
	text = screen.Printable(text)
	for columns := screen.Width(text); columns > 1 && c.Measure(text, size) > width; {
		columns--
		text = screen.Cut(text, columns)
	}
	return text
}

// Framed returns the picture with a margin around it, for a file that is looked at by itself.
func (p Picture) Framed(margin float64) Picture {
	return Picture{Name: p.Name, Draw: func(c *Canvas) {
		inner := p.drawn(c.Width-2*margin, c.Terminal)
		for _, s := range inner.shapes {
			moved := make([][]Point, len(s.parts))
			for i, part := range s.parts {
				for _, at := range part {
					moved[i] = append(moved[i], Point{at.X + margin, at.Y + margin})
				}
			}
			s.parts = moved
			c.shapes = append(c.shapes, s)
		}
		c.Reach(inner.Height + 2*margin)
	}}
}

// drawn returns a canvas with the picture on it.
func (p Picture) drawn(width float64, terminal bool) *Canvas {
	c := &Canvas{Width: width, Terminal: terminal}
	p.Draw(c)
	return c
}
