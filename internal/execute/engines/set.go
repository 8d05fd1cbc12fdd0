package engines

import "github.com/drey-sampler/drey/internal/engine"

// Set holds the engines of a run.
type Set struct {
	Main engine.Engine // runs the chains. If it is a device, other stages leave it their heavy work where that pays
	Host engine.Engine // runs all else
}

// SetOf returns the engines of a run whose chains are on main.
func SetOf(main engine.Engine) Set { return Set{Main: main, Host: Host()} }
