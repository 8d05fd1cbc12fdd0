package main

import (
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
	"github.com/drey-sampler/drey/internal/numeric"
)

// enough is the share of the efficiency after the longest warmup that a warmup has to reach.
const enough = 0.9

// print writes a table for each model and one of what warmup costs until it is long enough, in Markdown.
func (s settings) print(w io.Writer, results []result) error {
	var b, byLength strings.Builder
	fmt.Fprintf(&b, "%d chains × %d draws, medians of seeds 1 to %d.\n\n", s.chains, s.draws, s.seeds)
	fmt.Fprintf(&b, "| model | %s: warmup | gradients | %s: warmup | gradients | ratio |\n|---|---|---|---|---|---|\n", modes[0], modes[1])
	for _, r := range results {
		n, g := r.reaches(0)
		m, h := r.reaches(1)
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %s | %.2f |\n", r.name, length(n), thousands(g), length(m), thousands(h), h/g)
	}
	for _, r := range results {
		fmt.Fprintf(&byLength, "\n**%s**\n\n| warmup | gradients | | ESS per gradient | | divergences | | largest R-hat | |\n|---|---|---|---|---|---|---|---|---|\n", r.name)
		for i, n := range warmups {
			p, q := r.figures[0][i], r.figures[1][i]
			fmt.Fprintf(&byLength, "| %d | %s | %s | %.3g | %.3g | %.0f | %.0f | %.3f | %.3f |\n", n,
				thousands(median(p, gradients)), thousands(median(q, gradients)), median(p, efficiency), median(q, efficiency),
				median(p, divergences), median(q, divergences), median(p, largestRHat), median(q, largestRHat))
		}
	}
	_, err := io.WriteString(w, benchtable.Mark("pooling", b.String())+benchtable.Mark("pooling-by-length", byLength.String()))
	return err
}

func gradients(f figures) float64   { return float64(f.warmup) }
func efficiency(f figures) float64  { return f.efficiency }
func divergences(f figures) float64 { return float64(f.divergences) }
func largestRHat(f figures) float64 { return f.rhat }

// reaches returns the shortest warmup of a mode after which each seed samples with enough of the efficiency that it has after the longest
// one, and the gradients spent by then: medians over seeds. Infinite where a seed has none.
func (r *result) reaches(mode int) (warmup, gradients float64) {
	last := len(warmups) - 1
	want := enough * median(r.figures[mode][last], efficiency)
	var lengths, costs []float64
	for seed := range r.figures[mode][last] {
		length, cost := math.Inf(1), math.Inf(1)
		for i := last - 1; i >= 0; i-- {
			if f := r.figures[mode][i][seed]; f.efficiency >= want {
				length, cost = float64(warmups[i]), float64(f.warmup)
			}
		}
		lengths, costs = append(lengths, length), append(costs, cost)
	}
	return numeric.Median(lengths), numeric.Median(costs)
}

// median returns that of a figure over seeds.
func median(f []figures, get func(figures) float64) float64 {
	var x []float64
	for _, v := range f {
		x = append(x, get(v))
	}
	return numeric.Median(x)
}

func length(x float64) string {
	if math.IsInf(x, 1) {
		return fmt.Sprintf("more than %d", warmups[len(warmups)-2])
	}
	return fmt.Sprintf("%.0f", x)
}

// thousands writes a number of gradients.
func thousands(x float64) string {
	if math.IsInf(x, 1) {
		return ""
	}
	return fmt.Sprintf("%.3g k", x/1000)
}
