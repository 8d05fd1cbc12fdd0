package canvas

import (
	"image/color"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"golang.org/x/image/font/gofont/goregular"
	"golang.org/x/image/font/sfnt"
	"golang.org/x/image/math/fixed"
)

// text writes letters of Go's own font, which has those of Latin, Greek and Cyrillic; others are taken from the machine's fonts.
func (r *raster) text(s *shape, colour color.Color) {
	size := fixed.Int26_6(s.font.Size * r.scale * 64)
	var glyphs []glyph
	width := 0.0
	for _, letter := range s.text {
		g := glyphOf(letter, size)
		g.at = width
		glyphs, width = append(glyphs, g), width+g.advance
	}
	at := s.parts[0][0]
	left, base := at.X*r.scale-width*float64(s.font.Anchor)/2, at.Y*r.scale
	for _, g := range glyphs {
		r.glyph(g, left+g.at, base)
		if s.font.Bold {
			r.glyph(g, left+g.at+0.04*s.font.Size*r.scale, base)
		}
	}
	r.fill(colour)
}

// glyph is a letter as a font draws it, in pixels of the image.
type glyph struct {
	outline     sfnt.Segments
	advance, at float64
}

// curved is into how many lines a curve is parted: letters are some ten pixels high.
const curved = 4

// glyph adds the outline of a letter.
func (r *raster) glyph(g glyph, x, y float64) {
	var outline []Point
	end := func() {
		if len(outline) > 0 {
			r.areas = append(r.areas, outline)
		}
		outline = nil
	}
	for _, s := range g.outline {
		to := make([]Point, 3)
		for i, p := range s.Args {
			to[i] = Point{x + float64(p.X)/64, y + float64(p.Y)/64}
		}
		switch s.Op {
		case sfnt.SegmentOpMoveTo:
			end()
			outline = append(outline, to[0])
		case sfnt.SegmentOpLineTo:
			outline = append(outline, to[0])
		case sfnt.SegmentOpQuadTo: // as a cubic one
			a := outline[len(outline)-1]
			third := func(p Point) Point { return Point{(p.X + 2*to[0].X) / 3, (p.Y + 2*to[0].Y) / 3} }
			outline = append(outline, bent(a, third(a), third(to[1]), to[1])...)
		case sfnt.SegmentOpCubeTo:
			outline = append(outline, bent(outline[len(outline)-1], to[0], to[1], to[2])...)
		}
	}
	end()
}

// bent returns points of a cubic Bézier curve after its first.
func bent(a, b, c, d Point) []Point {
	out := make([]Point, curved)
	for i := range out {
		t := float64(i+1) / curved
		u := 1 - t
		p, q, r, s := u*u*u, 3*u*u*t, 3*u*t*t, t*t*t
		out[i] = Point{p*a.X + q*b.X + r*c.X + s*d.X, p*a.Y + q*b.Y + r*c.Y + s*d.Y}
	}
	return out
}

// regular is Go's font.
var regular = sync.OnceValue(func() *sfnt.Font {
	f, err := sfnt.Parse(goregular.TTF)
	if err != nil {
		panic(err) // it is a part of the program
	}
	return f
})

// glyphOf finds a letter in Go's font, then in those of the machine; without any it is the box that fonts have for such letters.
func glyphOf(letter rune, size fixed.Int26_6) glyph {
	g, ok := glyphIn(regular(), letter, size)
	if ok {
		return g
	}
	for _, f := range systemFonts() {
		if other, ok := glyphIn(f(), letter, size); ok {
			return other
		}
	}
	return g
}

// glyphIn returns the letter as a font has it; ok is false of the font's box for letters that it hasn't.
func glyphIn(f *sfnt.Font, letter rune, size fixed.Int26_6) (g glyph, ok bool) {
	if f == nil {
		return g, false
	}
	var b sfnt.Buffer
	index, err := f.GlyphIndex(&b, letter)
	if err != nil {
		return g, false
	}
	outline, err := f.LoadGlyph(&b, index, size, nil)
	if err != nil { // a coloured picture
		return g, false
	}
	g.outline = slices.Clone(outline)
	advance, err := f.GlyphAdvance(&b, index, size, 0)
	g.advance = float64(advance) / 64
	return g, err == nil && index != 0
}

// mostFonts is how many of a machine's fonts are looked into.
const mostFonts = 300

// systemFonts returns what reads the machine's fonts, each when it is first asked for.
var systemFonts = sync.OnceValue(func() (out []func() *sfnt.Font) {
	home, _ := os.UserHomeDir()
	folders := []string{"/usr/share/fonts", "/usr/local/share/fonts", filepath.Join(home, ".fonts"), filepath.Join(home, ".local/share/fonts")}
	switch runtime.GOOS {
	case "darwin":
		folders = []string{"/System/Library/Fonts", "/Library/Fonts", filepath.Join(home, "Library/Fonts")}
	case "windows":
		folders = []string{filepath.Join(os.Getenv("SystemRoot"), "Fonts")}
	}
	for _, folder := range folders {
		_ = filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error { // without such fonts there are boxes
			if err == nil && !d.IsDir() && slices.Contains([]string{".ttf", ".otf", ".ttc"}, strings.ToLower(filepath.Ext(path))) && len(out) < mostFonts {
				out = append(out, sync.OnceValue(func() *sfnt.Font { return readFont(path) }))
			}
			return nil
		})
	}
	return out
})

// readFont returns the first font of a file, nil where that isn't readable. The file stays open, since letters are read when they are needed.
func readFont(path string) *sfnt.Font {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	all, err := sfnt.ParseCollectionReaderAt(file)
	if err == nil {
		if f, err := all.Font(0); err == nil {
			return f
		}
	}
	_ = file.Close()
	return nil
}
