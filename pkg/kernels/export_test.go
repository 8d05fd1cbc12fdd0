package kernels

// Internals that the external tests check directly.
var (
	Leapfrog = leapfrog
	Kinetic  = kinetic
	Rows     = checkpointRows
	Exchange = OverrelaxedState.exchange
	Visit    = evalPoints
	Weighed  = ECS[NUTSState]{Weigh: 16}.isWeighed
)
