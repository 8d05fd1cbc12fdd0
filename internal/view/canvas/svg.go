package canvas

import (
	"encoding/xml"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/text/screen"
)

// SVG returns the figure, width pixels wide; 0 means Width.
func (p Figure) SVG(width float64, look *Theme) string {
	if width <= 0 {
		width = Width
	}
	c := p.render(width, false)
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%.0f" height="%.0f" viewBox="0 0 %.0[1]f %.0[2]f" font-family="Helvetica,Arial,sans-serif" font-size="%[3]g" role="img" aria-label="%[4]s">`+"\n",
		c.Width, math.Ceil(c.Height), FontSize, escaped(p.Title))
	fmt.Fprintf(&b, `<rect width="100%%" height="100%%" fill="%s"/>`+"\n", look.Background)
	for i := range c.shapes {
		c.shapes[i].svg(&b, look)
		b.WriteByte('\n')
	}
	b.WriteString("</svg>\n")
	return b.String()
}

func escaped(text string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(text)) // a Builder never fails
	return b.String()
}

func (s *shape) svg(b *strings.Builder, look *Theme) {
	colour := look.colour(s.Ink)
	alpha := func(of string) {
		if s.Alpha < 1 {
			fmt.Fprintf(b, ` %s="%.3g"`, of, s.Alpha)
		}
	}
	switch {
	case s.text != "":
		s.letters(b, colour)
	case s.ring:
		fmt.Fprintf(b, `<g fill="%s" stroke="%s" stroke-width="%s">`, look.Background, colour, short(max(1, s.Width)))
		for _, p := range s.parts[0] {
			fmt.Fprintf(b, `<circle cx="%s" cy="%s" r="%s"/>`, short(p.X), short(p.Y), short(s.dots))
		}
		b.WriteString(`</g>`)
	case s.dots > 0: // zero-length lines with round caps take fewer bytes than circles
		fmt.Fprintf(b, `<path stroke="%s" stroke-width="%s" stroke-linecap="round"`, colour, short(2*s.dots))
		alpha("stroke-opacity")
		b.WriteString(` d="`)
		for _, p := range s.parts[0] {
			b.WriteString("M" + short(p.X) + " " + short(p.Y) + "h0")
		}
		b.WriteString(`"/>`)
	case s.Width > 0:
		fmt.Fprintf(b, `<path fill="none" stroke="%s" stroke-width="%s" stroke-linejoin="round"`, colour, short(s.Width))
		if s.Dashed {
			b.WriteString(` stroke-dasharray="5 3"`)
		}
		alpha("stroke-opacity")
		s.path(b, "")
	default:
		fmt.Fprintf(b, `<path fill="%s"`, colour)
		alpha("fill-opacity")
		s.path(b, "Z")
	}
}

// path writes path data in relative coordinates, which are shorter. It rounds positions, not offsets, so errors do not
// accumulate.
func (s *shape) path(b *strings.Builder, end string) {
	b.WriteString(` d="`)
	for _, part := range s.parts {
		x, y := 0.0, 0.0
		for i, p := range part {
			nextX, nextY := math.Round(10*p.X), math.Round(10*p.Y)
			if i == 0 {
				b.WriteString("M" + tenths(nextX) + " " + tenths(nextY))
			} else if i == 1 || nextX != x || nextY != y {
				if i == 1 {
					b.WriteByte('l')
				}
				step(b, nextX-x, i > 1)
				step(b, nextY-y, true)
			}
			x, y = nextX, nextY
		}
		b.WriteString(end)
	}
	b.WriteString(`"/>`)
}

// step writes an offset, with a space before it where the syntax needs one.
func step(b *strings.Builder, x float64, apart bool) {
	text := tenths(x)
	if apart && text[0] != '-' {
		b.WriteByte(' ')
	}
	b.WriteString(text)
}

// short formats pixels with at most one decimal.
func short(x float64) string { return tenths(math.Round(10 * x)) }

func tenths(x float64) string {
	return strconv.FormatFloat(x/10+0, 'f', -1, 64) // adding 0 turns -0 into 0
}

func (s *shape) letters(b *strings.Builder, colour string) {
	at := s.parts[0][0]
	fmt.Fprintf(b, `<text x="%s" y="%s" fill="%s"`, short(at.X), short(at.Y), colour)
	if s.font.Anchor != Begin {
		fmt.Fprintf(b, ` text-anchor="%s"`, []string{"start", "middle", "end"}[s.font.Anchor])
	}
	if s.font.Size != FontSize {
		fmt.Fprintf(b, ` font-size="%s"`, short(s.font.Size))
	}
	if s.font.Bold {
		b.WriteString(` font-weight="bold"`)
	}
	b.WriteByte('>')
	if s.font.Tooltip != "" && s.font.Tooltip != s.text {
		b.WriteString("<title>" + escaped(screen.Printable(s.font.Tooltip)) + "</title>")
	}
	b.WriteString(escaped(s.text) + "</text>")
}
