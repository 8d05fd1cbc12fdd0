package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/integration/posteriors"
)

// Programs that a tool runs: drey's own sampler under measurement, drey's command as a user types it, and the peers.
const (
	programDrey    = "dreybench"
	programXLA     = "dreybench-xla" // the same, on XLA for CPUs
	programCommand = "drey"
	programNutpie  = "nutpie"
	programNumPyro = "numpyro"
	programCmdStan = "cmdstan"
)

// Tool is one way of sampling a case: a program with a number of chains and how it runs them.
type Tool struct {
	Name    string // unique within the case: the row of the table
	Program string // one of the constants above
	Chains  int
	Method  string // NumPyro's chain_method; "" for the other programs
	Lengths [2]int // draws per chain of the two runs; zero in a case from start to summary
	Kernel  string // "" is nuts
	Metric  string // of a peer; "" is its default
}

// Case is a model, where it may run, and the tools that are compared on it.
type Case struct {
	Name           string // the heading of its table
	Model          string // a name of bench.Names
	StartToSummary bool   // one cold run on all cores, timed from process start; else two lengths on one core
	Rows, Columns  int    // of the logistic regression's data; 0: as many as the example has
	Once           bool   // one round will do
	Posterior      bool   // of integration/posteriors: a row of a table that all of them share
	Best           bool   // each peer with each setting that may be its best: a row of a table that all of them share
	Hidden         bool   // of those with hidden variables
	Modes          bool   // the posterior has several modes: means aren't compared
	XLA            bool   // both tools on XLA for CPUs, all chains in one program
	Precision      string
	Warmup, Draws  int // per chain; Draws in a case from start to summary only
	Shorten        int // what -quick divides the lengths by: the slower a leapfrog, the less, else noise is all there is
	Tools          []Tool
}

// plan returns the comparison in the order in which it runs. Two lengths differ by at least 100,000 draws of eight
// schools over all chains, and elsewhere by what takes the peers as long as the warmup that nutpie runs each time, or longer.
func plan() []Case {
	return slices.Concat(ownEngines(), bestCases(), manyRows(), hiddenCases(), posteriorCases(), xlaCases())
}

// groupPosteriors is the name by which -models selects all posteriors.
const groupPosteriors = "posteriors"

// posteriorCases returns a case for each model of integration/posteriors that a peer has. A step of most takes microseconds; where coefficients
// are correlated, a draw takes a thousand.
func posteriorCases() []Case {
	var out []Case
	for _, p := range posteriors.All() {
		name := p.Name
		tools := dreyLonger([2]int{500, 10_500}, [2]int{200, 1_700})
		switch name {
		case "bball_drive_event_0-hmm_drive_0", "eight_schools-eight_schools_noncentered":
			continue // it has two modes; it is a case of its own
		case "arma-arma11", "hmm_example-hmm_example", "hudson_lynx_hare-lotka_volterra", "one_comp_mm_elim_abs-one_comp_mm_elim_abs":
			tools = slices.DeleteFunc(tools, func(t Tool) bool { return t.Program == programNutpie }) // PyMC has no loop over time, nor equations, for nutpie
		}
		out = append(out, Case{Name: name, Model: name, Posterior: true, Once: true, Precision: "f64", Warmup: 1000, Shorten: 1, Tools: withDense(tools)})
	}
	return out
}

// ownEngines returns the cases in which each tool runs on what it takes by itself.
func ownEngines() []Case {
	return []Case{
		{Name: "eight-schools", Precision: "f64", Model: "eight-schools", Warmup: 1000, Shorten: 10, Tools: []Tool{
			{Name: "drey", Program: programDrey, Chains: 1, Lengths: [2]int{100_000, 400_000}},
			{Name: "nutpie", Program: programNutpie, Chains: 1, Lengths: [2]int{50_000, 150_000}},
			{Name: "numpyro", Program: programNumPyro, Chains: 1, Method: "sequential", Lengths: [2]int{50_000, 150_000}},
			{Name: "numpyro-64", Program: programNumPyro, Chains: 64, Method: "vectorized", Lengths: [2]int{1_000, 2_600}},
			{Name: "numpyro-1024", Program: programNumPyro, Chains: 1024, Method: "vectorized", Lengths: [2]int{50, 150}},
		}},
		{Name: "radon", Precision: "f64", Model: "radon", Warmup: 1000, Shorten: 10, Tools: oneChain([2]int{5_000, 25_000})},
		{Name: "gp", Precision: "f64", Model: "gp", Warmup: 1000, Shorten: 3, Tools: oneChain([2]int{500, 4_500})},
		{Name: "logistic-regression", Precision: "f64", Model: "logistic-regression", Warmup: 1000, Shorten: 3, Tools: oneChain([2]int{200, 1_700})},
		{Name: "linear-rows", Precision: "f64", Model: "linear-rows", Warmup: 1000, Shorten: 3, Tools: dreyLonger([2]int{50_000, 350_000}, [2]int{100, 1_100})},
		{Name: "poisson-kinds", Precision: "f64", Model: "poisson-kinds", Warmup: 1000, Shorten: 3, Tools: dreyLonger([2]int{5_000, 45_000}, [2]int{500, 5_500})},
		{Name: "logistic-groups", Precision: "f64", Model: "logistic-groups", Warmup: 1000, Shorten: 3, Tools: oneChain([2]int{500, 5_500})},
		{Name: "negative-binomial", Precision: "f64", Model: "negative-binomial", Warmup: 1000, Shorten: 3, Tools: oneChain([2]int{500, 5_500})},
		{Name: "start-to-summary", Precision: "f64", Model: "eight-schools", StartToSummary: true, Warmup: 1000, Draws: 1000, Tools: []Tool{
			{Name: "drey", Program: programCommand, Chains: 4},
			{Name: "nutpie", Program: programNutpie, Chains: 4},
			{Name: "numpyro-parallel", Program: programNumPyro, Chains: 4, Method: "parallel"},
			{Name: "numpyro-vectorized", Program: programNumPyro, Chains: 4, Method: "vectorized"},
		}},
	}
}

// groupHidden is the name by which -models selects the models with hidden variables.
const groupHidden = "hidden"

// totalOf is the name of the case that has a model from process start to summary.
func totalOf(model string) string { return model + "-total" }

// hiddenModels are examples that sum discrete variables out, and one with a latent variable for each of 1,000 steps.
var hiddenModels = []struct {
	name          string
	modes         bool // classes can change places
	drey, numpyro [2]int
}{
	{"annotation-multinomial", true, [2]int{1_000, 21_000}, [2]int{500, 5_500}},
	{"annotation-dawid-skene", true, [2]int{1_000, 21_000}, [2]int{500, 5_500}},
	{"annotation-mace", false, [2]int{500, 5_500}, [2]int{500, 3_500}},
	{"annotation-hierarchical", true, [2]int{1_000, 11_000}, [2]int{500, 3_500}},
	{"annotation-difficulty", true, [2]int{1_000, 11_000}, [2]int{500, 3_500}},
	{"annotation-effects", true, [2]int{500, 3_500}, [2]int{200, 1_200}},
	{"hmm", false, [2]int{500, 5_500}, [2]int{200, 1_200}},
	{"stochastic-volatility", false, [2]int{500, 3_500}, [2]int{200, 1_200}},
}

// hiddenCases returns two cases for each of them: the sampling alone, and a run from process start to summary with all that is compiled.
func hiddenCases() []Case {
	var out []Case
	for _, m := range hiddenModels {
		totals := []Tool{
			{Name: "drey", Program: programDrey, Chains: 4},
			{Name: "numpyro-parallel", Program: programNumPyro, Chains: 4, Method: "parallel"},
			{Name: "numpyro-vectorized", Program: programNumPyro, Chains: 4, Method: "vectorized"},
		}
		if m.name != "stochastic-volatility" { // warmup has too few draws for a dense matrix of 1,000 dimensions
			totals = withDense(totals)
		}
		out = append(out,
			Case{Name: m.name, Model: m.name, Hidden: true, Modes: m.modes, Precision: "f64", Warmup: 1000, Shorten: 3, Tools: []Tool{
				{Name: "drey", Program: programDrey, Chains: 1, Lengths: m.drey},
				{Name: "numpyro", Program: programNumPyro, Chains: 1, Method: "sequential", Lengths: m.numpyro},
			}},
			Case{Name: totalOf(m.name), Model: m.name, Hidden: true, Modes: m.modes, Precision: "f64", StartToSummary: true, Warmup: 1000, Draws: 1000, Tools: totals})
	}
	return out
}

// groupXLA is the name by which -models selects all cases on XLA.
const groupXLA = "xla"

// xlaCases returns the cases on XLA, in both precisions.
func xlaCases() []Case {
	var out []Case
	for _, precision := range []string{"f32", "f64"} {
		for _, c := range []struct {
			model         string
			chains        int
			drey, lengths [2]int // drey's are longer where those of NumPyro would take it a few hundredths of a second
		}{
			{"eight-schools", 1, [2]int{20_000, 220_000}, [2]int{2_000, 22_000}},
			{"eight-schools", 64, [2]int{2_000, 22_000}, [2]int{1_000, 5_000}},
			{"eight-schools", 1024, [2]int{50, 350}, [2]int{50, 350}},
			{"radon", 64, [2]int{50, 250}, [2]int{50, 250}},
		} {
			out = append(out, Case{
				Name: xlaCase(c.model, c.chains, precision), Model: c.model, XLA: true, Precision: precision, Warmup: 300, Shorten: 3,
				Tools: withDense([]Tool{
					{Name: "drey", Program: programXLA, Chains: c.chains, Lengths: c.drey},
					{Name: "numpyro", Program: programNumPyro, Chains: c.chains, Method: "vectorized", Lengths: c.lengths},
				}),
			})
		}
	}
	return out
}

func xlaCase(model string, chains int, precision string) string {
	return fmt.Sprintf("%s-%s-%d-%s", groupXLA, model, chains, precision)
}

// oneChain returns the three tools with one chain each and the same two lengths.
func oneChain(lengths [2]int) []Tool {
	return []Tool{
		{Name: "drey", Program: programDrey, Chains: 1, Lengths: lengths},
		{Name: "nutpie", Program: programNutpie, Chains: 1, Lengths: lengths},
		{Name: "numpyro", Program: programNumPyro, Chains: 1, Method: "sequential", Lengths: lengths},
	}
}

// dreyLonger is oneChain with lengths of drey's own, for models where it reads few rows of the data: else the peers would take hours, or drey
// hundredths of a second.
func dreyLonger(drey, peers [2]int) []Tool {
	tools := oneChain(peers)
	tools[0].Lengths = drey
	return tools
}

// selectCases keeps the cases named in models, or whose group is, and, of their tools, those whose name or program is named in only; an empty
// list keeps all. A name that nothing has is an error that lists what there is.
func selectCases(cases []Case, models, only []string) ([]Case, error) {
	var kept []Case
	names, tools := []string{groupBest, groupXLA, groupPosteriors, groupManyRows, groupHidden}, []string{}
	for _, c := range cases {
		names = append(names, c.Name)
		var keptTools []Tool
		for _, tool := range c.Tools {
			tools = append(tools, tool.Name, tool.Program)
			if len(only) == 0 || slices.Contains(only, tool.Name) || slices.Contains(only, tool.Program) {
				keptTools = append(keptTools, tool)
			}
		}
		if len(keptTools) > 0 && (len(models) == 0 || slices.Contains(models, c.Name) || slices.Contains(models, c.group())) {
			c.Tools = keptTools
			kept = append(kept, c)
		}
	}
	if err := known("-models", models, names); err != nil {
		return nil, err
	}
	if err := known("-only", only, tools); err != nil {
		return nil, err
	}
	return kept, nil
}

// group returns the name that selects the case among others, "" for none.
func (c Case) group() string {
	switch {
	case c.Best:
		return groupBest
	case c.XLA:
		return groupXLA
	case c.Posterior:
		return groupPosteriors
	case c.Hidden:
		return groupHidden
	case c.Rows > 0:
		return groupManyRows
	}
	return ""
}

func known(flag string, asked, names []string) error {
	for _, name := range asked {
		if !slices.Contains(names, name) {
			slices.Sort(names)
			return fmt.Errorf("%s: nothing is called %q: one of %s", flag, name, strings.Join(slices.Compact(names), ", "))
		}
	}
	return nil
}

// quick returns the cases with a part of the draws and 300 warmup draws, enough to see that all of it works. The case
// from start to summary stays as it is: its length is part of what it says.
func quick(cases []Case) []Case {
	for i := range cases {
		if cases[i].StartToSummary {
			continue
		}
		cases[i].Warmup = 300
		for j := range cases[i].Tools {
			for k := range cases[i].Tools[j].Lengths {
				cases[i].Tools[j].Lengths[k] /= cases[i].Shorten
			}
		}
	}
	return cases
}
