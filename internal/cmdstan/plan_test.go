package cmdstan

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/diag"
)

// multilevel has 200 random intercepts, for which NUTS needs 15 to 31 gradients per draw.
const multilevel = `
transformed data {
  array[2000] int g;
  for (i in 1:2000) g[i] = i % 200 + 1;
  vector[200] u = to_vector(normal_rng(rep_vector(0, 200), 1));
  vector[2000] y = to_vector(normal_rng(1 + u[g], 0.7));
}
parameters { real a; real<lower=0> s; real<lower=0> sigma; vector[200] z; }
model { a ~ normal(0, 5); s ~ normal(0, 2); sigma ~ normal(0, 2); z ~ std_normal(); y ~ normal(a + s * z[g], sigma); }`

// manyRows has enough rows for the surrogate kernel.
const manyRows = `
transformed data { vector[100000] x = linspaced_vector(100000, -2, 2); array[100000] int y = bernoulli_logit_rng(0.5 + x); }
parameters { real a; real b; }
model { y ~ bernoulli_logit(a + b * x); }`

// planned samples one chain, and returns its file and the only plan that it prints. That must stand where cmdstanr
// shows it: after the configuration, and before the last iteration.
func (f folder) planned(words string) (*stanCSV, string) {
	f.Helper()
	console := f.must("m", strings.Fields(seeded()+"output file=@o.csv sample "+words)...)
	found := regexp.MustCompile(`(?s)refresh = .*\n\n(?:.*\n)?plan: ([^\n]*)\n.*\[100%\]`).FindStringSubmatch(console)
	if found == nil || strings.Count(console, "plan: ") != 1 {
		f.Fatalf("%s: want one plan in:\n%s", words, console)
	}
	return f.table("o.csv"), found[1]
}

func meanOf(x *stanCSV, column string) float64 {
	return diag.Summarise(chainFiles{x}.named(column), 0.9).Mean
}

// TestTuningKeepsMap checks that only the arguments in the model's coordinates rule a transport map out, and that the
// file has the rows that its header promises.
func TestTuningKeepsMap(t *testing.T) {
	f := newFolder(t, DreyDefaults, multilevel)
	f.put("init.json", `{"a": 1, "s": 0.5}`)
	f.put("metric.json", `{"inv_metric": [`+strings.Repeat("0.01, ", 202)+`0.01]}`)
	for _, c := range []struct {
		words, plan  string
		warmup, rows int
		accepted     float64 // at least
	}{
		{"", "^split", 0, 1000, 0.8},
		{"adapt delta=0.99 algorithm=hmc engine=nuts max_depth=12 init=0", "^split.*without effect: max_tree_depth$", 0, 1000, 0.97},
		{"algorithm=hmc metric=dense_e init=@init.json", "^split.*without effect: metric$", 0, 1000, 0.8},
		{"save_warmup=1 thin=3 init=0.5", "^split", 334, 334, 0.8},
		{"num_warmup=60 num_samples=5 algorithm=hmc metric_file=@metric.json", "^nuts.*inverse mass matrix", 0, 5, 0},
		{"num_warmup=60 num_samples=5 adapt engaged=0 algorithm=hmc stepsize=0.01", "^nuts.*step size", 0, 5, 0},
	} {
		x, summary := f.planned(c.words)
		if !regexp.MustCompile(c.plan).MatchString(summary) || len(x.warmup) != c.warmup || len(x.rows) != c.rows {
			t.Errorf("%s: %d + %d rows with the plan %s", c.words, len(x.warmup), len(x.rows), summary)
		}
		steps, accepted := meanOf(x, "n_leapfrog__"), meanOf(x, "accept_stat__")
		if strings.HasPrefix(summary, "split") && (steps > 7 || accepted < c.accepted) {
			t.Errorf("%s: %.1f gradients per draw, acceptance rate %.3f", c.words, steps, accepted)
		}
	}
}

// TestStanDefaultsKeepNUTS includes a model whose stored description names no defaults.
func TestStanDefaultsKeepNUTS(t *testing.T) {
	var rows [][][]float64
	for _, defaults := range []string{StanDefaults, ""} {
		x, summary := newFolder(t, defaults, multilevel).planned("num_samples=5")
		if rows = append(rows, x.rows); !strings.HasPrefix(summary, "nuts") || strings.Contains(summary, "without effect") {
			t.Errorf("defaults %q: %s", defaults, summary)
		}
	}
	if !reflect.DeepEqual(rows[0], rows[1]) {
		t.Error("the draws differ")
	}
}

// TestInstallKeepsDefaults checks which defaults a folder's tools pass on to its models.
func TestInstallKeepsDefaults(t *testing.T) {
	const none = "no folder"
	for _, c := range [][3]string{ // before, given, after
		{none, "", DreyDefaults}, {none, StanDefaults, StanDefaults},
		{StanDefaults, "", StanDefaults}, {"", "", StanDefaults}, {DreyDefaults, "", DreyDefaults},
		{StanDefaults, DreyDefaults, DreyDefaults}, {DreyDefaults, StanDefaults, StanDefaults},
	} {
		f := folder{t, t.TempDir()}
		if c[0] != none {
			f = newFolder(t, c[0], known)
		}
		f.put("drey", "")
		f.put("m.stan", known)
		got, err := Install(f.path("stan"), f.path("drey"), Options{Defaults: c[1]})
		f.must("stan/bin/make", "@m"+exeSuffix())
		if model, _ := readTool(f.path("m" + exeSuffix())); err != nil || got != c[2] || model.Defaults != c[2] {
			t.Errorf("%q: %q, and %q in a model: %v", c, got, model.Defaults, err)
		}
	}
}

// TestPlansOfChains checks that a chain with a map or a surrogate has the same draws alone, beside another chain, and
// as a run of its own, such as a cluster makes.
func TestPlansOfChains(t *testing.T) {
	for _, c := range []struct {
		kernel, program string
		warmup          int
	}{
		{"split", multilevel, 1900},
		{"surrogate", manyRows, 100}, // too short a run for a map
	} {
		f, kernel := newFolder(t, DreyDefaults, c.program), c.kernel
		words := fmt.Sprint("num_samples=100 save_warmup=1 num_warmup=", c.warmup)
		alone, summary := f.planned(words + " id=2")
		if !strings.HasPrefix(summary, kernel) || len(alone.warmup) != c.warmup || len(alone.rows) != 100 {
			t.Errorf("%d + %d rows with the plan %s", len(alone.warmup), len(alone.rows), summary)
		}
		console := f.must("m", strings.Fields(seeded()+"output file=@here.csv sample num_chains=2 "+words)...)
		console += f.onCluster(seeded() + "output file=@there.csv id=2 sample " + words)
		if strings.Count(console, "plan: "+kernel) != 3 || !strings.Contains(console, "Chain [2] plan: ") {
			t.Error(console)
		}
		for name, same := range map[string]bool{"here_1.csv": false, "here_2.csv": true, "there.csv": true} {
			if reflect.DeepEqual(f.table(name).rows, alone.rows) != same {
				t.Errorf("%s: want the draws of chain 2 in %s: %v", kernel, name, same)
			}
		}
	}
}

// cancellingLock cancels a context when it is released.
type cancellingLock struct {
	sync.Mutex
	cancel func()
}

func (l *cancellingLock) Unlock() {
	l.cancel()
	l.Mutex.Unlock()
}

// TestFitOutsideLock checks that other chains don't wait for the fit of a map, and that the fit can be interrupted. If
// either fails, the plan is complete before the run ends.
func TestFitOutsideLock(t *testing.T) {
	l, err := load("m", multilevel, "", 1)
	if err == nil {
		_, err = l.bind()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer l.close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	l.repeater.Tracing = &cancellingLock{cancel: cancel}
	cfg := plan.DefaultConfig()
	cfg.Chains, cfg.Seed = 1, new(uint64(1))
	if _, err := l.repeater.Run(ctx, cfg, func(float64) {}); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// TestArgumentsWithoutEffect checks that the console names them, and only them.
func TestArgumentsWithoutEffect(t *testing.T) {
	f := newFolder(t, DreyDefaults, known)
	for words, want := range map[string][]string{
		"adapt engaged=1":                                      nil,
		"algorithm=hmc stepsize=0.1 num_threads=2":             {"num_threads=2", "stepsize=0.1"},
		"algorithm=hmc metric=unit_e metric_file=m.json":       {"metric_file=m.json"},
		"adapt engaged=0 delta=0.9 algorithm=hmc stepsize=0.1": {"target_accept"},
	} {
		console := f.must("m", strings.Fields(seeded()+"data file=@data.json output file=@o.csv sample num_samples=1 num_warmup=30 "+words)...)
		var got []string
		for _, found := range regexp.MustCompile(`(?:no use for|without effect:) ([^,\n]*)`).FindAllStringSubmatch(console, -1) {
			got = append(got, found[1])
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", words, got, want)
		}
	}
}
