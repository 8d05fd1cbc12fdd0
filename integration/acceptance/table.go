package main

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/integration/posteriors"
	"github.com/drey-sampler/drey/internal/numeric"
)

// figures are what the runs of a model at one rate gave, all seeds together.
type figures struct {
	ess         float64 // sum of the least bulk ESS of each run
	leapfrogs   int64   // of sampling
	warmup      int64   // leapfrogs before
	divergences int64
	diverged    int // runs with a divergence
	z           []float64
}

// gather sums up runs of one model at one rate.
func gather(runs []run) figures {
	var f figures
	for _, r := range runs {
		f.ess += r.ESS
		f.leapfrogs, f.warmup, f.divergences = f.leapfrogs+r.Leapfrogs, f.warmup+r.WarmupLeapfrogs, f.divergences+r.Divergences
		if r.Divergences > 0 {
			f.diverged++
		}
	}
	for i, t := range runs[0].Tails {
		f.z = append(f.z, tailError(runs, i, t.Probability))
	}
	return f
}

// tailError returns how far the fraction of draws below a reference quantile is from the quantile's probability p, in standard errors:
// those of the runs, √(p(1-p)/ESS) each, and that of the reference.
func tailError(runs []run, i int, p float64) float64 {
	n := float64(len(runs))
	off, variance := 0.0, p*(1-p)/posteriors.ReferenceDraws
	for _, r := range runs {
		off += (r.Tails[i].Fraction - p) / n
		variance += p * (1 - p) / r.Tails[i].ESS / (n * n)
	}
	return off / math.Sqrt(variance)
}

// print writes the tables in Markdown: the rates over all models, then each model.
func (s settings) print(w io.Writer, results []result) error {
	all := make([][]figures, len(s.rates)) // by rate and model
	for k := range s.rates {
		for _, r := range results {
			all[k] = append(all[k], gather(r.runs[k]))
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%d × (%d + %d) draws, seeds 1 to %d together.\n\n", s.chains, s.warmup, s.draws, s.seeds)
	b.WriteString("| target | divergences | runs with any | ESS a leapfrog | with warmup | largest z | root mean square |\n|---|---|---|---|---|---|---|\n")
	for k, rate := range s.rates {
		divergences, diverged, sampling, overall := int64(0), 0, 0.0, 0.0
		var z []float64
		for i, f := range all[k] {
			first := all[0][i]
			divergences, diverged, z = divergences+f.divergences, diverged+f.diverged, append(z, f.z...)
			sampling += math.Log(f.ess / float64(f.leapfrogs) / first.ess * float64(first.leapfrogs))
			overall += math.Log(f.ess / float64(f.leapfrogs+f.warmup) / first.ess * float64(first.leapfrogs+first.warmup))
		}
		n := float64(len(results))
		fmt.Fprintf(&b, "| %s | %d | %d of %d | %.2f | %.2f | %s | %s |\n", nameOf(rate), divergences, diverged, len(results)*s.seeds,
			math.Exp(sampling/n), math.Exp(overall/n), number(largest(z)), number(rootMeanSquare(z)))
	}
	fmt.Fprintf(&b, "\nESS a leapfrog is the geometric mean over models, relative to the first target. z are of the 5 %% and 95 %% quantiles")
	if n := count(all[0]); n > 0 {
		fmt.Fprintf(&b, ": of %d independent ones the largest is below %.1f in 95 of 100 surveys", n, math.Sqrt2*math.Erfinv(math.Pow(0.95, 1/float64(n))))
	}
	b.WriteString(".\n\n")
	s.printModels(&b, results, all)
	_, err := io.WriteString(w, b.String())
	return err
}

// printModels writes a row a model.
func (s settings) printModels(b *strings.Builder, results []result, all [][]figures) {
	b.WriteString("| model ")
	for _, column := range []string{"divergences", "ESS a leapfrog", "largest z"} {
		for k, rate := range s.rates {
			if k == 0 {
				fmt.Fprintf(b, "| %s, %s ", column, nameOf(rate))
			} else {
				fmt.Fprintf(b, "| %s ", nameOf(rate))
			}
		}
	}
	b.WriteString("|\n|---" + strings.Repeat("|---", 3*len(s.rates)) + "|\n")
	for i, r := range results {
		fmt.Fprintf(b, "| %s ", r.name)
		for k := range s.rates {
			fmt.Fprintf(b, "| %d ", all[k][i].divergences)
		}
		for k := range s.rates {
			fmt.Fprintf(b, "| %.3g ", all[k][i].ess/float64(all[k][i].leapfrogs))
		}
		for k := range s.rates {
			fmt.Fprintf(b, "| %s ", number(largest(all[k][i].z)))
		}
		b.WriteString("|\n")
	}
}

// count returns the number of z of all models.
func count(models []figures) int {
	n := 0
	for _, f := range models {
		n += len(f.z)
	}
	return n
}

// largest returns the element farthest from 0, with its sign; NaN where there is none.
func largest(z []float64) float64 {
	if len(z) == 0 {
		return math.NaN()
	}
	return slices.MaxFunc(z, func(a, b float64) int { return cmp.Compare(math.Abs(a), math.Abs(b)) })
}

// rootMeanSquare returns NaN for no elements.
func rootMeanSquare(z []float64) float64 {
	return math.Sqrt(numeric.Dot(z, z) / float64(len(z)))
}

// number writes a z, and nothing where there is none.
func number(z float64) string {
	if math.IsNaN(z) {
		return ""
	}
	return fmt.Sprintf("%.1f", z)
}
