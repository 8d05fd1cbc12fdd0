package cmdstan

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/diag"
)

// known has a closed-form posterior: m is normal with means centre and scales spread, and p is Beta(3, 9).
const known = `
data { matrix[2, 3] centre; matrix[2, 3] spread; int heads; }
parameters { matrix[2, 3] m; real<lower=0, upper=1> p; }
transformed parameters { real odds = p / (1 - p); vector[0] none; }
model { to_vector(m) ~ normal(to_vector(centre), to_vector(spread)); heads ~ binomial(10, p); }
generated quantities { array[2] int tosses = {bernoulli_rng(p), 7}; }`

var (
	centre = []float64{1, 4, 2, 5, 3, 6} // column-major
	spread = []float64{0.1, 0.8, 0.2, 1.6, 0.4, 3.2}
)

// folder is a CmdStan installation with one model.
type folder struct {
	*testing.T
	dir string
}

func newFolder(t *testing.T, defaults, program string) folder {
	f := folder{t, t.TempDir()}
	if err := install(f.path("stan"), tool{Drey: "drey", Options: Options{Defaults: defaults}}); err != nil {
		t.Fatal(err)
	}
	f.put("m.stan", program)
	f.put("data.json", `{"centre": [[1, 2, 3], [4, 5, 6]], "spread": [[0.1, 0.2, 0.4], [0.8, 1.6, 3.2]], "heads": 2}`)
	f.must("stan/bin/make", "-s", "STANCFLAGS += --name='m_model' --O1", f.path("m")+exeSuffix())
	return f
}

func (f folder) path(name string) string { return filepath.Join(f.dir, name) }

func (f folder) put(name, text string) {
	if err := os.WriteFile(f.path(name), []byte(text), 0o644); err != nil {
		f.Fatal(err)
	}
}

// call runs a tool and returns its output and exit status. @ in an argument stands for the directory.
func (f folder) call(file string, args ...string) (string, int) {
	var out, errs bytes.Buffer
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "@", f.dir+string(filepath.Separator))
	}
	status := Main(f.Context(), f.path(file)+exeSuffix(), args, &out, &errs, nil)
	return out.String() + errs.String(), status
}

func (f folder) must(file string, args ...string) string {
	f.Helper()
	out, status := f.call(file, args...)
	if status != 0 {
		f.Fatalf("%s %v:\n%s", file, args, out)
	}
	return out
}

// seeded returns the arguments that set the seed, and a space.
func seeded() string { return fmt.Sprintf("random seed=%d ", testseed.Shift(1)) }

// run runs a method, given its space-separated arguments, and returns the output file.
func (f folder) run(to, words string) *stanCSV {
	f.Helper()
	f.must("m", strings.Fields(seeded()+"data file=@data.json output sig_figs=12 file=@"+to+" "+words)...)
	return f.table(to)
}

func (f folder) table(name string) *stanCSV {
	f.Helper()
	t, err := readStanCSV(f.path(name))
	if err != nil && !os.IsNotExist(err) {
		f.Fatal(err)
	}
	return t
}

func (f folder) text(name string) string {
	text, err := os.ReadFile(f.path(name))
	if err != nil {
		f.Fatal(err)
	}
	return string(text)
}

// near checks the means and standard deviations of the model known. Errors are relative to the standard deviation.
func (f folder) near(t *stanCSV, within float64) {
	f.Helper()
	first := slices.Index(t.names, "m.1.1")
	for i, want := range append(slices.Clone(centre), 0.25) {
		x, sd := diag.Summarise(chainFiles{t}.column(first+i), 0.9), append(slices.Clone(spread), 0.1201)[i]
		if math.Abs(x.Mean-want) > within*sd || math.Abs(x.SD-sd) > within*sd {
			f.Errorf("%s is %.3f ± %.3f, want %v ± %v", t.names[first+i], x.Mean, x.SD, want, sd)
		}
	}
}

func TestSample(t *testing.T) {
	for _, defaults := range []string{StanDefaults, DreyDefaults} {
		f := newFolder(t, defaults, known)
		x := f.run("o.csv", "sample num_samples=4000 adapt save_metric=1")
		if want := "lp__ accept_stat__ stepsize__ treedepth__ n_leapfrog__ divergent__ energy__ m.1.1 m.2.1 m.1.2 m.2.2 m.1.3 m.2.3 p odds tosses.1 tosses.2"; strings.Join(x.names, " ") != want {
			t.Fatal(x.names)
		}
		f.near(x, 0.1) // five standard errors of the mean
		for _, row := range x.rows {
			lp := 3*math.Log(row[13]) + 9*math.Log1p(-row[13]) // without constants, with the Jacobian
			for i := range centre {
				lp -= math.Pow((row[7+i]-centre[i])/spread[i], 2) / 2
			}
			if math.Abs(row[0]-lp) > 1e-8 || math.Abs(row[14]-row[13]/(1-row[13])) > 1e-9 || row[16] != 7 {
				t.Fatalf("%v, want the log density %v", row, lp)
			}
		}
		if heads := diag.Summarise(chainFiles{x}.named("tosses.1"), 0.9).Mean; math.Abs(heads-0.25) > 0.03 {
			t.Errorf("%v of the tosses are heads", heads)
		}
		var metric struct {
			Inverse []float64 `json:"inv_metric"`
		}
		if err := json.Unmarshal([]byte(f.text("o_metric.json")), &metric); err != nil || len(metric.Inverse) != 7 {
			t.Fatal(metric, err)
		}
		for i, sd := range spread {
			if ratio := metric.Inverse[i] / (sd * sd); math.Abs(ratio-1) > 0.2 {
				t.Errorf("element %d of the metric is %v times the variance", i, ratio)
			}
		}
	}
}

// TestGivenMetric checks that chains without adaptation use the step size and metric from the command line. With the
// matrix elements in the wrong order they would diverge.
func TestGivenMetric(t *testing.T) {
	f := newFolder(t, StanDefaults, known)
	variances, dense := []float64{0.01, 0.64, 0.04, 2.56, 0.16, 10.24, 0.5}, make([][]float64, 7)
	for i := range dense {
		dense[i] = make([]float64, 7)
		dense[i][i] = variances[i]
	}
	f.put("init.json", `{"m": [[1, 2, 3], [4, 5, 6]], "odds": 3}`)
	for kind, metric := range map[string]any{"diag_e": variances, "dense_e": dense} {
		text, _ := json.Marshal(map[string]any{"inv_metric": metric})
		f.put("metric.json", string(text))
		x := f.run("o.csv", "init=@init.json sample num_samples=4000 num_warmup=0 adapt engaged=0 algorithm=hmc stepsize=0.7 metric_file=@metric.json metric="+kind)
		f.near(x, 0.12)
		if divergent := slices.Max(chainFiles{x}.named("divergent__")[0]); divergent > 0 || x.rows[0][2] != 0.7 || !strings.Contains(f.text("o.csv"), "\n# 0.01, ") {
			t.Errorf("%s: divergent %v, step size %v", kind, divergent, x.rows[0][2])
		}
	}
}

// TestChains checks that a chain's draws depend on its ID but not on the other chains in the process, and that files
// have as many rows as Stan's.
func TestChains(t *testing.T) {
	f := newFolder(t, StanDefaults, known)
	const short = " sample num_samples=10 num_warmup=50 thin=3 save_warmup=1"
	f.run("all.csv", "id=2"+short+" num_chains=2")
	alone, second, third := f.run("o.csv", "id=3"+short), f.table("all_2.csv"), f.table("all_3.csv")
	if !reflect.DeepEqual(alone.rows, third.rows) || reflect.DeepEqual(second.rows, third.rows) || third.settings["id"] != "3" || len(alone.rows) != 4 || len(alone.warmup) != 17 {
		t.Errorf("alone %v, as the second of two %v, after %d rows of warmup", alone.rows, third.rows, len(alone.warmup))
	}
	for words, rows := range map[string]int{"num_samples=0": 0, "num_samples=1": 1, "num_samples=7 thin=2": 4, "num_samples=3 algorithm=hmc metric=unit_e": 3} {
		if x := f.run("o.csv", "sample num_warmup=30 "+words); len(x.rows) != rows {
			t.Errorf("%s: %d rows", words, len(x.rows))
		}
	}
	out := f.must("m", "data", "file=@data.json", "output", "file=@o.csv", "refresh=500", "sample")
	if want := "Iteration:    1 / 2000 [  0%]  (Warmup)\nIteration:  500 / 2000 [ 25%]  (Warmup)\n"; !strings.Contains(out, want) || strings.Count(out, "Iteration:") != 6 || !strings.Contains(out, "[100%]") {
		t.Error(out)
	}
}

func TestWithoutChains(t *testing.T) {
	f := newFolder(t, StanDefaults, known)
	f.put("p.json", `{"m": [[1.1, 2, 3], [4, 5, 2.8]], "p": 0.3}`)
	x := f.run("o.csv", "log_prob constrained_params=@p.json")
	want := []float64{3*math.Log(0.3) + 9*math.Log(0.7) - 1, -10, 0, 0, 0, 0, 1 / 3.2, 3 - 12*0.3}
	if !slices.EqualFunc(x.rows[0], want, func(a, b float64) bool { return math.Abs(a-b) < 1e-9 }) || x.names[2] != "g_m.2.1" {
		t.Errorf("%v: %v, want %v", x.names, x.rows[0], want)
	}
	f.put("free.json", `{"params_r": [[1, 4.8, 2, 5, 3, 6, 0], [1, 4, 2, 5, 3, 6, 0]]}`)
	if x := f.run("o.csv", "log_prob jacobian=0 unconstrained_params=@free.json"); math.Abs(x.rows[0][0]+0.5-10*math.Log(0.5)) > 1e-9 || math.Abs(x.rows[0][2]+1.25) > 1e-9 || len(x.rows) != 2 {
		t.Error(x.rows)
	}
	fixed := f.run("fixed.csv", "init=@p.json sample algorithm=fixed_param num_samples=2000")
	again := f.run("o.csv", "generate_quantities fitted_params=@fixed.csv")
	for _, x := range []*stanCSV{fixed, again} {
		if heads := diag.Summarise(chainFiles{x}.named("tosses.1"), 0.9).Mean; math.Abs(heads-0.3) > 0.045 || len(x.rows) != 2000 {
			t.Errorf("%v of %d tosses are heads", heads, len(x.rows))
		}
	}
	if last := fixed.rows[1999]; last[2] != 1.1 || last[7] != 2.8 || len(again.names) != 2 {
		t.Error(last, again.names)
	}
	f.run("o.csv", "diagnose test=gradient error=1e-5")
}

func TestApproximations(t *testing.T) {
	f := newFolder(t, StanDefaults, known)
	for jacobian, p := range []float64{0.2, 0.25} {
		x := f.run("mode.csv", "optimize jacobian="+[]string{"0", "1"}[jacobian])
		if !slices.EqualFunc(x.rows[0][2:9], append(slices.Clone(centre), p), func(a, b float64) bool { return math.Abs(a-b) < 1e-5 }) {
			t.Errorf("jacobian=%d: %v", jacobian, x.rows[0])
		}
	}
	// These approximate p by a normal on the logit scale, which is off by a tenth of a standard deviation.
	for words, densities := range map[string][2]string{
		"laplace mode=@mode.csv draws=4000":                  {"log_p__", "log_q__"},
		"variational output_samples=4000":                    {"log_p__", "log_g__"},
		"variational algorithm=fullrank output_samples=4000": {"log_p__", "log_g__"},
		"pathfinder num_psis_draws=4000":                     {"lp__", "lp_approx__"},
	} {
		t.Run(words, func(t *testing.T) {
			f := folder{t, f.dir}
			x := f.run("o.csv", words)
			if strings.HasPrefix(words, "variational") {
				if mean := x.rows[0]; math.Abs(mean[4]-4) > 0.1 {
					t.Errorf("the mean is %v", mean)
				}
				x.rows = x.rows[1:]
			}
			f.near(x, 0.25)
			ratios := chainFiles{x}.named(densities[0])
			for i, q := range (chainFiles{x}).named(densities[1])[0] {
				ratios[0][i] -= q
			}
			if sd := diag.Summarise(ratios, 0.9).SD; !(sd < 1) || len(x.rows) != 4000 { // either log density alone has a standard deviation of 1.9
				t.Errorf("the log weights of %d draws have the standard deviation %v", len(x.rows), sd)
			}
		})
	}
}

func TestNoParameters(t *testing.T) {
	f := newFolder(t, StanDefaults, "data { int heads; } generated quantities { real twice = 2 * heads; }")
	for words, columns := range map[string]int{"": 8, "algorithm=fixed_param": 3} {
		if x := f.run("o.csv", "sample num_samples=2 "+words); len(x.rows) != 2 || len(x.names) != columns || x.rows[1][columns-1] != 4 {
			t.Error(x.names, x.rows)
		}
	}
}

func TestTools(t *testing.T) {
	f := newFolder(t, StanDefaults, known)
	var declared map[string]any
	if err := json.Unmarshal([]byte(f.must("stan/bin/stanc", "--info", "@m.stan")), &declared); err != nil {
		t.Fatal(err)
	}
	if got, _ := json.Marshal([]any{declared["parameters"], declared["generated quantities"]}); string(got) != `[{"m":{"dimensions":2,"type":"real"},"p":{"dimensions":0,"type":"real"}},{"tosses":{"dimensions":1,"type":"int"}}]` {
		t.Error(string(got))
	}
	f.run("o.csv", "sample num_chains=2")
	f.must("stan/bin/stansummary", "--percentiles= 5,50", "--sig_figs=3", "--csv_filename=@s.csv", "@o_1.csv", "@o_2.csv")
	lines := strings.Split(f.text("s.csv"), "\n")
	if lines[0] != "name,Mean,MCSE,StdDev,MAD,5%,50%,ESS_bulk,ESS_tail,ESS_bulk/s,R_hat" || !strings.HasPrefix(lines[9], `"m[1,2]",2`) && !strings.HasPrefix(lines[9], `"m[1,2]",1.99`) {
		t.Error(lines)
	}
	if out := f.must("stan/bin/diagnose", "@o_1.csv", "@o_2.csv"); !strings.Contains(out, "no problems detected") {
		t.Error(out)
	}
	f.run("slow.csv", "sample num_warmup=0 adapt engaged=0 algorithm=hmc stepsize=0.001 engine=nuts max_depth=2")
	if out := f.must("stan/bin/diagnose", "@slow.csv"); !strings.Contains(out, "1000 of 1000 (100.00%) transitions hit the maximum treedepth limit of 2") || !strings.Contains(out, "R-hat greater than 1.01:\n  m[1,1]") {
		t.Error(out)
	}
	if out := f.must("m", "sample", "help-all"); !strings.Contains(out, "\n  num_samples=<int>\n    Defaults to 1000\n") {
		t.Error(out)
	}
}

// TestErrors checks that invalid input gives a message that names the problem, and a non-zero exit status.
func TestErrors(t *testing.T) {
	f := newFolder(t, StanDefaults, known)
	f.put("wrong.json", `{"m": [1, 2, 3, 4, 5, 6], "inv_metric": [1]}`)
	f.put("other.csv", "lp__,m.1.1\n0,1\n")
	f.put("bad.stan", "parameters { real a; }\nmodel { a ~ normal(b, 1); }")
	f.put("broken", "#!/bin/sh\n")
	const model = "m output file=@o.csv data file=@data.json "
	for words, want := range map[string]string{
		"m":                                                    "a method must be named",
		"m sample":                                             "Exception: line 2, column 21: the data have no centre",
		model + "sample draws=3":                               "draws=3 is either mistyped or misplaced",
		model + "sample thin=0":                                "want a number above 0",
		model + "sample num_samples=1.5":                       "want a whole number",
		model + "sample algorithm=hmc metric=e":                "one of unit_e, diag_e, dense_e",
		model + "sample num_warmup=0":                          "greater than zero",
		model + "sample init=@wrong.json":                      "m has the sizes [6] there, and is declared with [2 3]",
		model + "optimize save_iterations=1":                   "save_iterations is not there",
		model + "laplace":                                      "mode is missing",
		model + "log_prob":                                     "wants one of",
		"stan/bin/make @bad" + exeSuffix():                     "Semantic error in '@bad.stan', line 2, column 20",
		"stan/bin/make USER_HEADER=a.hpp @m":                   "compiles no C++",
		"stan/bin/stansummary @data.json":                      "has no draws",
		"broken":                                               "broken",
		model + "sample algorithm=hmc metric_file=@wrong.json": "inv_metric has 1 numbers, and diag_e of this model 7",
		model + "generate_quantities fitted_params=@other.csv": "has no column m.2.1",
	} {
		all := strings.Fields(words)
		if out, status := f.call(all[0], all[1:]...); status == 0 || !strings.Contains(out, strings.ReplaceAll(want, "@", f.dir+string(filepath.Separator))) {
			t.Errorf("%s: status %d, want %q in:\n%s", words, status, want, out[max(0, len(out)-300):])
		}
	}
	if _, err := Install(f.dir, "drey", Options{}); err == nil || !strings.Contains(err.Error(), "choose a new directory") {
		t.Errorf("a folder with other files: %v", err)
	}
}

// TestCopies checks that where executables are copies of drey, as on Windows, a model is drey followed by its
// description.
func TestCopies(t *testing.T) {
	f := folder{t, t.TempDir()}
	f.put("drey", "MZ and all that")
	f.put("m.stan", known)
	if err := install(f.path("stan"), tool{Drey: f.path("drey"), Copies: true}); err != nil {
		t.Fatal(err)
	}
	f.must("stan/bin/make", "STAN_THREADS=true", "@m"+exeSuffix())
	if !strings.HasPrefix(f.text("m"+exeSuffix()), "MZ and all that{") || !strings.Contains(f.must("m", "info"), "STAN_THREADS=true") {
		t.Error(f.text("m" + exeSuffix()))
	}
}

// TestTuplesAndComplex checks that tuples and complex values are read and written in Stan's order, element by element.
func TestTuplesAndComplex(t *testing.T) {
	f := newFolder(t, "stan", `
data { array[2] tuple(int, vector[2]) given; tuple(real, real) pair; complex_vector[2] w; }
parameters { complex z; array[2] tuple(real, real) t; }
model { target += -norm(z) - t[1].1^2 - t[1].2^2 - t[2].1^2 - t[2].2^2; }
generated quantities { array[2] tuple(int, vector[2]) again = given; complex_vector[2] moved = w + z * pair.2; }`)
	f.put("data.json", `{"given": [{"1": 1, "2": [2, 3]}, {"1": 4, "2": [5, 6]}], "pair": {"1": 0.5, "2": 2}, "w": [[10, 20], [30, 40]]}`)
	f.put("init.json", `{"z": [1, -1], "t": [{"1": 0.1, "2": 0.2}, {"1": 0.3, "2": 0.4}]}`)
	f.must("m", "sample", "algorithm=fixed_param", "num_samples=1", "num_warmup=0", "init=@init.json", "data", "file=@data.json", "output", "file=@out.csv")
	got, err := readStanCSV(f.path("out.csv"))
	if err != nil {
		t.Fatal(err)
	}
	const names = "z.real z.imag t.1:1 t.1:2 t.2:1 t.2:2 again.1:1 again.1:2.1 again.1:2.2 again.2:1 again.2:2.1 again.2:2.2 moved.1.real moved.1.imag moved.2.real moved.2.imag"
	want, first := []float64{1, -1, 0.1, 0.2, 0.3, 0.4, 1, 2, 3, 4, 5, 6, 12, 18, 32, 38}, slices.Index(got.names, "z.real")
	if first < 0 || strings.Join(got.names[first:], " ") != names || !slices.Equal(got.rows[0][first:], want) {
		t.Errorf("columns %v with %v, want %s with %v", got.names, got.rows[0], names, want)
	}
}

// TestDiagnosticFile checks that the diagnostic file has each draw on the unconstrained scale, with the gradient of the
// potential energy.
func TestDiagnosticFile(t *testing.T) {
	f := newFolder(t, StanDefaults, known)
	x, hidden := f.run("o.csv", "diagnostic_file=@d.csv sample num_warmup=30 num_samples=5"), f.table("d.csv")
	if len(hidden.rows) != 5 || hidden.names[8] != "m.2.1" || hidden.names[15] != "p_m.2.1" || hidden.names[27] != "g_p" {
		t.Fatal(hidden.names, hidden.rows)
	}
	for i, row := range hidden.rows {
		m, p := x.rows[i][8], x.rows[i][13]
		if math.Abs(row[13]-math.Log(p/(1-p))) > 1e-9 || math.Abs(row[22]-(m-4)/0.64) > 1e-9 || math.Abs(row[27]-(12*p-3)) > 1e-9 {
			t.Errorf("%v at %v", row, x.rows[i])
		}
	}
}

// TestSeedOfData checks that, as in Stan, transformed data are the same for all chains of a seed and differ between
// seeds.
func TestSeedOfData(t *testing.T) {
	f := newFolder(t, StanDefaults, "transformed data { real x = normal_rng(0, 1); } parameters { real a; } model { a ~ normal(x, 1e-6); } generated quantities { real y = x; }")
	var got []float64
	for _, words := range []string{"id=1", "id=2", "random seed=2"} {
		row := f.run("o.csv", words+" sample num_warmup=300 num_samples=1").rows[0]
		if got = append(got, row[8]); math.Abs(row[7]-row[8]) > 1e-4 {
			t.Errorf("%s: the density and the output have other data: %v", words, row)
		}
	}
	if got[0] != got[1] || got[0] == got[2] {
		t.Error(got)
	}
}

// TestSharedProgram checks that chains that share a compiled program give the same draws as separate runs, such as a
// cluster makes.
func TestSharedProgram(t *testing.T) {
	for _, defaults := range []string{StanDefaults, DreyDefaults} {
		f := newFolder(t, defaults, known)
		const words = "data file=@data.json random seed=1 sample num_samples=20 thin=2 num_chains=2 output file="
		f.must("m", strings.Fields(words+"@here.csv")...)
		f.onCluster(words + "@there.csv")
		if !reflect.DeepEqual(f.table("here_2.csv").rows, f.table("there_2.csv").rows) {
			t.Errorf("defaults %s: other draws", defaults)
		}
	}
}

// onCluster runs the model locally instead of on a cluster, and returns its output.
func (f folder) onCluster(words string) string {
	f.Helper()
	model, err := readTool(f.path("m" + exeSuffix()))
	if model.Cluster = "one"; err != nil || model.write(f.path("remote"+exeSuffix())) != nil {
		f.Fatal(err)
	}
	remote := func(ctx context.Context, _, _ string, cfg plan.Config, m modeldata.Model, _ func(float64)) error {
		tracing.Lock()
		defer tracing.Unlock()
		out, err := local.Run(ctx, cfg, m, nil)
		if err != nil {
			return err
		}
		return out.Draws.Close()
	}
	var said bytes.Buffer
	args := strings.Fields(strings.ReplaceAll(words, "@", f.dir+string(filepath.Separator)))
	if Main(f.Context(), f.path("remote"+exeSuffix()), args, &said, &said, remote) != 0 {
		f.Fatal(&said)
	}
	return said.String()
}

// TestUnresponsiveTool checks that an interrupted invocation ends even if its tool ignores the interruption.
func TestUnresponsiveTool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		never := make(chan error)
		defer close(never)
		if err := (&invocation{ctx: ctx}).do(func(*invocation, []string) error { return <-never }, nil); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
	})
}

// TestPedantic checks that both stanc and make warn, and only if asked to.
func TestPedantic(t *testing.T) {
	f := newFolder(t, "stan", "parameters { real x; }\nmodel { x ~ normal(0, 100); }")
	const want = "line 2: the argument 100 suggests"
	for _, out := range []string{
		f.must("stan/bin/stanc", "--warn-pedantic", "@m.stan"),
		f.must("stan/bin/make", "STANCFLAGS += --warn-pedantic", "@m"+exeSuffix()),
	} {
		if !strings.Contains(out, want) {
			t.Errorf("no warning in %q", out)
		}
	}
	if out := f.must("stan/bin/stanc", "@m.stan"); out != "" {
		t.Errorf("without the flag: %q", out)
	}
}
