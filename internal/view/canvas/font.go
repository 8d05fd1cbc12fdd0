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

// text draws with the Go font, which covers Latin, Greek and Cyrillic, and falls back to the system's fonts.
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

// glyph is the outline of a character, in image pixels.
type glyph struct {
	outline     sfnt.Segments
	advance, at float64
}

// curveSegments is how many straight segments approximate a curve; glyphs are only about ten pixels high.
const curveSegments = 4

// glyph adds a glyph's outline to the areas to fill.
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
		case sfnt.SegmentOpQuadTo: // elevated to a cubic
			a := outline[len(outline)-1]
			third := func(p Point) Point { return Point{(p.X + 2*to[0].X) / 3, (p.Y + 2*to[0].Y) / 3} }
			outline = append(outline, flattenCubic(a, third(a), third(to[1]), to[1])...)
		case sfnt.SegmentOpCubeTo:
			outline = append(outline, flattenCubic(outline[len(outline)-1], to[0], to[1], to[2])...)
		}
	}
	end()
}

// flattenCubic returns points along a cubic Bézier curve, without the first.
func flattenCubic(a, b, c, d Point) []Point {
	out := make([]Point, curveSegments)
	for i := range out {
		t := float64(i+1) / curveSegments
		u := 1 - t
		p, q, r, s := u*u*u, 3*u*u*t, 3*u*t*t, t*t*t
		out[i] = Point{p*a.X + q*b.X + r*c.X + s*d.X, p*a.Y + q*b.Y + r*c.Y + s*d.Y}
	}
	return out
}

// regular is the Go Regular font.
var regular = sync.OnceValue(func() *sfnt.Font {
	f, err := sfnt.Parse(goregular.TTF)
	if err != nil {
		panic(err) // the font is embedded
	}
	return f
})

// glyphOf looks for a character in the Go font, then in the system's fonts. If none has it, it returns the
// missing-glyph box.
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

// glyphIn returns a font's glyph for a character; ok is false if that is the missing-glyph box.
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
	if err != nil { // a colour bitmap, such as an emoji
		return g, false
	}
	g.outline = slices.Clone(outline)
	advance, err := f.GlyphAdvance(&b, index, size, 0)
	g.advance = float64(advance) / 64
	return g, err == nil && index != 0
}

// maxFonts is how many system fonts are searched.
const maxFonts = 300

// systemFonts returns a lazy loader for each system font.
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
		_ = filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error { // on errors, missing glyphs are drawn as boxes
			if err == nil && !d.IsDir() && slices.Contains([]string{".ttf", ".otf", ".ttc"}, strings.ToLower(filepath.Ext(path))) && len(out) < maxFonts {
				out = append(out, sync.OnceValue(func() *sfnt.Font { return readFont(path) }))
			}
			return nil
		})
	}
	return out
})

// readFont returns the first font in a file, or nil if it is unreadable. The file stays open, since glyphs are read on
// demand.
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
