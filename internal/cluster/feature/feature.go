// Package feature names what a version of drey supports and what a run needs, so that a cluster of mixed versions
// gives a run only to workers that can sample it. Versions have no order, so they are compared by their features.
package feature

import (
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/scalar"
	"github.com/drey-sampler/drey/pkg/store"
)

// CompactCheckpoints is the ability to read checkpoints of version chain.CompactVersion.
const CompactCheckpoints = "checkpoint 4"

// TransportMaps is the ability to run a log density that also returns the log Jacobian of a transport map.
const TransportMaps = "transport maps"

// SplitHalving is the ability to halve the steps of the split kernel. Earlier versions ignore that setting.
const SplitHalving = "step halving for split"

// StepPrecision is the ability to move the chains of the split kernel in step, with forces in 32 bits if the run asks for them.
const StepPrecision = "step precision"

// ModeJumps is the ability to jump between the transport maps of several modes.
const ModeJumps = "mode jumps"

// JointConditionals is the ability to draw several sites at once from a program file's conditional. Earlier versions take
// each site from another draw.
const JointConditionals = "joint conditionals"

// DataFiles is the ability to compute rows from the shards.Source of this version. Other workers are sent the rows.
const DataFiles = "data files 2"

// ReadByWorkers is a key of store.Run.Defaults in the runs that need DataFiles. A fit has no plan that could say so.
const ReadByWorkers = "read_by_workers"

// TypedFiles is the ability to read a shards.Source whose files are Typed. Earlier versions ignore that key, and would read
// partition values by other rules.
const TypedFiles = "typed data files"

// DeclaredTypes is a key of store.Run.Defaults in the runs that need TypedFiles.
const DeclaredTypes = "declared_types"

// DeltaSchemas is the ability to take the columns of a shards.Source from the schemas in its list of files. It is also a key of
// store.Run.Defaults in the runs that need it.
const DeltaSchemas = "delta_schemas"

// ExactRows is the ability to leave the rows that are evaluated exactly out of a subsample. The plan of a run with such
// rows has a choice of this name.
const ExactRows = "exact rows"

// Costs is a coordinator's ability to record transport.Costs.
const Costs = "costs"

// Jobs is the ability to compute the jobs of package task for submitters of the same version. It depends on a worker's
// configuration, and so is not among Own.
const Jobs = "jobs"

// Requests returns the feature of carrying out the requests of a format (task.Request), and of verifying what is derived
// from them. Like Jobs, it is not among Own.
func Requests(format int) string { return "requests " + strconv.Itoa(format) }

// Coordinators stands for the replay class of the coordinators. The leader lists it with the features that all of them
// have confirmed.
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
	out := []string{CompactCheckpoints, DataFiles, TypedFiles, DeltaSchemas, TransportMaps, SplitHalving, StepPrecision, JointConditionals, ExactRows, Weights, Troubles, ModeJumps, LostDevices, Costs}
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
	if slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Name == store.TransportFile }) {
		out = append(out, TransportMaps)
	}
	if settings.TraitsOf(kernel).FitsMap && run.Settings.HalveSteps == settings.Yes {
		out = append(out, SplitHalving)
	}
	if run.Settings.StepPrecision != "" {
		out = append(out, StepPrecision)
	}
	if len(run.SampledModes) > 0 {
		out = append(out, ModeJumps)
	}
	isProgramFile := slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Name == store.ProgramFile })
	if isProgramFile && len(run.Settings.Owned()) > 1 {
		out = append(out, JointConditionals)
	}
	if run.Plan != nil && slices.ContainsFunc(run.Plan.Choices, func(c store.PlanChoice) bool { return c.Topic == ExactRows }) {
		out = append(out, ExactRows)
	}
	if run.Defaults[ReadByWorkers] != "" {
		out = append(out, DataFiles)
	}
	if run.Defaults[DeclaredTypes] != "" {
		out = append(out, TypedFiles)
	}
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
	return slices.DeleteFunc(slices.Clone(needs), func(f string) bool {
		return slices.Contains(has, f) || implied(f, has)
	})
}

// HasVersion reports whether a replay class is that of a version of drey.
func HasVersion(class, version string) bool {
	return version != "" && strings.HasSuffix(class, " "+version)
}
