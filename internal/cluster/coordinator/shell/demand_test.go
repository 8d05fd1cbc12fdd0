package shell

import (
	"reflect"
	"testing"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

func TestDemandOfEachStage(t *testing.T) {
	job := func(rows int) store.Run { return store.Run{Table: &store.TableSize{Rows: rows}} }
	run := func(c store.Settings, facts store.PlanFacts) store.Run {
		return store.Run{Settings: c, Plan: &store.Plan{Facts: facts}}
	}
	var shared, streamed, spread store.Settings
	shared.ShareRows, shared.StreamRows = settings.Yes, settings.No
	streamed.ShareRows, streamed.StreamRows = settings.Yes, settings.Yes
	spread.SpreadReplicas, spread.Replicas = true, 9
	for name, c := range map[string]struct {
		kernel         string
		about          store.Run
		packs, held    int
		blocks         uint32
		cores, workers int
	}{
		"audit in memory":        {kernel: "job:audit", packs: 1, cores: 1, workers: 1},
		"survey":                 {kernel: "job:pass", about: job(300_000), packs: 1, cores: 19, workers: 10}, // shards, and leaves of two
		"survey of one shard":    {kernel: "job:pass", about: job(16_000), packs: 1, cores: 1, workers: 1},
		"fit of many rows":       {kernel: "job:fit", about: job(1 << 27), packs: 1, cores: 1 << 13, workers: maxSharers},
		"ended":                  {kernel: "job:checks", about: job(300_000)},
		"packs":                  {kernel: "nuts", about: run(store.Settings{}, store.PlanFacts{Rows: 300_000}), packs: 4, cores: 4, workers: 4},
		"without a plan":         {kernel: "nuts", packs: 4, cores: 4, workers: 4},
		"streamed rows":          {kernel: "nuts", about: run(streamed, store.PlanFacts{Rows: 300_000}), packs: 1, cores: 19, workers: 10},
		"quick rows in memory":   {kernel: "nuts", about: run(shared, store.PlanFacts{Rows: 300_000, GradientSeconds: 0.01}), packs: 1, cores: 1, workers: 10},
		"slow rows in memory":    {kernel: "nuts", about: run(shared, store.PlanFacts{Rows: 300_000, GradientSeconds: 0.42}), packs: 1, cores: 8, workers: 10},
		"parts stay on a worker": {kernel: "nuts", about: run(store.Settings{}, store.PlanFacts{Parts: 8}), packs: 4, held: 16, cores: 16, workers: 4},
		"lockstep warmup":        {kernel: "lockstep", about: run(store.Settings{}, store.PlanFacts{Parts: 8}), packs: 4, cores: 32, workers: 4},
		"after that warmup":      {kernel: "lockstep", about: run(store.Settings{}, store.PlanFacts{Parts: 8}), packs: 4, blocks: 1, cores: 4, workers: 4},
		"replicas":               {kernel: "tempering", about: run(spread, store.PlanFacts{}), packs: 2, cores: 16, workers: maxSharers},
	} {
		m := &transport.Manifest{Kernel: transport.KernelSpec{Name: c.kernel}, Width: 1}
		c.about.Settings.Kernel = c.kernel
		var err error
		if m.About, err = c.about.Description(); err != nil {
			t.Fatal(err)
		}
		state := &coordinator.RunState{Packs: []coordinator.PackState{{Blocks: c.blocks}}}
		if got := newSubmission(&transport.Submit{}, m).demandOf(state, c.packs, c.held); got.Cores != c.cores || got.Workers != c.workers {
			t.Errorf("%s: %d cores on %d workers, want %d on %d", name, got.Cores, got.Workers, c.cores, c.workers)
		}
	}
}

// TestDemandBetweenStages checks that a planner needs one core, none beside its jobs, and keeps the workers of its passes.
func TestDemandBetweenStages(t *testing.T) {
	const run = "model-0123456789"
	plan := coordinator.RunID(task.PlanID(run, 1))
	survey := coordinator.RunID(task.DerivedID(run, task.Pass, "ab"))
	var stages lastStages
	check := func(what string, want Demand, active ...coordinator.RunState) {
		t.Helper()
		stages.record(plan, sharedWork{})
		if got := stages.between(plan, append(active, coordinator.RunState{Run: plan})); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, want %+v", what, got, want)
		}
	}
	check("at first", Demand{Cores: 1, Workers: 1}, coordinator.RunState{Run: "other-0123456789"})
	stages.record(survey, passesOver(300_000))
	check("during the survey", Demand{}, coordinator.RunState{Run: survey})
	check("after the survey", Demand{Cores: 19, Workers: 10})
	stages.record(run, sharedWork{})
	check("after a run without passes", Demand{Cores: 1, Workers: 1})
}
