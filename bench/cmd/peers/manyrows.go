package main

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/sampler/chain"
)

// groupManyRows is the name by which -models selects all cases with many rows.
const groupManyRows = "many-rows"

// Tools of the cases with many rows: drey's kernels, and NumPyro's HMCECS with the subsample and the blocks of drey's.
const (
	toolSurrogate     = "surrogate"
	toolHMCECS        = "hmcecs"
	toolNUTS          = "nuts"
	toolNumPyroHMCECS = "numpyro-hmcecs"
)

// manyRows returns the cases that compare ways of reading many rows: a chain on one core, and four from process start to summary.
func manyRows() []Case {
	var out []Case
	for _, size := range [][2]int{{1_000_000, 10}, {200_000, 54}} {
		c := Case{Name: manyRowsCase(size), Model: "logistic-regression", Rows: size[0], Columns: size[1], Precision: "f64", Warmup: 300, Shorten: 5, Tools: []Tool{
			{Name: toolSurrogate, Program: programDrey, Kernel: string(chain.Surrogate), Chains: 1, Lengths: [2]int{100, 2_100}},
			{Name: toolHMCECS, Program: programDrey, Kernel: string(chain.HMCECS), Chains: 1, Lengths: [2]int{1_000, 16_000}},
			{Name: toolNUTS, Program: programDrey, Kernel: string(chain.NUTS), Chains: 1, Lengths: [2]int{50, 350}},
			{Name: toolNumPyroHMCECS, Program: programNumPyro, Kernel: string(chain.HMCECS), Chains: 1, Method: "sequential", Lengths: [2]int{200, 2_200}},
		}}
		c.Tools = withDense(c.Tools)
		start := c
		start.Name, start.StartToSummary, start.Once, start.Warmup, start.Draws, start.Tools = startCase(c.Name), true, true, 1000, 1000, nil
		for _, t := range c.Tools[:3] {
			t.Chains, t.Lengths = 4, [2]int{}
			start.Tools = append(start.Tools, t)
		}
		out = append(out, c, start)
	}
	return out
}

func manyRowsCase(size [2]int) string {
	return fmt.Sprintf("%s-%dx%d", groupManyRows, size[0], size[1])
}

func startCase(name string) string { return name + "-start-to-summary" }

// manyRowsTargets are those of drey's kernels for many rows, mostly against its own NUTS.
func manyRowsTargets() (out []Target) {
	for _, c := range manyRows() {
		if c.StartToSummary {
			out = append(out, Target{c.Name, essPerSecondTotal, []string{toolNUTS}, 10, toolSurrogate})
			continue
		}
		out = append(out,
			Target{c.Name, essPerSecond, []string{toolNUTS}, 5, toolSurrogate},
			Target{c.Name, essPerDraw, nil, 0.8, toolSurrogate}, // a draw is an evaluation of the density
			Target{c.Name, essPerSecond, []string{toolNUTS}, 10, toolHMCECS},
			Target{c.Name, essPerSecond, []string{toolNumPyroHMCECS, denseName(toolNumPyroHMCECS)}, 10, toolHMCECS})
	}
	return out
}
