package feature

// This file has what a coordinator with an autoscaler tells clients about its groups of workers, and about a wait for them.

import (
	"fmt"
	"strconv"
	"strings"
)

// Group is all workers of one engine that a cluster has or can start. Groups are listed among the features of OnDemand,
// beginning with the one that takes the runs without an engine.
type Group struct {
	Engine string
	Slots  int   // at its largest
	Memory int64 // that each worker has for runs, or 0 if it is unknown. Clients find it under MemoryClass
}

const groupWord = "group"

// Feature returns the group as a feature.
func (g Group) Feature() string { return fmt.Sprint(groupWord, " ", g.Engine, " ", g.Slots) }

// Serves reports whether the group may take a run with an engine. Either may name a family: xla matches xla:cuda.
func (g Group) Serves(engine string) bool {
	return engine == g.Engine || strings.HasPrefix(g.Engine, engine+":") || strings.HasPrefix(engine, g.Engine+":")
}

// Groups returns the groups among some features.
func Groups(features []string) (groups []Group) {
	for _, f := range features {
		words := strings.Fields(f)
		if len(words) < 3 || words[0] != groupWord {
			continue
		}
		if slots, err := strconv.Atoi(words[2]); err == nil {
			groups = append(groups, Group{Engine: words[1], Slots: slots})
		}
	}
	return groups
}

// MaxWait is the ability of Coordinators to stop a run that has waited for store.Run.MaxWait.
const MaxWait = "max wait"
