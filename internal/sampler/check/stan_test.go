package check_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

func stanModel(t *testing.T, text string) modeldata.Model {
	t.Helper()
	p, err := stan.Read(text, nil)
	if err != nil {
		t.Fatal(err)
	}
	m, d, err := p.New(model.F64, "m", nil)
	if err != nil {
		t.Fatal(err)
	}
	return modeldata.Model{Model: m, Debugger: d}
}

// limited rejects x above a limit. Initial points are uniform on (-2, 2).
const limited = `parameters { real x; }
model {
  print("x is ", x);
  if (x > %v) reject("the dose is ", x);
  profile("prior") { for (i in 1:3) x ~ normal(0, 2); }
}`

func TestStanSections(t *testing.T) {
	r, err := check.Model(t.Context(), stanModel(t, fmt.Sprintf(limited, 1)), check.Config{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(r.Sections)
	m := regexp.MustCompile(`(?s)line 5: vectorised, 3 iterations.*prior \(line 5\): \d+%.*initial point:\n  x is (\S+) .*` +
		`not finite:\n  x is (\S+) .*line 4 rejects (\d+) of 100 initial points, the first with: the dose is (\S+)\]`).FindStringSubmatch(got)
	if m == nil {
		t.Fatal(got)
	}
	var valid, failing, count, dose float64
	if _, err := fmt.Sscan(strings.Join(m[1:], " "), &valid, &failing, &count, &dose); err != nil {
		t.Fatal(err)
	}
	if valid > 1 || failing <= 1 || dose != failing || count < 8 || count > 42 { // 25 ± 4 standard deviations
		t.Error(got)
	}
}

func TestRejectTexts(t *testing.T) {
	const want = "line 4 rejects 100 of 100 initial points, the first with: the dose is "
	always := stanModel(t, fmt.Sprintf(limited, -9))
	if _, err := check.Model(t.Context(), always, check.Config{}); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("check: %v", err)
	}
	cfg, seed := plan.DefaultConfig(), uint64(1)
	cfg.Chains, cfg.Draws, cfg.Seed = 1, 200, &seed
	if _, err := local.Run(t.Context(), cfg, always, nil); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("run: %v", err)
	}
}

// TestRejectionsWhileSampling samples a normal distribution between two walls, the only causes of divergences. So the
// counts of the two statements must add up to the divergent transitions.
func TestRejectionsWhileSampling(t *testing.T) {
	m := stanModel(t, `parameters { real<lower=0> x; real y; } model { x ~ lognormal(0, 3); y ~ normal(log(x), 5);
  if (log(x) > 4) reject(log(x));
  if (log(x) < -6) reject(log(x)); }`)
	note := regexp.MustCompile(`line (.) rejects (\d+) of (\d+) divergent transitions.*, the first with: (.+)`)
	for name, change := range map[string]func(*plan.Config){
		"default":    func(*plan.Config) {},
		"no halving": func(c *plan.Config) { c.HalveSteps, c.Thin, c.Dir = plan.No, 3, filepath.Join(t.TempDir(), "run") },
		"packs":      func(c *plan.Config) { c.Chains, c.Batch, c.Draws = 4, 2, 100 },
	} {
		var notes string
		cfg, seed := plan.DefaultConfig(), uint64(1)
		cfg.Chains, cfg.Draws, cfg.Seed, cfg.Notice = 2, 200, &seed, func(line string) { notes += line + "\n" }
		change(&cfg)
		r, err := local.Run(t.Context(), cfg, m, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer r.Draws.Close()
		diverging, err := r.Draws.Stat("diverging", store.Sampling)
		if err != nil {
			t.Fatal(err)
		}
		want, counts := 0, map[int]int{}
		for c := range cfg.Chains {
			for i := 1; i < cfg.Draws; i++ {
				want += int(diverging.At(c, i))
			}
		}
		for _, m := range note.FindAllStringSubmatch(notes, -1) {
			var line, count, of int
			var x float64
			if _, err := fmt.Sscan(strings.Join(m[1:], " "), &line, &count, &of, &x); err == nil && of == want && (x >= 4 || x <= -6) {
				counts[line] = count
			}
		}
		if counts[2]+counts[3] != want || counts[2] <= counts[3] || counts[3] == 0 {
			t.Errorf("%s: %d divergent transitions, but the notes are:\n%s", name, want, notes)
		}
	}
}

func TestOtherRejectionNotes(t *testing.T) {
	for want, rest := range map[string]string{
		`rejects \d+ of \d+ points near divergent transitions, the first with: \d`:   "if (x > 0) reject(x); }", // chees can't be replayed
		`rejects \d+ of \d+ draws with NaN generated quantities, the first with: \d`: "} generated quantities { real y = x; if (x > 0) reject(x); }",
	} {
		var notes string
		cfg, seed := plan.DefaultConfig(), uint64(1)
		cfg.Kernel, cfg.Draws, cfg.Seed, cfg.Notice = "chees", 50, &seed, func(line string) { notes += line }
		_, err := local.Run(t.Context(), cfg, stanModel(t, "parameters { real x; } model { x ~ std_normal(); "+rest), nil)
		if err != nil || !regexp.MustCompile(want).MatchString(notes) {
			t.Errorf("%s: %q, %v", rest, notes, err)
		}
	}
}

func TestStartFailureInStansTerms(t *testing.T) {
	for want, rest := range map[string]string{
		"y[2] = NaN":                      "model { y ~ normal(0, [1, x - 5]'); }",
		"line 1: s is below lower: check": "transformed parameters { real<lower=0> s = x - 5; }",
	} {
		m := stanModel(t, "transformed data { vector[2] y = [1, 2]'; } parameters { real x; } "+rest)
		if _, err := check.Model(t.Context(), m, check.Config{}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", rest, err)
		}
	}
}

func TestMemory(t *testing.T) {
	p, err := prepared.New(plan.DefaultConfig(), stanModel(t, `parameters { real<lower=0> a; }
model { target += cholesky_decompose(add_diag(rep_matrix(a, 100, 100), 1)); }`))
	if err != nil {
		t.Fatal(err)
	}
	if err := check.Memory(p, 1e6); err != nil {
		t.Error(err)
	}
	if err := check.Memory(p, 70e3); !strings.Contains(fmt.Sprint(err), "70 kB are free: its largest array is f64[100,100], from cholesky") {
		t.Errorf("the factor alone takes 80 kB: %v", err)
	}
}
