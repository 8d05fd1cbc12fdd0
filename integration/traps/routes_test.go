package main

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestEveryRoute: each route is taken, and gives the right answer for a healthy target.
func TestEveryRoute(t *testing.T) {
	for _, r := range routes {
		t.Run(r.name, func(t *testing.T) {
			if o := measured(t, named(t, "normal-sample-50"), r, 101, 1).runs[0]; o.wrong {
				t.Error(o.worst)
			}
		})
	}
}

// TestRouteNotTaken: no route accepts a run that was made in another way.
func TestRouteNotTaken(t *testing.T) {
	seed, cfg := uint64(1), plan.DefaultConfig()
	cfg.Seed, cfg.Chains = &seed, 3
	d, _ := sampled(t, named(t, "lognormal"), cfg)
	for _, r := range routes {
		if r.taken == nil {
			continue
		}
		if _, err := (job{route: r}).judge(d); err == nil {
			t.Errorf("%s accepts the run", r.name)
		}
	}
}

// TestPartsLeavePosteriorAlone: a target's data survive as constants beside a table.
func TestPartsLeavePosteriorAlone(t *testing.T) {
	if o := measured(t, named(t, "normal-sample-50"), routeNamed("streamed"), 101, 1).runs[0]; o.wrong {
		t.Error(o.worst)
	}
}

// TestEveryCellBinds traces each target beside a table, and each trap's Stan program.
func TestEveryCellBinds(t *testing.T) {
	targets, err := allTargets()
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range append(targets, naturalTargets()...) {
		trace := func(m modeldata.Model, err error) {
			if err == nil {
				_, err = model.Compile(m.Model, model.Options{Chains: true})
			}
			if err != nil {
				t.Errorf("%s: %v", x.name, err)
			}
		}
		p := x.problem(101)
		trace(withRows(p, streamedRows, part.inMemory))
		if p.inStan != nil {
			trace(p.inStan().bind(model.F64))
		} else if p.stan == "" && !x.kind.isHealthy() {
			t.Errorf("%s has no Stan program", x.name)
		}
	}
}

// TestSampleOfRoutes is a seeded sample of the table. The routes rows and xla cost ten times as much as most others, and
// simulated targets ten times as much as fixed ones, so they get fewer cells.
func TestSampleOfRoutes(t *testing.T) {
	var quick []string
	for _, r := range routes {
		if !slices.Contains([]string{byNUTS, byNUTSInUnits, "rows"}, r.name) && !strings.HasPrefix(r.name, "xla") {
			quick = append(quick, r.name)
		}
	}
	onQuickRoutes := " -cover 1 -routes " + strings.Join(quick, ",")
	for name, flags := range map[string]string{
		"fixed": "-models fixed" + onQuickRoutes,
		"simulated": "-models sceptical-prior-(minor|equal|slow-gradient),held-out-cauchy-effect,intercepts-centred" +
			onQuickRoutes,
		"costly":   "-models wide-component,spike-in-tail -cover 1 -routes rows,xla",
		"reported": "-models reported -seeds 1",
	} {
		t.Run(name, func(t *testing.T) {
			if err := run(t.Context(), strings.Fields(flags), io.Discard, t.Output()); err != nil {
				t.Error(err)
			}
		})
	}
}
