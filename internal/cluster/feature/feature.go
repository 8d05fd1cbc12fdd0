// Package feature names what a version of drey supports and what a run needs, so that a cluster of mixed versions
// gives a run only to workers that can sample it. Versions have no order, so they are compared by their features.
package feature

import (
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
)

// released lists what every supported peer can do, so that no run needs to ask for it. Peers of OldestRelease still look
// for these names.
var released = []string{
	"checkpoint 4", "data files 2", "typed data files", "transport maps", "step halving for split", "step precision",
	"joint conditionals", "exact rows", "weights", "troubles", sinceOldest,
}

// DeltaSchemas is the ability to take the columns of a shards.Source from the schemas in its list of files. It is also a key of
// store.Run.Defaults in the runs that need it.
const DeltaSchemas = "delta_schemas"

// Costs is a coordinator's ability to record transport.Costs.
const Costs = "costs"

// Jobs is the ability to compute the jobs of package task for submitters of the same version. It depends on a worker's
// configuration, and so is not among Own.
const Jobs = "jobs"

// Requests returns the feature of carrying out the requests of a format (task.Request), and of verifying what is derived
// from them. Like Jobs, it is not among Own.
func Requests(format int) string { return "requests " + strconv.Itoa(format) }

// Coordinators stands for the replay class of the coordinators. The leader lists it with their features; one of
// OldestRelease does so only once all of them have answered transport.Reads.
const Coordinators = "coordinators"

// RequestForm is the transport.Reads.Form that coordinators confirm if they can lead a cluster with requests.
const RequestForm = 2

// OnDemand stands for the replay class of the workers that a coordinator starts when a run needs them. It lists it with
// the classes of its present workers.
const OnDemand = "on demand"

// Kernel returns the feature of sampling with a kernel.
func Kernel(name string) string { return "kernel " + name }

// Statistic returns the feature of recording a sampler statistic.
func Statistic(name string) string { return "statistic " + name }

// Own returns the features of this version. The caller must not modify the slice.
func Own() []string { return own() }

var own = sync.OnceValue(func() []string {
	out := append(slices.Clone(released), DeltaSchemas, LostDevices, Costs)
	for _, k := range settings.KernelTable() {
		out = append(out, Kernel(k.Name))
	}
	for _, s := range scalar.Statistics[scalar.Common:] {
		out = append(out, Statistic(s.Name))
	}
	return slices.Clip(out)
})

// Needs returns the features that a worker needs for a run with a kernel and a description. It omits those that this
// version does not know, since it cannot tell how they are named.
func Needs(kernel string, run *store.Run) []string {
	out := []string{Kernel(kernel)}
	if run.Defaults[DeltaSchemas] != "" {
		out = append(out, DeltaSchemas)
	}
	for _, s := range run.Schema.Stats {
		out = append(out, Statistic(s.Name))
	}
	return slices.DeleteFunc(out, func(f string) bool { return !slices.Contains(Own(), f) })
}

// Missing returns the needed features that are not among those given.
func Missing(needs, has []string) []string {
	return slices.DeleteFunc(slices.Clone(needs), func(f string) bool { return slices.Contains(has, f) })
}

// HasVersion reports whether a replay class is that of a version of drey.
func HasVersion(class, version string) bool {
	return version != "" && strings.HasSuffix(class, " "+version)
}
