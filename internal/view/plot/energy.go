package plot

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Energy plots the marginal energy distribution, centred, against the distribution of energy transitions (Betancourt
// 2016). energies is chains × draws. Much narrower transitions mean a low E-BFMI: the chains explore the tails slowly.
func Energy(energies [][]float64) canvas.Figure {
	return energy(energies, bfmiText(diag.EBFMI(energies)))
}

// EnergyOfPart is Energy for a part of a run's draws. It omits their E-BFMI, which would differ from the run's.
func EnergyOfPart(energies [][]float64) canvas.Figure { return energy(energies, "") }

func energy(energies [][]float64, bfmi string) canvas.Figure {
	return canvas.Figure{Title: "Energy plot", Draw: func(c *canvas.Canvas) {
		var levels, changes [][]float64
		for _, chain := range energies {
			mean := 0.0
			for _, e := range chain {
				mean += e / float64(len(chain))
			}
			var level, change []float64
			for t, e := range chain {
				level = append(level, e-mean)
				if t > 0 {
					change = append(change, e-chain[t-1])
				}
			}
			levels, changes = append(levels, level), append(changes, change)
		}
		a, b := pooled(levels), pooled(changes)
		low, high := bulk(a, 1)
		low2, high2 := bulk(b, 1)
		low, high = min(low, low2), max(high, high2)
		top := energyLegend(c, bfmi) + gap(c, 10)
		p := panel{x: axisOf(4, c.Width-rightEdge, []float64{low, high}), y: unitAxis(c, top, top+panelHeight(c, 200))}
		p.drawXAxis(c)
		var curves []curve
		most := 0.0
		for _, sorted := range [][]float64{a, b} {
			d := densityOf(sorted, low, high)
			_, peak := finiteRange(d.y)
			curves, most = append(curves, d), max(most, peak)
		}
		if most > 0 {
			p.y.high = 1.05 * most
		}
		for i, d := range curves {
			line := make([]canvas.Point, 0, len(d.x)+2)
			for k := range d.x {
				line = append(line, p.point(d.x[k], d.y[k]))
			}
			c.Path(canvas.Style{Ink: colourOf(i), Width: 1.8}, line)
			c.Path(canvas.Style{Ink: colourOf(i), Alpha: 0.18}, slices.Concat([]canvas.Point{{X: line[0].X, Y: p.bottom()}}, line, []canvas.Point{{X: line[len(line)-1].X, Y: p.bottom()}}))
		}
	}}
}

// energyLegend names the two curves and gives the E-BFMI, and returns its bottom.
func energyLegend(c *canvas.Canvas, bfmi string) (bottom float64) {
	x, bottom := 4.0, canvas.LineHeight
	for i, text := range []string{"marginal energy", "energy transition"} {
		c.Text(x, bottom-2, text, canvas.Font{Ink: colourOf(i), Bold: true})
		x += c.Measure(text, canvas.FontSize) + 20
	}
	if bfmi == "" {
		return bottom
	}
	if c.Width-rightEdge-c.Measure(bfmi, small) < x { // no room beside the names
		bottom += canvas.LineHeight
	}
	c.Text(c.Width-rightEdge, bottom-2, bfmi, canvas.Font{Ink: canvas.Muted, Size: small, Anchor: canvas.End})
	return bottom
}

// bfmiText formats the E-BFMI of the chains.
func bfmiText(all []float64) string {
	all = slices.DeleteFunc(slices.Clone(all), func(x float64) bool { return !finite(x) })
	if len(all) == 0 {
		return ""
	}
	low, high := finiteRange(all)
	if len(all) == 1 {
		return fmt.Sprintf("E-BFMI %.2f", low)
	}
	return fmt.Sprintf("E-BFMI by chain: %.2f to %.2f", low, high)
}
