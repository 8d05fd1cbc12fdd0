package summary_test

import (
	"flag"
	"fmt"
	"math"
	"os"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/drey-sampler/drey/docs"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/diag"
)

var update = flag.Bool("update", false, "write the golden files anew")

// good is a summary with nothing to complain about.
func good() *results.Summary {
	of := func(name string, mean, sd float64) results.Parameter {
		return results.Parameter{Name: name, Label: name, Site: name, Kind: store.Latent, Summary: diag.Summary{
			Mean: mean, SD: sd, Median: mean, QLow: mean - 1.64*sd, QHigh: mean + 1.64*sd, MCSEMean: sd / 60, ESSBulk: 3600, ESSTail: 2800, RHat: 1.0004,
		}}
	}
	auxiliary := of("theta_base", 0, 1) // shown where --save names it; no advice is about it
	auxiliary.Kind, auxiliary.RHat, auxiliary.ESSBulk = store.Auxiliary, 2, 3
	run := &store.Run{Model: "model", Settings: store.Settings{Chains: 4, Warmup: 1000, Draws: 1000, TargetAccept: 0.8, Kernels: settings.Kernels{MaxTreeDepth: 10}}}
	run.Schema.SampleStats = true
	return &results.Summary{
		Run: run, Draws: 1000, Prob: 0.9, EBFMI: []float64{0.9, 1, 1.1, 0.31},
		Parameters: []results.Parameter{of("mu", 4.4, 3.3), of("tiny", 1.23456e-5, 3e-7), of("vast", 6.02e23, 1e22), of("a rather long name[0,1]", -120, 12), auxiliary},
	}
}

func table(t *testing.T, s *results.Summary) string {
	t.Helper()
	var b strings.Builder
	if err := summary.Table(&b, s, summary.View{More: "--all", Place: "run"}); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// TestTable compares tables with testdata/table.golden.
func TestTable(t *testing.T) {
	bad := good()
	nan := math.NaN()
	bad.Parameters = append(bad.Parameters[:1:1], results.Parameter{Name: "constant", Label: "constant", Site: "constant", Kind: store.Deterministic, Summary: diag.Summary{
		Mean: 2, Median: 2, QLow: 2, QHigh: 2, MCSEMean: nan, ESSBulk: nan, ESSTail: nan, RHat: nan,
	}})
	bad.Divergences, bad.Saturated, bad.Prob, bad.Notice = 7, 1, 0.5, "the chains have 1000 to 1200 sampling draws: what comes after draw 1000 of each is left out"
	empty := good()
	empty.Draws, empty.Run.State = 0, store.Running
	got := table(t, good()) + "---\n" + table(t, bad) + "---\n" + table(t, empty)
	const path = "testdata/table.golden"
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// TestNaN checks that sites that are NaN in some draws are named once, with the count.
func TestNaN(t *testing.T) {
	s := good()
	s.Parameters[2].NaNs, s.Parameters[3].NaNs = 12, 4000
	for _, chains := range []bool{true, false} {
		s.Run.Schema.SampleStats = chains
		if a := summary.Advice(s); len(a) != 1 || !strings.HasPrefix(a[0], "Some draws are NaN, so there is no summary for vast (12 of 4000), a rather long name[0,1] (4000 of 4000);") {
			t.Errorf("%q", a)
		}
	}
}

// TestAdvice introduces one problem at a time, and expects one sentence that names it.
func TestAdvice(t *testing.T) {
	if a := summary.Advice(good()); len(a) != 0 {
		t.Errorf("a good run gets advice: %q", a)
	}
	constant := good() // its ESS is its 50 draws
	constant.Parameters[0].SD, constant.Parameters[0].ESSBulk, constant.Parameters[0].ESSTail = 0, 200, 200
	if a := summary.Advice(constant); len(a) != 0 {
		t.Errorf("a constant gets advice: %q", a)
	}
	for _, c := range []struct {
		name string
		bad  func(s *results.Summary)
		want []string
	}{
		{"divergences", func(s *results.Summary) { s.Divergences = 12 }, []string{"12 transitions diverged", "--target-accept 0.95"}},
		{"one divergence at a high target", func(s *results.Summary) { s.Divergences, s.Run.Settings.TargetAccept = 1, 0.95 }, []string{"1 transition diverged", "--target-accept 0.988"}},
		{"places", func(s *results.Summary) {
			s.Divergences = 20
			s.Parameters[0].DivergenceStarts = diag.Place{Count: 20, Low: 12}
			s.Parameters[1].DivergenceStarts = diag.Place{Count: 200, High: 150}
			s.Parameters[2].DivergenceStarts = diag.Place{Count: 20, High: 3}
			s.Parameters[3].DivergenceStarts = s.Parameters[0].DivergenceStarts // a function of mu
			s.Parameters[4].DivergenceStarts = diag.Place{Count: 20, Low: 20}   // of an auxiliary site
		}, []string{"20 transitions diverged, mostly where tiny is large (75 % start above its 90th percentile), mu is small (12 of 20 start below its 10th percentile): the curvature there is too high"}},
		{"suspects whose chains are apart", func(s *results.Summary) {
			s.Run.Warmup, s.Parameters[0].RHat = &store.Warmed{Suspects: []int{3}}, 1.5
		}, []string{"The chains have not mixed, R-hat is above 1.01 for mu; 1 chain ended warmup at an outlying log density (3)"}},
		{"R-hat and ESS", func(s *results.Summary) { s.Parameters[0].RHat, s.Parameters[0].ESSBulk = 1.5, 2 },
			[]string{"R-hat is above 1.01 for mu: run longer", "--draws 2000"}},
		{"a funnel", func(s *results.Summary) {
			s.Divergences, s.Saturated, s.EBFMI[0], s.Parameters[0].RHat = 300, 20, 0.1, 1.5
			s.Run.Schema.Sites = append(s.Run.Schema.Sites, store.Site{Name: "mu", Kind: store.Latent}, store.Site{Name: "theta", Kind: store.Latent, Shape: []int{8}, Centred: true})
		}, []string{"sample theta non-centred: model.With(f, model.NonCentred(\"theta\")) instead of the model f", "not mixed, R-hat is above 1.01 for mu: address the divergences first."}},
		{"cut trajectories, and too few draws", func(s *results.Summary) { s.Saturated, s.Parameters[0].ESSBulk = 2000, 30 },
			[]string{"2000 draws hit the maximum tree depth", "for mu: means and quantiles may be unreliable; address the truncated trajectories first."}},
		{"one chain", func(s *results.Summary) { s.Run.Settings.Chains, s.EBFMI = 1, s.EBFMI[:1] }, []string{"There is only one chain"}},
		{"four draws", func(s *results.Summary) {
			s.Draws, s.Parameters[0].RHat, s.Parameters[0].ESSBulk, s.EBFMI[0] = 4, 1.5, 16, 0.1
		},
			[]string{"Only 4 draws per chain", "extend DIR --draws 996"}},
		{"modes", func(s *results.Summary) {
			s.Run.Warmup = &store.Warmed{Suspects: []int{3}}
			for i := range 3 {
				s.Parameters[i].RHat, s.Parameters[i].ESSBulk = 1.74, 5
			}
			s.Parameters[1].Modes = []diag.Mode{{Chains: []int{0, 2, 3}, Median: -50.01}, {Chains: []int{1}, Median: 50}}
		}, []string{"different modes of tiny (chains 0, 2, 3 near -50, chain 1 near 50): more draws will not help"}},
		{"a lost chain", func(s *results.Summary) {
			s.Stuck, s.Saturated, s.Parameters[0].RHat = &results.StuckChains{Chains: []int{1}, LogDensity: -119574.2, BestLogDensity: -158.6}, 1000, 2
		}, []string{"Chain 1 is stuck far from the posterior mass, at a log density of -119574 instead of -159: its draws are not valid; run again with other initial values (--init prior)"}},
		{"a chain whose density overflows", func(s *results.Summary) {
			s.Stuck = &results.StuckChains{Chains: []int{2}, LogDensity: -4.4475502e29, BestLogDensity: -32992}
		}, []string{"at a log density of -4.45e+29 instead of -32992"}},
		{"lost chains", func(s *results.Summary) {
			s.Stuck, s.Run.Settings.InitStrategy = &results.StuckChains{Chains: []int{1, 2}, LogDensity: -1e4, BestLogDensity: 20}, "prior"
		}, []string{"Chains 1, 2 are stuck far from the posterior mass, at a log density of -10000 instead of 20: their draws are not valid; run again with other initial values (--init median)"}},
		{"a cut trajectory", func(s *results.Summary) { s.Truncated, s.Run.Settings.TrajectoryLength = 5, 6.2832 }, []string{"5 draws hit hmc's limit on leapfrog steps before the trajectory length of 6.283,"}},
		{"divergences of a step size that is set", func(s *results.Summary) { s.Divergences, s.Run.Settings.StepSize = 1, 0.5 }, []string{"--step-size 0.25"}},
		{"suspects", func(s *results.Summary) { s.Run.Warmup = &store.Warmed{Transitions: 500, Suspects: []int{3, 5}} }, []string{"2 chains ended warmup at an outlying log density (3, 5)"}},
		{"a deadline", func(s *results.Summary) {
			s.Run.TimingDependent = true
			s.Run.Warmup = &store.Warmed{Late: []store.LateDecision{{Window: 2, Included: 6, Excluded: []int{1, 3}}, {Window: 4, Included: 7, Excluded: []int{3}}}}
		}, []string{"--warmup-deadline", "2 adaptation windows excluded 2 late packs", "not exactly reproducible"}},
		{"R-hat", func(s *results.Summary) { s.Parameters[0].RHat = 1.011 }, []string{"R-hat", "mu:", "--warmup 2000 --draws 2000"}},
		{"infinite R-hat", func(s *results.Summary) { s.Parameters[0].RHat = math.Inf(1) }, []string{"R-hat", "mu"}},
		{"bulk ESS", func(s *results.Summary) { s.Parameters[0].ESSBulk = 200 }, []string{"below 400", "mu", "--draws 1200"}},
		{"tail ESS", func(s *results.Summary) { s.Parameters[3].ESSTail = 399 }, []string{"below 400", "a rather long name[0,1]"}},
		{"E-BFMI of many short chains", func(s *results.Summary) {
			s.Run.Settings.Chains, s.Draws, s.PooledEBFMI = 16, 250, 0.2
		}, []string{"E-BFMI", "over all chains (0.20)"}},
		{"E-BFMI", func(s *results.Summary) { s.EBFMI[2] = 0.29 }, []string{"E-BFMI", "chain 2 (0.29)"}},
		{"tree depth", func(s *results.Summary) { s.Saturated = 40 }, []string{"40 draws hit the maximum tree depth of 10", "--metric dense-grad"}},
		{"the largest tree depth that there is", func(s *results.Summary) { s.Saturated, s.Run.Settings.MaxTreeDepth = 40, 20 }, []string{"maximum tree depth of 20: trajectories are truncated, which reduces efficiency; use --metric dense-grad"}},
		{"tree depth in all draws", func(s *results.Summary) { s.Saturated, s.Run.Settings.Metric = s.Draws*s.Run.Settings.Chains, "dense" }, []string{"longer warmup (--warmup 2000)"}},
		{"tree depth with a dense metric", func(s *results.Summary) { s.Saturated, s.Run.Settings.Metric = 40, "dense" }, []string{"raise --max-tree-depth"}},
		{"a funnel in Python", func(s *results.Summary) {
			s.Divergences, s.Run.Files = 30, []store.Input{{Role: "program"}}
			s.Run.Schema.Sites = append(s.Run.Schema.Sites, store.Site{Name: "theta", Kind: store.Latent, Shape: []int{8}, Centred: true})
		}, []string{"write theta non-centred, with a standard normal z: mu + tau * z."}},
		{"a wall", func(s *results.Summary) { s.Divergences = 2000 }, []string{"a hard boundary or a discontinuity"}},
		{"a cause", func(s *results.Summary) {
			s.Divergences, s.Cause = 5, message.Warning{Kind: message.Separation, Text: "The prior is too wide."}
		}, []string{"The prior is too wide.", "As a result, 5 transitions diverged."}},
		{"many", func(s *results.Summary) {
			for i := range s.Parameters {
				s.Parameters[i].RHat = 1.5
			}
		}, []string{"mu, tiny, vast and 1 more"}},
	} {
		s := good()
		c.bad(s)
		got := summary.Advice(s)
		all := strings.Join(got, "\n")
		if sentences := 1 + strings.Count(all, ".\n"); len(got) != sentences || strings.Count(all, ". ") > 0 || !strings.HasSuffix(all, ".") || sentences > len(c.want) {
			t.Errorf("%s: %q is not a sentence for each thing that is wrong", c.name, got)
			continue
		}
		for _, want := range c.want {
			if !strings.Contains(all, want) {
				t.Errorf("%s: %q does not say %q", c.name, got[0], want)
			}
		}
		for _, w := range summary.Warnings(s) {
			if _, err := docs.Diagnostics(w.Kind.Section()); err != nil {
				t.Errorf("%s: %v", c.name, err)
			}
		}
		s.Run.Schema.SampleStats = false
		if len(summary.Advice(s)) != 0 {
			t.Errorf("%s: predictive draws get advice", c.name)
		}
	}
}

// many is a summary with a labelled site between two scalars, and a partly fixed site.
func many(n int) *results.Summary {
	s := good()
	like := s.Parameters[0]
	s.Parameters = nil
	add := func(site, name string) *results.Parameter {
		p := like
		p.Site, p.Name, p.Label = site, name, name
		s.Parameters = append(s.Parameters, p)
		return &s.Parameters[len(s.Parameters)-1]
	}
	add("mu", "mu")
	for i := range n {
		add("a", fmt.Sprintf("a[%d]", i)).Label = fmt.Sprintf("a[district %d of a rather long name]", i)
	}
	for i := range 4 {
		p := add("L", fmt.Sprintf("L[%d,%d]", i/2, i%2))
		if i < 2 {
			p.Summary, p.Fixed = diag.Summary{Mean: 1, Median: 1, QLow: 1, QHigh: 1}, true
		}
	}
	add("sigma", "sigma")
	return s
}

// TestFits checks that the summary fits the terminal with a line to spare, for any number of parameters and warnings.
// Every site appears, with the worst parameters first.
func TestFits(t *testing.T) {
	for _, n := range []int{0, 1, 2, 10, 200, 1001} {
		for _, wrong := range []bool{false, true} {
			s := many(n)
			if wrong {
				s.Divergences, s.Saturated = 30, 20
				s.Parameters[n/2].RHat = 1.2
				s.Parameters[n].RHat = 1.4
			}
			text := table(t, s)
			lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
			if len(lines) > 23 {
				t.Errorf("%d parameters: %d lines:\n%s", n, len(lines), text)
			}
			for _, line := range lines {
				if utf8.RuneCountInString(line) > 80 {
					t.Errorf("a line of more than 80 characters: %s", line)
				}
			}
			for _, site := range []string{"\nmu ", "\nL[1,0] ", "\nsigma "} {
				if !strings.Contains(text, site) {
					t.Errorf("%d parameters: nothing of %q:\n%s", n, site, text)
				}
			}
			if strings.Contains(text, "L[0,") || !strings.Contains(text, "2 constant: --all") {
				t.Errorf("constant elements have rows, or nothing says that there are some:\n%s", text)
			}
			if more := n > 20 || n > 8 && wrong; more != strings.Contains(text, " more and 2 constant") {
				t.Errorf("%d parameters: what is said to be left out is not what is:\n%s", n, text)
			}
			if wrong && !strings.HasPrefix(lines[2], s.Parameters[n].Label[:min(20, len(s.Parameters[n].Label))]) {
				t.Errorf("%d parameters: the worst is not the first:\n%s", n, text)
			}
		}
	}
}

// TestView checks that sites, elements and sort orders can be selected, and that unknown ones are errors.
func TestView(t *testing.T) {
	s := many(50)
	s.Parameters[7].Mean = 1000
	first := func(v summary.View) string {
		var b strings.Builder
		if err := summary.Table(&b, s, v); err != nil {
			return err.Error()
		}
		var names []string
		for _, line := range strings.Split(b.String(), "\n")[2:] {
			if line == "" || strings.HasPrefix(line, "…") {
				break
			}
			names = append(names, strings.TrimSpace(strings.Split(line, "  ")[0]))
		}
		return fmt.Sprint(len(names), " ", strings.Join(names[:min(3, len(names))], "|"))
	}
	for _, c := range []struct {
		view summary.View
		want string
	}{
		{summary.View{All: true}, "56 mu|a[district 0 of a rather long name]|a[district 1 of a rather long name]"},
		{summary.View{Sites: []string{"L", "mu"}}, "5 mu|L[0,0]|L[0,1]"},
		{summary.View{Sites: []string{"a"}}, "50 a[district 0 of a rather long name]|a[district 1 of a rather long name]|a[district 2 of a rather long name]"},
		{summary.View{File: true}, "54 mu|a[district 0 of a rather long name]|a[district 1 of a rather long name]"},
		{summary.View{Sites: []string{"a[3]", "a[district 9 of a rather long name]"}}, "2 a[district 3 of a rather long name]|a[district 9 of a rather long name]"},
		{summary.View{Sites: []string{"L[0,0]"}}, "1 L[0,0]"},
		{summary.View{Sites: []string{"sigm"}}, `--sites: the run has no draws of "sigm"; did you mean "sigma"? (sites: mu, a, L, sigma)`},
		{summary.View{Sort: "mean", Rows: 10}, "5 a[district 6 of a rather long name]|mu|a[district 0 of a rather long name]"},
		{summary.View{Sort: "name", Rows: 10}, "5 L[1,0]|L[1,1]|a[district 0 of a rather long name]"},
	} {
		if got := first(c.view); got != c.want {
			t.Errorf("%+v: %s, want %s", c.view, got, c.want)
		}
	}
}
