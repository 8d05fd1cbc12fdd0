package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
)

// groupBest is the name by which -models selects the cases in which each peer has its best setting.
const groupBest = "best"

// bestModels are models that all peers have.
var bestModels = []string{"eight-schools", "radon", "gp", "logistic-regression", "poisson-kinds", "logistic-groups", "negative-binomial"}

// bestPeers are the peers with each metric that may be their best. drey is told nothing.
var bestPeers = []Tool{
	{Name: "nutpie", Program: programNutpie},
	{Name: "nutpie-low-rank", Program: programNutpie, Metric: "low-rank"},
	{Name: "numpyro", Program: programNumPyro, Method: "parallel"},
	{Name: "numpyro-dense", Program: programNumPyro, Method: "parallel", Metric: "dense"},
	{Name: "cmdstan", Program: programCmdStan},
	{Name: "cmdstan-dense", Program: programCmdStan, Metric: "dense"},
}

// withDense returns the tools, followed by each of NumPyro's with a dense mass matrix.
func withDense(tools []Tool) []Tool {
	for _, t := range tools {
		if t.Program == programNumPyro {
			t.Name, t.Metric = denseName(t.Name), "dense"
			tools = append(tools, t)
		}
	}
	return tools
}

func denseName(tool string) string { return tool + "-dense" }

// bestTool returns the name of a program's tool that does best in a case, and "" if none was measured.
func (r *Results) bestTool(caseName, program string, m Metric) (name string) {
	var best Spread
	for _, record := range r.Records {
		if record.Case != caseName || !strings.HasPrefix(record.Tool, program) {
			continue
		}
		if s := over(r.Records, caseName, record.Tool, m); s.N > 0 && (best.N == 0 || m.advantage(s.Median, best.Median) > 1) {
			best, name = s, record.Tool
		}
	}
	return name
}

func bestCase(model string) string { return groupBest + "-" + model }

// bestCases returns runs as people make them: four chains, from the model's text to the summary.
func bestCases() (out []Case) {
	for _, m := range bestModels {
		tools := slices.Concat([]Tool{{Name: "drey", Program: programDrey}}, bestPeers)
		for i := range tools {
			tools[i].Chains = 4
		}
		out = append(out, Case{Name: bestCase(m), Model: m, Best: true, StartToSummary: true, Once: true, Precision: "f64", Warmup: 1000, Draws: 1000, Tools: tools})
	}
	return out
}

func bestTargets() (out []Target) {
	var peers []string
	for _, t := range bestPeers {
		peers = append(peers, t.Name)
	}
	for _, m := range []string{"gp", "logistic-regression"} {
		out = append(out, Target{bestCase(m), worthPerSecond, peers, 4, "drey"})
	}
	return out
}

// worth is the least of bulk and tail ESS over a time.
func worth(m Measurement, seconds float64) *float64 {
	if m.MinESSBulk == nil || m.MinESSTail == nil {
		return nil
	}
	least := min(*m.MinESSBulk, *m.MinESSTail)
	return per(&least, seconds)
}

var (
	worthPerSecond = Metric{"effective draws a second", true, func(m Measurement) *float64 { return worth(m, *m.SecondsTotal) }}
	// worthOnceCompiled leaves out CmdStan's compilation, which is done once for all runs of a program. The other tools compile in each.
	worthOnceCompiled = Metric{"the same, compiled already", true, func(m Measurement) *float64 {
		if m.Tool != programCmdStan {
			return worthPerSecond.Of(m)
		}
		return worth(m, *m.SecondsTotal-*m.CompileSeconds)
	}}
)

// best writes the table of those cases: each tool with the better of its settings, and drey's advantage over the best of all.
func (r *Results) best(b *strings.Builder, cases []Case) {
	var first, again []float64
	rows := ""
	for _, c := range cases {
		if !c.Best {
			continue
		}
		if rows == "" {
			fmt.Fprintf(b, "\n### Each peer at its best\n\n%s\nThe smaller of bulk and tail ESS per second.\n", c.describe())
		}
		drey := over(r.Records, c.Name, "drey", worthPerSecond)
		cells := []string{c.Model, drey.String()}
		most := 0.0
		peer := func(program string, m Metric) {
			x, text := r.bestOf(c, program, m)
			most, cells = max(most, x), append(cells, text)
		}
		ratio := func(ratios *[]float64) {
			text := "–"
			if drey.N > 0 && most > 0 {
				*ratios, text = append(*ratios, drey.Median/most), significant(drey.Median/most)+"×"
			}
			cells = append(cells, text)
		}
		for _, program := range []string{programNutpie, programNumPyro, programCmdStan} {
			peer(program, worthPerSecond)
		}
		ratio(&first)
		peer(programCmdStan, worthOnceCompiled)
		ratio(&again)
		rows += benchtable.Row(cells...)
	}
	if len(first) > 0 {
		rows += fmt.Sprintf("\nMedian speed-up: %s×, or %s× if CmdStan has already compiled the model.\n",
			significant(spread(first).Median), significant(spread(again).Median))
	}
	if rows != "" {
		b.WriteString(r.mark("best", benchtable.Header("model", "drey", "nutpie", "NumPyro", "CmdStan", "speed-up", "CmdStan, precompiled", "speed-up")+rows))
	}
}

// bestOf returns the most that a program has reached in a case, and that with the setting which gave it.
func (r *Results) bestOf(c Case, program string, m Metric) (most float64, text string) {
	text = "–"
	for _, tool := range c.Tools {
		if s := over(r.Records, c.Name, tool.Name, m); tool.Program == program && s.Median > most {
			most, text = s.Median, strings.TrimSpace(s.String()+" "+tool.Metric)
		}
	}
	return most, text
}
