// Package shelltest provides fake workers, whose draws are simple arithmetic, and an oracle that compares a stored run
// with what they would produce without faults.
//
// Each fake draw depends on all earlier draws of its chain and on all warmup decisions. A block that is lost,
// duplicated, taken from another lineage or sampled under another decision therefore changes every later draw.
package shelltest
