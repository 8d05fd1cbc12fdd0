// Package chain runs MCMC chains on an engine: initialisation, warmup, sampling and checkpoints. Only here and in
// package lockstep do the kernels of pkg/kernels meet the adaptation of pkg/adapt.
//
// A chain starts as in Stan, from up to 100 random initial points until the log density and its gradient are finite.
// Warmup then runs in windows, between which the mass matrix and the step size are updated (Hoffman & Gelman 2014;
// Stan's windowed adaptation). In pooled warmup the chains wait at the end of a window for a joint decision. Each row
// of the kernel table in package settings has its implementation here: see registry.go and the files kernel_*.go.
//
// [Compile] builds a [Program] from a model and a kernel once, and all chains of a run share it. A [Worker] holds what
// one thread needs to run chains: engine sessions with the data and the state of one pack (a batch of chains, one per
// lane). A [Chain] is one chain's state between time slices, in ordinary memory. [Worker.Advance] swaps chains in, runs
// them for a slice and swaps them out.
//
// Everything that affects a draw is computed by the traced programs from the chain's own state and a counter-based
// random key (seed, chain, draw, purpose, leaf). A chain's draws therefore do not depend on its neighbours in a pack,
// on which worker runs which slice, or on how many ticks a call makes. Advance does not allocate.
package chain
