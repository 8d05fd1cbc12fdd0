package store

// This file holds what a run has cost: the time of its stages, and its use of devices.

// Seconds are the wall-clock durations of a run's stages, added up over its sessions. Read, Trace, Engine, Compile, Warmup and
// Sampling follow each other, and make up Total. Checks and Summary come after it. Runs of earlier versions have only Trace,
// Compile, Warmup, Sampling and Total.
type Seconds struct {
	Read     Float `json:"read,omitzero"`      // reading the model and the data, and copying them into the run directory
	Trace    Float `json:"trace"`              // tracing and planning, including ReadRows, Modes and Map
	ReadRows Float `json:"read_rows,omitzero"` // reading streamed rows into shards, and checking them
	Modes    Float `json:"modes,omitzero"`     // the search for modes
	Map      Float `json:"map,omitzero"`       // fitting a transport map or a flow, with its pilot chains
	Engine   Float `json:"engine,omitzero"`    // choosing the engine, with its trials and discarded plans
	Compile  Float `json:"compile"`
	Warmup   Float `json:"warmup"`
	Sampling Float `json:"sampling"`
	Total    Float `json:"total"`
	Checks   Float `json:"checks,omitzero"`  // the checks of the draws, and the estimate of the evidence
	Summary  Float `json:"summary,omitzero"` // the summary that ends the run; later ones don't count
}

// Add returns the sum of two timings, stage by stage.
func (s Seconds) Add(t Seconds) Seconds {
	s.Read += t.Read
	s.Trace += t.Trace
	s.ReadRows += t.ReadRows
	s.Modes += t.Modes
	s.Map += t.Map
	s.Engine += t.Engine
	s.Compile += t.Compile
	s.Warmup += t.Warmup
	s.Sampling += t.Sampling
	s.Total += t.Total
	s.Checks += t.Checks
	s.Summary += t.Summary
	return s
}

// DeviceUsage counts what one run did on the devices of an XLA engine. Each count is a sum over the devices.
type DeviceUsage struct {
	Calls           int64 `json:"calls"` // of compiled programs
	BytesToDevice   int64 `json:"bytes_to_device"`
	BytesFromDevice int64 `json:"bytes_from_device"`
	BusySeconds     Float `json:"busy_seconds"` // wall time during which at least one of the run's calls ran on a device
}

// Add returns the sum of two counts.
func (u DeviceUsage) Add(v DeviceUsage) DeviceUsage {
	u.Calls += v.Calls
	u.BytesToDevice += v.BytesToDevice
	u.BytesFromDevice += v.BytesFromDevice
	u.BusySeconds += v.BusySeconds
	return u
}

// AddCosts adds to Run.Seconds and Run.Device in run.json of a directory that no process writes.
func AddCosts(dir string, seconds Seconds, device DeviceUsage) error {
	return amendRun(dir, func(run *Run) {
		run.Seconds = run.Seconds.Add(seconds)
		run.Device = run.Device.Add(device)
	})
}
