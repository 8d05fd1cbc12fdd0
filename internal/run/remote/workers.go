package remote

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/transport"
)

// suitWorkers returns the options with what the cluster's workers mean for a run: how its chains are packed and, if it
// mixes engines, which replay classes it admits.
func suitWorkers(terms prepared.ClusterOptions, cfg plan.Config, workers []transport.WorkerSummary) (prepared.ClusterOptions, error) {
	if cfg.Engine == engines.Auto && cfg.Batch == 0 {
		terms.Lanes = slices.ContainsFunc(workers, onXLA)
	}
	able := slices.DeleteFunc(slices.Clone(workers), func(w transport.WorkerSummary) bool {
		return w.Draining || w.Lost() || cfg.Engine != engines.Auto && !coordinator.HasEngine(w.Class, cfg.Engine)
	})
	for _, w := range able {
		terms.Slots += int(w.Slots)
	}
	if !slices.ContainsFunc(able, onCPU) {
		terms.Devices = terms.Slots
	}
	if !terms.MixEngines {
		terms.CPUWorkers = cpuWorkers(able)
		return terms, nil
	}
	for _, w := range able {
		terms.Classes = append(terms.Classes, w.Class)
	}
	slices.Sort(terms.Classes)
	switch terms.Classes = slices.Compact(terms.Classes); {
	case len(terms.Classes) == 0:
		return terms, message.New("--mix-engines admits the kinds of workers that the cluster has now, and none can run this: start them first")
	case len(terms.Classes) == 1: // an ordinary run, which can outlive an upgrade
		terms.Classes = nil
	case len(terms.Classes) > coordinator.MaxClasses:
		return terms, message.Errorf("--mix-engines admits at most %d kinds of workers, and the cluster has %d: name an --engine", coordinator.MaxClasses, len(terms.Classes))
	}
	return terms, nil
}

// cpuWorkers returns the wasm workers, or else those of xla:cpu, provided that the remaining workers include some on XLA.
func cpuWorkers(workers []transport.WorkerSummary) prepared.WorkerGroup {
	for _, engine := range []string{engines.Wasm, "xla:cpu"} {
		group, othersOnXLA := prepared.WorkerGroup{Engine: engine}, false
		for _, w := range workers {
			if coordinator.HasEngine(w.Class, engine) {
				group.Slots += int(w.Slots)
			} else if onXLA(w) {
				othersOnXLA = true
			}
		}
		if group.Slots > 0 && othersOnXLA {
			return group
		}
	}
	return prepared.WorkerGroup{}
}

func onXLA(w transport.WorkerSummary) bool { return coordinator.HasEngine(w.Class, engines.XLA) }

func onCPU(w transport.WorkerSummary) bool {
	return !onXLA(w) || strings.HasPrefix(w.Class, "xla:cpu ")
}
