package canvas

import (
	"math"
	"strings"

	"github.com/drey-sampler/drey/internal/text/screen"
)

// A character cell has this size in pixels, and 2 × 4 Braille dots.
const (
	cellWidth  = 8.0
	cellHeight = LineHeight
	dot        = 4.0
)

// Terminal returns the figure as lines of at most columns characters, with or without ANSI colours.
func (p Figure) Terminal(columns int, coloured bool) string {
	c := p.render(cellWidth*float64(columns), true)
	t := newCells(int(math.Ceil(c.Width/cellWidth)), int(math.Ceil(c.Height/cellHeight)))
	for i := range c.shapes {
		t.draw(&c.shapes[i])
	}
	return t.text(coloured)
}

// cells is a grid of character cells.
type cells struct {
	columns, rows int
	dots          []uint8 // Braille pattern of each cell
	letters       []rune  // shown instead of the pattern, unless 0
	inks          []Ink
}

func newCells(columns, rows int) *cells {
	n := columns * rows
	return &cells{columns, rows, make([]uint8, n), make([]rune, n), make([]Ink, n)}
}

// wideTail marks the second cell of a double-width character.
const wideTail = -1

func (t *cells) draw(s *shape) {
	switch {
	case s.text != "":
		t.write(s)
	case s.Ink == Faint || s.Ink == Background: // too faint for a terminal
	case s.dots >= 3:
		letter := '●'
		if s.ring {
			letter = '○'
		}
		for _, p := range s.parts[0] {
			t.set(int(p.X/cellWidth), int(p.Y/cellHeight), letter, s.Ink)
		}
	case s.dots > 0:
		for _, p := range s.parts[0] {
			t.dot(int(p.X/dot), int(p.Y/dot), s.Ink)
		}
	case s.Width > 0:
		for _, part := range s.parts {
			t.line(part, s)
		}
	default:
		for _, part := range s.parts {
			t.fill(part, s)
		}
	}
}

// set puts a character into a cell.
func (t *cells) set(column, row int, letter rune, ink Ink) bool {
	if column < 0 || column >= t.columns || row < 0 || row >= t.rows {
		return false
	}
	t.letters[row*t.columns+column], t.inks[row*t.columns+column] = letter, ink
	return true
}

// braille has the bit of each dot, by column and row (Unicode Standard, section 21.1).
var braille = [2][4]uint8{{1, 2, 4, 64}, {8, 16, 32, 128}}

// dot sets the dot at a position in dots.
func (t *cells) dot(x, y int, ink Ink) {
	if x < 0 || y < 0 || x >= 2*t.columns || y >= 4*t.rows {
		return
	}
	at := y/4*t.columns + x/2
	t.dots[at] |= braille[x%2][y%4]
	t.inks[at] = ink
}

func (t *cells) line(part []Point, s *shape) {
	steps := 0
	for i := 1; i < len(part); i++ {
		a, b := part[i-1], part[i]
		n := max(1, int(math.Ceil(max(math.Abs(b.X-a.X), math.Abs(b.Y-a.Y))/dot)))
		for k := range n + 1 {
			if steps++; s.Dashed && steps%4 > 1 {
				continue
			}
			share := float64(k) / float64(n)
			t.dot(int((a.X+share*(b.X-a.X))/dot), int((a.Y+share*(b.Y-a.Y))/dot), s.Ink)
		}
	}
}

// fill sets the dots inside a polygon; for a translucent one, every other dot.
func (t *cells) fill(corners []Point, s *shape) {
	for y := range 4 * t.rows {
		for x := range 2 * t.columns {
			if (s.Alpha > 0.6 || (x+y)%2 == 0) && inside(Point{(float64(x) + 0.5) * dot, (float64(y) + 0.5) * dot}, corners) {
				t.dot(x, y, s.Ink)
			}
		}
	}
}

// inside is the even-odd test for a point in a polygon.
func inside(p Point, corners []Point) (in bool) {
	for i, a := range corners {
		b := corners[(i+1)%len(corners)]
		if (a.Y > p.Y) != (b.Y > p.Y) && p.X > a.X+(p.Y-a.Y)/(b.Y-a.Y)*(b.X-a.X) {
			in = !in
		}
	}
	return in
}

func (t *cells) write(s *shape) {
	width := screen.Width(s.text)
	at := s.parts[0][0]
	column := int(math.Round(at.X/cellWidth - float64(width)*float64(s.font.Anchor)/2))
	column = max(0, min(column, t.columns-width))
	row := int((at.Y - FontSize/3) / cellHeight) // at the middle of the characters
	for _, letter := range s.text {
		n := screen.Width(string(letter))
		if n == 0 || !t.set(column, row, letter, s.Ink) {
			continue
		}
		if n == 2 {
			t.set(column+1, row, wideTail, s.Ink)
		}
		column += n
	}
}

// colours are the SGR codes of the inks. Text keeps the terminal's own colour, so it is readable on any background.
var colours = map[Ink]string{Muted: "2", Warn: "1;31", FirstSeries: "34", FirstSeries + 1: "33", FirstSeries + 2: "32", FirstSeries + 3: "35", FirstSeries + 4: "36", FirstSeries + 5: "31"}

func colourOf(ink Ink) string {
	if ink >= FirstSeries {
		ink = FirstSeries + (ink-FirstSeries)%6
	}
	return colours[ink]
}

func (t *cells) text(coloured bool) string {
	var b strings.Builder
	for row := range t.rows {
		var line strings.Builder
		last := ""
		for column := range t.columns {
			at := row*t.columns + column
			letter := t.letters[at]
			switch {
			case letter == wideTail:
				continue
			case letter == 0 && t.dots[at] > 0:
				letter = '\u2800' + rune(t.dots[at])
			case letter == 0:
				letter = ' '
			}
			if colour := colourOf(t.inks[at]); coloured && letter != ' ' && colour != last {
				line.WriteString("\x1b[0" + strings.TrimSuffix(";"+colour, ";") + "m")
				last = colour
			}
			line.WriteRune(letter)
		}
		text := strings.TrimRight(line.String(), " ")
		if last != "" {
			text += "\x1b[0m"
		}
		b.WriteString(text + "\n")
	}
	return strings.TrimRight(b.String(), "\n") + "\n"
}
