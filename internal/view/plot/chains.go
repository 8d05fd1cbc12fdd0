package plot

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// Parameter is an element of a site with its draws: chains × draws.
type Parameter struct {
	Name  string
	Draws [][]float64
	// Chains are the numbers that these chains have in their run, where they are only some of it; nil: 0, 1, …
	Chains []int
}

// numbers returns what some of the chains of Draws are called.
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

// mostChains is how many chains a picture tells apart.
const mostChains = 8

// Sizes in pixels.
const (
	rightEdge = 8.0
	apart     = 14.0 // between panels
)

// unlike returns the chains that a picture shows, in order: all, or if there are too many, those whose draws are least like the others', by how far their mean rank
// is from the middle.
func unlike(all []Parameter, most int) []int {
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

// ranksOf returns the rank of each draw among those of all chains, from 0 to 1; equal ones have the mean of theirs.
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

// colourOf is that of the i-th series of a picture.
func colourOf(i int) canvas.Ink { return canvas.First + canvas.Ink(i) }

// legend names chains at the top of a picture by their colours, and what a mark means, and returns where the rest begins. What is left out of the picture is said.
func legend(c *canvas.Canvas, chains []int, of int, mark string) (bottom float64) {
	y, x := canvas.Line-gap(c, 2)-2, c.Width-rightEdge
	word := func(text string, ink canvas.Ink) {
		c.Text(x, y, text, canvas.Font{Ink: ink, Size: small, Anchor: canvas.End, Bold: ink >= canvas.First || ink == canvas.Warn})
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
			word(fmt.Sprintf("of %d chains those least like the others:", of), canvas.Muted)
		} else {
			word("chain", canvas.Muted)
		}
	}
	if x == c.Width-rightEdge {
		return gap(c, 4)
	}
	return canvas.Line + gap(c, 4)
}

// title writes the name of what is drawn above a panel, and returns where the panel begins.
func title(c *canvas.Canvas, x, y, width float64, name string) float64 {
	c.Text(x, y+canvas.Line-3, c.Cut(name, canvas.Letter, width), canvas.Font{Bold: true, Whole: name})
	return y + canvas.Line + gap(c, 4)
}
