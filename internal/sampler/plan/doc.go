// Package plan says what a run will do: its configuration with the model and the data, checked against each other, the engine that runs
// the chains, and the packs and blocks that they are cut into, on this machine or on a cluster. No chain moves here.
package plan
