// Package local runs a model on this machine. A coordinator, its sink and a worker share one process, and make the same
// decisions and store the same files as on a cluster. The package handles progress, interruption, resumption and
// extension.
//
// Chains are scheduled in blocks of a few tenths of a second, on one thread per core, so that all advance together. The
// draws do not depend on which thread makes a block, or on when a run is interrupted and resumed.
package local
