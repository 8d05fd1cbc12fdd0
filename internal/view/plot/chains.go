package plot

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// Parameter is a scalar parameter with its draws: chains × draws.
type Parameter struct {
	Name  string
	Draws [][]float64
	// Chains are the indices of these chains in their run, if they are a subset; nil means 0, 1, …
	Chains []int
}

// numbers returns the run's indices for some chains of Draws.
func (p *Parameter) numbers(chains []int) []int {
	if p.Chains == nil {
		return chains
	}
	out := make([]int, len(chains))
	for i, c := range chains {
		out[i] = p.Chains[c]
	}
	return out
}

// maxChains is how many chains a plot distinguishes.
const maxChains = 8

// Sizes in pixels.
const (
	rightEdge = 8.0
	apart     = 14.0 // between panels
)

// shownChains returns the chains to plot, in order. If there are too many, it picks the outliers: those whose mean rank
// is furthest from the middle.
func shownChains(all []Parameter, most int) []int {
	n := 0
	for _, p := range all {
		n = max(n, len(p.Draws))
	}
	chains := make([]int, n)
	for i := range chains {
		chains[i] = i
	}
	if n <= most {
		return chains
	}
	far := make([]float64, n)
	for _, p := range all {
		for c, ranks := range ranksOf(p.Draws) {
			sum := 0.0
			for _, r := range ranks {
				sum += r - 0.5
			}
			far[c] = max(far[c], math.Abs(sum)/float64(max(1, len(ranks))))
		}
	}
	slices.SortStableFunc(chains, func(a, b int) int { return cmp.Compare(far[b], far[a]) })
	chains = chains[:most]
	slices.Sort(chains)
	return chains
}

// ranksOf returns each draw's rank among the draws of all chains, scaled to [0, 1]. Ties get their average rank.
func ranksOf(draws [][]float64) [][]float64 {
	type place struct {
		x           float64
		chain, draw int
	}
	var all []place
	out := make([][]float64, len(draws))
	for c, chain := range draws {
		out[c] = make([]float64, len(chain))
		for t, x := range chain {
			all = append(all, place{x, c, t})
		}
	}
	slices.SortFunc(all, func(a, b place) int { return cmp.Compare(a.x, b.x) })
	for first := 0; first < len(all); {
		end := first
		for end < len(all) && (all[end].x == all[first].x || math.IsNaN(all[first].x)) {
			end++
		}
		rank := float64(first+end) / 2 / float64(len(all))
		for _, p := range all[first:end] {
			out[p.chain][p.draw] = rank
		}
		first = end
	}
	return out
}

// colourOf returns the colour of the i-th series.
func colourOf(i int) canvas.Ink { return canvas.FirstSeries + canvas.Ink(i) }

// legend draws the key of the chains' colours and of a mark, says if chains are left out, and returns its bottom.
func legend(c *canvas.Canvas, chains []int, of int, mark string) (bottom float64) {
	y, x := canvas.LineHeight-gap(c, 2)-2, c.Width-rightEdge
	word := func(text string, ink canvas.Ink) {
		c.Text(x, y, text, canvas.Font{Ink: ink, Size: small, Anchor: canvas.End, Bold: ink >= canvas.FirstSeries || ink == canvas.Warn})
		x -= c.Measure(text, small) + 8
	}
	if mark != "" {
		word(mark, canvas.Warn)
	}
	if len(chains) > 1 {
		for i := len(chains) - 1; i >= 0; i-- {
			word(strconv.Itoa(chains[i]), colourOf(i))
		}
		if of > len(chains) {
			word(fmt.Sprintf("most atypical of %d chains:", of), canvas.Muted)
		} else {
			word("chain", canvas.Muted)
		}
	}
	if x == c.Width-rightEdge {
		return gap(c, 4)
	}
	return canvas.LineHeight + gap(c, 4)
}

// title draws a panel's title, and returns the top of the panel.
func title(c *canvas.Canvas, x, y, width float64, name string) float64 {
	c.Text(x, y+canvas.LineHeight-3, c.Truncate(name, canvas.FontSize, width), canvas.Font{Bold: true, Tooltip: name})
	return y + canvas.LineHeight + gap(c, 4)
}
