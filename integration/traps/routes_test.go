package main

import (
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestEveryRoute: each route is taken, and gives the right answer for a healthy target.
func TestEveryRoute(t *testing.T) {
	for _, r := range routes {
		t.Run(r.name, func(t *testing.T) {
			if o := measured(t, named(t, "lognormal"), r, 101, 1).runs[0]; o.wrong {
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
	for _, x := range targets {
		trace := func(m prepared.Model, err error) {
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
