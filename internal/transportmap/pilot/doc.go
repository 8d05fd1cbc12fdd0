// Package pilot runs the chains that tune and check a transport map of any kind, on the host.
//
// The pilot is wide and short: its chains make a few trajectories each, side by side, so that many cores shorten it. The map
// supplies the density in its coordinates, and refits itself between rounds. The pilot adapts the step size, replaces stuck
// chains, measures how they mix, and checks the tails. A run's chains start where the pilot's end.
//
// The chains form superchains, whose members may share a start (Margossian, Hoffman, Sountsov, Riou-Durand, Vehtari & Gelman
// 2024, "Nested R-hat"). No result depends on the number of threads. docs/adr/0092-one-pilot.md has the reasons.
package pilot
