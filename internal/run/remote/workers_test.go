package remote

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/transport"
)

func TestSuitWorkers(t *testing.T) {
	cpu, gpus := transport.WorkerSummary{Class: "wasm 4 v1", Slots: 32}, transport.WorkerSummary{Class: "xla:cuda a100 v1", Slots: 4}
	gone := transport.WorkerSummary{Class: "wasm 3 v0", Slots: 8, SinceMillis: 60_000}
	for _, c := range []struct {
		engine  string
		mix     bool
		workers []transport.WorkerSummary
		devices int
		classes []string
	}{
		{"auto", false, nil, 0, nil},
		{"auto", false, []transport.WorkerSummary{gpus, gone, gpus}, 8, nil},
		{"auto", false, []transport.WorkerSummary{gpus, cpu}, 0, nil}, // either may take the run
		{"xla", false, []transport.WorkerSummary{gpus, cpu}, 4, nil},
		{"auto", true, []transport.WorkerSummary{cpu, gone, cpu}, 0, nil},
		{"auto", true, []transport.WorkerSummary{gpus, cpu, gone, cpu}, 0, []string{cpu.Class, gpus.Class}},
	} {
		cfg := plan.DefaultConfig()
		cfg.Engine = c.engine
		got, err := suitWorkers(dispatch.ClusterOptions{MixEngines: c.mix}, cfg, c.workers)
		if err != nil || got.Devices != c.devices || !slices.Equal(got.Classes, c.classes) {
			t.Errorf("%+v: %d devices, classes %q, %v", c, got.Devices, got.Classes, err)
		}
	}
	if _, err := suitWorkers(dispatch.ClusterOptions{MixEngines: true}, plan.DefaultConfig(), []transport.WorkerSummary{gone}); err == nil {
		t.Error("engines were mixed without a live worker")
	}
}

func TestCPUWorkers(t *testing.T) {
	for classes, want := range map[string]dispatch.WorkerGroup{
		"":                           {},
		"wasm reference":             {},
		"xla:cpu":                    {},
		"xla:cuda xla:tpu":           {},
		"xla:cuda xla:cpu":           {Engine: "xla:cpu", Slots: 2},
		"wasm xla:cuda xla:cpu wasm": {Engine: "wasm", Slots: 4},
	} {
		var workers []transport.WorkerSummary
		for engine := range strings.FieldsSeq(classes) {
			workers = append(workers, transport.WorkerSummary{Class: engine + " v1", Slots: 2})
		}
		if got, err := suitWorkers(dispatch.ClusterOptions{}, plan.DefaultConfig(), workers); err != nil || got.CPUWorkers != want {
			t.Errorf("%s: %+v, want %+v: %v", classes, got.CPUWorkers, want, err)
		}
	}
}

// TestSupports checks that a run is refused by name if it could only go to a worker that is too old.
func TestSupports(t *testing.T) {
	old := transport.WorkerSummary{Worker: "old", Class: "wasm 4 v2"}
	later := transport.WorkerSummary{Worker: "later", Class: "wasm 4 v4"}
	announced := []transport.ClassFeatures{{Class: old.Class, Features: []string{"kernel nuts"}}, {Class: later.Class, Features: feature.Own()}}
	for _, c := range []struct {
		list    transport.WorkerList
		refused bool
	}{
		{transport.WorkerList{}, false},
		{transport.WorkerList{Workers: []transport.WorkerSummary{old}}, false}, // a new leader has yet to learn its features
		{transport.WorkerList{Workers: []transport.WorkerSummary{old}, Classes: announced}, true},
		{transport.WorkerList{Workers: []transport.WorkerSummary{old}, Classes: announced, Autoscales: true}, false},
		{transport.WorkerList{Workers: []transport.WorkerSummary{old, later}, Classes: announced}, false},
	} {
		err := fleet{&c.list, "v3"}.supports([]string{"kernel nuts", feature.DeltaSchemas}, "")
		if (err != nil) != c.refused || err != nil && !strings.Contains(err.Error(), "worker old ("+old.Class+") is too old for this run: it lacks delta_schemas") {
			t.Errorf("%+v: %v", c.list, err)
		}
	}
	both := &transport.WorkerList{Workers: []transport.WorkerSummary{later, old}, Classes: announced}
	if err, want := (fleet{both, "v3"}).checkReleases(), feature.TooOld("the worker old"); err == nil || err.Error() != want.Error() {
		t.Errorf("%v, want %v", err, want)
	}
}

// TestOneGroup checks that the group of a run, and what it means for the plan, don't depend on the workers that have started.
func TestOneGroup(t *testing.T) {
	cpu, gpu := feature.Group{Engine: "wasm", Slots: 6}, feature.Group{Engine: "xla:cuda", Slots: 4}
	aGPU := transport.WorkerSummary{Class: "xla:cuda a100 v1", Slots: 1}
	about := func(workers []transport.WorkerSummary, groups []feature.Group) *transport.WorkerList {
		onDemand := transport.ClassFeatures{Class: feature.OnDemand, Features: []string{feature.Jobs}}
		for _, g := range groups {
			onDemand.Features = append(onDemand.Features, g.Feature())
		}
		return &transport.WorkerList{Workers: workers, Classes: []transport.ClassFeatures{onDemand}}
	}
	for _, c := range []struct {
		engine, recorded string
		groups           []feature.Group
		want             dispatch.ClusterOptions
	}{
		{"auto", "", []feature.Group{cpu, gpu}, dispatch.ClusterOptions{Engine: "wasm", Slots: 6}},
		{"auto", "auto", []feature.Group{gpu}, dispatch.ClusterOptions{Engine: "xla:cuda", Slots: 4, Devices: 4, Lanes: true}},
		{"auto", "xla:cuda", []feature.Group{cpu, gpu}, dispatch.ClusterOptions{Engine: "xla:cuda", Slots: 4, Devices: 4, Lanes: true}},
		{"xla", "", []feature.Group{cpu, gpu}, dispatch.ClusterOptions{Engine: "xla", Slots: 4, Devices: 4, Lanes: true}},
	} {
		cfg := plan.DefaultConfig()
		cfg.Engine = c.engine
		for _, workers := range [][]transport.WorkerSummary{nil, {aGPU}} {
			got, err := suitCluster(dispatch.ClusterOptions{Engine: c.recorded}, cfg, about(workers, c.groups))
			if err != nil || !reflect.DeepEqual(got, c.want) {
				t.Errorf("%+v with %d workers: %+v, %v", c, len(workers), got, err)
			}
		}
	}
	workers, mixed := []transport.WorkerSummary{aGPU}, dispatch.ClusterOptions{MixEngines: true}
	if got := ChooseGroup(dispatch.ClusterOptions{}, "auto", about(workers, nil)); got.Engine != "" {
		t.Errorf("without an autoscaler, a run is bound to %s", got.Engine)
	}
	if got, err := suitCluster(mixed, plan.DefaultConfig(), about(workers, []feature.Group{cpu, gpu})); err != nil || got.Engine != gpu.Engine {
		t.Errorf("mixing the one engine that is there: %+v, %v", got, err)
	}
	workers = append(workers, transport.WorkerSummary{Class: "wasm 4 v1", Slots: 2})
	if got, err := suitCluster(mixed, plan.DefaultConfig(), about(workers, []feature.Group{cpu, gpu})); err != nil || got.Engine != "" || len(got.Classes) != 2 {
		t.Errorf("mixing two engines: %+v, %v", got, err)
	}
	if err := CheckMaxWait(dispatch.ClusterOptions{MaxWait: time.Minute}, about(nil, nil)); err == nil {
		t.Error("--max-wait was accepted for a coordinator that ignores it")
	}
}
