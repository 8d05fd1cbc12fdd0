package plot

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// ErrorBars is a scatter plot of medians with intervals in both directions. Points are labelled where there is room,
// the outermost first.
func ErrorBars(x, y string, xs, ys []Interval) canvas.Figure {
	return canvas.Figure{Title: y + " by " + x, Draw: func(c *canvas.Canvas) {
		var across, up []float64
		for i := range xs {
			across, up = append(across, xs[i].Low, xs[i].High), append(up, ys[i].Low, ys[i].High)
		}
		p := frame(c, XAxis{Name: x}, y, across, up, canvas.LineHeight+gap(c, 6))
		var lines [][]canvas.Point
		var dots []canvas.Point
		var names []string
		for i, a := range xs {
			b := ys[i]
			if !finite(a.Low, a.Middle, a.High, b.Low, b.Middle, b.High) {
				continue
			}
			lines = append(lines, []canvas.Point{p.point(a.Low, b.Middle), p.point(a.High, b.Middle)}, []canvas.Point{p.point(a.Middle, b.Low), p.point(a.Middle, b.High)})
			dots, names = append(dots, p.point(a.Middle, b.Middle)), append(names, a.Name)
		}
		if len(dots) == 0 {
			return
		}
		c.Path(canvas.Style{Ink: canvas.FirstSeries, Width: 1.2, Alpha: 0.35}, lines...)
		c.Dots(canvas.Style{Ink: canvas.FirstSeries}, 4, slices.Clone(dots)...)
		labels(c, p, dots, names)
	}}
}

// labels draws names beside points, skipping those that would overlap earlier ones.
func labels(c *canvas.Canvas, p panel, dots []canvas.Point, names []string) {
	type box struct{ left, top, right, bottom float64 }
	var taken []box
	for _, d := range dots {
		taken = append(taken, box{d.X - 4, d.Y - 4, d.X + 4, d.Y + 4})
	}
	middle := canvas.Point{X: (p.left() + p.right()) / 2, Y: (p.top() + p.bottom()) / 2}
	order := make([]int, len(dots))
	for i := range order {
		order[i] = i
	}
	far := func(i int) float64 { return math.Hypot(dots[i].X-middle.X, dots[i].Y-middle.Y) }
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(far(b), far(a)) })
	for _, i := range order {
		name := c.Truncate(names[i], small, 140)
		width := c.Measure(name, small)
		for _, left := range []float64{dots[i].X + 7, dots[i].X - 7 - width} {
			b := box{left, dots[i].Y - canvas.LineHeight/2, left + width, dots[i].Y + canvas.LineHeight/2 - 2}
			if b.left < p.left() || b.right > c.Width || slices.ContainsFunc(taken, func(o box) bool {
				return b.left < o.right && o.left < b.right && b.top < o.bottom && o.top < b.bottom
			}) {
				continue
			}
			taken = append(taken, b)
			c.Text(left, dots[i].Y+4, name, canvas.Font{Size: small, Tooltip: names[i]})
			break
		}
	}
}
