// Package canvas is a small retained-mode vector canvas with three back ends: SVG, PNG and terminal text.
//
// A Figure is a function that draws paths, dots and text, in pixels. Colours are roles (an Ink), which a Theme
// resolves. The PNG back end turns strokes and glyphs into polygons and fills them with an anti-aliasing rasteriser.
// The terminal back end plots onto Unicode Braille patterns, which have 2 × 4 dots per character.
package canvas

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/screen"
)

// Figure is a drawing. It is drawn again for each output format, since text has a different width in each.
type Figure struct {
	Title string // a text alternative, for screen readers
	Draw  func(c *Canvas)
}

// Sizes in pixels.
const (
	Width      = 680.0 // default width of a figure
	LineHeight = 16.0  // distance between baselines
	FontSize   = 12.0  // default font size
)

// Point is a position in pixels, from the top left corner.
type Point struct{ X, Y float64 }

// Canvas is what a figure draws on. It grows to fit its content, or as far as Extend says.
type Canvas struct {
	Width    float64
	Height   float64
	Terminal bool // characters are 8 × 16 pixels, and figures should be more compact

	shapes []shape
}

// Ink is the role of a colour. A Theme maps it to an actual colour.
type Ink int

// The inks. Series i has FirstSeries + i, and the palette repeats.
const (
	Background Ink = iota
	Text
	Muted // axis labels and other annotation
	Faint // grid lines
	Warn  // divergences and other problems
	FirstSeries
)

// Style says how a shape is drawn.
type Style struct {
	Ink    Ink
	Alpha  float64 // 0 means opaque
	Width  float64 // of the stroke; 0 fills the shape
	Dashed bool
}

// Font says how text is drawn.
type Font struct {
	Ink     Ink     // the zero value means Text
	Size    float64 // 0 means FontSize
	Anchor  Anchor
	Bold    bool
	Tooltip string // the full text, if it was shortened; SVG only
}

// Anchor is the horizontal alignment of text.
type Anchor int

// The anchors.
const (
	Begin Anchor = iota
	Middle
	End
)

// shape is a set of polylines, polygons or dots, or a text.
type shape struct {
	Style
	parts [][]Point
	dots  float64 // radius, or 0 for a path
	ring  bool    // the dots are hollow
	text  string
	font  Font
}

// Extend makes the canvas at least y pixels high.
func (c *Canvas) Extend(y float64) { c.Height = max(c.Height, y) }

// Path strokes polylines, or fills them if the style has no width.
func (c *Canvas) Path(s Style, parts ...[]Point) {
	c.add(shape{Style: s, parts: parts})
}

// Dots draws filled circles.
func (c *Canvas) Dots(s Style, radius float64, at ...Point) {
	c.add(shape{Style: s, parts: [][]Point{at}, dots: radius})
}

// Rings draws hollow circles.
func (c *Canvas) Rings(s Style, radius float64, at ...Point) {
	c.add(shape{Style: s, parts: [][]Point{at}, dots: radius, ring: true})
}

// Rect fills a rectangle, or strokes it if the style has a width.
func (c *Canvas) Rect(s Style, left, top, right, bottom float64) {
	corners := []Point{{left, top}, {right, top}, {right, bottom}, {left, bottom}}
	if s.Width > 0 {
		corners = append(corners, corners[0])
	}
	c.Path(s, corners)
}

// Text draws one line of text on the baseline y. Unprintable characters are escaped.
func (c *Canvas) Text(x, y float64, text string, f Font) {
	if f.Ink == Background {
		f.Ink = Text
	}
	f.Size = cmp.Or(f.Size, FontSize)
	c.add(shape{Style: Style{Ink: f.Ink}, parts: [][]Point{{{x, y}}}, text: screen.Printable(text), font: f})
}

// add adds a shape, without its non-finite points.
func (c *Canvas) add(s shape) {
	for i, part := range s.parts {
		s.parts[i] = slices.DeleteFunc(part, func(p Point) bool { return math.IsNaN(p.X+p.Y) || math.IsInf(p.X+p.Y, 0) })
		for _, p := range s.parts[i] {
			c.Extend(p.Y)
		}
	}
	s.parts = slices.DeleteFunc(s.parts, func(part []Point) bool { return len(part) == 0 })
	if len(s.parts) == 0 {
		return
	}
	s.Alpha = cmp.Or(s.Alpha, 1)
	c.shapes = append(c.shapes, s)
}

// Measure estimates the width of a text.
func (c *Canvas) Measure(text string, size float64) (width float64) {
	if c.Terminal {
		return cellWidth * float64(screen.Width(text))
	}
	for _, r := range text {
		width += size * charWidth(r)
	}
	return width
}

// charWidth estimates a character's width in ems. It uses DejaVu Sans, one of the widest sans-serif fonts.
func charWidth(r rune) float64 {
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

// Truncate shortens a text to a width in pixels.
func (c *Canvas) Truncate(text string, size, width float64) string {
	text = screen.Printable(text)
	for columns := screen.Width(text); columns > 1 && c.Measure(text, size) > width; {
		columns--
		text = screen.Cut(text, columns)
	}
	return text
}

// WithMargin returns the figure with a margin, for a standalone file.
func (p Figure) WithMargin(margin float64) Figure {
	return Figure{Title: p.Title, Draw: func(c *Canvas) {
		inner := p.render(c.Width-2*margin, c.Terminal)
		c.paste(inner, Point{X: margin, Y: margin})
		c.Extend(inner.Height + 2*margin)
	}}
}

// Stack returns figures one below the other.
func Stack(title string, figures []Figure) Figure {
	return Figure{Title: title, Draw: func(c *Canvas) {
		for _, p := range figures {
			inner := p.render(c.Width, c.Terminal)
			c.paste(inner, Point{Y: c.Height})
			c.Extend(c.Height + inner.Height)
		}
	}}
}

// paste copies the shapes of another canvas, with its top left corner at a point.
func (c *Canvas) paste(other *Canvas, corner Point) {
	for _, s := range other.shapes {
		moved := make([][]Point, len(s.parts))
		for i, part := range s.parts {
			for _, at := range part {
				moved[i] = append(moved[i], Point{at.X + corner.X, at.Y + corner.Y})
			}
		}
		s.parts = moved
		c.shapes = append(c.shapes, s)
	}
}

// render draws the figure on a new canvas.
func (p Figure) render(width float64, terminal bool) *Canvas {
	c := &Canvas{Width: width, Terminal: terminal}
	p.Draw(c)
	return c
}
