package engines

import "github.com/drey-sampler/drey/internal/engine"

// Set holds the engines of a run.
type Set struct {
	Main engine.Engine // runs the chains, and their passes over the rows
	Host engine.Engine // runs small programs
}

// SetOf returns the engines of a run whose chains are on main.
func SetOf(main engine.Engine) Set { return Set{Main: main, Host: Host()} }

// A Stage is heavy work before or after sampling.
type Stage int

// The stages.
const (
	Modes  Stage = iota // the searches for modes, and a regression map, which continues from the audit's sessions
	MapFit              // the fit of another transport map, and its pilot chains
	Checks              // the log densities of the check of the tails
)

// onMain has the stages that follow the chains to their engine. The others stay on the host, although Modes, MapFit and Checks
// leave a costly density to a device: see plan.ExploresOnDevice.
var onMain = map[Stage]bool{}

// For returns the engine of a stage.
func (s Set) For(stage Stage) engine.Engine {
	if onMain[stage] {
		return s.Main
	}
	return s.Host
}
