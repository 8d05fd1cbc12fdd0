package plot

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// rankBins is the number of bins of a rank histogram, as in bayesplot's mcmc_rank_hist.
const rankBins = 20

// Ranks plots a histogram for each chain of its draws' ranks among all draws (Vehtari et al. 2021). If the chains
// agree, the histograms are uniform.
func Ranks(all []Parameter) canvas.Figure {
	return canvas.Figure{Title: "Ranks of " + namesOf(all), Draw: func(c *canvas.Canvas) {
		chains, of := shownChains(all, maxChains), 0
		for _, p := range all {
			of = max(of, len(p.Draws))
		}
		numbers := chains
		if len(all) > 0 {
			numbers = all[0].numbers(chains)
		}
		top := legend(c, numbers, of, "")
		grid(c, len(all), 2, top, func(i int, left, right, y float64) float64 {
			return ranks(c, all[i], chains, left, right, y)
		})
	}}
}

// grid lays out n panels in rows, with at most the given number of columns.
func grid(c *canvas.Canvas, n, columns int, top float64, draw func(i int, left, right, top float64) (bottom float64)) {
	const narrowest = 190
	columns = max(1, min(columns, n, int(c.Width/narrowest)))
	wide := (c.Width - apart*float64(columns-1)) / float64(columns)
	bottom := top
	for i := range n {
		k := float64(i % columns)
		if k == 0 {
			top = bottom
		}
		left := k * (wide + apart)
		bottom = max(bottom, draw(i, left, left+wide, top))
	}
	c.Extend(bottom)
}

func ranks(c *canvas.Canvas, p Parameter, chains []int, left, right, y float64) float64 {
	y = title(c, left, y, right-left, p.Name)
	all, rise := ranksOf(p.Draws), panelHeight(c, 26)
	numbers := p.numbers(chains)
	left += max(c.Measure("00", small), c.Measure(strconv.Itoa(slices.Max(append([]int{0}, numbers...))), small)+6)
	for i, chain := range chains {
		bottom := y + rise*float64(i+1)
		if chain >= len(all) || len(all[chain]) == 0 {
			continue
		}
		counts := make([]float64, rankBins)
		for _, r := range all[chain] {
			counts[min(rankBins-1, int(r*rankBins))]++
		}
		even := float64(len(all[chain])) / rankBins
		if c.Terminal {
			c.Text(left, bottom-4, blocks(counts, 2*even, int((right-left)/c.Measure(" ", small))), canvas.Font{Ink: colourOf(i)})
			c.Text(left-5, bottom-4, strconv.Itoa(numbers[i]), canvas.Font{Ink: colourOf(i), Anchor: canvas.End})
			continue
		}
		up := axis{low: 0, high: 2 * even, from: bottom, to: bottom - rise + 2}
		for k, count := range counts {
			from, to := left+(right-left)*float64(k)/rankBins, left+(right-left)*float64(k+1)/rankBins
			c.Rect(canvas.Style{Ink: colourOf(i), Alpha: 0.75}, from+0.5, up.at(count), to-0.5, bottom)
		}
		c.Path(canvas.Style{Ink: canvas.Text, Width: 0.8, Dashed: true, Alpha: 0.6}, []canvas.Point{{X: left, Y: up.at(even)}, {X: right, Y: up.at(even)}})
		c.Text(left-5, bottom-5, strconv.Itoa(numbers[i]), canvas.Font{Ink: colourOf(i), Size: small, Anchor: canvas.End, Bold: true})
	}
	bottom := y + rise*float64(len(chains))
	if !c.Terminal {
		c.Path(base, []canvas.Point{{X: left, Y: bottom}, {X: right, Y: bottom}})
	}
	return bottom + gap(c, apart)
}

// blocks draws a histogram with block characters of eight heights, at most columns wide.
func blocks(counts []float64, most float64, columns int) string {
	var b strings.Builder
	for _, count := range counts {
		height := min(8, int(math.Round(8*count/most)))
		b.WriteString(strings.Repeat(string([]rune(" ▁▂▃▄▅▆▇█")[height]), max(1, columns/len(counts))))
	}
	return b.String()
}
