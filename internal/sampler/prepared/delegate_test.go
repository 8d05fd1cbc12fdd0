package prepared

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/sampler/explore"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// loopback computes jobs in this process, from their encoded form.
type loopback struct{ jobs int }

func (l *loopback) Run(ctx context.Context, s task.Spec, result any) error {
	l.jobs++
	value, err := Measure(ctx, task.Call{
		Kind:    s.Kind,
		Args:    testmodels.Must(task.Encode(s.Args)),
		Threads: func(int64) (int, error) { return 1, nil },
	})
	if err != nil {
		return err
	}
	return testmodels.Must(task.Encode(value)).Decode(result)
}

// outcome returns all that the measurements give to a run.
func outcome(p *Sampler) string {
	c := &p.Config
	return string(testmodels.Must(json.Marshal([]any{c.Settings, p.modeSearch, sha256.Sum256(c.Map.Text), sha256.Sum256(c.Init.Text), p.Chain.InverseMass})))
}

func modelOf(body func(*model.Context)) modeldata.Model {
	return modeldata.Model{Model: testmodels.Must(model.New("test", tensor.F64, func(c *model.Context, _ struct{}) { body(c) }, nil))}
}

// lightMode adds a parameter that has a second optimum of negligible mass.
func lightMode(c *model.Context) {
	c.Factor("mixture", testmodels.TwoNormals(c.Sample("x", dist.Normal(0, 2)), 1-1e-9))
}

// wideModel has enough parameters to be slow.
func wideModel() modeldata.Model {
	return modelOf(func(c *model.Context) {
		lightMode(c)
		testmodels.Standard(c, "z", 250)
	})
}

// nonCentredWalk has steps that the audit replaces by states.
func nonCentredWalk() modeldata.Model {
	return modelOf(func(c *model.Context) {
		states := testmodels.Standard(c, "z", 250).Cumsum(0).Mul(c.Sample("scale", dist.HalfNormal(1)))
		y := testmodels.NewGenerator(1).Normals(250, 1)
		c.Factor("y", dist.Normal(states, 1).LogProb(tensor.Lift(y)).Sum())
	})
}

func TestJobsGiveTheSamePlan(t *testing.T) {
	for name, test := range map[string]struct {
		model  modeldata.Model
		change func(*plan.Config)
		jobs   int
		placed bool
	}{
		"starts in a mode": {model: wideModel(), change: func(c *plan.Config) { c.Warmup, c.Draws = 100, 100 }, jobs: 1, placed: true},
		"initial values":   {model: localLevel(t, 250), change: func(c *plan.Config) { c.Init.Text = []byte(`{"scale": 0.5}`) }, jobs: 1},
		"random steps":     {model: nonCentredWalk(), change: func(c *plan.Config) { c.Init.Text = []byte(`{"scale": 0.5}`) }, jobs: 1},
		"quick":            {model: modelOf(lightMode), change: func(*plan.Config) {}, placed: true},
	} {
		cfg, cluster := plan.DefaultConfig(), &loopback{}
		cfg.Seed = new(testseed.Shift(1))
		test.change(&cfg)
		got, want := testmodels.Must(NewWith(cluster, cfg, test.model)), mustPlan(t, cfg, test.model)
		if outcome(got) != outcome(want) || cluster.jobs != test.jobs || (test.placed && !got.StartsAtMode) {
			t.Errorf("%s: after %d jobs:\n%s\nlocally:\n%s", name, cluster.jobs, outcome(got), outcome(want))
		}
	}
}

// TestThreadsFitBesideTheAudit checks a speculative block map that is used, and one that a second optimum makes void.
func TestThreadsFitBesideTheAudit(t *testing.T) {
	const groups = 12
	y := testmodels.NewGenerator(1).Normals(3*groups, 1)
	for _, hasLightMode := range []bool{false, true} {
		m := modelOf(func(c *model.Context) {
			scales := c.Plate("term", 3).Sample("scale", dist.HalfNormal(1))
			factor := c.Sample("factor", dist.LKJCholesky(3, 2))
			effects := testmodels.Standard(c, "z", groups, 3).MatMul(factor.Transpose(1, 0)).Mul(scales)
			c.Factor("y", dist.Normal(effects.Reshape(3*groups), 0.2).LogProb(tensor.Lift(y)).Sum())
			if hasLightMode {
				lightMode(c)
			}
		})
		cfg := plan.DefaultConfig()
		cfg.Seed, cfg.Kernel, cfg.Workers = new(testseed.Shift(1)), "split", 1
		want := mustPlan(t, cfg, m)
		cfg.Workers = explore.MinSpeculativeThreads
		got := mustPlan(t, cfg, m)
		fresh := got.reopen()
		clear(fresh.facts.Maps[:])
		fresh.openExplorer()
		if !fresh.explorer.MaySpeculate() || (got.modeSearch.Optima > 1) != hasLightMode {
			t.Fatalf("the test needs a block map first, and has %d optima: %s", got.modeSearch.Optima, got.Record().Summary)
		}
		if outcome(got) != outcome(want) {
			t.Errorf("side by side:\n%s\nin turn:\n%s", outcome(got), outcome(want))
		}
	}
}

// TestPlanningOutlastsTheTimeLimit lets the limit pass, in virtual time, as the audit begins.
func TestPlanningOutlastsTheTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := plan.DefaultConfig()
		cfg.Seed = new(testseed.Shift(1))
		cfg.OnModeSearch = func() { time.Sleep(time.Minute) }
		cfg.OnMapFit = cfg.OnModeSearch
		m := modelOf(lightMode)
		want := outcome(mustPlan(t, cfg, m))
		for limit, wantNotes := range map[time.Duration]int{time.Second: 1, time.Hour: 0} {
			notes := 0
			m.Notice = func(line string) { notes += strings.Count(line, "longer than the time limit") }
			cfg.MaxTime = limit
			p := mustPlan(t, cfg, m)
			if outcome(p) != want || notes != wantNotes {
				t.Errorf("within %v: %d notes, and\n%s\nwithout a limit:\n%s", limit, notes, outcome(p), want)
			}
		}

		ctx, interrupt := context.WithCancel(t.Context())
		cfg.Context, cfg.MaxTime = ctx, time.Second
		time.AfterFunc(2*time.Second, interrupt)
		if _, err := New(cfg, m); !errors.Is(err, context.Canceled) {
			t.Errorf("interrupted after the limit: %v", err)
		}
	})
}
