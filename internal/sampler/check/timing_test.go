package check_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

func timingOf(t *testing.T, m modeldata.Model) *check.Timing {
	t.Helper()
	r, err := check.Model(t.Context(), m, check.Config{})
	if err != nil {
		t.Fatal(err)
	}
	return r.Timing
}

// TestSlowLineComesFirst plants work on line 2. A bar stands for a line break.
func TestSlowLineComesFirst(t *testing.T) {
	check.CountInsteadOfTiming(t, nominalCost)
	const z = "parameters { vector[200] z; } model { z ~ std_normal(); "
	for program, measured := range map[string]bool{
		z + "vector[200] x = z; | x = WORK; | target += x; }":                                    true,
		z + "for (i in 1:200) { real x = z[i]; | x = WORK; | target += x; } }":                   true,
		"functions { vector f(vector x) { | return WORK; | } }" + z + "target += f(z); }":        true,
		z + "real x = 0; for (i in 1:200) { | x = WORK; | x += z[i]; } target += x; }":           false,
		z + "real x = z[1]; real y = x; while (y < 50) { | x = WORK; | y += 1; } target += x; }": false,
	} {
		text := strings.NewReplacer("|", "\n", "WORK", "sin(cos(sin(cos(x))))").Replace(program)
		got := timingOf(t, stanModel(t, text))
		if first := got.Costliest[0]; first.Label != "line 2" || first.Share < 0.5 || first.Measured != measured {
			t.Errorf("%s\n%s", text, got.Section())
		}
	}
}

func TestSlowSiteComesFirst(t *testing.T) {
	check.CountInsteadOfTiming(t, nominalCost)
	got := timingOf(t, modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, _ struct{}) {
		z := c.Plate("p", 100).Sample("z", dist.Normal(0, 1))
		c.Sample("slow", dist.Normal(z.Sin().Cos().Sum(), 1))
		for i := range 5 {
			c.Sample(fmt.Sprint("quick", i), dist.Normal(z.At(i), 1))
		}
	}, nil)})
	if first := got.Costliest[0]; len(got.Costliest) != 5 || !strings.HasPrefix(first.Label, "site slow (timing_test.go:") || !first.Measured {
		t.Error(got.Section())
	}
}

// TestStepCounts uses output times so close that each takes one step.
func TestStepCounts(t *testing.T) {
	got := timingOf(t, stanModel(t, `functions { vector f(real t, vector y, real k) { return -k * y; } }
		parameters { vector<lower=0, upper=1>[30] k; } model { real x = k[1]; for (s in 1:30) {
			target += ode_rk45(f, [1]', 0, {1e-7, 2e-7, 3e-7}, k[s])[3]; }
			while (x < 17) x += 1;
			target += x; }`))
	want := []check.Solver{{Label: "line 3", Name: "ode_rk45", Steps: 90, Solves: 30}, {Label: "line 4", Steps: 17}}
	if !slices.Equal(got.Solvers, want) {
		t.Error(got.Section())
	}
}

// TestPlanCountsLoops checks that the planner's estimate follows the iterations at the user's initial point, whatever the
// seed, and that the count of an endless loop ends by itself, however slow the machine is.
func TestPlanCountsLoops(t *testing.T) {
	t.Setenv(watchdog.TimeoutVariable, "1ms")
	m := stanModel(t, `parameters { real n; } model { vector[100] x = linspaced_vector(100, 0, 1) * n; real i = 0;
		while (i < n) { x = sin(x); i += 1; } target += x; }`)
	seconds := func(n float64, seed uint64) float64 {
		cfg := plan.DefaultConfig()
		cfg.DryRun = true
		cfg.Seed = &seed
		cfg.Init.Text = fmt.Appendf(nil, `{"n": %v}`, n)
		p, err := prepared.New(cfg, m)
		if err != nil {
			t.Fatal(err)
		}
		return p.Facts.GradientSeconds
	}
	short, long := seconds(10, 1), seconds(100, 1)
	if long < 8*short || long > 11*short || seconds(100, 2) != long {
		t.Errorf("10 iterations take %g s, and 100 take %g s", short, long)
	}
	if endless := seconds(1e30, 1); endless < 1 || endless > 3 {
		t.Errorf("an endless loop takes %g s, want the limit of the count", endless)
	}
}
