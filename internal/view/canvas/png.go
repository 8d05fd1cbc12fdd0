package canvas

import (
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"io"
	"math"

	"golang.org/x/image/vector"
)

// PNG writes the figure, width pixels wide (0 means Width) and then magnified. A factor of 2 suits high-density
// screens.
func (p Figure) PNG(w io.Writer, width, magnified float64, look *Theme) error {
	if width <= 0 {
		width = Width
	}
	c := p.render(width, false)
	size := image.Rect(0, 0, int(math.Ceil(magnified*c.Width)), int(math.Ceil(magnified*c.Height)))
	out := &raster{image: image.NewRGBA(size), scale: magnified, mask: &vector.Rasterizer{}}
	draw.Draw(out.image, size, image.NewUniform(parseColour(look.Background, 1)), image.Point{}, draw.Src)
	for i := range c.shapes {
		out.draw(&c.shapes[i], look)
	}
	if err := png.Encode(w, out.image); err != nil {
		return fmt.Errorf("picture: %w", err)
	}
	return nil
}

// parseColour parses #rrggbb.
func parseColour(text string, alpha float64) color.Color {
	var c color.NRGBA
	if _, err := fmt.Sscanf(text, "#%02x%02x%02x", &c.R, &c.G, &c.B); err != nil {
		panic("canvas: " + text + " is not a #rrggbb colour")
	}
	c.A = uint8(math.Round(255 * alpha))
	return c
}

// raster draws shapes by filling polygons.
type raster struct {
	image *image.RGBA
	scale float64
	mask  *vector.Rasterizer
	areas [][]Point // of the current shape, in image pixels
}

func (r *raster) draw(s *shape, look *Theme) {
	colour := parseColour(look.colour(s.Ink), s.Alpha)
	switch {
	case s.text != "":
		r.text(s, colour)
	case s.ring:
		for _, p := range s.parts[0] {
			r.disc(p, s.dots+max(1, s.Width)/2)
			r.fill(colour)
			r.disc(p, s.dots-max(1, s.Width)/2)
			r.fill(parseColour(look.Background, 1))
		}
	case s.dots > 0:
		for _, p := range s.parts[0] {
			r.disc(p, s.dots)
		}
		r.fill(colour)
	case s.Width > 0:
		for _, part := range s.parts {
			if s.Dashed {
				for _, dash := range dashes(part, 5, 3) {
					r.stroke(dash, s.Width)
				}
			} else {
				r.stroke(part, s.Width)
			}
		}
		r.fill(colour)
	default:
		for _, part := range s.parts {
			r.area(part...)
		}
		r.fill(colour)
	}
}

// area adds a polygon to fill.
func (r *raster) area(corners ...Point) {
	scaled := make([]Point, len(corners))
	for i, p := range corners {
		scaled[i] = Point{p.X * r.scale, p.Y * r.scale}
	}
	r.areas = append(r.areas, scaled)
}

// disc adds a circle, as a polygon that deviates by less than a tenth of a pixel.
func (r *raster) disc(at Point, radius float64) {
	if radius <= 0 {
		return
	}
	n := max(6, int(math.Ceil(math.Pi/math.Acos(max(0, 1-0.1/(radius*r.scale))))))
	corners := make([]Point, n)
	for i := range corners {
		sin, cos := math.Sincos(2 * math.Pi * float64(i) / float64(n))
		corners[i] = Point{at.X + radius*cos, at.Y + radius*sin}
	}
	r.area(corners...)
}

// stroke adds the outline of a polyline: a rectangle for each segment, with the same winding as a disc, and discs for
// the joins of thick lines.
func (r *raster) stroke(line []Point, width float64) {
	for i := 1; i < len(line); i++ {
		a, b := line[i-1], line[i]
		length := math.Hypot(b.X-a.X, b.Y-a.Y)
		if length == 0 {
			continue
		}
		x, y := (b.Y-a.Y)/length*width/2, (a.X-b.X)/length*width/2
		r.area(Point{a.X + x, a.Y + y}, Point{b.X + x, b.Y + y}, Point{b.X - x, b.Y - y}, Point{a.X - x, a.Y - y})
		if i > 1 && width*r.scale > 1.5 {
			r.disc(a, width/2)
		}
	}
}

// dashes splits a polyline into dashes.
func dashes(line []Point, on, off float64) (out [][]Point) {
	left, drawn := on, true
	for i := 1; i < len(line); i++ {
		a, b := line[i-1], line[i]
		length := math.Hypot(b.X-a.X, b.Y-a.Y)
		for at := 0.0; at < length; {
			step := min(left, length-at)
			if drawn {
				place := func(x float64) Point { return Point{a.X + (b.X-a.X)*x/length, a.Y + (b.Y-a.Y)*x/length} }
				out = append(out, []Point{place(at), place(at + step)})
			}
			at += step
			if left -= step; left <= 0 {
				drawn = !drawn
				left = []float64{off, on}[btoi(drawn)]
			}
		}
	}
	return out
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// fill fills the union of the added polygons.
func (r *raster) fill(colour color.Color) {
	box := image.Rectangle{}
	for _, area := range r.areas {
		for _, p := range area {
			box = box.Union(image.Rect(int(math.Floor(p.X)), int(math.Floor(p.Y)), int(math.Ceil(p.X))+1, int(math.Ceil(p.Y))+1))
		}
	}
	if box = box.Intersect(r.image.Bounds()); !box.Empty() {
		r.mask.Reset(box.Dx(), box.Dy())
		left, top := float64(box.Min.X), float64(box.Min.Y)
		for _, area := range r.areas {
			for i, p := range area {
				if i == 0 {
					r.mask.MoveTo(float32(p.X-left), float32(p.Y-top))
				} else {
					r.mask.LineTo(float32(p.X-left), float32(p.Y-top))
				}
			}
			r.mask.ClosePath()
		}
		r.mask.Draw(r.image, box, image.NewUniform(colour), image.Point{})
	}
	r.areas = r.areas[:0]
}
