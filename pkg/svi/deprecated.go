package svi

// Course is the former name of Progress.
//
// Deprecated: Use Progress.
type Course = Progress

// Searching is the former name of MethodState.
//
// Deprecated: Use MethodState.
type Searching = MethodState

// Shown is the former name of ProgressReport.
//
// Deprecated: Use ProgressReport.
type Shown = ProgressReport

// Watch is the former name of LossMonitor.
//
// Deprecated: Use LossMonitor.
type Watch = LossMonitor

// Visit is the former name of PilotPoint.
//
// Deprecated: Use PilotPoint.
type Visit = PilotPoint

// Own is the former name of Custom.
//
// Deprecated: Use Custom.
type Own = Custom

// Part is the former name of Partitioned.
//
// Deprecated: Use Partitioned.
type Part = Partitioned

// Particles is the former name of ParticleSums.
//
// Deprecated: Use ParticleSums.
type Particles = ParticleSums

// Words is the former name of Choices.
//
// Deprecated: Use Choices.
func Words() map[string][]string {
	return Choices()
}
