package remote

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/transport"
)

// ChooseGroup returns the options with the one group of workers that takes a run and its jobs, as their Engine. That is the
// group of the engine that the options name already, or else of the run's, or else the CPU group if there is one. Only a
// cluster with an autoscaler has groups: elsewhere, and with MixEngines, a run without an engine gets "".
func ChooseGroup(terms dispatch.ClusterOptions, engine string, about *transport.WorkerList) dispatch.ClusterOptions {
	if terms.Engine == "" || terms.Engine == engines.Auto {
		terms.Engine = engine
	}
	if terms.Engine == engines.Auto {
		terms.Engine = ""
	}
	groups := groupsOf(about)
	switch {
	case len(groups) == 0:
		terms.Engine = ""
	case terms.Engine == "" && !terms.MixEngines:
		terms.Engine = groups[0].Engine
	}
	return terms
}

// groupsOf returns a cluster's groups of workers, beginning with the default.
func groupsOf(about *transport.WorkerList) []feature.Group {
	return feature.Groups(classFeatures(about, feature.OnDemand))
}

// classFeatures returns what a cluster lists for a replay class, or nil.
func classFeatures(about *transport.WorkerList, class string) []string {
	for _, c := range about.Classes {
		if c.Class == class {
			return c.Features
		}
	}
	return nil
}

// CheckMaxWait refuses a limit on the wait that the cluster would ignore.
func CheckMaxWait(terms dispatch.ClusterOptions, about *transport.WorkerList) error {
	if terms.MaxWait > 0 && !slices.Contains(classFeatures(about, feature.Coordinators), feature.MaxWait) {
		return inputError("--max-wait: a coordinator of the cluster has an older version of drey: upgrade it, or leave the flag out")
	}
	return nil
}

// suitCluster returns the options with the run's group of workers, and what that means for it. A group counts at its full
// size, so that the plan does not depend on how many of its workers have started.
func suitCluster(terms dispatch.ClusterOptions, cfg plan.Config, about *transport.WorkerList) (dispatch.ClusterOptions, error) {
	if err := CheckMaxWait(terms, about); err != nil {
		return terms, err
	}
	terms = ChooseGroup(terms, cfg.Engine, about)
	groups := groupsOf(about)
	i := slices.IndexFunc(groups, func(g feature.Group) bool { return g.Serves(terms.Engine) })
	if i >= 0 && !terms.MixEngines {
		whole := transport.WorkerSummary{Class: groups[i].Engine + " ", Slots: uint32(groups[i].Slots)}
		cfg.Engine = engines.Auto // the group has the engine, even if it names only the family
		return suitWorkers(terms, cfg, []transport.WorkerSummary{whole})
	}
	terms, err := suitWorkers(terms, cfg, about.Workers)
	live := fleet{WorkerList: about}.live("")
	nothingToMix := len(groups) > 0 && terms.Engine == "" && len(terms.Classes) == 0 && len(live) > 0
	if nothingToMix { // without an engine it would go to the default group
		terms.Engine, _, _ = strings.Cut(live[0].Class, " ")
	}
	return terms, err
}

// suitWorkers returns the options with what the cluster's workers mean for a run: how its chains are packed and, if it
// mixes engines, which replay classes it admits.
func suitWorkers(terms dispatch.ClusterOptions, cfg plan.Config, workers []transport.WorkerSummary) (dispatch.ClusterOptions, error) {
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
func cpuWorkers(workers []transport.WorkerSummary) dispatch.WorkerGroup {
	for _, engine := range engines.ForCPUs() {
		group, othersOnXLA := dispatch.WorkerGroup{Engine: engine}, false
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
	return dispatch.WorkerGroup{}
}

func onXLA(w transport.WorkerSummary) bool { return engines.Named(w.Class).Vectorises() }

func onCPU(w transport.WorkerSummary) bool { return !engines.Named(w.Class).Device }
